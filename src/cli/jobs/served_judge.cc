#include "cli/jobs/served_judge.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/cause.h"
#include "cli/flags/judge_args.h"
#include "cli/flags/served_args.h"
#include "cli/jobs/interrupt.h"
#include "cli/local/local_run.h"
#include "cli/local/reply_journals.h"
#include "cli/output/progress.h"
#include "cli/output/run_note.h"
#include "eval/generation_kwargs.h"
#include "served/chat/reply_notes.h"
#include "served/collect.h"
#include "served/judge_chats.h"
#include "wire/bounds.h"
#include "wire/results/partial_result.h"

namespace muster::cli {
namespace {

served::Collected collect_verdicts(const served::Endpoint& endpoint, served::Dialect dialect,
                                   const served::ChatList& chats, const std::string& marker,
                                   served::Journal& journal) {
  ProgressView view;
  view.set_prefix("judging  ");
  pb::JobRow row;
  row.set_state(pb::JOB_STATE_RUNNING);
  row.set_total_items(std::ssize(chats.digests));
  const auto on_progress = [&](const served::CollectProgress& progress) {
    served::show_progress(progress, 0, row);
    if (row.settled_items() < row.total_items()) view.show(row);
  };
  served::Collected collected =
      served::collect_replies(endpoint, dialect, chats, marker, journal,
                              {.is_interrupted = InterruptScope::is_interrupted,
                               .on_progress = on_progress,
                               .on_note = [&](const std::string& note) { view.say(note); }});
  view.clear();
  return collected;
}

void print_notes_on_verdicts(const served::ChatList& chats, const served::Journal& journal) {
  std::vector<std::string> endings(chats.digests.size());
  std::set<std::string> providers;
  for (size_t i = 0; i < endings.size(); ++i) {
    const auto found = journal.replies().find(chats.digests[i]);
    if (found == journal.replies().end()) continue;
    endings[i] = served::unusual_ending(found->second.reply);
    if (!found->second.reply.provider.empty()) providers.insert(found->second.reply.provider);
  }
  for (const std::string& note :
       {served::note_on_endings(endings), served::note_on_providers(providers)}) {
    if (!note.empty()) print_run_note("the judge: " + note);
  }
}

}  // namespace

Result<std::shared_ptr<ServedJudge>> ServedJudge::prepare(const ScorerFlags& flags, bool is_forced,
                                                          const std::string& proxy,
                                                          const served::BaseUrl* evaluated) {
  std::vector<std::string> words = flags.judge_args;
  words.push_back(
      Json{{"model", flags.judge()}}.dump(-1, ' ', false, Json::error_handler_t::replace));
  auto args = parse_served_args("", words);
  if (!args) return fail(args.error().in("--judge_args"));
  MUSTER_TRY(const client::JudgeOptions options, parse_judge_args(args->others));
  if (options.model_options.ByteSizeLong() > 0)
    return fail(Code::kUnsupported, "--judge_args: the server has chosen its files and dtype");
  auto judge = std::make_shared<ServedJudge>();
  judge->endpoint_ = std::move(args->endpoint);
  judge->endpoint_.proxy = proxy;
  MUSTER_TRY_STATUS(set_template_args(
      options.template_args.empty() ? "" : options.template_args.dump(), judge->endpoint_));
  MUSTER_TRY_STATUS(read_server_key(judge->endpoint_, evaluated));
  const Json kwargs = options.gen_kwargs.empty() ? Json::object() : options.gen_kwargs;
  MUSTER_TRY(judge->generation_, eval::to_generation(kwargs));
  judge->has_own_limit_ = !eval::token_limit_keys(kwargs).empty();
  judge->think_end_token_ = options.think_end_token;
  judge->is_forced_ = is_forced;
  judge->may_read_restricted_ = flags.send_restricted_texts;
  MUSTER_TRY_STATUS(judge->connect());
  return judge;
}

Status ServedJudge::connect() {
  auto info = served::examine_server(
      endpoint_, {.is_interrupted = InterruptScope::is_interrupted, .on_note = print_run_note});
  if (!info) return fail(info.error().in("the judge"));
  for (const std::string& warning : info->warnings)
    print_run_note("warning: the judge: " + warning);
  if (const std::string note = served::apply_add_bos_token(*info, endpoint_); !note.empty())
    print_run_note("the judge: " + note);
  // As for a judge that muster runs. Hosted services have no such switch.
  if (served::steers_template(info->dialect) && endpoint_.template_args.empty())
    endpoint_.template_args["enable_thinking"] = false;
  // Only the reply shows whether the model thinks. vLLM refuses a limit that the context cannot
  // hold.
  if (!has_own_limit_) {
    const int64_t room = info->context_tokens > 0 ? info->context_tokens / 4 : INT32_MAX;
    generation_.max_tokens = static_cast<uint32_t>(
        std::clamp<int64_t>(room, host::kJudgeReplyTokens, host::kJudgeThinkingTokens));
  }
  info_ = *std::move(info);
  return {};
}

Status ServedJudge::check_may_read(const pb::JobRow& run) const {
  const auto& tasks = wire::scores_of(run).tasks();
  const bool is_gated = std::ranges::any_of(tasks, &pb::TaskResult::gated);
  if (may_read_restricted_ || (!is_gated && run.model().shared().owners().empty())) return {};
  return fail(
      Code::kInvalidArgument,
      "job " + run.job() + (is_gated ? " has gated data" : " ran only on some owners' machines") +
          "; to send its texts to " + endpoint_.url.authority() + ", add --send_restricted_texts");
}

Status ServedJudge::check_reads_images() const {
  if (!info_.ignores_images) return {};
  return fail(Code::kUnsupported, "the judge: " + endpoint_.model +
                                      " cannot read images; name another model" +
                                      host::kJudgeWithoutImages);
}

Result<host::JudgeReplies> ServedJudge::ask(std::vector<host::JudgeChat> chats) {
  const bool has_images = host::has_images(chats);
  if (has_images) MUSTER_TRY_STATUS(check_reads_images());
  print_run_note("the judge at " + address() + " receives the prompts, " +
                 (has_images ? "images, " : "") + "targets, responses and rubric");
  const served::ChatList list = served::judge_chats(std::move(chats), generation_);
  eval::Request settings = list.read(0);
  settings.context.clear();
  settings.images.clear();
  const std::string identity =
      Json::array({served::model_identity(endpoint_, info_), endpoint_.settings(), think_end_token_,
                   eval::request_digest({settings}).hex()})
          .dump();
  // The verdicts of a known version serve later commands. Others serve only this one, repeated.
  const bool is_known = !info_.version.empty();
  const Digest key = sha256(identity + (is_known ? "" : eval::frozen_digest(list.digests).hex()));
  MUSTER_TRY(served::Journal* const journal,
             open_reply_journal({key, is_forced_, is_known && runs_are_kept()}));
  if (const std::string old = warning_on_old_replies(*journal, list.digests);
      !is_known && !old.empty())
    print_run_note("warning: the judge " + old);
  served::Collected collected =
      collect_verdicts(endpoint_, info_.dialect, list, think_end_token_, *journal);
  if (collected.stop && collected.stop->cause == Cause::kTokenLimit)
    collected.stop->message += "; lower it with --judge_args max_gen_toks=N";
  if (collected.stop) return fail(collected.stop->in("the judge"));
  for (const auto& [request, recorded] : journal->replies()) {
    if (!recorded.reply.model.empty()) reported_name_ = recorded.reply.model;
    if (const std::string note = served::note_on_dropped(recorded.dropped); !note.empty())
      print_run_note("the judge: " + note);
  }
  print_notes_on_verdicts(list, *journal);
  return host::JudgeReplies{
      .name = endpoint_.model,
      .commit = wire::fit_text(info_.version, 64),
      .label = endpoint_.model.substr(endpoint_.model.rfind('/') + 1),
      .identity = identity + reported_name_,
      .replies = served::judge_replies(list, *journal, collected, think_end_token_)};
}

}  // namespace muster::cli
