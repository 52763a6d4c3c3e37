#include "wire/results/task_notes.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <optional>
#include <sstream>
#include <utility>

#include "base/printable.h"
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
  std::erase_if(
      notes, [&](const pb::Note& note) { return job_note.find(note.text()) != std::string::npos; });
  return notes;
}

// Joins the notes into as few lines as hold them whole. A result's joined `note` may be cut short.
void add_note_lines(const std::string& prefix, const Notes& notes,
                    std::vector<std::string>& lines) {
  bool is_first = true;
  for (const pb::Note& note : notes) {
    if (!std::exchange(is_first, false) &&
        lines.back().size() + 2 + note.text().size() <= kMaxNoteLineBytes) {
      append_clause(note.text(), lines.back());
    } else {
      lines.push_back(prefix + note.text());
    }
  }
}

// Tasks with the same note share a line.
void add_task_notes(const pb::JobResult& result, std::vector<std::string>& lines) {
  std::map<std::string, std::vector<std::string>> tasks_by_note;
  std::vector<Notes> distinct;
  const std::string job_note = join_notes(notes_of(result));
  for (const pb::TaskResult& task : result.tasks()) {
    const Notes notes = own_notes(task, job_note);
    const std::string note = join_notes(notes);
    if (!note.empty() && !tasks_by_note.contains(note)) distinct.push_back(notes);
    tasks_by_note[note].push_back(task.task());
  }
  for (const Notes& notes : distinct) {
    const std::vector<std::string>& tasks = tasks_by_note[join_notes(notes)];
    std::string line = tasks.front();
    if (tasks.size() > kMaxNamedTasks) {
      line += " and " + std::to_string(tasks.size() - 1) + " other tasks";
    } else {
      for (size_t i = 1; i < tasks.size(); ++i) line += ", " + tasks[i];
    }
    add_note_lines(line + ": ", notes, lines);
  }
}

// They come first, because a page shows only the first line until the reader asks for more.
void add_judge_warnings(const pb::JobResult& result, std::vector<std::string>& lines) {
  size_t tasks = 0;
  for (const pb::TaskResult& task : result.tasks()) {
    if (has_failed_controls(task.judge_check()) && ++tasks <= kMaxNamedTasks)
      lines.push_back(task.task() + ": " + judge_warning(task));
  }
  if (tasks > kMaxNamedTasks)
    lines.push_back("warning: the judge failed the controls of " + std::to_string(tasks) +
                    " tasks");
}

// In a large group, nearly every task has such notes, each with counts of its own.
void add_scorer_notes(const pb::JobResult& result, std::vector<std::string>& lines) {
  size_t tasks = 0;
  for (const pb::TaskResult& task : result.tasks()) {
    Notes notes = notes_of(task);
    std::erase_if(notes, [warning = judge_warning(task)](const pb::Note& note) {
      return note.kind() != pb::Note::SCORER || note.text() == warning;
    });
    if (notes.empty() || ++tasks > kMaxNamedTasks) continue;
    if (task.has_judge_check()) {  // A warning would be lost in a long line.
      for (const pb::Note& note : notes) lines.push_back(task.task() + ": " + note.text());
    } else {
      add_note_lines(task.task() + ": ", notes, lines);
    }
  }
  if (tasks > kMaxNamedTasks) {
    lines.push_back(std::to_string(tasks) +
                    " tasks have notes on their answers; the results file has them all.");
    for (const std::string& note : overturned_misses_in_words(summed_judge_checks(result)))
      lines.push_back("all tasks: " + note);
  }
}

std::string misses_line(const pb::TaskResult& task) {
  const std::string misses = misses_in_words(task);
  if (misses.empty()) return "";
  const bool by_scorer = scorer_metric(task.metrics()) != nullptr;
  return task.task() + ": " + (by_scorer ? std::string("by ") + kScorerMetric + ", " : "") + misses;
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
  std::string line = task.task() + ": tolerance " + tolerance + " x (1 + tokens) nats";
  if (!task.output_type().empty() && task.output_type() != "multiple_choice") return line;
  return line + "; " + share_of_items(task.ties(), task) +
         " items have their two best choices within it";
}

