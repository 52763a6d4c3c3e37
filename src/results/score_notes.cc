#include "results/score_notes.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "base/printable.h"
#include "results/subset_results.h"
#include "wire/model/hidden_paths.h"
#include "wire/results/grades.h"
#include "wire/results/metric_traits.h"
#include "wire/results/notes.h"
#include "wire/results/partial_result.h"
#include "wire/results/sampling_notes.h"
#include "wire/results/task_notes.h"
#include "wire/route.h"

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

// Leaves what result_notes() tells about the task alone, and which matters for its score.
void keep_own_warnings(const wire::Notes& of_job, pb::TaskResult& task) {
  wire::Notes notes = wire::notes_of(task);
  std::erase_if(notes, [&](const pb::Note& note) {
    return note.is_detail() || std::ranges::any_of(of_job, [&](const pb::Note& shared) {
             return shared.text().starts_with(note.text());
           });
  });
  wire::set_notes(std::move(notes), task);
  task.clear_misses();
  task.clear_reused();
  task.clear_usage();
}

}  // namespace

std::vector<std::string> run_notes(const pb::JobRow& run) {
  std::vector<std::string> notes = wire::result_notes(wire::scores_of(run));
  add_subset_intervals(wire::scores_of(run), notes);
  const std::vector<std::string> protocol = wire::protocol_lines(run);
  notes.insert(notes.begin(), protocol.begin(), protocol.end());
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
  keep_own_warnings({}, task);
  std::vector<std::string> lines = score_notes(run, task);
  std::erase(lines, wire::kAboutScorerMetric);
  return lines;
}

std::vector<std::string> job_warnings(const pb::JobRow& run) {
  const wire::Notes notes = wire::notes_of(wire::scores_of(run));
  const bool is_import = wire::route_of(run).answered_by == wire::AnsweredBy::kImport;
  std::vector<std::string> lines;
  for (size_t i = is_import ? 1 : 0; i < notes.size(); ++i) {
    lines.push_back(printable(notes[i].text(), 1000));
  }
  return lines;
}

std::vector<std::string> run_warnings(const pb::JobRow& run, const std::set<std::string>& names) {
  const pb::JobResult& whole = wire::scores_of(run);
  const wire::Notes of_job = wire::notes_of(whole);
  std::set<std::string> within = names;
  pb::JobResult part;
  for (const pb::GroupResult& group : whole.groups()) {  // Parents precede their children.
    if (!within.contains(group.group())) continue;
    *part.add_groups() = group;
    within.insert(group.children().begin(), group.children().end());
  }
  for (const pb::TaskResult& task : whole.tasks()) {
    if (!within.contains(task.task())) continue;
    pb::TaskResult& own = *part.add_tasks() = task;
    keep_own_warnings(of_job, own);
    own.clear_repeats();  // Views show these two beside the score.
    own.clear_reported();
    if (wire::is_unscored(own)) own.clear_output_type();  // It has no score to be misread.
  }
  if (part.tasks().empty()) return {};
  std::vector<std::string> lines = job_warnings(run);
  for (std::string& line : wire::result_notes(part, wire::NoteLevel::kSetting))
    lines.push_back(std::move(line));
  for (std::string& line : lines) line = wire::public_message(line, run);
  return lines;
}

void SharedNotes::add(const std::string& run, const std::vector<std::string>& notes) {
  for (const std::string& note : notes) {
    auto known =
        std::ranges::find_if(runs_by_note_, [&](const auto& one) { return one.first == note; });
    if (known == runs_by_note_.end()) known = runs_by_note_.insert(known, {note, {}});
    if (std::ranges::count(known->second, run) == 0) known->second.push_back(run);
  }
}

std::vector<std::string> SharedNotes::lines(size_t runs, const std::string& all) const {
  constexpr size_t kMaxLabels = 4;
  std::vector<std::string> joined;
  for (const auto& [note, labels] : runs_by_note_) {
    std::string line = labels.front();
    for (size_t i = 1; i < std::min(labels.size(), kMaxLabels); ++i) line += ", " + labels[i];
    if (labels.size() > kMaxLabels)
      line += " and " + std::to_string(labels.size() - kMaxLabels) + " more";
    if (labels.size() == runs) line = all;
    joined.push_back(line.empty() ? note : line + ": " + note);
  }
  return joined;
}

}  // namespace muster::results
