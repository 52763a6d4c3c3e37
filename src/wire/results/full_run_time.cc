#include "wire/results/full_run_time.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "wire/results/document_count.h"
#include "wire/runs/waiting_words.h"

namespace muster::wire {
namespace {

// Less than this is mostly the noise of starting, and of the lengths of single texts.
constexpr double kMinMeasuredSeconds = 2, kMinMeasuredItems = 10;
// An engine computes a task's shared examples once, which fewer items than this do not amortize.
constexpr size_t kMinItemsPerPrefix = 20;

// The sums over the tasks that generate text, or over the others. Their costs are not comparable.
struct WorkOfKind {
  double seconds = 0, computed_cost = 0, computed_items = 0;
  bool is_extrapolated = false;
};

bool generates_texts(const eval::TaskData& task) {
  return task.items.facts()->front().kind == eval::Kind::kGenerate;
}

// The whole task's documents for each one that the run has.
double growth_of(const eval::TaskData& task) {
  const auto facts = task.items.facts();
  std::optional<int64_t> previous;
  int64_t documents = 0;
  for (const eval::ItemFacts& item : *facts) {
    if (std::exchange(previous, item.doc_id) != item.doc_id) ++documents;
  }
  return static_cast<double>(std::max(task.documents, documents)) / static_cast<double>(documents);
}

}  // namespace

void estimate_full_run(const RunWork& work, pb::JobResult& result) {
  std::array<WorkOfKind, 2> kinds{};
  std::vector<double> growths;
  bool is_partial = false, is_faster = work.had_idle_machines;
  for (const TaskWork& one : work.tasks) {
    const bool generates = generates_texts(*one.task);
    const double growth = growths.emplace_back(growth_of(*one.task));
    WorkOfKind& kind = kinds.at(generates ? 1 : 0);
    kind.seconds += one.seconds;
    kind.computed_cost += one.computed_cost;
    kind.computed_items +=
        static_cast<double>(one.task->items.size()) * one.computed_cost / std::max(one.cost, 1.0);
    kind.is_extrapolated |= growth > 1 || one.computed_cost < one.cost;
    is_partial |= growth > 1;
    is_faster |= growth > 1 && !generates && one.task->num_fewshot > 0 &&
                 one.task->items.size() < kMinItemsPerPrefix;
  }
  const auto lacks_items = [](const WorkOfKind& kind) {
    return kind.is_extrapolated && kind.computed_items < kMinMeasuredItems;
  };
  if (!is_partial || kinds[0].seconds + kinds[1].seconds < kMinMeasuredSeconds ||
      std::ranges::any_of(kinds, lacks_items))
    return;
  double seconds = 0, drawn_seconds = 0, drawn_documents = 0, omitted_documents = 0;
  for (size_t i = 0; i < work.tasks.size(); ++i) {
    const TaskWork& one = work.tasks[i];
    const WorkOfKind& kind = kinds.at(generates_texts(*one.task) ? 1 : 0);
    const double seconds_per_cost = one.computed_cost > 0
                                        ? one.seconds / one.computed_cost
                                        : kind.seconds / std::max(kind.computed_cost, 1.0);
    const double whole = seconds_per_cost * one.cost * growths[i];
    seconds += whole;
    if (!one.task->subset) continue;
    drawn_seconds += whole;
    drawn_documents += static_cast<double>(one.task->documents);
    for (const eval::Subset::OmittedTask& omitted : one.task->subset->omitted)
      omitted_documents += static_cast<double>(omitted.documents);
  }
  seconds += omitted_documents * drawn_seconds / std::max(drawn_documents, 1.0);
  // A batch that is filled less than twice spends much of its time on its last texts.
  is_faster |= kinds[1].is_extrapolated &&
               kinds[1].computed_items < 2 * static_cast<double>(work.text_slots);
  result.set_full_run_seconds(work.setup_seconds + seconds);
  result.set_full_run_is_faster(is_faster);
}

void join_full_runs(std::span<const pb::JobRow> runs, pb::JobResult& joined) {
  double seconds = 0;
  std::set<std::string> machines;
  bool is_known = true, has_estimate = false, is_faster = false;
  for (const pb::JobRow& run : runs) {
    const pb::JobResult& own = run.result();
    const bool is_estimated = own.full_run_seconds() > 0;
    const auto has_reused = [](const pb::TaskResult& task) { return task.reused() > 0; };
    is_known &= is_estimated || (own.seconds() > 0 && !covers_only_part(own) &&
                                 std::ranges::none_of(own.tasks(), has_reused));
    has_estimate |= is_estimated;
    is_faster |= own.full_run_is_faster();
    seconds += is_estimated ? own.full_run_seconds() : own.seconds();
    for (const pb::MachineWork& work : own.timeline().rows()) machines.insert(work.machine());
  }
  is_faster |= runs.size() > 1 && machines.size() > 1;  // The jobs may run side by side.
  joined.set_full_run_seconds(is_known && has_estimate ? seconds : 0);
  joined.set_full_run_is_faster(is_known && is_faster);
}

std::string full_run_words(const pb::JobResult& result) {
  constexpr double kMaxSeconds = 1e12;
  const double seconds = result.full_run_seconds();
  if (!(seconds > 0 && seconds < kMaxSeconds)) return "";
  return std::string("a full run would take ") +
         (result.full_run_is_faster() ? "up to " : "about ") +
         time_span_text(static_cast<int64_t>(1000 * seconds)) +
         (result.model().has_served() ? " with the same server" : " on the same machines");
}

bool covers_only_part(const pb::JobResult& result) {
  return std::ranges::any_of(result.tasks(), [](const pb::TaskResult& task) {
    return document_count(task) < task.documents() || !task.subset().omitted_tasks().empty();
  });
}

}  // namespace muster::wire
