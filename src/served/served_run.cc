#include "served/served_run.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "eval/tasks/task_sets.h"
#include "eval/thinking.h"
#include "host/imports/item_chunks.h"
#include "host/scores/built_in_scorer.h"
#include "host/scores/lm_eval_scorer.h"
#include "host/scores/score_job.h"
#include "served/chat/reply_notes.h"
#include "served/chat/reply_text.h"
#include "wire/results/finished_task.h"
#include "wire/results/full_run_time.h"
#include "wire/results/item_marks.h"
#include "wire/results/merge_scores.h"
#include "wire/results/notes.h"
#include "wire/task_options.h"

namespace muster::served {
namespace {

constexpr const char* kServedClass = "served";

struct AnsweredItems {
  pb::TaskResult result;
  std::vector<pb::ItemResult> items;
  std::string first_failure;
};

template <typename Noted>
void add_served_note(const std::string& text, Noted& noted,
                     pb::Note::Level level = pb::Note::WARNING) {
  pb::Note note = wire::make_note(pb::Note::OTHER, text);
  note.set_level(level);
  wire::add_notes({note}, noted);
}

// Empty if the count is 0.
std::string share_of(int64_t count, const pb::TaskResult& task, const std::string& words) {
  if (count == 0) return "";
  return std::to_string(count) + " of " + std::to_string(task.items()) + " " + words;
}

void add_usage(const Reply& reply, pb::TokenUsage& usage) {
  usage.set_prompt_tokens(usage.prompt_tokens() + reply.prompt_tokens.value_or(0));
  usage.set_generated_tokens(usage.generated_tokens() + reply.generated_tokens.value_or(0));
  if (!reply.prompt_tokens || !reply.generated_tokens)
    usage.set_uncounted_answers(usage.uncounted_answers() + 1);
}

pb::TaskResult describe_served_task(const eval::TaskData& task) {
  pb::TaskResult result = wire::describe_task(task);
  result.set_uploaded(true);
  result.add_numeric_classes(kServedClass);
  return result;
}

class RunBuilder {
 public:
  RunBuilder(pb::JobRow& row, const ServedAnswers& answers)
      : row_(row),
        answers_(answers),
        marker_(thinking_marker(row.request().think_end_token())),
        template_thinks_(template_thinks(answers.journal, row.request().think_end_token())),
        dropped_(answers.reused.dropped),
        providers_(answers.reused.providers) {}

  AnsweredItems answer(const eval::TaskData& task) {
    AnsweredItems out{.result = describe_served_task(task), .items = {}, .first_failure = ""};
    const auto facts = task.items.facts();
    std::vector<Digest> digests;
    for (size_t i = 0; i < task.items.size(); ++i) {
      const Digest& digest = digests.emplace_back((*facts)[i].digest);
      pb::ItemResult& item = out.items.emplace_back();
      if (auto response = response_to(digest, task.items.read(i, eval::Detail::kScoring), out)) {
        thoughts_ += !response->has_answer_offset() || response->answer_offset() > 0 ? 1 : 0;
        item.set_marks(wire::item_mark::kSettled);
        item.set_request_digest(std::string(digest.view()));
        if (response->ending() != pb::ENDING_STOP_STRING)
          item.set_unusual_ending(ending_of(digest));
        *item.add_responses() = *std::move(response);
        row_.set_settled_items(row_.settled_items() + 1);
      } else if (const auto failure = answers_.collected.failures.find(digest);
                 failure != answers_.collected.failures.end()) {
        item.set_marks(wire::item_mark::kFailed);
        item.set_failure(failure->second);
        if (out.first_failure.empty())
          out.first_failure = task.task + " item " + std::to_string(i) + ": " + failure->second;
      }
    }
    out.result.set_task_digest(std::string(eval::frozen_digest(digests).view()));
    return out;
  }

  // Call it once, when all tasks are answered. A run without thinking gets no marker, like a
  // checkpoint's.
  void complete_row() {
    if (thoughts_ > 0 && row_.request().think_end_token().empty())
      row_.mutable_request()->set_think_end_token(marker_);
    pb::ServedModel& served = *row_.mutable_model()->mutable_served();
    served.mutable_dropped_settings()->Assign(dropped_.begin(), dropped_.end());
    served.set_reported_name(reported_name_);
    for (const std::string& provider : providers_) {
      if (std::cmp_less(served.providers_size(), kMaxProviders))
        served.add_providers(wire::fit_text(provider, kMaxProviderBytes));
    }
  }

