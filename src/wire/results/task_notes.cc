#include "wire/results/task_notes.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <optional>
#include <sstream>
#include <utility>

#include "base/printable.h"
#include "compat/results.h"
#include "eval/generation_settings.h"
#include "eval/tasks/task_sets.h"
#include "wire/model/model_needs.h"
#include "wire/pages/item_requests.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/group_scores.h"
#include "wire/results/judge_check.h"
#include "wire/results/metric_traits.h"
#include "wire/results/notes.h"
#include "wire/results/overturned_misses.h"
#include "wire/results/partial_result.h"
#include "wire/results/result_outline.h"
#include "wire/results/subset_score.h"
#include "wire/results/thinking_notes.h"

namespace muster::wire {
namespace {

constexpr size_t kMaxNoteLineBytes = 1000, kMaxNamedTasks = 3;
constexpr size_t kMaxCountedEntries = 256, kMaxIncompleteLines = 10;

void append_clause(const std::string& clause, std::string& note) {
  note.append(note.empty() ? "" : "; ").append(clause);
}

std::string share_of_items(int64_t count, const pb::TaskResult& task) {
  return std::to_string(count) + " of " + std::to_string(task.items());
}

// The tasks, except that a group that aggregates its tasks stands for all of them. If that leaves
// too many, one entry stands for the job.
std::vector<pb::TaskResult> counted_entries(const pb::JobResult& result) {
  std::vector<pb::TaskResult> entries;
  size_t covered_below = SIZE_MAX;
  for (const OutlineEntry& entry : result_outline(result)) {
    if (entry.depth > covered_below) continue;
    covered_below = aggregates(entry) ? entry.depth : SIZE_MAX;
    if (entry.group == nullptr || aggregates(entry)) entries.push_back(entry_as_task(entry));
  }
  if (entries.size() <= kMaxCountedEntries) return entries;
  pb::GroupResult all;
  all.set_group("All tasks");
  OutlineEntry sum{.group = &all};
  for (const pb::TaskResult& task : result.tasks()) sum.tasks.push_back(&task);
  return {entry_as_task(sum)};
}

Notes actionable_notes(const pb::TaskResult& task) {
  const bool has_no_estimate = document_count(task) < task.documents() ||
                               (task.task() == "tinyHellaswag" && task.num_fewshot() == 0);
  return has_no_estimate ? without_kind(notes_of(task), pb::Note::ESTIMATE) : notes_of(task);
}

// Without what has a line of its own. A task's copy of the job's note may be cut short.
Notes own_notes(const pb::TaskResult& task, const std::string& job_note) {
  Notes notes =
      without_kind(without_kind(actionable_notes(task), pb::Note::CUTS), pb::Note::SCORER);
  std::erase_if(notes, [&](const pb::Note& note) {
    return !note.thinking_mode().empty() || job_note.find(note.text()) != std::string::npos;
  });
  return notes;
}

std::string misses_note(const pb::TaskResult& task) {
  std::string misses = misses_in_words(task);
  if (misses.empty() || scorer_metric(task.metrics()) == nullptr) return misses;
  return std::string("by ") + kScorerMetric + ", " + misses;
}

// Empty unless the job asked for a 16-bit type and a machine gave values in float32.
std::string float32_line(const pb::JobResult& result) {
  const std::string& dtype = result.model().dtype();
  if (dtype != "bfloat16" && dtype != "float16") return "";
  size_t classes = 0, in_float32 = 0;
  for (const pb::TaskResult& task : result.tasks()) {
    for (const std::string& name : task.numeric_classes()) {
      ++classes;
      if (name.find("-float32-") != std::string::npos) ++in_float32;
    }
  }
  if (in_float32 == 0) return "";
  return "The job's dtype is " + dtype + ", but " + (in_float32 < classes ? "some of " : "") +
         "its values were computed in float32; for 16-bit arithmetic, start the workers with "
         "--engine transformers.";
}

// Empty unless the model is a GGUF file.
std::string gguf_arithmetic_line(const pb::ModelPin& model) {
  if (is_packed(model))
    return "llama.cpp computed with the GGUF file's packed weights (dtype=packed).";
  if (model.options().gguf_file().empty()) return "";
  return "The GGUF file's weights were expanded to " + model.dtype() +
         ", so llama.cpp's scores can differ.";
}

// Empty unless a task has generated with other settings than its GGUF file recommends.
std::string gguf_sampling_line(const pb::JobResult& result) {
  const eval::Generation stated = from_message(result.model().recommended_sampling());
  std::ostringstream settings;
  bool differs = false, samples = false;
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    const std::optional<double> value = setting.get(stated);
    if (!value) continue;
    settings << (settings.tellp() > 0 ? "," : "") << setting.name << '=' << *value;
    samples |= setting.is_for_sampling;
    for (const pb::TaskResult& task : result.tasks()) {
      const std::optional<double> applied = setting.get(from_message(task.generation()));
      differs |= task.has_generation() && applied.value_or(setting.neutral) != *value;
    }
  }
  if (!differs) return "";
  return std::string("The GGUF file recommends settings that apply only with --gen_kwargs ") +
         (samples ? "do_sample=True," : "") + settings.str();
}

std::string tolerance_line(const pb::TaskResult& task) {
  char tolerance[32];
  std::snprintf(tolerance, sizeof tolerance, "%.2g", task.tolerance());
  std::string line = std::string("tolerance ") + tolerance + " x (1 + tokens) nats";
  if (!task.output_type().empty() && task.output_type() != "multiple_choice") return line;
  return line + "; " + share_of_items(task.ties(), task) +
         " items have their two best choices within it";
}

std::string repeats_line(const pb::TaskResult& task) {
  const int64_t documents = document_count(task);
  return std::to_string(documents) + (documents == 1 ? " document, " : " documents, ") +
         std::to_string(task.repeats()) + " samples each; standard errors are over documents";
}

// Names the reported tasks unless all are reported. Empty if none is.
std::string reported_line(const pb::JobResult& result) {
  std::string names;
  bool are_all = true;
  for (const pb::TaskResult& task : counted_entries(result)) {
    are_all = are_all && task.reported();
    if (task.reported()) names.append(names.empty() ? "" : ", ").append(task.task());
  }
  if (names.empty()) return "";
  return "Reported scores" + (are_all ? "" : " (" + printable(names) + ")") +
         ": the submitter computed them from the pool's answers, so they are not ranked.";
}

std::string thinking_line(const pb::JobResult& result) {
  for (const pb::TaskResult& task : result.tasks()) {
    if (const std::string words = thinking_in_words(task); !words.empty())
      return "The model " + words + ".";
  }
  return "";
}

// Empty unless a server was asked.
std::string usage_line(const pb::JobResult& result) {
  int64_t prompt = 0, generated = 0, uncounted = 0;
  for (const pb::TaskResult& task : result.tasks()) {
    prompt += task.usage().prompt_tokens();
    generated += task.usage().generated_tokens();
    uncounted += task.usage().uncounted_answers();
  }
  if (prompt + generated + uncounted == 0) return "";
  const std::string line = "Tokens: " + std::to_string(prompt) + " in prompts, " +
                           std::to_string(generated) + " generated";
  if (uncounted == 0) return line + ".";
  return line + ", not counting " + std::to_string(uncounted) +
         (uncounted == 1 ? " answer" : " answers") +
         " that muster ended at a stop string or that came without counts.";
}

// Collects the notes of one result, which must outlive it.
class NoteCollector {
 public:
  using enum NoteLevel;

