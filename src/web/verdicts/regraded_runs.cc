#include "web/verdicts/regraded_runs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/digest.h"
#include "results/comparison/rules_editions.h"
#include "web/items/stored_task.h"

namespace muster::web {
namespace {

// The rules need about a second for so many texts of one run, and their scores take some MiB.
constexpr int64_t kMaxRegradedItems = 20'000;
constexpr size_t kMaxRegradedRuns = 4;

// A removed run's number is used again, and the result has the id of its grading.
std::string key_of_regraded_run(const pb::JobRow& run) {
  Hasher hasher;
  hasher.add_field(run.job());
  hasher.add_field(std::to_string(run.run()));
  hasher.add_field(std::to_string(run.ended_at_ms()));
  hasher.add_field(run.result().SerializeAsString());
  return hasher.finish_sha256().hex();
}

const pb::TaskResult& task_to_regrade(const pb::JobRow& run, const std::string& name) {
  return *std::ranges::find(run.result().tasks(), name, &pb::TaskResult::task);
}

}  // namespace

Result<std::shared_ptr<const RegradedRuns::Entry>> RegradedRuns::regraded(io::Archive& archive,
                                                                          const pb::JobRow& run) {
  Entry entry{.key = key_of_regraded_run(run), .result = {}, .scores = {}, .failed_tasks = {}};
  {
    const std::scoped_lock lock(mutex_);
    for (const std::shared_ptr<const Entry>& known : entries_) {
      if (known->key == entry.key) return known;
    }
  }
  const StoredAnswers open = stored_answers(archive, [](const pb::TaskResult&) { return true; });
  results::RunItems changed{.row = run, .tasks = {}};
  int64_t items_left = kMaxRegradedItems;
  const auto score = [&](const std::string& task) -> Result<pb::ItemScores> {
    const int64_t items = task_to_regrade(run, task).items();
    if (items > items_left) return fail(Code::kUnsupported, "the run has too many answers");
    items_left -= items;
    MUSTER_TRY(results::AnswerSource source, open(run, task));
    return rules_(std::move(source.answers), source.task, changed.row);
  };
  MUSTER_TRY(const results::Regrading done, results::regrade_other_editions(changed, score));
  for (const auto& [task, error] : done.failures) {
    // These may pass, so they are not kept.
    if (error.code == Code::kUnavailable || error.code == Code::kDisk) return fail(error);
    entry.failed_tasks.push_back(task);
  }
  entry.result = std::move(*changed.row.mutable_result());
  entry.scores = std::move(changed.scores);
  auto kept = std::make_shared<const Entry>(std::move(entry));
  const std::scoped_lock lock(mutex_);
  entries_.push_front(kept);
  if (entries_.size() > kMaxRegradedRuns) entries_.pop_back();
  return kept;
}

Result<results::Regrading> RegradedRuns::regrade(
    io::Archive& archive, results::RunItems& run,
    const std::function<bool(const pb::TaskResult&)>& may_read) {
  const std::vector<std::string> tasks = results::tasks_of_other_editions(run.row);
  const auto is_readable = [&](const std::string& task) {
    return may_read(task_to_regrade(run.row, task));
  };
  if (!rules_ || tasks.empty() || !std::ranges::all_of(tasks, is_readable))
    return results::Regrading();
  MUSTER_TRY(const std::shared_ptr<const Entry> entry, regraded(archive, run.row));
  *run.row.mutable_result() = entry->result;
  run.scores = entry->scores;
  results::Regrading done{.has_changed = !entry->scores.empty()};
  for (const std::string& task : entry->failed_tasks)
    done.failures.emplace_back(
        task, Error{Code::kUnsupported, "that is beyond the website; try 'muster compare'"});
  return done;
}

}  // namespace muster::web
