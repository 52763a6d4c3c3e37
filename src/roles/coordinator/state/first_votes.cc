#include "roles/coordinator/state/first_votes.h"

#include <algorithm>
#include <string_view>

#include "roles/coordinator/state/drafts.h"
#include "roles/coordinator/state/judging.h"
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

// What is stored of one item or segment. Without voters there is nothing.
struct StoredPart {
  std::vector<pb::Response> responses;
  std::vector<const pb::FirstVote*> voters;
};

StoredPart part_of_settled(const pb::ItemResult& result, const Item& item) {
  const auto number = static_cast<int>(item.segment);
  if (number >= result.first_votes_size()) return {};
  const pb::FirstVote& stored = result.first_votes(number);
  if (!item.generates()) return {{result.responses().begin(), result.responses().end()}, {&stored}};
  const pb::Response& whole = result.responses(0);
  const auto& ids = whole.token_ids();
  pb::Response segment = stored.segment();
  const int64_t begin = int64_t{number} * wire::kSegmentTokens, end = begin + segment.tokens();
  if (end == begin || end > ids.size() || !follows_tokens(item, {ids.begin(), ids.begin() + begin}))
    return {};
  segment.mutable_token_ids()->Add(ids.begin() + begin, ids.begin() + end);
  segment.mutable_text()->insert(
      0, text_from(whole, segment.text_offset()).substr(0, stored.shared_bytes()));
  return {{std::move(segment)}, {&stored}};
}

StoredPart part_of_unfinished(const pb::ItemResult& result, const Item& item) {
  StoredPart part;
  google::protobuf::RepeatedField<uint32_t> earlier_tokens;
  uint32_t number = 0;
  for (const pb::FirstVote& entry : result.first_votes()) {
    if (!entry.has_segment()) {
      part.voters.push_back(&entry);
      continue;
    }
    if (!part.voters.empty()) {
      if (number == item.segment) break;
      for (const pb::Response& response : part.responses)
        earlier_tokens.MergeFrom(response.token_ids());
      part = {};
      ++number;
    }
    part.responses.push_back(entry.segment());
  }
  return number == item.segment && follows_tokens(item, earlier_tokens) ? part : StoredPart();
}

// The item, or the segments that its text has so far.
std::vector<const Item*> parts_so_far(const Items& items, const Item& item) {
  if (!item.segments.empty()) return item.segments;
  std::vector<const Item*> parts;
  for (const Item* part = &item; part != nullptr; part = part->previous)
    parts.insert(parts.begin(), part);
  while (const Item* next = items.texts().next_ahead(*parts.back(), items.frozen().stride()))
    parts.push_back(next);
  return parts;
}

// The vote that stands for the part, and then those that agree with it. A check that cannot be
// verified is left out, because nothing would show that later.
std::vector<const Vote*> standing_votes(const Items& items, const Item& part, size_t wanted) {
  const auto& all = part.votes.all();
  const auto value = std::ranges::find(all, part.value.digest, &Vote::digest);
  const Vote* first = value == all.end() ? nullptr : &*value;
  if (!part.is_settled() && !part.votes.disputed()) first = part.first_answer(items.rules_of(part));
  if (first == nullptr || first->is_late || wire::is_cut_by_cache(first->responses.front()))
    return {};
  std::vector<const Vote*> votes = {first};
  for (const Vote& vote : all) {
    const bool is_weak = vote.took_draft() && vote.responses.front().logprobs().empty();
    if (&vote == first || vote.is_late || is_weak || votes.size() >= wanted) continue;
    if (vote.choices == first->choices && agree(*first, vote, part.votes.tolerance()))
      votes.push_back(&vote);
  }
  return votes;
}

void list_voter(const Vote& vote, pb::ItemResult& result) {
  auto& votes = *result.mutable_votes();
  const auto known = std::find_if(votes.begin(), votes.end(),
                                  [&](const auto& one) { return one.machine() == vote.machine; });
  if (known != votes.end()) return known->set_reused(known->reused() && vote.is_reused);
  pb::ItemVote& voter = *votes.Add();
  voter.set_machine(vote.machine);
  voter.set_owner(vote.owner);
  voter.set_numeric_class(vote.numeric_class);
  voter.set_agrees(true);
  voter.set_reused(vote.is_reused);
}

}  // namespace

void describe_first_votes(const Item& item, pb::ItemResult& result) {
  // A machine's odd offsets must not make the result too large for a message.
  constexpr size_t kMaxReplacedBytes = 256;
  if (item.votes_at_settling != 1) return;
  for (const Item* part : item.parts()) {
    const auto vote = std::ranges::find(part->votes.all(), part->value.digest, &Vote::digest);
    if (vote == part->votes.all().end()) return;  // The answers to an adopted item may be lost.
    pb::FirstVote first;
    add_voter(*vote, first);
    if (item.generates())
      describe_segment(vote->responses.whole().front(), result.responses(0), first);
    if (first.segment().text().size() > kMaxReplacedBytes) return;
    *result.add_first_votes() = std::move(first);
  }
}

pb::ItemResult unfinished_answer(const Items& items, uint32_t index, size_t wanted) {
  const Item& item = items.outcome(index);
  pb::ItemResult result;
  result.set_request_digest(std::string(item.facts->digest.view()));
  google::protobuf::RepeatedField<uint32_t> tokens;
  for (const Item* part : parts_so_far(items, item)) {
    const std::vector<const Vote*> votes = standing_votes(items, *part, wanted);
    // A segment that is ahead may follow tokens that have just been replaced.
    if (votes.empty() || !follows_tokens(*part, tokens) ||
        result.ByteSizeLong() > wire::kMaxTextBytesSoFar)
      break;
    for (pb::Response& response : votes.front()->responses.whole()) {
      tokens.MergeFrom(response.token_ids());
      *result.add_first_votes()->mutable_segment() = as_stored(std::move(response));
    }
    for (const Vote* vote : votes) {
      add_voter(*vote, *result.add_first_votes());
      list_voter(*vote, result);
    }
  }
  return result;
}

std::vector<Vote> FirstVotes::find(const Item& item, size_t job_items) const {
  const auto found = answers_.find(static_cast<uint32_t>(item.index() % job_items));
  if (found == answers_.end()) return {};
  const pb::ItemResult result = ReusableAnswers(found->second).take().value().result;
  if (result.request_digest() != item.facts->digest.view()) return {};
  const StoredPart part =
      result.responses().empty() ? part_of_unfinished(result, item) : part_of_settled(result, item);
  if (std::ssize(part.responses) != item.request_count()) return {};

  std::vector<Vote> votes;
  for (const pb::FirstVote* stored : part.voters) {
    const auto voter =
        std::find_if(result.votes().begin(), result.votes().end(),
                     [&](const auto& one) { return one.machine() == stored->machine(); });
    if (voter == result.votes().end()) break;
    Vote vote;
    vote.machine = voter->machine();
    vote.owner = voter->owner();
    vote.digest = sha256(vote.machine + item.digest());  // Every coordinator derives the same.
    // All have the first voter's numbers.
    vote.numeric_class = votes.empty() ? voter->numeric_class() : votes.front().numeric_class;
    vote.model_digest = stored->model_digest();
    vote.tolerance = stored->tolerance();
    vote.is_reused = true;
    vote.responses.assign(part.responses.begin(), part.responses.end());
    vote.choices = choices_of(item.for_scoring(), vote.responses);
    if (item.generates()) describe_generation(item, {}, vote);
    votes.push_back(std::move(vote));
  }
  return votes;
}

}  // namespace muster::roles::coordinator