  NoteCollector(const pb::JobResult& result, NoteLevel lowest)
      : result_(result),
        lowest_(lowest),
        generates_(std::ranges::count(result.tasks(), eval::to_string(eval::Output::kGenerate),
                                      &pb::TaskResult::output_type) > 0) {}

  ResultNotes take() { return std::move(notes_); }

  void add(ResultNote note) {
    if (note.level >= lowest_ && !note.text.empty()) notes_.push_back(std::move(note));
  }

  // Joins them into as few lines as hold them whole. A result's joined `note` may be cut short.
  void add_stored(const std::string& scope, const Notes& stored) {
    const size_t before = notes_.size(), prefix = scope.empty() ? 0 : scope.size() + 2;
    for (const pb::Note& note : wanted(stored)) {
      if (notes_.size() == before ||
          prefix + notes_.back().text.size() + 2 + note.text().size() > kMaxNoteLineBytes)
        notes_.push_back({kExplanation, scope, ""});
      ResultNote& line = notes_.back();
      append_clause(note.text(), line.text);
      line.level = std::max(line.level, level_of(note));
      if (note.kind() == pb::Note::CHAT_TEMPLATE) line.kind = NoteKind::kUnusedTemplate;
    }
  }

  // Tasks with the same note share a line.
  void add_task_notes() {
    std::map<std::string, std::vector<std::string>> tasks_by_note;
    std::vector<Notes> distinct;
    const std::string job_note = join_notes(notes_of(result_));
    for (const pb::TaskResult& task : result_.tasks()) {
      const Notes notes = wanted(own_notes(task, job_note));
      const std::string note = join_notes(notes);
      if (!note.empty() && !tasks_by_note.contains(note)) distinct.push_back(notes);
      tasks_by_note[note].push_back(task.task());
    }
    for (const Notes& notes : distinct) {
      const std::vector<std::string>& tasks = tasks_by_note[join_notes(notes)];
      std::string scope = tasks.front();
      if (tasks.size() > kMaxNamedTasks) {
        scope += " and " + std::to_string(tasks.size() - 1) + " other tasks";
      } else {
        for (size_t i = 1; i < tasks.size(); ++i) scope += ", " + tasks[i];
      }
      add_stored(scope, notes);
    }
  }