  void finish(eval::TaskData& task, AnsweredItems& answered) const {
    eval::apply_unawaited_think_end(row_.request().think_end_token(), task.items);
    std::vector<const pb::ItemResult*> items;
    for (const pb::ItemResult& item : answered.items) items.push_back(&item);
    const wire::TaskAnswers view = wire::view_of_answers(task.items, items);
    const wire::AnswerFindings found = wire::finish_task(row_, task, view, answered.result);
    add_server_notes(task, view, found, answered.result);
    std::vector<std::string> endings;
    for (const pb::ItemResult& item : answered.items) endings.push_back(item.unusual_ending());
    add_served_note(note_on_endings(endings), answered.result);
    if (!row_.request().think_end_token().empty()) return;
    for (pb::ItemResult& item : answered.items) {
      for (pb::Response& response : *item.mutable_responses()) response.clear_answer_offset();
    }
  }

  void describe_server(pb::JobResult& result) const {
    const pb::ServedModel& served = row_.model().served();
    const bool is_renamed = !reported_name_.empty() && reported_name_ != row_.model().name();
    add_served_note("served by " + (served.server().empty() ? "" : served.server() + " at ") +
                        served.url() + (is_renamed ? " as " + reported_name_ : "") +
                        "; muster has not checked these answers",
                    result, pb::Note::SETTING);
    add_served_note(note_on_dropped(dropped_), result);
    add_served_note(note_on_providers(providers_), result);
    for (const std::string& warning : answers_.warnings) add_served_note(warning, result);
    if (thoughts_ > 0 && wire::enables_thinking(row_.request()) == false)
      add_served_note("the model thought although enable_thinking is False", result);
    result.add_numeric_classes(kServedClass);
    *result.mutable_model() = row_.model();
  }

 private:
  [[nodiscard]] std::string ending_of(const Digest& digest) const {
    const auto recorded = answers_.journal.replies().find(digest);
    if (recorded != answers_.journal.replies().end()) return unusual_ending(recorded->second.reply);
    const auto reused = answers_.reused.unusual_endings.find(digest);
    return reused == answers_.reused.unusual_endings.end() ? "" : reused->second;
  }

  std::optional<pb::Response> response_to(const Digest& digest, const eval::Item& item,
                                          AnsweredItems& out) {
    const auto recorded = answers_.journal.replies().find(digest);
    if (recorded == answers_.journal.replies().end()) {
      const auto reused = answers_.reused.responses.find(digest);
      if (reused == answers_.reused.responses.end()) return std::nullopt;
      out.result.set_reused(out.result.reused() + 1);
      return reused->second;
    }
    const Reply& reply = recorded->second.reply;
    if (counted_.insert(digest).second) add_usage(reply, *out.result.mutable_usage());
    dropped_.insert(recorded->second.dropped.begin(), recorded->second.dropped.end());
    if (!reply.model.empty()) reported_name_ = reply.model;
    if (!reply.provider.empty()) providers_.insert(reply.provider);
    return to_response(reply, item.requests.front().generation, marker_, template_thinks_);
  }

  // They follow the notes of wire::finish_task(), whose causes they complete.
  void add_server_notes(const eval::TaskData& task, const wire::TaskAnswers& view,
                        const wire::AnswerFindings& found, pb::TaskResult& result) const {
    if (found.has_unexplained_equal_samples)
      add_served_note("the server may ignore the temperature or the seed", result);
    if (found.full_contexts > 0)
      add_served_note("the server may also have a lower token limit of its own", result);
    const auto too_long = std::ranges::count_if(view.items, [](const wire::AnswerOutline& item) {
      return item.response != nullptr && item.response->tokens() > item.facts->max_tokens;
    });
    add_served_note(share_of(too_long, result, "texts have more tokens than max_gen_toks allows"),
                    result);
    const pb::Generation& sent = result.generation();
    // wire::protocol_lines() has the sampling of a chat task.
    if (sent.do_sample() && (!sent.has_top_p() || !sent.has_top_k()) &&
        !eval::is_chat_task(task.task))
      add_served_note("top_p, top_k and min_p are the server's own unless you set them", result);
    if (!row_.request().lm_eval().apply_chat_template()) return;
    const eval::Request first = task.items.read(0, eval::Detail::kRequests).requests.front();
    const Json messages = parse_json(first.context, first.context.size()).value_or(Json::array());
    if (!steers_template(answers_.dialect) && !messages.empty() &&
        get_or_null(messages.back(), "role") == "assistant")
      add_served_note("the task begins each answer, and this server may not continue it", result);
    if (task.task.starts_with("humaneval"))
      add_served_note(
          "the task expects a continuation; muster_humaneval scores the code in a chat reply",
          result);
  }

