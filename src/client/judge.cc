#include "client/judge.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/digest.h"
#include "base/printable.h"
#include "client/ended_run.h"
#include "client/template_files.h"
#include "eval/thinking.h"
#include "host/grading/judge_prompt.h"
#include "host/scores/problems.h"
#include "wire/bounds.h"
#include "wire/job_limits.h"
#include "wire/pages/item_requests.h"

namespace muster::client {
namespace {

constexpr const char* kJudgeTask = "judge";
constexpr uint32_t kJudgeReplyTokens = 48, kJudgeThinkingTokens = 2048;
constexpr size_t kMaxJudgePromptBytes = wire::kMaxItemTextBytes / 4;
// Some templates print today's date, which would prevent reuse on the next day.
constexpr const char* kJudgeTemplateArgs =
    R"({"date_string":"1 Jan 2025","enable_thinking":false})";
constexpr const char* kBeyondJudgesContext = "the text exceeds the judge's context";

struct JudgeVerdict {
  std::optional<bool> accepts;  // Absent: the text is not graded.
  std::string reason;
};

JudgeVerdict verdict_of_judge(const pb::ItemResult& item) {
  if (item.responses().empty())
    return {std::nullopt, "the judge failed: " + printable(item.failure())};
  if (item.responses(0).cut_to() > 0) return {std::nullopt, kBeyondJudgesContext};
  std::string reply = eval::split_thinking(wire::to_responses(item.responses()).front()).answer;
  reply.erase(0, reply.find_first_not_of(" \n"));
  const auto accepts = host::read_judge_verdict(reply);
  return {accepts, (accepts ? "" : "the judge's reply has no verdict: ") + printable(reply)};
}

Result<std::vector<JudgeVerdict>> read_judge_verdicts(PoolClient& pool, const pb::JobRow& row,
                                                      const eval::ItemList& items) {
  if (row.state() != pb::JOB_STATE_DONE && row.partial().tasks().empty())
    return fail(Code::kFailed, "the judge's job " + row.job() + " did not finish: " + row.reason());
  MUSTER_TRY(const EndedRun run, EndedRun::open(pool, row));
  wire::ItemCursor answers = run.answers(kJudgeTask);
  std::vector<JudgeVerdict> verdicts;
  for (size_t i = 0; i < items.size(); ++i) {
    MUSTER_TRY(const pb::ItemResult* item, answers.at(i, 1));
    const bool is_still_thinking = items[i].requests.front().generation.thinks() &&
                                   !item->responses().empty() &&
                                   !item->responses(0).has_answer_offset();
    verdicts.push_back(is_still_thinking
                           ? JudgeVerdict{std::nullopt, "the judge's thinking never ended"}
                           : verdict_of_judge(*item));
  }
  return verdicts;
}

}  // namespace

Error judge_needs_rubric(const std::string& where) {
  return {Code::kUnsupported, where +
                                  " has no target, so the judge needs a rubric; add one such as "
                                  "--rubric 'The response is polite and answers the question.'"};
}

Result<Judge> Judge::prepare(const std::string& model, std::string rubric, const RunOptions& run,
                             LocalLmEval lm_eval) {
  RunOptions options{.model = model,
                     .redundancy = run.redundancy,
                     .quorum_wait_seconds = run.quorum_wait_seconds,
                     .username = run.username,
                     .force = run.force,
                     .is_private = true};
  options.options.set_setup(run.options.setup());
  Judge judge;
  MUSTER_TRY(judge.request_, make_request(options));
  judge.rubric_ = std::move(rubric);
  judge.lm_eval_ = std::move(lm_eval);
  if (judge.uses_chat_template())
    MUSTER_TRY_STATUS(check_has_lm_eval("its chat template is applied on this machine"));
  return judge;
}

bool Judge::uses_chat_template() const {
  return !request_.has_directory_pin() || request_.directory_pin().has_chat_template();
}

pb::JobRequest Judge::template_request() const {
  pb::JobRequest request = request_;
  request.mutable_lm_eval()->set_apply_chat_template(uses_chat_template());
  request.mutable_lm_eval()->set_template_args(kJudgeTemplateArgs);
  return request;
}

Result<eval::TaskData> Judge::make_task(const std::vector<std::string>& prompts) const {
  std::vector<eval::TaskData> tasks(1);
  tasks[0].scoring.output = eval::Output::kGenerate;
  for (const std::string& prompt : prompts) {
    eval::Item item{.doc_id = static_cast<int64_t>(tasks[0].items.size())};
    item.requests.push_back({.context = prompt + "\nReply:", .kind = eval::Kind::kGenerate});
    if (uses_chat_template()) item.messages.push_back(Json{{"role", "user"}, {"content", prompt}});
    tasks[0].items.push_back(std::move(item));
  }
  MUSTER_TRY(tasks, complete_files(lm_eval_, template_request(), std::move(tasks)));
  eval::TaskData task{
      .task = kJudgeTask, .documents = std::ssize(prompts), .items = std::move(tasks[0].items)};
  for (eval::Item& item : task.items.edit()) {
    eval::Request& request = item.requests.front();
    const eval::ThinkingFormat* thinking = eval::format_before_answer(request.context);
    request.generation.do_sample = false;
    request.generation.max_tokens = thinking != nullptr ? kJudgeThinkingTokens : kJudgeReplyTokens;
    if (thinking != nullptr) request.generation.think_end = thinking->end;
  }
  return task;
}

pb::GradingInfo Judge::identify(const pb::ModelPin& model) const {
  constexpr size_t kHashDigits = 16, kLabelDigits = 8, kMaxLabelNameBytes = 48;
  const eval::answers::Problem example{
      .question = "Q", .choices = {"A", "B"}, .targets = {"A", "B"}};
  Hasher prompt;
  prompt.add_field(host::judge_prompt(rubric_, {&example, "R"}));
  prompt.add_field(kJudgeTemplateArgs);
  // A directory's template can change while its weights stay.
  if (request_.directory_pin().has_chat_template())
    prompt.add_field(
        read_template_files(request_.directory_pin(), template_request()).value_or(Json()).dump());
  pb::GradingInfo info;
  info.set_kind(pb::GradingInfo::JUDGE);
  info.set_judge(model.name());
  info.set_judge_commit(model.commit());
  info.set_prompt_hash(prompt.finish_sha256().hex().substr(0, kHashDigits));
  const std::string weights = model.commit() + model.dtype() + model.options().adapter().commit() +
                              model.options().gguf_file() + model.options().subfolder();
  info.set_version(sha256(weights + " " + info.prompt_hash()).hex().substr(0, kHashDigits));
  std::string name = wire::fit_text(printable(model.name().substr(model.name().rfind('/') + 1)),
                                    kMaxLabelNameBytes);
  std::ranges::replace(name, ',', '_');  // It would end the name of a metric.
  info.set_scorer("judge:" + name + ":" + info.version().substr(0, kLabelDigits));
  return info;
}

Result<host::GradedSet> Judge::grade(PoolClient& pool, const RunJob& run_job,
                                     const host::ResponseSet& set,
                                     std::span<const host::Sample> samples) const {
  std::vector<std::string> prompts;
  std::map<Digest, size_t> known;
  std::vector<std::optional<size_t>> item_of(samples.size());
  for (size_t i = 0; i < samples.size(); ++i) {
    if (rubric_.empty() && samples[i].problem->targets.empty())
      return fail(judge_needs_rubric(set.name + ", " + set.place(i)));
    std::string prompt = host::judge_prompt(rubric_, samples[i]);
    if (prompt.size() > kMaxJudgePromptBytes) continue;
    const auto [entry, is_new] = known.emplace(sha256(prompt), prompts.size());
    if (is_new) prompts.push_back(std::move(prompt));
    item_of[i] = entry->second;
  }
  if (prompts.empty())
    return fail(Code::kUnsupported, set.name + ": every text exceeds the judge's limit of 2 MiB");
  const auto task = make_task(prompts);
  if (!task) return fail(task.error().in("cannot apply the judge's chat template"));
  MUSTER_TRY(const pb::JobRow row, run_job(request_, *task));
  MUSTER_TRY(const auto verdicts, read_judge_verdicts(pool, row, task->items));
  host::GradedSet graded{.info = identify(row.model()), .has_votes = false};
  for (size_t i = 0; i < samples.size(); ++i) {
    JudgeVerdict verdict =
        item_of[i] ? verdicts[*item_of[i]] : JudgeVerdict{std::nullopt, kBeyondJudgesContext};
    if (samples[i].response.find_first_not_of(" \t\r\n") == std::string_view::npos)
      verdict = {false, "the response is empty"};
    if (!verdict.accepts) graded.ungraded.push_back(i);
    graded.readings.push_back({.score = verdict.accepts.value_or(false) ? 1.0 : 0.0,
                               .reason = std::move(verdict.reason)});
  }
  graded.notes.push_back("the judge is " + printable(graded.info.judge()) + " at commit " +
                         graded.info.judge_commit().substr(0, 12) + ", with the prompt " +
                         graded.info.prompt_hash());
  const auto cut = std::ranges::count_if(set.problems, [](const eval::answers::Problem& problem) {
    return problem.question.size() == host::kMaxQuestionBytes;
  });
  if (cut > 0)
    graded.notes.push_back("the judge saw only the last 8 KiB of " + std::to_string(cut) +
                           " questions");
  return graded;
}

}  // namespace muster::client