  void add_judge_warnings() {
    size_t tasks = 0;
    for (const pb::TaskResult& task : result_.tasks()) {
      if (has_failed_controls(task.judge_check()) && ++tasks <= kMaxNamedTasks)
        add({kWarning, task.task(), judge_warning(task)});
    }
    if (tasks > kMaxNamedTasks)
      add({kWarning, "",
           "warning: the judge failed the controls of " + std::to_string(tasks) + " tasks"});
  }

  // In a large group, nearly every task has such notes, each with counts of its own.
  void add_scorer_notes() {
    size_t tasks = 0;
    for (const pb::TaskResult& task : result_.tasks()) {
      Notes notes = wanted(notes_of(task));
      std::erase_if(notes, [warning = judge_warning(task)](const pb::Note& note) {
        return note.kind() != pb::Note::SCORER || note.text() == warning;
      });
      if (notes.empty() || ++tasks > kMaxNamedTasks) continue;
      if (task.has_judge_check()) {  // A warning would be lost in a long line.
        for (const pb::Note& note : notes) add_stored(task.task(), {note});
      } else {
        add_stored(task.task(), notes);
      }
    }
    if (tasks <= kMaxNamedTasks) return;
    add({lowest_, "",
         std::to_string(tasks) +
             " tasks have notes on their answers; the results file has them all."});
    for (const std::string& note : overturned_misses_in_words(summed_judge_checks(result_)))
      add({kWarning, "all tasks", note});
  }

  void add_partial_notes() {
    size_t incomplete = 0;
    bool has_values = false, is_provisional = false;
    for (const pb::TaskResult& task : result_.tasks()) {
      has_values |= !task.incomplete().metrics().empty();
      is_provisional |= task.provisional();
      if (task.has_incomplete() && ++incomplete <= kMaxIncompleteLines)
        add({kWarning, task.task(), why_incomplete(task)});
    }
    if (incomplete > kMaxIncompleteLines)
      add({kWarning, "",
           std::to_string(incomplete) +
               " tasks are incomplete; the results file has the cause for each."});
    if (has_values)
      add({kDetail, "",
           "An incomplete value omits the documents with a failed item. For an accuracy, [LOW, "
           "HIGH] "
           "bounds the complete score."});
    if (is_provisional)
      add({kWarning, "", "Provisional scores include answers that had not been checked yet."});
  }

  void add_counts(const pb::TaskResult& task) {
    // protocol_lines() has the samples of a chat task.
    if (task.repeats() > 1 && !eval::is_chat_task(task.task()))
      add({kSetting, task.task(), repeats_line(task)});
    add({kWarning, task.task(), note_on_cuts(task)});
    add({count_of(pb::MISS_NOT_GRADED, task) > 0 ? kWarning : kDetail, task.task(),
         misses_note(task)});
    if (task.reused() > 0)
      add({kDetail, task.task(),
           share_of_items(task.reused(), task) +
               " items were reused from earlier jobs; --force computes them again"});
  }

 private:
  [[nodiscard]] NoteLevel level_of(const pb::Note& note) const {
    if (note.is_detail()) return kExplanation;
    if (note.kind() == pb::Note::ESTIMATE) return kDetail;
    if (note.level() == pb::Note::SETTING) return kSetting;
    if (note.level() == pb::Note::WARNING) return kWarning;
    // Plain prompts are usual for log-likelihoods.
    return note.kind() == pb::Note::CHAT_TEMPLATE && !generates_ ? kSetting : kWarning;
  }

