#include "roles/coordinator/results/item_result.h"

#include <algorithm>

#include "eval/metric.h"
#include "eval/tasks/evaluate.h"
#include "roles/coordinator/state/first_votes.h"
#include "wire/model/text_cuts.h"
#include "wire/pages/item_requests.h"
#include "wire/results/item_marks.h"
#include "wire/segments.h"

namespace muster::roles::coordinator {
namespace {

namespace mark = item_mark;

bool has_disagreeing_vote(const Item* item) {
  const Decision decision = item->decision();
  return std::ranges::any_of(decision.standing,
                             [&](const Vote* vote) { return !decision.judge(*vote).agrees; });
}

uint32_t marks_of(const Item& item, const eval::Scoring& scoring, bool is_right, size_t wanted) {
  const bool disagreed = !item.is_reused && std::ranges::any_of(item.parts(), has_disagreeing_vote);
  return mark::kSettled | (is_right ? mark::kRight : 0) | (disagreed ? mark::kDisagreed : 0) |
         (item.votes_at_settling < wanted ? mark::kBelow : 0) |
         (is_tie(item, scoring) ? mark::kTie : 0) | (item.trusted_alone ? mark::kTrustedAlone : 0);
}

// Where the vote's generated tokens first differ from the value's; none if they are equal.
std::optional<uint32_t> parting_token(const Vote& vote, const Vote& value) {
  if (vote.responses.empty() || value.responses.empty()) return std::nullopt;
  return vote.responses.compare_with(value.responses, [](const auto& a, const auto& b) {
    return first_different_token(a[0], b[0]);
  });
}

pb::ItemVote vote_of(const Item& item, const Decision& decision, const Vote& vote) {
  const Judgement judgement = decision.judge(vote);
  const Deviation from_value = deviation(vote, item.value, judgement.tolerance);
  pb::ItemVote out;
  out.set_machine(vote.machine);
  out.set_owner(vote.owner);
  out.set_numeric_class(vote.numeric_class);
  out.set_gave_value(vote.digest == item.value.digest);
  out.set_agrees(judgement.agrees);
  out.set_late(item.is_late(vote));
  out.set_reused(vote.is_reused);
  out.set_charged(judgement.is_charged);
  out.set_outvoted(judgement.is_outvoted || judgement.is_contested);
  out.set_contested(judgement.is_contested);
  out.set_same_bits(from_value.same_bits);
  out.set_difference(from_value.largest);
  out.set_allowed(from_value.allowed);
  if (const auto token = parting_token(vote, item.value)) {
    out.set_first_different_token(item.segment * kSegmentTokens + *token);
  }
  if (out.same_bits()) return out;
  for (const pb::Response& response : vote.responses) {
    out.add_loglikelihoods(response.loglikelihood());
  }
  return out;
}

bool is_support(const pb::ItemVote& vote) { return vote.agrees() && !vote.late(); }

// A machine that supported any segment is listed as a supporter, so that revoking its votes reaches
// the text.
void merge_vote(pb::ItemVote vote, pb::ItemResult& out) {
  vote.clear_loglikelihoods();  // A segment's sum cannot be compared with the text's.
  for (pb::ItemVote& earlier : *out.mutable_votes()) {
    if (earlier.machine() != vote.machine()) continue;
    if (!is_support(earlier)) earlier.Swap(&vote);
    earlier.set_gave_value(earlier.gave_value() || vote.gave_value());
    earlier.set_reused(earlier.reused() && vote.reused());
    earlier.set_charged(earlier.charged() || vote.charged());
    earlier.set_outvoted(earlier.outvoted() || vote.outvoted());
    earlier.set_contested(earlier.contested() || vote.contested());
    earlier.set_same_bits(earlier.same_bits() && vote.same_bits());
    return;
  }
  *out.add_votes() = std::move(vote);
}

void add_votes_of_segments(const Item& text, pb::ItemResult& out) {
  size_t least_machines = SIZE_MAX, least_owners = SIZE_MAX;
  for (const Item* segment : text.segments) {
    std::set<std::string> machines, owners;
    const Decision decision = segment->decision();
    for (const Vote& vote : segment->votes.all()) {
      const pb::ItemVote judged = vote_of(*segment, decision, vote);
      merge_vote(judged, out);
      if (!is_support(judged)) continue;
      machines.insert(vote.machine);
      owners.insert(vote.owner);
    }
    least_machines = std::min(least_machines, machines.size());
    least_owners = std::min(least_owners, owners.size());
  }
  // The answers to an adopted segment may be lost, and 0 would mean a text without segments.
  out.set_segment_votes(static_cast<uint32_t>(std::max<size_t>(1, least_machines)));
  out.set_segment_owners(static_cast<uint32_t>(std::max<size_t>(1, least_owners)));
}

}  // namespace

bool is_tie(const Item& item, const eval::Scoring& scoring) {
  const eval::Metric* main = scoring.main();
  if (main == nullptr && scoring.external != eval::Output::kMultipleChoice) return false;
  const eval::Measure metric = main != nullptr ? main->measure : eval::Measure::kAccuracy;
  if (metric != eval::Measure::kAccuracy && metric != eval::Measure::kAccuracyPerLength) {
    return false;
  }
  struct Choice {
    double value, allowed;
  };
  const double tolerance = std::max(kMinTolerance, item.value.tolerance);
  const std::vector<int64_t> lengths = item.for_scoring().lengths;
  std::vector<Choice> order;
  for (const pb::Response& response : item.value.responses) {
    const int64_t length = main != nullptr ? lengths[order.size()] : 1;
    order.push_back(
        {eval::as_compared_by(metric, response.loglikelihood(), length),
         eval::as_compared_by(metric, allowed_difference(response, tolerance), length)});
  }
  if (order.size() < 2) return false;
  std::partial_sort(order.begin(), order.begin() + 2, order.end(),
                    [](const Choice& a, const Choice& b) { return a.value > b.value; });
  return order[0].value - order[1].value <= std::max(order[0].allowed, order[1].allowed);
}

std::optional<std::string> failure_of(const Item& item, bool is_file) {
  if (item.has_failed) return item.last_failure;
  const auto reports_cut = [](const Vote& vote) {
    return !vote.responses.empty() && vote.responses.front().cut_to() > 0 &&
           !wire::is_cut_by_cache(vote.responses.front());
  };
  const auto omits_cut = [&](const Vote& vote) {
    return !reports_cut(vote) && item.decision().judge(vote).agrees;
  };
  if (!is_file || !item.is_settled() || !reports_cut(item.value) ||
      std::ranges::any_of(item.votes.all(), omits_cut))
    return std::nullopt;
  const std::string context = " the model's context of " +
                              std::to_string(item.value.responses.front().cut_to()) +
                              " tokens; shorten it, use fewer examples (--num_fewshot)";
  if (!item.generates()) return "the prompt exceeds" + context + ", or name another model";
  return "the prompt and " + std::to_string(item.facts->max_tokens) +
         " tokens for the answer exceed" + context + ", or lower --gen_kwargs max_gen_toks=N";
}

pb::ItemResult item_result(const Item& item, const eval::Scoring& scoring, size_t wanted,
                           bool is_file) {
  if (const auto failure = failure_of(item, is_file)) {
    pb::ItemResult failed;
    failed.set_marks(mark::kFailed);
    failed.set_failure(*failure);
    failed.set_is_impossible(item.is_impossible);
    return failed;
  }
  if (item.is_open()) return {};
  const std::vector<pb::Response> responses = item.value.responses.whole();
  const eval::Verdict verdict = eval::judge(scoring, item.for_scoring(), to_responses(responses));
  pb::ItemResult out;
  out.set_marks(marks_of(item, scoring, verdict.is_right(), wanted));
  for (const pb::Response& response : responses) {
    *out.add_responses() = without_voting_fields(response);
  }
  out.mutable_values()->Add(verdict.values.begin(), verdict.values.end());
  out.set_request_digest(item.digest());
  out.set_tolerance(item.value.tolerance);
  if (item.is_reused) {
    out.mutable_reused_from()->set_votes(static_cast<uint32_t>(item.votes_at_settling));
    out.mutable_reused_from()->set_numeric_class(item.value.numeric_class);
    return out;
  }
  const Decision decision = item.decision();
  for (const Vote* vote : decision.standing) *out.add_votes() = vote_of(item, decision, *vote);
  if (!item.segments.empty()) add_votes_of_segments(item, out);
  describe_first_votes(item, out);
  std::stable_partition(out.mutable_votes()->begin(), out.mutable_votes()->end(),
                        [](const pb::ItemVote& vote) { return vote.gave_value(); });
  return out;
}

}  // namespace muster::roles::coordinator
