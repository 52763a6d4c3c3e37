#include "cli/runs/further_tasks.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "cli/runs/pool_comparison.h"
#include "wire/results/document_count.h"
#include "wire/results/subset_score.h"
#include "wire/runs/experiment.h"

namespace muster::cli {
namespace {

using results::Omission;
using results::RunItems;
using TaskNames = std::set<std::string>;

TaskNames asked_tasks(std::span<const RunItems> parts) {
  TaskNames tasks;
  for (const RunItems& part : parts)
    tasks.insert(part.row.request().tasks().begin(), part.row.request().tasks().end());
  return tasks;
}

// A group's score stays only with all of its tasks.
void keep_scores_of(TaskNames kept, pb::JobResult& result) {
  kept.merge(wire::omitted_tasks(result));
  // Parents are listed before their children.
  for (auto group = result.groups().rbegin(); group != result.groups().rend(); ++group) {
    if (std::ranges::all_of(group->children(),
                            [&](const auto& child) { return kept.contains(child); }))
      kept.insert(group->group());
  }
  auto& tasks = *result.mutable_tasks();
  auto& groups = *result.mutable_groups();
  tasks.erase(std::remove_if(tasks.begin(), tasks.end(),
                             [&](const auto& task) { return !kept.contains(task.task()); }),
              tasks.end());
  groups.erase(std::remove_if(groups.begin(), groups.end(),
                              [&](const auto& group) { return !kept.contains(group.group()); }),
               groups.end());
}

RunItems with_only_tasks(const TaskNames& kept, RunItems run) {
  auto& tasks = *run.row.mutable_request()->mutable_tasks();
  tasks.erase(std::remove_if(tasks.begin(), tasks.end(),
                             [&](const std::string& task) { return !kept.contains(task); }),
              tasks.end());
  if (run.row.has_result()) keep_scores_of(kept, *run.row.mutable_result());
  if (run.row.has_partial()) keep_scores_of(kept, *run.row.mutable_partial());
  return run;
}

void erase_empty_parts(ComparedRun& parts) {
  std::erase_if(parts, [](const RunItems& part) { return part.row.request().tasks().empty(); });
}

// In the order of the rows, each once.
std::vector<std::string> scored_task_names(const std::vector<pb::JobRow>& rows) {
  std::vector<std::string> names;
  TaskNames seen;
  for (const pb::JobRow& row : rows) {
    for (const pb::TaskResult& task : row.result().tasks()) {
      if (seen.insert(task.task()).second) names.push_back(task.task());
    }
  }
  return names;
}

// The jobs of one model that further tasks may come from.
class FurtherJobs {
 public:
  // The arguments must outlive the object.
  FurtherJobs(ComparedSide& side, const std::string& grading) : side_(side), grading_(grading) {}

  // Those in the caller's experiments, and the selected one, the latest first.
  [[nodiscard]] Result<std::vector<pb::JobRow>> own_rows() const {
    MUSTER_TRY(const auto experiments, side_.store->experiments({}));
    TaskNames jobs{side_.parts.front().row.job()};
    for (const pb::Experiment& experiment : experiments) {
      for (const pb::ExperimentEntry& entry : experiment.entries()) {
        for (const pb::ExperimentRun& run : entry.runs()) {
          if (wire::is_present(run)) jobs.insert(run.job());
        }
      }
    }
    std::vector<pb::JobRow> rows = side_.candidates;
    std::erase_if(rows, [&](const pb::JobRow& row) { return !jobs.contains(row.job()); });
    return rows;
  }

  // Null if an earlier release has kept no items.
  Result<const RunItems*> open(const pb::JobRow& row) {
    if (const auto known = opened_.find(row.job()); known != opened_.end())
      return &known->second.run;
    auto run = open_compared_job(*side_.store, {row.job(), row.run()});
    if (!run && run.error().code == Code::kNotFound) return nullptr;
    MUSTER_TRY_STATUS(run);
    // A named grading covers only some jobs.
    const Status graded = side_.store->show_grading(grading_, run->row);
    if (!graded && graded.error().code != Code::kNotFound) return fail(graded.error());
    return &opened_.emplace(row.job(), Opened{*std::move(run)}).first->second.run;
  }

  // The job is open.
  void take(const pb::JobRow& row, const std::string& task) {
    opened_.at(row.job()).taken.insert(task);
    taken_.insert(task);
  }

  // Each taken task replaces any of that name in the side's jobs.
  void add_taken_tasks() {
    for (RunItems& part : side_.parts) {
      TaskNames kept = asked_tasks({&part, 1});
      const size_t replaced =
          std::erase_if(kept, [&](const auto& task) { return taken_.contains(task); });
      const auto same = opened_.find(part.row.job());
      if (same != opened_.end() && same->second.run.row.run() == part.row.run()) {
        kept.merge(std::exchange(same->second.taken, {}));
        part = with_only_tasks(kept, same->second.run);
      } else if (replaced > 0) {
        part = with_only_tasks(kept, std::move(part));
      }
    }
    for (const pb::JobRow& row : side_.candidates) {
      if (const auto one = opened_.find(row.job()); one != opened_.end())
        side_.parts.push_back(with_only_tasks(one->second.taken, one->second.run));
    }
    erase_empty_parts(side_.parts);
  }

 private:
  struct Opened {
    RunItems run;
    TaskNames taken{};
  };

