#include "results/summary/summary_notes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/printable.h"
#include "results/comparison/comparison_words.h"
#include "results/main_scores.h"
#include "results/run_settings.h"
#include "results/score_notes.h"
#include "results/summary/summary_words.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/partial_result.h"
#include "wire/results/subset_score.h"
#include "wire/results/task_notes.h"
#include "wire/results/thinking_notes.h"
#include "wire/runs/file_facts.h"

namespace muster::results {
namespace {

bool job_has_setting(const RunItems& part, wire::NoteKind kind) {
  const auto is_it = [&](const wire::ResultNote& note) {
    return note.kind == kind && note.level == wire::NoteLevel::kSetting;
  };
  return std::ranges::any_of(
      wire::result_notes(wire::scores_of(part.row), wire::NoteLevel::kSetting), is_it);
}

bool has_setting(std::span<const ModelResult> models, wire::NoteKind kind) {
  return std::ranges::any_of(models, [&](const ModelResult& model) {
    return std::ranges::any_of(model.parts,
                               [&](const auto& part) { return job_has_setting(part, kind); });
  });
}

// The tasks that a chat model got without its template, beside others that had it.
std::string untemplated_tasks(std::span<const ModelResult> models) {
  std::set<std::string> names;
  bool generates = false;
  for (const ModelResult& model : models) {
    for (const RunItems& part : model.parts) {
      if (!job_has_setting(part, wire::NoteKind::kUnusedTemplate)) continue;
      for (const pb::TaskResult& task : wire::scores_of(part.row).tasks()) {
        names.insert(printable(task.task()));
        generates |= task.output_type() == eval::to_string(eval::Output::kGenerate);
      }
    }
  }
  return generates ? names_in_words({names.begin(), names.end()}) : "log-likelihoods";
}

std::vector<std::string> pairing_warnings(const TaskComparison& one, bool are_variants) {
  if (one.common == 0 && one.obstacle.empty()) return {"no question is common"};
  std::vector<std::string> lines;
  if (!one.obstacle.empty()) lines.push_back("not tested: " + one.obstacle);
  if (one.needs_new_baseline) return lines;
  if (one.changed_targets > 0) lines.push_back("left out: " + changed_targets_in_words(one));
  if (one.common > 0 && one.left_out_a() + one.left_out_b() > 0)
    lines.push_back("only the " + in_thousands(one.common) +
                    " questions that both answered are compared");
  if (one.is_reweighted)
    lines.emplace_back("the change is a mean over the questions, and not over the rows");
  // Their user has asked for different settings.
  if (are_variants || one.varies_only_input) return lines;
  if (!one.settings_difference.empty()) {
    lines.push_back(one.settings_difference);
  } else if (one.prompts_differ && !one.has_own_forms) {
    lines.emplace_back(one.generation_differs ? "the generation settings differ"
                                              : "the prompts differ");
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
    if (found != pair->end())
      notes.add(row.task, pairing_warnings(
                              *found, summary.models[model].variant != summary.models[0].variant));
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
  const char* each = tasks.size() == 1 ? "" : has_whole ? " of some tasks" : " each";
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

// These hold for all models. Where those differ, the summary has a warning.
std::vector<std::string> summary_settings(std::span<const ModelResult> models,
                                          const ExperimentSummary& summary) {
  std::vector<std::string> phrases = settings_of_model(models.front(), summary);
  for (const ModelResult& model : models.subspan(1)) {
    if (!model.unfinished_state().empty()) continue;
    const std::vector<std::string> own = settings_of_model(model, summary);
    std::erase_if(phrases,
                  [&](const std::string& phrase) { return std::ranges::count(own, phrase) == 0; });
  }
  const auto has_template = [](const ModelResult& model) {
    return std::ranges::any_of(model.parts, [](const RunItems& part) {
      return part.row.request().lm_eval().apply_chat_template();
    });
  };
  if (has_setting(models, wire::NoteKind::kUnusedTemplate))
    phrases.emplace_back(std::ranges::any_of(models, has_template)
                             ? "no chat template for " + untemplated_tasks(models)
                             : "no chat template");
  return phrases;
}

// How a model without a template was asked for texts, or nothing.
std::string plain_form_words(const ModelResult& model) {
  std::string words;
  for (const RunItems& part : model.parts) {
    for (const pb::TaskResult& task : wire::scores_of(part.row).tasks()) {
      if (!wire::is_asked_plainly(part.row, task)) continue;
      const pb::FileFacts::Form form = wire::file_facts(part.row.request(), task.task()).form();
      if (form == pb::FileFacts::AS_TYPED) {
        words = "plain prompts";
        continue;
      }
      const int shots = task.num_fewshot();
      return (form == pb::FileFacts::PLAIN ? "plain prompts" : R"("Q: ... A:")") +
             (shots == 0 ? "" : fmt::format(" with {} example{}", shots, shots == 1 ? "" : "s"));
    }
  }
  return words;
}

// States each model's form, if muster has chosen it.
std::string form_sentences(std::span<const ModelResult> models, const ExperimentSummary& summary) {
  constexpr const char* kTemplate = "its chat template";
  std::vector<std::pair<std::string, std::vector<std::string>>> forms;
  bool has_template = false, has_plain = false, is_chosen = false;
  for (size_t i = 0; i < models.size(); ++i) {
    std::string form = plain_form_words(models[i]);
    has_plain |= !form.empty();
    for (const RunItems& part : models[i].parts) {
      const auto& files = part.row.request().files();
      is_chosen |= std::any_of(files.begin(), files.end(), [](const auto& one) {
        return one.form() == pb::FileFacts::QUESTION_AND_ANSWER;
      });
      if (form.empty() && part.row.request().lm_eval().apply_chat_template()) form = kTemplate;
    }
    has_template |= form == kTemplate;
    if (form.empty()) continue;
    auto same = std::ranges::find(forms, form, [](const auto& entry) { return entry.first; });
    if (same == forms.end()) same = forms.insert(same, {form, {}});
    same->second.push_back(summary.models[i].name);
  }
  if (!has_plain || !(has_template || is_chosen)) return "";
  std::string text;
  for (const auto& [form, names] : forms) {
    text += fmt::format(" {}: {}.", forms.size() == 1 ? "Prompts" : names_in_words(names),
                        form == kTemplate && names.size() > 1 ? "their chat templates" : form);
  }
  return text;
}

std::string thinking_sentences(std::span<const ModelResult> models,
                               const ExperimentSummary& summary) {
  std::map<std::string, std::vector<std::string>> names;
  for (size_t i = 0; i < models.size(); ++i) {
    std::string words;
    for (const RunItems& part : models[i].parts) {
      for (const pb::TaskResult& task : wire::scores_of(part.row).tasks()) {
        if (words.empty()) words = wire::thinking_in_words(task);
      }
    }
    if (!words.empty()) names[words].push_back(summary.models[i].name);
  }
  std::string text;
  for (const auto& [words, thinkers] : names) {
    text += fmt::format(" {} {}.",
                        models.size() == 1    ? "It"
                        : thinkers.size() > 1 ? "Each of " + names_in_words(thinkers)
                                              : thinkers.front(),
                        words);
  }
  return text;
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
  if (checked == 0 && votes == 2) return "not cross-checked";
  if (checked == items) return fmt::format("{} machines agree on each answer", votes);
  return fmt::format("{} of {} answers were checked on {} machines", in_thousands(checked),
                     in_thousands(items), votes);
}

// "acc_norm in %; acc in % for winogrande". The most frequent metric names no tasks.
std::vector<std::string> metric_phrases(const ExperimentSummary& summary) {
  std::map<std::string, std::vector<std::string>> tasks;
  for (const SummaryScore& row : summary.tasks) {
    if (!row.metric.empty())
      tasks[metric_in_words(row.metric) + (row.is_share ? " in %" : "")].push_back(row.task);
  }
  if (tasks.empty()) return {};
  const auto usual =
      std::ranges::max_element(tasks, {}, [](const auto& one) { return one.second.size(); });
  std::vector<std::string> phrases{usual->first};
  tasks.erase(usual);
  for (const auto& [metric, names] : tasks)
    phrases.push_back(metric + " for " + names_in_words(names));
  return phrases;
}

}  // namespace

std::vector<std::string> summary_warnings(std::span<const ModelResult> models,
                                          std::span<const PairedTasks> pairs,
                                          const ExperimentSummary& summary) {
  SharedNotes of_runs, of_pairs;
  for (size_t i = 0; i < models.size(); ++i) {
    for (const RunItems& part : models[i].parts) {
      of_runs.add(summary.models[i].name, wire::note_lines(wire::result_notes(
                                              wire::scores_of(part.row), wire::NoteLevel::kWarning,
                                              part.row.is_imported())));
    }
    if (i > 0) of_pairs.add(summary.models[i].name, pairing_warnings(pairs[i - 1], i, summary));
  }
  std::vector<std::string> lines = of_runs.lines(models.size());
  const bool has_letters = std::ranges::any_of(pairs, [](const PairedTasks& pair) {
    return pair && !pair->empty() && pair->front().names.are_letters();
  });
  const std::string key = has_letters ? "A = " + summary.models.front().name + ", B = " : "";
  for (const std::string& line : of_pairs.lines(has_letters ? 0 : pairs.size()))
    lines.push_back(key + printable(line, 2000));
  return lines;
}

std::vector<std::string> summary_variations(std::span<const PairedTasks> pairs,
                                            const ExperimentSummary& summary) {
  std::vector<std::string> sentences;
  for (size_t model = 1; model <= pairs.size(); ++model) {
    // The names of variants say it already.
    if (!pairs[model - 1] || summary.models[model].variant != summary.models[0].variant) continue;
    for (const TaskComparison& one : *pairs[model - 1]) {
      const std::string text = printable(one.settings_difference, 1000);
      if (one.varies_only_input && std::ranges::count(sentences, text) == 0)
        sentences.push_back(text);
    }
  }
  return sentences;
}

std::string summary_caption(std::span<const ModelResult> models, const ExperimentSummary& summary,
                            bool shows_checks) {
  std::vector<std::string> phrases;
  if (models.size() > 1) phrases = metric_phrases(summary);
  if (models.size() == 1) phrases.push_back(summary.models[0].name);
  if (are_variants_of_one_model(models))
    phrases.insert(phrases.begin(),
                   short_names(std::vector{ModelResult{models[0].name, {}}}).front());
  for (std::string& phrase : summary_settings(models, summary))
    phrases.push_back(std::move(phrase));
  for (size_t i = 0; i < models.size(); ++i) {
    const auto is_served = [](const RunItems& part) { return part.row.model().has_served(); };
    if (std::ranges::any_of(models[i].parts, is_served))
      phrases.push_back(models.size() == 1 ? "served" : summary.models[i].name + " is served");
  }
  if (shows_checks) phrases.push_back(cross_check_words(models));
  if (shows_checks && has_setting(models, wire::NoteKind::kReported))
    phrases.emplace_back("with scores that their submitter computed");
  if (summary.mean && !std::ranges::all_of(summary.tasks, &SummaryScore::is_share))
    phrases.emplace_back("the mean is of the scores in %");
  if (models.size() == 1 && !summary.tasks.empty()) phrases.emplace_back("95% intervals");
  std::erase(phrases, "");
  if (phrases.empty()) return "";
  std::string text = fmt::format("{}.", fmt::join(phrases, "; "));
  text += form_sentences(models, summary);
  text += thinking_sentences(models, summary);
  for (const std::string& sentence : summary.variations) text += " " + sentence;
  if (std::ranges::any_of(summary.tasks, [](const auto& row) {
        return row.metric.starts_with(wire::kOverlapMetric);
      }))
    text += fmt::format(" {}.", wire::kOverlapNote);
  if (summary.has_losses())
    text +=
        " Loss: the second model's cross-entropy on the right answers, divided by the first's; "
        "above 1x is worse.";
  if (std::ranges::any_of(summary.tasks, &SummaryScore::is_at_chance))
    text += fmt::format(" *{} is not clearly above guessing.", summary.models[0].name);
  return text;
}

}  // namespace muster::results
