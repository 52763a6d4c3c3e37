#include "roles/coordinator/state/first_votes.h"

#include <algorithm>
#include <string_view>

#include "roles/coordinator/state/drafts.h"
#include "roles/coordinator/state/judging.h"

namespace muster::roles::coordinator {
namespace {

// A checker cannot guess these. All of a short text's values would double its size in the database.
constexpr int kStoredLogprobs = 16;

std::string_view text_from(const pb::Response& whole, size_t offset) {
  return std::string_view(whole.text()).substr(std::min(offset, whole.text().size()));
}

// The next segment may have replaced the end of this one's text, so that end is kept.
void describe_segment(pb::Response segment, const pb::Response& whole, pb::FirstVote& out) {
  const std::string& text = segment.text();
  const std::string_view settled = text_from(whole, segment.text_offset());
  auto shared = static_cast<size_t>(std::ranges::mismatch(text, settled).in1 - text.begin());
  while (shared > 0 && (static_cast<unsigned char>(text[shared]) & 0xC0) == 0x80) --shared;
  segment.mutable_text()->erase(0, shared);
  segment.clear_token_ids();
  segment.clear_repairable();
  segment.mutable_logprobs()->Truncate(std::min(kStoredLogprobs, segment.logprobs_size()));
  out.set_shared_bytes(static_cast<uint32_t>(shared));
  *out.mutable_segment() = std::move(segment);
}

std::optional<pb::Response> restored_segment(const pb::FirstVote& stored, const pb::Response& whole,
                                             const std::vector<uint32_t>& earlier_tokens) {
  pb::Response segment = stored.segment();
  const auto& ids = whole.token_ids();
  const int64_t begin = std::ssize(earlier_tokens), end = begin + segment.tokens();
  if (end == begin || end > ids.size() ||
      !std::equal(earlier_tokens.begin(), earlier_tokens.end(), ids.begin()))
    return std::nullopt;
  segment.mutable_token_ids()->Add(ids.begin() + begin, ids.begin() + end);
  segment.mutable_text()->insert(
      0, text_from(whole, segment.text_offset()).substr(0, stored.shared_bytes()));
  return segment;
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
    first.set_machine(vote->machine);
    first.set_model_digest(vote->model_digest);
    first.set_tolerance(vote->tolerance);
    if (item.generates())
      describe_segment(vote->responses.whole().front(), result.responses(0), first);
    if (first.segment().text().size() > kMaxReplacedBytes) return;
    *result.add_first_votes() = std::move(first);
  }
}

std::optional<Vote> FirstVotes::find(const Item& item, size_t job_items) const {
  const auto found = answers_.find(static_cast<uint32_t>(item.index() % job_items));
  if (found == answers_.end()) return std::nullopt;
  const pb::ItemResult result = ReusableAnswers(found->second).take().value().result;
  const auto number = static_cast<int>(item.segment);
  if (result.request_digest() != item.facts->digest.view() ||
      result.responses_size() != item.request_count() || number >= result.first_votes_size())
    return std::nullopt;
  const pb::FirstVote& stored = result.first_votes(number);
  const auto voter =
      std::find_if(result.votes().begin(), result.votes().end(),
                   [&](const auto& one) { return one.machine() == stored.machine(); });
  if (voter == result.votes().end()) return std::nullopt;

  Vote vote;
  vote.machine = voter->machine();
  vote.owner = voter->owner();
  vote.digest = sha256(vote.machine + item.digest());  // Every coordinator derives the same.
  vote.numeric_class = voter->numeric_class();
  vote.model_digest = stored.model_digest();
  vote.tolerance = stored.tolerance();
  vote.is_reused = true;
  if (!item.generates()) {
    vote.responses.assign(result.responses().begin(), result.responses().end());
    vote.choices = choices_of(item.for_scoring(), vote.responses);
    return vote;
  }
  auto segment = restored_segment(stored, result.responses(0), item.earlier_tokens);
  if (!segment) return std::nullopt;
  vote.responses.push_back(std::move(*segment));
  describe_generation(item, {}, vote);
  return vote;
}

}  // namespace muster::roles::coordinator
