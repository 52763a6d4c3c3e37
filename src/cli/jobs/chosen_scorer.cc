#include "cli/jobs/chosen_scorer.h"

#include <algorithm>
#include <utility>

#include "base/file.h"
#include "base/name_key.h"
#include "base/printable.h"
#include "cli/flags/judge_args.h"
#include "cli/jobs/arithmetic.h"
#include "cli/jobs/sweep.h"
#include "cli/local/local_run.h"
#include "cli/output/invocation.h"
#include "cli/output/progress.h"
#include "cli/output/run_note.h"
#include "client/gradings.h"
#include "client/job_pages.h"
#include "client/outage.h"
#include "wire/job_state.h"

namespace muster::cli {
namespace {

Result<std::string> read_rubric(const ScorerFlags& flags) {
  constexpr const char* kSpace = " \t\r\n";
  if (!flags.rubric && !flags.rubric_file) return std::string();
  std::string text = flags.rubric.value_or("");
  if (std::error_code error; std::filesystem::is_regular_file(expanded(text), error))
    return fail(Code::kInvalidArgument,
                "--rubric takes the text itself; write --rubric_file " + printable(text));
  if (flags.rubric_file) {
    const auto read = read_file(expanded(*flags.rubric_file), wire::kMaxRubricBytes);
    if (!read) return fail(Code::kInvalidArgument, "--rubric_file: " + read.error().message);
    text = read->substr(read->starts_with("\xEF\xBB\xBF") ? 3 : 0);
  }
  std::erase(text, '\r');
  text.erase(text.find_last_not_of(kSpace) + 1).erase(0, text.find_first_not_of(kSpace));
  if (!text.empty() && text.size() <= wire::kMaxRubricBytes && is_utf8(text) &&
      text.find('\0') == std::string::npos)
    return text;
  return fail(Code::kInvalidArgument, "the rubric must be UTF-8 text of 1 to " +
                                          std::to_string(wire::kMaxRubricBytes) + " bytes");
}

// Only a job with shared weights can be limited to the machines of some owners.
Status check_judges_lenders(const pb::JobRow& run,
                            const std::optional<client::ShareOptions>& share) {
  const auto& allowed = run.model().shared().owners();
  const auto is_allowed = [&](const std::string& owner) {
    return std::ranges::any_of(allowed,
                               [&](const std::string& one) { return is_same_name(one, owner); });
  };
  if (allowed.empty() ||
      (share && !share->owners.empty() && std::ranges::all_of(share->owners, is_allowed)))
    return {};
  return fail(Code::kInvalidArgument,
              "job " + run.job() +
                  " ran only on some owners' machines, and so must its judge; add "
                  "--share_weights --share_with " +
                  printable(CLI::detail::join(allowed, ",")));
}

Result<pb::JobRow> follow_judge_job(client::PoolClient& pool, const pb::SubmitReply& accepted) {
  ProgressView view;
  view.say("the judge's job " + accepted.job() +
           (accepted.state() == pb::JOB_STATE_DONE
                ? " has already finished, so its verdicts are reused"
                : " is running"));
  view.set_prefix("judging  ");
  const auto keep_watching = [&](const pb::JobUpdate& update) {
    if (wire::is_over(update.row().state()) || !check_can_run_locally(update.row())) return false;
    if (!update.message().empty()) view.say(update.message());
    view.show(update.row());
    return true;
  };
  auto row = client::through_outage(
      pool, [&] { return current_row(pool, accepted.job(), keep_watching); });
  view.clear();
  if (row) MUSTER_TRY_STATUS(check_can_run_locally(*row));
  return row;
}

Result<pb::JobRow> run_judge_job(client::PoolClient& pool, const ChosenScorer& scorer,
                                 const pb::JobRow* run, pb::JobRequest pinned,
                                 eval::TaskData task) {
  MUSTER_TRY_STATUS(choose_arithmetic(pool, pinned));
  if (run != nullptr) MUSTER_TRY_STATUS(check_judges_lenders(*run, scorer.share));
  if (!runs_locally())
    print_run_note(std::string("the lenders whose machines run the judge can read the prompts, ") +
                   (pinned.options().processor().empty() ? "" : "images, ") +
                   "targets, responses and rubric");
  if (auto cache = scorer.cache) {
    cache->say = pool.on_news;
    MUSTER_TRY_STATUS(client::obtain_model(pinned, *cache));
  }
  MUSTER_TRY(const auto request, client::upload_job_data(pool, pinned, {std::move(task)},
                                                         scorer.share, !runs_locally()));
  MUSTER_TRY_STATUS(prepare_local_job(pool, request));
  MUSTER_TRY(const auto accepted,
             client::through_outage(pool, [&] { return pool.submit(request); }));
  // A local job reaches the store of kept runs only when it has ended.
  const auto link = [&] {
    return run == nullptr || client::link_judge_job(pool, *run, accepted.job());
  };
  const bool is_linked = link();
  auto row = follow_judge_job(pool, accepted);
  if (row && !is_linked && !link())
    pool.on_news("the judge's job is not removed with the run; 'muster rm " + accepted.job() +
                 "' removes it");
  return row;
}

}  // namespace

Result<ChosenScorer> ChosenScorer::from_flags(const ScorerFlags& flags,
                                              const client::RunOptions& run,
                                              const std::string& proxy,
                                              const served::BaseUrl* evaluated) {
  ChosenScorer chosen;
  MUSTER_TRY(chosen.rubric, read_rubric(flags));
  if (flags.image_columns && chosen.rubric.empty())
    return fail(Code::kInvalidArgument, "--image_column is for a judge with a rubric; remove it");
  if (flags.judge().empty()) {
    MUSTER_TRY(chosen.grading, client::parse_scorer(flags.name));
    if (chosen.rubric.empty() && flags.judge_args.empty()) return chosen;
    return fail(Code::kInvalidArgument,
                std::string(chosen.rubric.empty() ? "--judge_args" : "a rubric") +
                    " is for a judge; add --scorer judge:MODEL");
  }
  chosen.grading.has_rules_first = flags.has_rules_first();
  chosen.may_send_images = flags.send_restricted_texts;
  chosen.hides_images = flags.image_columns && flags.image_columns->empty();
  if (!flags.needs_pool()) {
    MUSTER_TRY(chosen.served_judge, ServedJudge::prepare(flags, run.force, proxy, evaluated));
    return chosen;
  }
  MUSTER_TRY(client::JudgeOptions options, parse_judge_args(flags.judge_args));
  auto judge =
      client::Judge::prepare(flags.judge(), std::move(options), run,
                             {.proxy = proxy, .pin = runs_locally() ? flags.pin : nullptr});
  if (!judge) return fail(judge.error().in("the judge"));
  chosen.judge = *std::move(judge);
  return chosen;
}

std::string ChosenScorer::image_receivers() const {
  if (!shows_images()) return "";
  if (served_judge) return "the judge at " + served_judge->address();
  return runs_locally() ? "" : kPoolAsReceiver;
}

Status ChosenScorer::check_reads_images() const {
  if (!shows_images()) return {};
  if (served_judge) return served_judge->check_reads_images();
  MUSTER_TRY_STATUS(judge->request_with_images());
  return {};
}

void ChosenScorer::add_column_use(eval::files::ColumnUse& use) const {
  use.has_judge = has_judge();
  use.has_rubric = !rubric.empty();
  use.optional = host::names_in_rubric(rubric);
}

Status ChosenScorer::check_needs_no_targets(const std::string& name) const {
  if (grading.has_rules_first) {
    return fail(Code::kUnsupported,
                name + " has no targets for the rules; pass --scorer judge:MODEL with --rubric");
  }
  if (has_judge() && rubric.empty()) return fail(host::judge_needs_rubric(name));
  return {};
}

host::Grading ChosenScorer::without_pool(const pb::JobRow* run) const {
  if (!served_judge) return grading;
  return with_judge(
      [this, run](std::vector<host::JudgeChat> chats) -> Result<host::JudgeReplies> {
        if (run != nullptr) MUSTER_TRY_STATUS(served_judge->check_may_read(*run));
        if (run != nullptr && !may_send_images && host::has_images(chats)) {
          return fail(Code::kDataLoss,
                      "the run's images would leave this machine for " + image_receivers() +
                          "; to send all that its model saw, add --send_restricted_texts" +
                          host::kJudgeWithoutImages);
        }
        return served_judge->ask(std::move(chats));
      },
      print_run_note);
}

host::Grading ChosenScorer::on(client::PoolClient& pool, const pb::JobRow* run) const {
  if (!judge) return without_pool(run);
  const auto run_job = [this, &pool, run](const pb::JobRequest& request, eval::TaskData task) {
    return run_judge_job(pool, *this, run, request, std::move(task));
  };
  const auto ask = [this, &pool, run_job](std::vector<host::JudgeChat> chats) {
    return judge->ask(pool, run_job, std::move(chats));
  };
  return with_judge(ask, [&pool](const std::string& news) { pool.on_news(news); });
}

host::Grading ChosenScorer::with_judge(host::AskJudge ask,
                                       std::function<void(const std::string&)> on_news) const {
  host::Grading whole = grading;
  whole.judge =
      std::bind_front(host::grade_by_judge,
                      host::Judging{std::move(ask), rubric, std::move(on_news), hides_images});
  return whole;
}

Status with_chosen_scorer(const ScorerFlags& flags, ServerAddress& server, bool is_local,
                          const std::function<Status(const ChosenScorer&)>& work) {
  client::RunOptions run;
  LmEvalFlags lm_eval;
  bool share_weights = flags.share_weights;
  const auto start = [&]() -> Status {
    MUSTER_TRY(ChosenScorer scorer, ChosenScorer::from_flags(flags, run, server.proxy));
    scorer.share = share_options(share_weights, flags.share, server.proxy);
    return work(scorer);
  };
  if (!flags.needs_pool() || !is_local) return start();
  invocation().is_local = true;  // A file is judged here even without --local.
  lm_eval.others["--device"] = flags.device;
  return submit_to_local_pool({server, run, lm_eval, share_weights, true}, "", start);
}

}  // namespace muster::cli
