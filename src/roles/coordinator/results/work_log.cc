#include "roles/coordinator/results/work_log.h"

#include <algorithm>
#include <limits>

#include "base/cause.h"
#include "roles/coordinator/results/job_result.h"
#include "wire/generation_limits.h"

namespace muster::roles::coordinator {
namespace {

// How long one text may still take if it runs to its token limit. 0 if no text lacks an answer, and
// infinite until a machine has been measured.
double longest_text_seconds(const Situation& s) {
  uint32_t tokens = 0;
  const auto consider = [&](const Item& item) {
    if (item.is_open() && item.votes.size() == 0)
      tokens = std::max(tokens, item.facts->max_tokens - item.segment * wire::kSegmentTokens);
  };
  for (const auto& [id, lease] : s.leases.all()) {
    if (!lease.generates()) continue;
    for (const uint32_t index : lease.items) consider(s.items[index]);
  }
  if (const auto& open = s.items.demand().text_positions(); !open.empty()) {
    consider(s.items.at_position(*open.begin()));
    consider(s.items.at_position(*open.rbegin()));
  }
  if (tokens == 0) return 0;
  std::vector<double> token_seconds;
  for (const auto& [name, lent] : s.machines.speeds.lent()) {
    if (const double one = lent.meter.seconds_per_token(); one > 0) token_seconds.push_back(one);
  }
  if (token_seconds.empty()) return std::numeric_limits<double>::infinity();
  std::ranges::sort(token_seconds);
  return tokens * token_seconds[token_seconds.size() / 2];
}

}  // namespace

void WorkLog::on_frozen(Instant now, bool needs_lm_eval) {
  task_times_.on_frozen(now);
  bottlenecks_.note(
      now,
      {needs_lm_eval
           ? "limited by building the requests with lm-eval"
           : "limited by building the requests; --data_dir on the coordinator avoids downloads"});
}

void WorkLog::on_leases_changed(Instant now, const std::string& machine) {
  timeline_.set_busy(now, machine, !situation_.leases.of(machine).empty());
  task_times_.on_leases_changed(now, situation_, machine);
}

bool WorkLog::do_checks_dominate(Instant now) {
  if (!situation_.machines.any_was_ready() || first_ready_ == Instant()) first_ready_ = now;
  const bool is_answered = situation_.items.demand().unanswered() == 0;
  if (!is_answered || last_unanswered_ < first_ready_) last_unanswered_ = now;
  if (redundancy_ < 2 || (!is_answered && !forecast_.seconds_to_answers)) return false;
  const double answering =
      to_seconds(last_unanswered_ - first_ready_) + forecast_.seconds_to_answers.value_or(0);
  return to_seconds(now - first_ready_) + forecast_.seconds_left.value_or(0) > 2 * answering;
}

pb::Activity WorkLog::activity(Instant now, const std::vector<std::string>& released) {
  const std::string before = bottlenecks_.warning();
  forecast_ = forecaster_.update(now, situation_);
  task_times_.watch_loans(now, situation_);
  // The client sets an open job's pace.
  bottlenecks_.note(
      now, situation_.items.can_grow()
               ? Bottleneck()
               : find_bottleneck(situation_, redundancy_, released, now, do_checks_dominate(now)));
  pb::Activity activity;
  std::set<std::string> hosts;
  for (const auto& [id, lease] : situation_.leases.all())
    hosts.insert(situation_.machines.host_of(lease.machine));
  activity.set_machines(static_cast<uint32_t>(hosts.size()));
  activity.set_items_done(items_done(situation_, redundancy_));
  activity.set_answered(items_answered(situation_));
  activity.set_items_per_second(forecast_.items_per_second);
  // The forecast assumes full batches, but a job ends with its longest text, whose length is
  // unknown. A time is shown only if that text and the forecast's own error can at most double it.
  constexpr double kMargin = 1.5;
  const double shortest = kMargin * longest_text_seconds(situation_);
  if (forecast_.seconds_left >= shortest) activity.set_seconds_left(*forecast_.seconds_left);
  if (forecast_.seconds_to_answers >= shortest)
    activity.set_seconds_to_answers(*forecast_.seconds_to_answers);
  activity.set_tokens_per_second(
      token_rate_.update(now, situation_.machines.speeds.generated_tokens()));
  add_engine_load(situation_, now, activity);
  activity.set_open_tokens(situation_.items.texts().open_tokens());
  activity.set_limit(bottlenecks_.warning());
  if (!activity.limit().empty() && activity.limit() != before)
    report_.note_event(now, "", activity.limit());
  add_cut_notice(now, activity);
  return activity;
}

// It displaces a bottleneck only until every client has seen it.
void WorkLog::add_cut_notice(Instant now, pb::Activity& activity) {
  const std::string& notice = situation_.items.progress().cut_notice();
  if (notice.empty() || situation_.items.can_grow()) return;
  if (!cuts_noticed_at_) {
    cuts_noticed_at_ = now;
    report_.note_event(now, "", notice);
  }
  if (!activity.limit().empty() && now - *cuts_noticed_at_ >= seconds(60)) return;
  activity.set_limit(notice);
  activity.set_limit_cause(to_string(Cause::kTokenLimit));
}

void WorkLog::report_timeline(Instant now, pb::JobProgress& progress) {
  constexpr Duration kInterval = seconds(2);
  if (now < timeline_due_) return;
  timeline_due_ = now + kInterval;
  *progress.mutable_timeline() = timeline_.so_far(now, situation_, {});
}

// Copies can finish the job before a hung machine's lease expires, so it is named here.
void WorkLog::add_timeline(Instant now, Instant started, pb::JobResult& result) {
  pb::Timeline& timeline = *result.mutable_timeline();
  const auto answers = answers_by_machine(situation_.items);
  timeline = timeline_.so_far(now, situation_, answers);
  timeline.set_limit(bottlenecks_.longest());
  wire::estimate_full_run(task_times_.finish(now, situation_), result);
  for (const auto& [machine, known] : situation_.machines.known()) {
    if (answers.contains(machine) || situation_.standings.is_quarantined(machine)) continue;
    if (2 * timeline_.busy_time(machine) <= now - started) continue;
    report_.note_event(now, machine, "held leases for most of the job and returned no answer");
  }
  for (const auto& [machine, where] : contested_votes(situation_.items)) {
    report_.note_event(now, machine, "outvoted by one owner alone, and not charged: " + where);
  }
}

}  // namespace muster::roles::coordinator
