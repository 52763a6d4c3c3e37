#include "results/score_notes.h"

#include <algorithm>
#include <set>

#include "base/printable.h"
#include "results/subset_results.h"
#include "wire/model/hidden_paths.h"
#include "wire/results/partial_result.h"
#include "wire/results/sampling_notes.h"
#include "wire/results/task_notes.h"

namespace muster::results {
namespace {

constexpr size_t kMaxScoreNotes = 16;

// What the notes on the whole job depend on.
pb::JobResult without_scores(const pb::JobResult& whole) {
  pb::JobResult part;
  part.set_note(whole.note());
  *part.mutable_notes() = whole.notes();
  part.mutable_model()->set_dtype(whole.model().dtype());
  *part.mutable_model()->mutable_recommended_sampling() = whole.model().recommended_sampling();
  return part;
}

// The result as it would be if the run had only these tasks and groups.
pb::JobResult result_within(const pb::JobResult& whole, std::set<std::string> names) {
  pb::JobResult part = without_scores(whole);
  for (const pb::GroupResult& group : whole.groups()) {  // Parents precede their children.
    if (!names.contains(group.group())) continue;
    *part.add_groups() = group;
    names.insert(group.children().begin(), group.children().end());
  }
  for (const pb::TaskResult& task : whole.tasks()) {
    if (names.contains(task.task())) *part.add_tasks() = task;
  }
  return part;
}

std::vector<std::string> public_note_lines(const pb::JobRow& run, const pb::JobResult& part,
                                           wire::NoteLevel lowest) {
  std::vector<std::string> lines =
      wire::note_lines(wire::result_notes(part, lowest, run.is_imported()));
  for (std::string& line : lines) line = wire::public_message(line, run);
  return lines;
}

std::vector<std::string> notes_on_score(const pb::JobRow& run, const pb::TaskResult& scored,
                                        wire::NoteLevel lowest) {
  const pb::JobResult& whole = wire::scores_of(run);
  const bool is_group =
      std::ranges::count(whole.groups(), scored.task(), &pb::GroupResult::group) > 0;
  pb::JobResult part = is_group ? result_within(whole, {scored.task()}) : without_scores(whole);
  if (!is_group) *part.add_tasks() = scored;
  std::vector<std::string> notes = public_note_lines(run, part, lowest);
  if (notes.size() <= kMaxScoreNotes) return notes;
  const size_t others = notes.size() - (kMaxScoreNotes - 1);
  notes.resize(kMaxScoreNotes);
  notes.back() = std::to_string(others) + " more notes are on the job's page";
  return notes;
}

}  // namespace

wire::ResultNotes run_notes(const pb::JobRow& run, wire::NoteLevel lowest) {
  wire::ResultNotes notes;
  if (const auto unfinished = wire::unfinished_tasks(run);
      !run.has_result() && !unfinished.empty()) {
    const std::string others =
        unfinished.size() > 1 ? " and " + std::to_string(unfinished.size() - 1) + " more" : "";
    notes.push_back({wire::NoteLevel::kWarning, printable(unfinished.front()) + others,
                     "no score, because the run ended early"});
  }
  for (std::string& line : wire::protocol_lines(run))
    notes.push_back({wire::NoteLevel::kSetting, "", std::move(line)});
  for (wire::ResultNote& note : wire::result_notes(wire::scores_of(run), lowest, run.is_imported()))
    notes.push_back(std::move(note));
  std::erase_if(notes, [&](const wire::ResultNote& note) { return note.level < lowest; });
  add_subset_intervals(wire::scores_of(run), notes);
  return notes;
}

std::vector<std::string> score_notes(const pb::JobRow& run, const pb::TaskResult& scored) {
  return notes_on_score(run, scored, wire::NoteLevel::kExplanation);
}

std::vector<std::string> score_warnings(const pb::JobRow& run, const pb::TaskResult& scored) {
  return notes_on_score(run, scored, wire::NoteLevel::kWarning);
}

std::vector<std::string> job_warnings(const pb::JobRow& run) {
  return public_note_lines(run, without_scores(wire::scores_of(run)), wire::NoteLevel::kWarning);
}

std::vector<std::string> run_warnings(const pb::JobRow& run, const std::set<std::string>& names) {
  const pb::JobResult part = result_within(wire::scores_of(run), names);
  if (part.tasks().empty()) return {};
  return public_note_lines(run, part, wire::NoteLevel::kWarning);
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
