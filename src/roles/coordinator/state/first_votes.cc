#include "roles/coordinator/state/first_votes.h"

#include <algorithm>
#include <string_view>

#include "roles/coordinator/voting/judging.h"
#include "roles/open_votes.h"
#include "roles/stored_answers.h"
#include "wire/generation_limits.h"
#include "wire/model/text_cuts.h"
#include "wire/segments.h"

namespace muster::roles::coordinator {
namespace {

// A checker cannot guess these. All of a short text's values would double its size in the database.
constexpr int kStoredLogprobs = 16;

std::string_view text_from(const pb::Response& whole, size_t offset) {
  return std::string_view(whole.text()).substr(std::min(offset, whole.text().size()));
}

pb::Response as_stored(pb::Response response) {
  response.clear_repairable();
  response.mutable_logprobs()->Truncate(std::min(kStoredLogprobs, response.logprobs_size()));
  return response;
}

void add_voter(const Vote& vote, pb::FirstVote& out) {
  out.set_machine(vote.machine);
  out.set_model_digest(vote.model_digest);
  out.set_tolerance(vote.tolerance);
}

// Whether the segment is the one that follows these tokens of its text.
bool follows_tokens(const Item& segment, const google::protobuf::RepeatedField<uint32_t>& tokens) {
  return wire::segment_digest(std::string(segment.facts->digest.view()), tokens) ==
         segment.digest();
}

// The next segment may have replaced the end of this one's text, so that end is kept.
void describe_segment(pb::Response segment, const pb::Response& whole, pb::FirstVote& out) {
  const std::string& text = segment.text();
  const std::string_view settled = text_from(whole, segment.text_offset());
  auto shared = static_cast<size_t>(std::ranges::mismatch(text, settled).in1 - text.begin());
  while (shared > 0 && (static_cast<unsigned char>(text[shared]) & 0xC0) == 0x80) --shared;
  segment.mutable_text()->erase(0, shared);
  segment.clear_token_ids();
  out.set_shared_bytes(static_cast<uint32_t>(shared));
  *out.mutable_segment() = as_stored(std::move(segment));
}

// Empty unless one vote has settled this item or segment.
std::vector<pb::Response> settled_responses(const pb::ItemResult& result, const Item& item) {
  const auto number = static_cast<int>(item.segment);
  if (number >= result.first_votes_size()) return {};
  if (!item.generates()) return {result.responses().begin(), result.responses().end()};
  const pb::FirstVote& stored = result.first_votes(number);
  const pb::Response& whole = result.responses(0);
  const auto& ids = whole.token_ids();
  pb::Response segment = stored.segment();
  const int64_t begin = int64_t{number} * wire::kSegmentTokens, end = begin + segment.tokens();
  if (end == begin || end > ids.size() || !follows_tokens(item, {ids.begin(), ids.begin() + begin}))
    return {};
  segment.mutable_token_ids()->Add(ids.begin() + begin, ids.begin() + end);
  segment.mutable_text()->insert(
      0, text_from(whole, segment.text_offset()).substr(0, stored.shared_bytes()));
  return {std::move(segment)};
}

pb::OpenVotes part_of_settled(const pb::ItemResult& result, const Item& item) {
  pb::OpenVotes part;
  std::vector<pb::Response> responses = settled_responses(result, item);
  if (responses.empty()) return part;
  const pb::FirstVote& first = result.first_votes(static_cast<int>(item.segment));
  const auto voter =
      std::find_if(result.votes().begin(), result.votes().end(),
                   [&](const auto& one) { return one.machine() == first.machine(); });
  if (voter == result.votes().end()) return part;
  pb::StoredVote& vote = *part.add_votes();
  vote.set_machine(voter->machine());
  vote.set_owner(voter->owner());
  vote.set_numeric_class(voter->numeric_class());
  vote.set_model_digest(first.model_digest());
  vote.set_tolerance(first.tolerance());
  vote.set_reused(voter->reused());
  set_responses(std::move(responses), vote, part);
  return part;
}

pb::OpenVotes part_of(const pb::ItemResult& result, const Item& item) {
  if (!result.responses().empty()) return part_of_settled(result, item);
  const auto& parts = result.open_votes();
  const auto found = std::find_if(parts.begin(), parts.end(), [&](const pb::OpenVotes& part) {
    return part.segment() == item.segment && part.segment_digest() == item.digest();
  });
  return found == parts.end() ? pb::OpenVotes() : *found;
}

Vote restored_vote(const pb::StoredVote& stored, std::vector<pb::Response> responses,
                   const Item& item) {
  Vote vote;
  vote.machine = stored.machine();
  vote.owner = stored.owner();
  // Without its record's digest, every coordinator derives the same.
  vote.digest = Digest::from_bytes(stored.digest()).value_or(sha256(vote.machine + item.digest()));
  vote.numeric_class = stored.numeric_class();
  vote.model_digest = stored.model_digest();
  vote.tolerance = stored.tolerance();
  vote.is_late = stored.late();
  vote.is_reused = stored.reused();
  vote.has_shared_numbers = stored.has_shared_numbers();
  vote.choices = choices_of(item.for_scoring(), responses);
  if (item.generates()) vote.text = tokens_hash(responses.front());
  vote.drafts.assign(stored.drafts().begin(), stored.drafts().end());
  vote.responses = std::move(responses);
  return vote;
}

// A message has no room for every vote that a long dispute can bring. The oldest votes that no
// longer stand are then left to their records.
std::vector<const Vote*> votes_to_store(const Item& item) {
  constexpr size_t kMaxVotes = ItemVotes::kMaxVoters;
  std::vector<const Vote*> votes;
  for (const Vote& vote : item.votes.ballot().votes) {
    // More room would give another text.
    const bool is_cut = wire::is_cut_by_cache(vote.responses.front());
    if (!is_cut && !item.votes.ballot().distrusted.contains(vote.machine)) votes.push_back(&vote);
  }
  std::ranges::sort(votes, [](const Vote* a, const Vote* b) { return a->precedes(*b); });
  while (votes.size() > kMaxVotes) {
    votes.erase(std::ranges::find_if(
        votes, [&](const Vote* vote) { return item.votes.find(vote->machine) != vote; }));
  }
  return votes;
}

}  // namespace

void describe_first_votes(const Item& item, pb::ItemResult& result) {
  // A machine's odd offsets must not make the result too large for a message.
  constexpr size_t kMaxReplacedBytes = 256;
  if (item.votes_at_settling != 1) return;
  for (const Item* part : item.parts()) {
    const std::vector<Vote>& votes = part->votes.ballot().votes;
    const auto vote = std::ranges::find(votes, part->value.digest, &Vote::digest);
    if (vote == votes.end()) return;  // The answers to an adopted item may be lost.
    pb::FirstVote first;
    add_voter(*vote, first);
    if (item.generates())
      describe_segment(vote->responses.whole().front(), result.responses(0), first);
    if (first.segment().text().size() > kMaxReplacedBytes) return;
    *result.add_first_votes() = std::move(first);
  }
}

pb::OpenVotes stored_votes(const Item& item) {
  pb::OpenVotes part;
  part.set_request_digest(std::string(item.facts->digest.view()));
  part.set_segment(item.segment);
  part.set_segment_digest(item.digest());
  part.set_is_disputed(item.is_contested());
  for (const Vote* vote : votes_to_store(item)) {
    pb::StoredVote& stored = *part.add_votes();
    stored.set_machine(vote->machine);
    stored.set_owner(vote->owner);
    stored.set_digest(std::string(vote->digest.view()));
    stored.set_numeric_class(vote->numeric_class);
    stored.set_model_digest(vote->model_digest);
    stored.set_tolerance(vote->tolerance);
    stored.mutable_drafts()->Add(vote->drafts.begin(), vote->drafts.end());
    stored.set_late(item.is_late(*vote));
    stored.set_reused(vote->is_reused);
    stored.set_has_shared_numbers(vote->has_shared_numbers);
    set_responses(vote->responses.whole(), stored, part);
  }
  return part;
}

std::vector<Vote> FirstVotes::find(const Item& item, size_t job_items) const {
  const auto found = answers_.find(static_cast<uint32_t>(item.index() % job_items));
  if (found == answers_.end()) return {};
  const pb::ItemResult result = ReusableAnswers(found->second).take().value().result;
  if (result.request_digest() != item.facts->digest.view()) return {};
  const pb::OpenVotes part = part_of(result, item);

  std::vector<Vote> votes;
  for (const pb::StoredVote& stored : part.votes()) {
    std::vector<pb::Response> responses = responses_of(stored, part);
    if (std::ssize(responses) != item.request_count()) continue;
    // Nothing shows that the machine has computed such a text, which only an old database has.
    if (item.generates() && responses.front().logprobs().empty()) continue;
    Vote vote = restored_vote(stored, std::move(responses), item);
    vote.is_reused |= !is_own_answer(result);
    if (item.generates()) vote.turn = {0, votes.size()};
    votes.push_back(std::move(vote));
  }
  return votes;
}

}  // namespace muster::roles::coordinator
