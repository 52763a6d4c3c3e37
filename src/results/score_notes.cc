#include "results/score_notes.h"

#include <set>
#include <string_view>

#include "base/printable.h"
#include "wire/model/hidden_paths.h"
#include "wire/results/grades.h"
#include "wire/results/notes.h"
#include "wire/results/partial_result.h"
#include "wire/results/task_notes.h"

namespace muster::results {
namespace {

constexpr size_t kMaxScoreNotes = 16;

// The result as it would be if the run had only this task or group.
pb::JobResult result_of_one(const pb::JobResult& whole, const pb::TaskResult& scored) {
  pb::JobResult part;
  part.set_note(whole.note());
  *part.mutable_notes() = whole.notes();
  part.mutable_model()->set_dtype(whole.model().dtype());
  std::set<std::string_view> names{scored.task()};
  for (const pb::GroupResult& group : whole.groups()) {  // Parents precede their children.
    if (!names.contains(group.group())) continue;
    *part.add_groups() = group;
    names.insert(group.children().begin(), group.children().end());
  }
  if (part.groups().empty()) {
    *part.add_tasks() = scored;
    return part;
  }
  for (const pb::TaskResult& task : whole.tasks()) {
    if (names.contains(task.task())) *part.add_tasks() = task;
  }
  return part;
}

}  // namespace

std::vector<std::string> run_notes(const pb::JobRow& run) {
  std::vector<std::string> notes = wire::result_notes(wire::scores_of(run));
  const std::vector<std::string> unfinished = wire::unfinished_tasks(run);
  if (run.has_result() || unfinished.empty()) return notes;
  const std::string others =
      unfinished.size() > 1 ? " and " + std::to_string(unfinished.size() - 1) + " more" : "";
  notes.insert(notes.begin(),
               printable(unfinished.front()) + others + ": no score, because the run ended early");
  return notes;
}

std::vector<std::string> score_notes(const pb::JobRow& run, const pb::TaskResult& scored) {
  std::vector<std::string> notes = wire::result_notes(result_of_one(wire::scores_of(run), scored));
  for (std::string& note : notes) note = wire::public_message(note, run);
  if (notes.size() <= kMaxScoreNotes) return notes;
  const size_t others = notes.size() - (kMaxScoreNotes - 1);
  notes.resize(kMaxScoreNotes);
  notes.back() = std::to_string(others) + " more notes are on the job's page";
  return notes;
}

std::vector<std::string> score_warnings(const pb::JobRow& run, pb::TaskResult task) {
  wire::Notes notes = wire::notes_of(task);
  std::erase_if(notes, [](const pb::Note& note) { return note.is_detail(); });
  wire::set_notes(std::move(notes), task);
  task.clear_misses();
  task.clear_reused();
  task.clear_usage();
  std::vector<std::string> lines = score_notes(run, task);
  std::erase(lines, wire::kAboutScorerMetric);
  return lines;
}

}  // namespace muster::results