  [[nodiscard]] Notes wanted(Notes notes) const {
    std::erase_if(notes, [&](const pb::Note& note) { return level_of(note) < lowest_; });
    return notes;
  }

  const pb::JobResult& result_;
  NoteLevel lowest_;
  bool generates_;
  ResultNotes notes_;
};

}  // namespace

std::string note_on_cuts(const pb::TaskResult& task) {
  std::string note;
  if (task.cut_prompts() > 0) {
    note = share_of_items(task.cut_prompts(), task) +
           " prompts were cut from the left to fit the model's " + std::to_string(task.cut_to()) +
           " tokens; use shorter prompts or a longer context";
  }
  if (const int64_t run_on = std::max<int64_t>(task.cut_in_further_turn(), 0);
      task.cut_texts() > run_on) {
    append_clause(share_of_items(task.cut_texts() - run_on, task) +
                      " generated texts reached the token limit",
                  note);
    const bool is_cache_only =
        task.cut_texts() - run_on <= task.cache_cuts() || compat::has_cache_cuts_of_release_8(task);
    if (!is_cache_only) note += "; raise it with --gen_kwargs max_gen_toks=N";
  }
  if (task.unfinished_thinking() > 0) {
    append_clause(share_of_items(task.unfinished_thinking(), task) +
                      " generated texts never finished thinking, so they have no answer",
                  note);
  }
  return note;
}

std::string ResultNote::line() const {
  return printable(scope.empty() ? text : scope + ": " + text, kMaxNoteLineBytes);
}

std::vector<std::string> note_lines(const ResultNotes& notes) {
  std::vector<std::string> lines;
  for (const ResultNote& note : notes) lines.push_back(note.line());
  return lines;
}

ResultNotes result_notes(const pb::JobResult& result, NoteLevel lowest, bool is_imported) {
  using enum NoteLevel;
  NoteCollector notes(result, lowest);
  notes.add_judge_warnings();  // A page shows only the first line until the reader asks for more.
  Notes of_job = notes_of(result);
  if (is_imported && !of_job.empty()) {
    notes.add({kDetail, "", of_job.front().text()});
    of_job.erase(of_job.begin());
  }
  notes.add_stored("", of_job);
  notes.add_partial_notes();
  for (ResultNote& note : subset_notes(result)) notes.add(std::move(note));
  for (const pb::TaskResult& task : counted_entries(result)) notes.add_counts(task);
  notes.add({kSetting, "", thinking_line(result)});
  notes.add_task_notes();
  for (const pb::GroupResult& group : result.groups()) {
    if (has_partial_metrics(result, group))
      notes.add({kWarning, group.group(), "each metric covers only the tasks that have it"});
  }
  if (std::ranges::any_of(result.tasks(), is_unscored))
    notes.add(
        {kSetting, "",
         "This run has answers but no metrics; the program that sent its requests computes them."});
  notes.add({kSetting, "", reported_line(result), NoteKind::kReported});
  notes.add({kDetail, "", usage_line(result)});
  notes.add({kWarning, "", float32_line(result)});
  notes.add({kSetting, "", gguf_arithmetic_line(result.model())});
  notes.add({kWarning, "", gguf_sampling_line(result)});
  notes.add_scorer_notes();
  const auto has_scorer = [](const pb::TaskResult& task) {
    return scorer_metric(task.metrics()) != nullptr;
  };
  if (std::ranges::any_of(result.tasks(), has_scorer))
    notes.add({kExplanation, "",
               "muster_acc is muster's own metric, not lm-eval's. The scorer named beside it finds "
               "the answer in a text of any form."});
  return notes.take();
}

std::vector<std::string> result_details(const pb::JobResult& result) {
  NoteCollector notes(result, NoteLevel::kExplanation);
  for (const pb::TaskResult& task : result.tasks()) {
    if (task.tolerance() > 0) notes.add({NoteLevel::kDetail, task.task(), tolerance_line(task)});
    notes.add_stored(task.task(), notes_of(task));
  }
  for (const std::string& name : result.numeric_classes())
    notes.add({NoteLevel::kDetail, "", "numeric class: " + name});
  return note_lines(notes.take());
}

}  // namespace muster::wire
