#include "results/summary/summary_notes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/printable.h"
#include "results/comparison/comparison_words.h"
#include "results/main_scores.h"
#include "results/run_settings.h"
#include "results/score_notes.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/notes.h"
#include "wire/results/partial_result.h"
#include "wire/results/subset_score.h"
#include "wire/results/task_notes.h"
#include "wire/route.h"

namespace muster::results {
namespace {

// Plain prompts are usual for log-likelihoods, so there the missing template is only a setting.
bool omits_template_harmlessly(const pb::JobResult& result) {
  const std::string generation(eval::to_string(eval::Output::kGenerate));
  return std::ranges::count(result.notes(), pb::Note::CHAT_TEMPLATE, &pb::Note::kind) > 0 &&
         std::ranges::count(result.tasks(), generation, &pb::TaskResult::output_type) == 0;
}

std::vector<std::string> warnings_of_job(const pb::JobRow& run) {
  pb::JobResult result = wire::scores_of(run);
  const bool is_harmless = omits_template_harmlessly(result);
  const auto keep_warnings = [&](auto& noted, bool skips_first) {
    wire::Notes notes = wire::notes_of(noted);
    if (skips_first && !notes.empty()) notes.erase(notes.begin());
    std::erase_if(notes, [&](const pb::Note& note) {
      return note.is_detail() || note.kind() == pb::Note::ESTIMATE ||
             (is_harmless && note.kind() == pb::Note::CHAT_TEMPLATE);
    });
    wire::set_notes(std::move(notes), noted);
  };
  // An import's first note only says where it came from.
  keep_warnings(result, wire::route_of(run).answered_by == wire::AnsweredBy::kImport);
  int64_t ungraded = 0;
  for (pb::TaskResult& task : *result.mutable_tasks()) {
    keep_warnings(task, false);
    ungraded += wire::count_of(pb::MISS_NOT_GRADED, task);
  }
  std::vector<std::string> lines = wire::result_notes(result, wire::NoteLevel::kWarning);
  if (ungraded > 0) lines.push_back(fmt::format("{} of the answers could not be graded", ungraded));
  return lines;
}

// In these, the first model is A and the other is B.
std::vector<std::string> pairing_warnings(const TaskComparison& one) {
  if (one.common == 0 && one.obstacle.empty()) return {"no question is common"};
  std::vector<std::string> lines;
  if (!one.obstacle.empty()) lines.push_back("not tested: " + one.obstacle);
  if (one.common > 0 && one.left_out_a() + one.left_out_b() > 0)
    lines.push_back("only the " + in_thousands(one.common) +
                    " questions that both answered are compared");
  if (one.is_reweighted)
    lines.emplace_back("the change is a mean over the questions, and not over the rows");
  if (!one.settings_difference.empty()) {
    lines.push_back(one.settings_difference);
  } else if (one.prompts_differ) {
    lines.emplace_back("the prompts or the generation settings differ");
  }
  return lines;
}

// Tasks with the same warning share a line.
std::vector<std::string> pairing_warnings(const PairedTasks& pair, size_t model,
                                          const ExperimentSummary& summary) {
  if (!pair) return {"the answers could not be read: " + pair.error().message};
  SharedNotes notes;
  for (const SummaryScore& row : summary.tasks) {
    const auto found = std::ranges::find(*pair, row.task, &TaskComparison::task);
    if (found != pair->end()) notes.add(row.task, pairing_warnings(*found));
    const bool has_obstacle = found != pair->end() && !found->result;
    if (!has_obstacle && !row.cells[model].change && row.cells[0].score && row.cells[model].score)
      notes.add(row.task, {"the scores could not be paired"});
  }
  return notes.lines();
}

std::string range_in_words(const std::set<int64_t>& values) {
  return in_thousands(*values.begin()) +
         (values.size() > 1 ? " to " + in_thousands(*values.rbegin()) : "");
}

// Only a subset or a limit is a setting.
std::vector<std::string> extent_phrases(const std::vector<pb::TaskResult>& tasks) {
  std::set<int64_t> drawn, first;
  bool has_whole = false;
  for (const pb::TaskResult& task : tasks) {
    if (wire::is_subset(task)) {
      drawn.insert(task.subset().drawn());
    } else if (wire::document_count(task) < task.documents()) {
      first.insert(wire::document_count(task));
    } else {
      has_whole = true;
    }
  }
  const char* each = tasks.size() == 1 ? "" : has_whole ? " of the larger tasks" : " each";
  std::vector<std::string> phrases;
  if (!drawn.empty())
    phrases.push_back(fmt::format("{} random questions{}", range_in_words(drawn), each));
  if (!first.empty())
    phrases.push_back(fmt::format("the first {} questions{}", range_in_words(first), each));
  return phrases;
}

std::vector<std::string> settings_of_model(const ModelResult& model,
                                           const ExperimentSummary& summary) {
  std::vector<pb::TaskResult> tasks;
  std::set<int64_t> shots;
  Json settings = Json::object();
  for (const RunItems& part : model.parts) {
    for (MainScore& score : main_scores(part.row)) {
      if (std::ranges::count(summary.tasks, printable(score.task.task()), &SummaryScore::task) == 0)
        continue;
      shots.insert(score.task.num_fewshot());
      settings.update(score_settings(part.row, score.task));
      tasks.push_back(std::move(score.task));
    }
  }
  std::vector<std::string> phrases = extent_phrases(tasks);
  if (!shots.empty() && *shots.rbegin() > 0) phrases.push_back(range_in_words(shots) + "-shot");
  for (std::string& phrase : list_settings(settings)) phrases.push_back(std::move(phrase));
  return phrases;
}

}  // namespace

std::vector<std::string> summary_warnings(std::span<const ModelResult> models,
                                          std::span<const PairedTasks> pairs,
                                          const ExperimentSummary& summary) {
  SharedNotes of_runs, of_pairs;
  for (size_t i = 0; i < models.size(); ++i) {
    for (const RunItems& part : models[i].parts)
      of_runs.add(summary.models[i].name, warnings_of_job(part.row));
    if (i > 0) of_pairs.add(summary.models[i].name, pairing_warnings(pairs[i - 1], i, summary));
  }
  std::vector<std::string> lines = of_runs.lines(models.size());
  for (const std::string& line : of_pairs.lines())
    lines.push_back(
        fmt::format("A = {}, B = {}", summary.models.front().name, printable(line, 2000)));
  return lines;
}

std::vector<std::string> summary_settings(std::span<const ModelResult> models,
                                          const ExperimentSummary& summary) {
  std::vector<std::string> phrases = settings_of_model(models.front(), summary);
  for (const ModelResult& model : models.subspan(1)) {
    if (!model.unfinished_state().empty()) continue;
    const std::vector<std::string> own = settings_of_model(model, summary);
    std::erase_if(phrases,
                  [&](const std::string& phrase) { return std::ranges::count(own, phrase) == 0; });
  }
  const auto omits_template = [](const ModelResult& model) {
    return omits_template_harmlessly(wire::scores_of(model.parts.front().row));
  };
  if (std::ranges::any_of(models, omits_template)) phrases.emplace_back("no chat template");
  return phrases;
}

std::string cross_check_words(std::span<const ModelResult> models) {
  int64_t items = 0;
  uint32_t votes = 0;
  std::map<uint32_t, int64_t> items_by_votes;
  for (const ModelResult& model : models) {
    for (const RunItems& part : model.parts) {
      for (const pb::TaskResult& task : wire::scores_of(part.row).tasks()) {
        items += task.items();
        votes = std::max(votes, task.wanted_votes());
        items_by_votes[task.wanted_votes()] += task.items() - task.items_below();
      }
    }
  }
  if (votes == 0) return "";
  if (votes == 1) return "not cross-checked";
  const int64_t checked = items_by_votes[votes];
  if (checked == items) return fmt::format("{} machines agree on each answer", votes);
  return fmt::format("{} of {} answers were checked on {} machines", in_thousands(checked),
                     in_thousands(items), votes);
}

}  // namespace muster::results