  pb::JobRow& row_;
  const ServedAnswers& answers_;
  const std::string marker_;
  const bool template_thinks_;
  DroppedSettings dropped_;
  std::set<std::string> providers_;
  std::set<Digest> counted_;
  std::string reported_name_;
  int64_t thoughts_ = 0;
};

Result<host::JobEvaluation> score_served_tasks(const pb::JobRow& row,
                                               const std::vector<eval::TaskData>& tasks,
                                               const std::vector<AnsweredItems>& answered,
                                               const host::LmEvalSettings& lm_eval) {
  const auto responses = std::make_shared<roles::SettledResponses>();
  roles::Evaluate command;
  command.tasks = std::make_shared<roles::FrozenTasks>(tasks);
  command.responses = responses;
  command.row = row;
  for (const AnsweredItems& task : answered) {
    command.causes.push_back(task.first_failure);
    auto& of_task = responses->emplace_back();
    for (const pb::ItemResult& item : task.items)
      of_task.emplace_back(item.responses().begin(), item.responses().end());
  }
  const bool by_lm_eval = !row.request().lm_eval().selection().empty();
  return host::score_job(
      command, by_lm_eval ? host::lm_eval_scorer(lm_eval, row) : host::built_in_scorer({}),
      lm_eval);
}

void merge_evaluation(const host::JobEvaluation& evaluation, std::vector<AnsweredItems>& answered,
                      pb::JobResult& result) {
  for (size_t i = 0; i < answered.size(); ++i) {
    AnsweredItems& task = answered[i];
    wire::merge_scores(evaluation.result.tasks(static_cast<int>(i)), task.result);
    const auto scores =
        std::ranges::find(evaluation.items, task.result.task(), &pb::ItemScores::task);
    for (int j = 0; scores != evaluation.items.end() && j < scores->items_size(); ++j)
      wire::merge_scores(scores->items(j), task.items[static_cast<size_t>(j)]);
    *result.add_tasks() = task.result;
  }
  *result.mutable_groups() = evaluation.result.groups();
}

// Equal requests are asked once, so only the first of them costs anything.
wire::RunWork served_work(const std::vector<eval::TaskData>& tasks, const Collected& collected) {
  wire::RunWork work{
      .tasks = {}, .setup_seconds = collected.setup_seconds, .text_slots = collected.slots};
  std::set<Digest> counted;
  for (const eval::TaskData& task : tasks) {
    wire::TaskWork& own = work.tasks.emplace_back(wire::TaskWork{.task = &task});
    const auto facts = task.items.facts();
    for (const eval::ItemFacts& item : *facts) {
      if (!counted.insert(item.digest).second) continue;
      ++own.cost;
      const auto timed = collected.seconds.find(item.digest);
      if (timed == collected.seconds.end()) continue;
      ++own.computed_cost;
      own.seconds += timed->second;
    }
  }
  return work;
}

}  // namespace

ServedRun make_served_run(pb::JobRow row, std::vector<eval::TaskData> tasks,
                          const ServedAnswers& answers, const host::LmEvalSettings& lm_eval) {
  ServedRun made{.run = {}, .error = answers.collected.stop};
  row.set_settled_items(0);
  RunBuilder builder(row, answers);
  std::vector<AnsweredItems> answered;
  for (const eval::TaskData& task : tasks) answered.push_back(builder.answer(task));
  builder.complete_row();
  for (size_t i = 0; i < tasks.size(); ++i) builder.finish(tasks[i], answered[i]);
  pb::JobResult result;
  builder.describe_server(result);
  std::string reason;
  if (!made.error) {
    const auto evaluation = score_served_tasks(row, tasks, answered, lm_eval);
    if (evaluation) merge_evaluation(*evaluation, answered, result);
    if (!evaluation) made.error = evaluation.error();
    reason = wire::incomplete_reason(result);
    wire::estimate_full_run(served_work(tasks, answers.collected), result);
  }
  if (made.error) {
    if (row.settled_items() > 0) {
      made.error->message += "; " + std::to_string(row.settled_items()) + " of " +
                             std::to_string(row.total_items()) +
                             " answers are kept, and the same command resumes the run";
    }
    reason = made.error->message;
  }
  const bool is_interrupted = made.error && made.error->code == Code::kInterrupted;
  row.set_state(reason.empty()   ? pb::JOB_STATE_DONE
                : is_interrupted ? pb::JOB_STATE_CANCELLED
                                 : pb::JOB_STATE_FAILED);
  row.set_reason(wire::fit_sentence(reason, wire::kMaxTextBytes));
  *(reason.empty() ? row.mutable_result() : row.mutable_partial()) = std::move(result);
  for (AnsweredItems& task : answered)
    made.run.chunks.push_back(host::chunks_of(task.result, std::move(task.items)));
  made.run.row = std::move(row);
  made.run.tasks = std::move(tasks);
  return made;
}

}  // namespace muster::served