  ComparedSide& side_;
  const std::string& grading_;
  std::map<std::string, Opened> opened_;  // By job.
  TaskNames taken_;
};

// Null unless the task has a score, which a KL divergence is not.
const pb::TaskResult* scored_task_in(const RunItems* run, const std::string& name) {
  if (run == nullptr) return nullptr;
  const auto& tasks = run->row.result().tasks();
  const auto task = std::ranges::find(tasks, name, &pb::TaskResult::task);
  const bool is_scored =
      task != tasks.end() && !task->metrics().empty() && task->listed_tokens() == 0;
  return is_scored ? &*task : nullptr;
}

// The rows of a file may be the same in another order, or under another prompt.
Result<bool> have_same_questions(const RunItems& a, const pb::TaskResult& of_a, const RunItems& b,
                                 const pb::TaskResult& of_b) {
  if (wire::document_count(of_a) != wire::document_count(of_b)) return false;
  if (!of_a.documents_digest().empty() && of_a.documents_digest() == of_b.documents_digest())
    return true;
  const RunItems first = with_only_tasks({of_a.task()}, a),
                 second = with_only_tasks({of_a.task()}, b);
  MUSTER_TRY(const auto compared, compare_readable({&first, 1}, {&second, 1}, "",
                                                   wire::Lead::kScorer, results::Insight::kNone));
  return !compared.empty() && compared.front().same_items;
}

// Takes the task from the first pair that fits. Otherwise it returns why there is none.
Result<std::optional<Omission>> take_further_task(const std::vector<RunPair>& pairs,
                                                  const std::string& task, FurtherJobs& in_a,
                                                  FurtherJobs& in_b) {
  Omission omission = pairs.empty() ? Omission::kOnlyInA : Omission::kNoScore;
  for (const RunPair& pair : pairs) {
    MUSTER_TRY(const RunItems* a, in_a.open(*pair.a));
    MUSTER_TRY(const RunItems* b, in_b.open(*pair.b));
    const pb::TaskResult *of_a = scored_task_in(a, task), *of_b = scored_task_in(b, task);
    if (of_a == nullptr || of_b == nullptr) continue;
    omission = Omission::kOtherQuestions;
    MUSTER_TRY(const bool are_same, have_same_questions(*a, *of_a, *b, *of_b));
    if (!are_same) continue;
    in_a.take(*pair.a, task);
    in_b.take(*pair.b, task);
    return std::nullopt;
  }
  return omission;
}

Status take_further_tasks(const std::string& grading, ComparedSide& a, ComparedSide& b,
                          results::UncheckedTasks& unchecked) {
  FurtherJobs in_a(a, grading), in_b(b, grading);
  MUSTER_TRY(const auto rows_a, in_a.own_rows());
  MUSTER_TRY(const auto rows_b, in_b.own_rows());
  const TaskNames covered = asked_tasks(a.parts), answered = asked_tasks(b.parts);
  for (const std::string& task : scored_task_names(rows_b)) {
    if (!covered.contains(task)) unchecked[task] = Omission::kOnlyInB;
    if (covered.contains(task) && !answered.contains(task))
      unchecked[task] = Omission::kOtherCommand;
  }
  for (const std::string& task : scored_task_names(rows_a)) {
    if (covered.contains(task)) continue;
    MUSTER_TRY(const auto omission,
               take_further_task(pairs_with_task(rows_a, rows_b, task), task, in_a, in_b));
    unchecked.erase(task);
    if (omission) unchecked.emplace(task, *omission);
  }
  in_a.add_taken_tasks();
  in_b.add_taken_tasks();
  return {};
}

}  // namespace

results::UncheckedTasks drop_unshared_tasks(ComparedSide& a, ComparedSide& b) {
  results::UncheckedTasks dropped;
  for (const auto& [side, other] : {std::pair(&a, &b), std::pair(&b, &a)}) {
    if (!side->is_model) continue;
    const TaskNames shared = asked_tasks(other->parts);
    for (RunItems& part : std::span(side->parts).subspan(1)) {
      const TaskNames omitted = wire::omitted_tasks(part.row.result());
      for (const std::string& task : part.row.request().tasks()) {
        if (!shared.contains(task) && !omitted.contains(task))
          dropped.emplace(task, side == &a ? Omission::kOnlyInA : Omission::kOnlyInB);
      }
      part = with_only_tasks(shared, std::move(part));
    }
    erase_empty_parts(side->parts);
  }
  return dropped;
}

Status add_further_tasks(const std::string& grading, ComparedSide& a, ComparedSide& b,
                         results::UncheckedTasks& unchecked) {
  if (a.is_model && b.is_model) MUSTER_TRY_STATUS(take_further_tasks(grading, a, b, unchecked));
  const TaskNames covered = asked_tasks(a.parts);
  const std::vector<std::string> of_b = scored_task_names(b.candidates);
  for (const std::string& task : scored_task_names(a.candidates)) {
    if (covered.contains(task) || std::ranges::count(of_b, task) == 0) continue;
    Omission& omission = unchecked.emplace(task, Omission::kOtherJobs).first->second;
    if (omission == Omission::kOnlyInA || omission == Omission::kOnlyInB)
      omission = Omission::kOtherJobs;
  }
  // A file's task may have another name in B, and is then compared.
  if (a.parts.size() == 1 && b.parts.size() == 1 && covered.size() == 1 &&
      asked_tasks(b.parts).size() == 1)
    unchecked.erase(*asked_tasks(b.parts).begin());
  return {};
}

}  // namespace muster::cli