std::string repeats_line(const pb::TaskResult& task) {
  const int64_t documents = document_count(task);
  return task.task() + ": " + std::to_string(documents) +
         (documents == 1 ? " document, " : " documents, ") + std::to_string(task.repeats()) +
         " samples each; standard errors are over documents";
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

void add_partial_notes(const pb::JobResult& result, std::vector<std::string>& lines) {
  size_t incomplete = 0;
  bool has_values = false, is_provisional = false;
  for (const pb::TaskResult& task : result.tasks()) {
    has_values |= !task.incomplete().metrics().empty();
    is_provisional |= task.provisional();
    if (task.has_incomplete() && ++incomplete <= kMaxIncompleteLines)
      lines.push_back(task.task() + ": " + why_incomplete(task));
  }
  if (incomplete > kMaxIncompleteLines) {
    lines.push_back(std::to_string(incomplete) +
                    " tasks are incomplete; the results file has the cause for each.");
  }
  if (has_values) {
    lines.emplace_back(
        "An incomplete value omits the documents with a failed item. For an accuracy, [LOW, HIGH] "
        "bounds the complete score.");
  }
  if (is_provisional) {
    lines.emplace_back("Provisional scores include answers that had not been checked yet.");
  }
}

std::vector<std::string> printable_lines(std::vector<std::string> lines) {
  std::erase(lines, "");
  for (std::string& line : lines) line = printable(line, kMaxNoteLineBytes);
  return lines;
}

}  // namespace

std::string note_on_cuts(const pb::TaskResult& task) {
  std::string note;
  if (task.cut_prompts() > 0) {
    note = share_of_items(task.cut_prompts(), task) +
           " prompts were cut from the left to fit the model's " + std::to_string(task.cut_to()) +
           " tokens; use shorter prompts or a longer context";
  }
  if (task.cut_texts() > 0) {
    append_clause(
        share_of_items(task.cut_texts(), task) +
            " generated texts reached the token limit; raise it with --gen_kwargs max_gen_toks=N",
        note);
  }
  if (task.unfinished_thinking() > 0) {
    append_clause(share_of_items(task.unfinished_thinking(), task) +
                      " generated texts never finished thinking, so they have no answer",
                  note);
  }
  return note;
}

std::string actionable_note(const pb::TaskResult& task) {
  return join_notes(actionable_notes(task));
}

std::vector<std::string> result_notes(const pb::JobResult& result, NoteLevel lowest) {
  std::vector<std::string> lines;
  // What is added without a level is a warning.
  const auto add = [&](NoteLevel level, std::string line) {
    if (level >= lowest) lines.push_back(std::move(line));
  };
  add_judge_warnings(result, lines);
  add_note_lines("", notes_of(result), lines);
  add_partial_notes(result, lines);
  for (std::string& line : subset_notes(result)) add(NoteLevel::kSetting, std::move(line));
  for (const pb::TaskResult& task : counted_entries(result)) {
    // protocol_lines() has the samples of a chat task.
    if (task.repeats() > 1 && !eval::is_chat_task(task.task()))
      add(NoteLevel::kSetting, repeats_line(task));
    if (const std::string cuts = note_on_cuts(task); !cuts.empty()) {
      lines.push_back(task.task() + ": " + cuts);
    }
    add(NoteLevel::kDetail, misses_line(task));
    if (task.reused() == 0) continue;
    add(NoteLevel::kDetail,
        task.task() + ": " + share_of_items(task.reused(), task) +
            " items were reused from earlier jobs; --force computes them again");
  }
  add_task_notes(result, lines);
  for (const pb::GroupResult& group : result.groups()) {
    if (has_partial_metrics(result, group))
      lines.push_back(group.group() + ": each metric covers only the tasks that have it");
  }
  if (std::any_of(result.tasks().begin(), result.tasks().end(), is_unscored)) {
    lines.emplace_back(
        "The pool answered the uploaded requests; their client computes the metrics.");
  }
  add(NoteLevel::kSetting, reported_line(result));
  add(NoteLevel::kDetail, usage_line(result));
  lines.push_back(float32_line(result));
  add(NoteLevel::kSetting, gguf_arithmetic_line(result.model()));
  lines.push_back(gguf_sampling_line(result));
  add_scorer_notes(result, lines);
  const auto has_scorer = [](const pb::TaskResult& task) {
    return scorer_metric(task.metrics()) != nullptr;
  };
  if (std::ranges::any_of(result.tasks(), has_scorer)) add(NoteLevel::kDetail, kAboutScorerMetric);
  return printable_lines(std::move(lines));
}

std::vector<std::string> result_details(const pb::JobResult& result) {
  std::vector<std::string> lines;
  for (const pb::TaskResult& task : result.tasks()) {
    if (task.tolerance() > 0) lines.push_back(tolerance_line(task));
    add_note_lines(task.task() + ": ", notes_of(task), lines);
  }
  for (const std::string& name : result.numeric_classes())
    lines.push_back("numeric class: " + name);
  return printable_lines(std::move(lines));
}

}  // namespace muster::wire
