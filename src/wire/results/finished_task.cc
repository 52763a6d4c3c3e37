#include "wire/results/finished_task.h"

#include <algorithm>

#include "wire/model/text_cuts.h"
#include "wire/results/note_parts.h"
#include "wire/results/notes.h"
#include "wire/results/sampling_notes.h"
#include "wire/results/subset_score.h"
#include "wire/results/task_notes.h"
#include "wire/results/thinking_notes.h"
#include "wire/route.h"

namespace muster::wire {
namespace {

// Returns the number of texts that filled the model's context.
int64_t add_cuts(const TaskAnswers& answers, pb::TaskResult& out) {
  int64_t full_contexts = 0;
  for (const AnswerOutline& item : answers.items) {
    if (item.is_ended_by_limit) out.set_cut_texts(out.cut_texts() + 1);
    if (item.response != nullptr && is_cut_by_cache(*item.response)) {
      out.set_cache_cuts(out.cache_cuts() + 1);
      out.set_cache_room(item.response->cut_to());
      continue;
    }
    if (item.is_ended_by_limit && item.response->filled_context()) ++full_contexts;
    if (item.prompt_cut_to == 0) continue;
    out.set_cut_prompts(out.cut_prompts() + 1);
    out.set_cut_to(item.prompt_cut_to);
  }
  add_notes({make_note(pb::Note::CUTS, note_on_cuts(out))}, out);
  return full_contexts;
}

pb::Note note_on_other_limit(int64_t count, const TaskAnswers& answers, const std::string& limit) {
  if (count == 0) return {};
  return make_note(pb::Note::OTHER, "in " + std::to_string(count) + " of " +
                                        std::to_string(answers.items.size()) +
                                        " generated texts the limit was " + limit +
                                        ", which max_gen_toks cannot raise");
}

std::string note_on_model_limit(const pb::ModelPin& model, const TaskAnswers& answers) {
  const uint32_t limit = model.generation().max_tokens();
  if (limit == 0 || std::ranges::none_of(answers.items, &AnswerOutline::generates)) return "";
  return "the model's max_new_tokens sets the limit to " + std::to_string(limit) +
         " tokens; --gen_kwargs max_gen_toks=N overrides it";
}

}  // namespace

pb::TaskResult describe_task(const eval::TaskData& task) {
  pb::TaskResult out;
  out.set_task(task.task);
  out.set_alias(task.alias);
  out.set_gated(task.gated);
  out.set_version(task.version);
  out.set_num_fewshot(task.num_fewshot);
  out.set_documents(task.documents);
  out.set_items(static_cast<int64_t>(task.items.size()));
  describe_subset(task, out);
  add_notes(notes_of_text(task.note), out);
  out.set_output_type(std::string(eval::to_string(task.scoring.output)));
  return out;
}

AnswerFindings finish_task(const pb::JobRow& row, const eval::TaskData& task,
                           const TaskAnswers& answers, pb::TaskResult& result) {
  const bool has_settings = route_of(row).records_settings();
  if (has_settings) add_thinking(row, task, answers, result);
  AnswerFindings found{.full_contexts = add_cuts(answers, result)};
  add_notes(
      {note_on_other_limit(found.full_contexts, answers, "the model's context"),
       note_on_other_limit(result.cache_cuts(), answers,
                           "the GPU's room for " + std::to_string(result.cache_room()) + " tokens"),
       make_note(pb::Note::OTHER, note_on_model_limit(row.model(), answers))},
      result);
  if (has_settings) found.has_unexplained_equal_samples = add_sampling(row, answers, result);
  return found;
}

std::string incomplete_reason(const pb::JobResult& result) {
  int64_t failed = 0, items = 0;
  std::string item_cause, scorer_cause;
  for (const pb::TaskResult& task : result.tasks()) {
    items += task.items();
    if (!task.has_incomplete()) continue;
    const pb::IncompleteScore& score = task.incomplete();
    if (failed == 0) item_cause = score.cause();
    if (scorer_cause.empty()) scorer_cause = "cannot score " + task.task() + ": " + score.cause();
    failed += score.failed_items();
  }
  if (failed == 0) return scorer_cause;
  return std::to_string(failed) + " of " + std::to_string(items) + " items failed; " + item_cause;
}

}  // namespace muster::wire
