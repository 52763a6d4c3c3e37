#include "roles/coordinator/job_result.h"

#include <algorithm>

#include "eval/metric.h"
#include "eval/task.h"
#include "roles/coordinator/item_result.h"

namespace muster::roles::coordinator {
namespace {

void add_metrics(const std::vector<eval::ItemScore>& scores, pb::TaskResult& out) {
  for (const eval::MetricValue& metric : eval::aggregate(scores)) {
    auto* added = out.add_metrics();
    added->set_name(metric.name);
    added->set_value(metric.value);
    if (metric.stderr_value) added->set_stderr(*metric.stderr_value);
  }
}

void add_tolerance(const Items& items, size_t task, pb::TaskResult& out) {
  const std::string& metric = eval::main_metric_of(out.task());
  std::vector<double> tolerances;
  for (const Item& item : items) {
    if (item.task != task) continue;
    if (item.value.tolerance > 0) tolerances.push_back(item.value.tolerance);
    if (is_tie(item, metric)) out.set_ties(out.ties() + 1);
  }
  if (tolerances.empty()) return;
  std::sort(tolerances.begin(), tolerances.end());
  out.set_tolerance(tolerances[(tolerances.size() - 1) / 2]);
}

// Advice where 16-bit noise could decide at least one item in ten; otherwise empty.
std::string note_on_ties(const pb::TaskResult& task, const std::string& dtype) {
  const auto& classes = task.numeric_classes();
  const bool in_float32 = std::all_of(classes.begin(), classes.end(), [](const std::string& name) {
    return name.find("-float32-") != std::string::npos;
  });
  if (dtype.empty() || dtype == "float32" || in_float32 || 10 * task.ties() < task.items())
    return "";
  return "in " + std::to_string(task.ties()) + " of " + std::to_string(task.items()) +
         " items the two best choices are within the rounding noise of " + dtype +
         "; use dtype=float32 for a stable score";
}

void add_note(const std::string& note, pb::TaskResult& out) {
  if (!note.empty()) out.set_note(out.note() + (out.note().empty() ? "" : "; ") + note);
}

pb::TaskResult task_result(const Items& items, size_t index, uint32_t wanted_votes) {
  const FrozenTask& task = items.tasks()[index];
  pb::TaskResult out;
  out.set_task(task.task);
  out.set_version(task.version);
  out.set_num_fewshot(task.num_fewshot);
  out.set_documents(task.documents);
  out.set_note(task.note);
  out.set_task_digest(items.task_digest(index));
  out.set_items(static_cast<int64_t>(task.items.size()));
  out.set_wanted_votes(wanted_votes);
  std::vector<eval::ItemScore> scores;
  uint32_t least = UINT32_MAX;
  std::set<std::string> classes;
  for (const Item& item : items) {
    if (item.task != index) continue;
    classes.insert(item.value.numeric_class);
    scores.push_back(score_of(item));
    const auto votes = static_cast<uint32_t>(item.votes_at_settling);
    least = std::min(least, votes);
    if (votes < wanted_votes) out.set_items_below(out.items_below() + 1);
  }
  out.set_least_votes(least);
  for (const std::string& name : items.rules().classes) {
    if (classes.contains(name)) out.add_numeric_classes(name);
  }
  add_metrics(scores, out);
  add_tolerance(items, index, out);
  return out;
}

}  // namespace

pb::JobResult job_result(const pb::JobRow& row, const Items& items, double seconds,
                         const std::string& note) {
  pb::JobResult out;
  for (size_t task = 0; task < items.tasks().size(); ++task) {
    pb::TaskResult& added = *out.add_tasks();
    added = task_result(items, task, row.request().redundancy());
    add_note(note_on_ties(added, row.model().dtype()), added);
    add_note(note, added);
  }
  out.set_note(note);
  *out.mutable_model() = row.model();
  out.set_seconds(seconds);
  for (const std::string& name : items.answered_classes()) out.add_numeric_classes(name);
  return out;
}

}  // namespace muster::roles::coordinator
