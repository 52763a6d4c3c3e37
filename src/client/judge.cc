#include "client/judge.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/digest.h"
#include "base/printable.h"
#include "client/ended_run.h"
#include "client/template_files.h"
#include "eval/generation_kwargs.h"
#include "eval/tasks/evaluate.h"
#include "eval/thinking.h"
#include "host/judge/judge_prompt.h"
#include "wire/job_limits.h"
#include "wire/pages/item_requests.h"

namespace muster::client {
namespace {

constexpr const char* kJudgeTask = "judge";
constexpr size_t kMaxJudgePromptBytes = wire::kMaxItemTextBytes / 4;

// For a model without a chat template.
std::string plain_judge_prompt(const Json& chat) {
  std::string prompt;
  for (const Json& message : chat) {
    const auto& content = message["content"].get_ref<const std::string&>();
    prompt += message["role"] == "user" ? content + "\nReply:" : " " + content + "\n\n";
  }
  return prompt;
}

struct ReadJudgeReply {
  host::JudgeReply reply;
  // Set if the model began to think although its prompt did not suggest it, and was cut.
  const eval::ThinkingFormat* cut_thinking = nullptr;
};

// `prompt` has none of the user's texts, which could look like the opening of thinking.
ReadJudgeReply read_judge_reply(const pb::ItemResult& item, eval::Generation asked,
                                const std::string& prompt) {
  if (item.responses().empty())
    return {{.failure = "the judge failed: " + printable(item.failure())}};
  if (item.responses(0).cut_to() > 0) return {{.failure = host::kBeyondJudgesContext}};
  const eval::Response response = wire::to_responses(item.responses()).front();
  const eval::ThinkingFormat* opened =
      asked.thinks() ? nullptr : eval::format_that_opens(response.text);
  eval::prepare_to_split(prompt, opened != nullptr ? opened->end : "", asked);
  if (!eval::has_unfinished_thinking(asked, response))
    return {{.text = eval::answer_text(asked, response)}};
  return {{.failure = host::kJudgeStillThinking}, response.is_ended_by_model ? nullptr : opened};
}

Result<std::vector<ReadJudgeReply>> read_judge_replies(PoolClient& pool, const pb::JobRow& row,
                                                       const eval::ItemList& items,
                                                       const std::string& prompt) {
  if (row.state() != pb::JOB_STATE_DONE && row.partial().tasks().empty())
    return fail(Code::kFailed, "the judge's job " + row.job() + " did not finish: " + row.reason());
  MUSTER_TRY(const EndedRun run, EndedRun::open(pool, row));
  wire::ItemCursor answers = run.answers(kJudgeTask);
  std::vector<ReadJudgeReply> replies;
  for (size_t i = 0; i < items.size(); ++i) {
    MUSTER_TRY(const pb::ItemResult* item, answers.at(i, 1));
    replies.push_back(read_judge_reply(*item, items[i].requests.front().generation, prompt));
  }
  return replies;
}

// A directory may move, so only the commits of the parts count.
std::string options_without_places(pb::ModelOptions options) {
  const auto keep_commit = [](pb::ModelPart& part) {
    const std::string commit = part.commit();
    part.Clear();
    part.set_commit(commit);
  };
  if (options.has_adapter()) keep_commit(*options.mutable_adapter());
  if (options.has_tokenizer()) keep_commit(*options.mutable_tokenizer());
  options.clear_dtype();
  return options.SerializeAsString();
}

}  // namespace

Result<Judge> Judge::prepare(const std::string& model, JudgeOptions options, const RunOptions& run,
                             LocalLmEval lm_eval) {
  RunOptions job{.model = model,
                 .revision = options.revision,
                 .model_options = options.model_options,
                 .redundancy = run.redundancy,
                 .quorum_wait_seconds = run.quorum_wait_seconds,
                 .username = run.username,
                 .force = run.force,
                 .is_private = true};
  job.options.set_setup(run.options.setup());
  Judge judge;
  MUSTER_TRY(judge.request_, make_request(job));
  // Some templates print today's date, which would prevent reuse on the next day.
  Json template_args{
      {"date_string", "1 Jan 2025"}, {"strftime_now", "2025-01-01"}, {"enable_thinking", false}};
  template_args.update(options.template_args);
  options.template_args = std::move(template_args);
  judge.options_ = std::move(options);
  judge.lm_eval_ = std::move(lm_eval);
  if (judge.uses_chat_template())
    MUSTER_TRY_STATUS(check_has_lm_eval("its chat template is applied on this machine"));
  return judge;
}

bool Judge::uses_chat_template() const {
  return !request_.has_directory_pin() || request_.directory_pin().has_chat_template() ||
         options_.template_args.contains("chat_template");
}

pb::JobRequest Judge::template_request() const {
  pb::JobRequest request = request_;
  request.mutable_lm_eval()->set_apply_chat_template(uses_chat_template());
  request.mutable_lm_eval()->set_template_args(options_.template_args.dump());
  return request;
}

Result<pb::JobRequest> Judge::request_with_images() const {
  pb::JobRequest request = request_;
  Status added = add_processor(lm_eval_, host::kJudgeWithoutImages, request);
  if (added && !uses_chat_template()) {
    added = fail(Code::kUnsupported,
                 std::string("it has no chat template to place images; name another model") +
                     host::kJudgeWithoutImages);
  }
  if (!added) return fail(added.error().in("the judge"));
  return request;
}

Result<Judge::Markers> Judge::find_markers() const {
  Markers markers{.think_end = options_.think_end_token};
  if (!uses_chat_template()) return markers;
  MUSTER_TRY(const Json reply, describe_template(lm_eval_, template_request()));
  for (const Json& token : get_or_null(reply, "special_tokens")) {
    if (token.is_string()) markers.special_tokens.push_back(token.get<std::string>());
  }
  for (const Json& prompt : get_or_null(reply, "prompts")) {
    if (prompt.is_string()) markers.prompt = prompt.get<std::string>();
  }
  if (markers.think_end.empty()) {
    const eval::ThinkingFormat* format = eval::thinking_in_prompt(markers.prompt, "").format;
    markers.think_end =
        format != nullptr ? format->end : get_string(reply, "think_end").value_or("");
  }
  // A template that turns the thinking off closes it in the prompt.
  const std::string end = markers.prompt.substr(0, markers.prompt.find_last_not_of(" \n") + 1);
  if (end.ends_with(eval::think_end_text_of(markers.think_end))) markers.think_end.clear();
  return markers;
}

void Judge::expect_thinking(const std::string& end, eval::Generation& generation) const {
  generation.think_end_id = eval::think_end_id_of(end);
  if (!generation.think_end_id) generation.think_end = end;
  if (eval::token_limit_keys(options_.gen_kwargs).empty())
    generation.max_tokens = host::kJudgeThinkingTokens;
}

Result<eval::TaskData> Judge::make_task(std::vector<host::JudgeChat> chats) const {
  MUSTER_TRY(eval::Generation generation, eval::to_generation(options_.gen_kwargs));
  if (eval::token_limit_keys(options_.gen_kwargs).empty())
    generation.max_tokens = host::kJudgeReplyTokens;
  if (const std::string& end = (*markers_)->think_end; !end.empty())
    expect_thinking(end, generation);
  std::vector<eval::TaskData> tasks(1);
  tasks[0].scoring.output = eval::Output::kGenerate;
  // Without a limit here, a chat gets that of a benchmark's answers.
  tasks[0].config["generation_kwargs"]["max_gen_toks"] = generation.max_tokens;
  if (host::has_images(chats)) tasks[0].config[eval::kImagesKey] = true;
  for (host::JudgeChat& chat : chats) {
    eval::Item item{.doc_id = static_cast<int64_t>(tasks[0].items.size())};
    item.requests.push_back({.context = plain_judge_prompt(chat.messages),
                             .kind = eval::Kind::kGenerate,
                             .generation = generation,
                             .images = std::move(chat.images)});
    if (uses_chat_template()) item.messages = std::move(chat.messages);
    tasks[0].items.push_back(std::move(item));
  }
  MUSTER_TRY(tasks, complete_files(lm_eval_, template_request(), std::move(tasks)));
  return eval::TaskData{
      .task = kJudgeTask, .documents = std::ssize(chats), .items = std::move(tasks[0].items)};
}

host::JudgeReplies Judge::identify(const pb::ModelPin& model) const {
  // Only the batches with images have the processor's files, which the commit covers.
  pb::ModelOptions options = model.options();
  options.set_processor(request_.options().processor());
  Hasher identity;
  for (const std::string& field :
       {model.commit(), model.dtype(), options_without_places(options), (*markers_)->think_end,
        nlohmann::json(options_.template_args).dump(), options_.gen_kwargs.dump()})
    identity.add_field(field);
  // A directory's template can change while its weights stay.
  if (request_.directory_pin().has_chat_template())
    identity.add_field(
        read_template_files(request_.directory_pin(), template_request()).value_or(Json()).dump());
  const std::string file = Path(model.options().gguf_file()).filename().string();
  return {.name = file.empty() || !request_.has_directory_pin() ? model.name() : file,
          .commit = model.commit(),
          .label = file.empty() ? model.name().substr(model.name().rfind('/') + 1) : file,
          .identity = identity.finish_sha256().hex()};
}

Result<host::JudgeReplies> Judge::ask(PoolClient& pool, const RunJob& run_job,
                                      std::vector<host::JudgeChat> chats) const {
  constexpr const char* kNoTemplate = "cannot apply the judge's chat template";
  MUSTER_TRY(const pb::JobRequest request,
             host::has_images(chats) ? request_with_images() : request_);
  if (!*markers_) {
    auto found = find_markers();
    if (!found) return fail(found.error().in(kNoTemplate));
    *markers_ = *std::move(found);
  }
  const std::string& prompt = (*markers_)->prompt;
  host::escape_chat_tokens(chats, (*markers_)->special_tokens);
  // No upload takes such a text, and its stand-in keeps the job from being empty.
  std::vector<size_t> oversized;
  for (size_t i = 0; i < chats.size(); ++i) {
    Json& content = chats[i].messages.back()["content"];
    if (content.get_ref<const std::string&>().size() <= kMaxJudgePromptBytes) continue;
    content = "?";
    chats[i].images.clear();
    oversized.push_back(i);
  }
  const auto task = make_task(std::move(chats));
  if (!task) return fail(task.error().in(kNoTemplate));
  MUSTER_TRY(const pb::JobRow row, run_job(request, *task));
  MUSTER_TRY(auto read, read_judge_replies(pool, row, task->items, prompt));
  eval::TaskData again{.task = kJudgeTask};
  std::vector<size_t> repeated;
  for (size_t i = 0; i < read.size() && eval::token_limit_keys(options_.gen_kwargs).empty(); ++i) {
    if (read[i].cut_thinking == nullptr) continue;
    eval::Item item = task->items[i];
    item.doc_id = again.documents++;
    expect_thinking(read[i].cut_thinking->end, item.requests.front().generation);
    again.items.push_back(std::move(item));
    repeated.push_back(i);
  }
  if (!repeated.empty()) {
    MUSTER_TRY(const pb::JobRow second, run_job(request, again));
    MUSTER_TRY(auto whole, read_judge_replies(pool, second, again.items, prompt));
    for (size_t i = 0; i < repeated.size(); ++i) read[repeated[i]] = std::move(whole[i]);
  }
  host::JudgeReplies answered = identify(row.model());
  for (ReadJudgeReply& one : read) {
    // Without turns, a model goes on to invent the next example.
    if (std::string& text = one.reply.text; !uses_chat_template())
      text.resize(std::min(text.size(), text.find("\n\n", text.find_first_not_of(" \n"))));
    answered.replies.push_back(std::move(one.reply));
  }
  for (const size_t i : oversized) answered.replies[i] = {.failure = host::kBeyondJudgesContext};
  return answered;
}

}  // namespace muster::client
