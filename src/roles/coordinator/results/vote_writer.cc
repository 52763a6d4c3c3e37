#include "roles/coordinator/results/vote_writer.h"

#include <algorithm>
#include <set>
#include <vector>

#include "roles/coordinator/state/first_votes.h"
#include "roles/coordinator/voting/votes.h"
#include "wire/envelope.h"

namespace muster::roles::coordinator {
namespace {

// The item, or the segments that its text has so far.
std::vector<const Item*> parts_so_far(const Items& items, const Item& item) {
  if (!item.segments.empty()) return item.segments;
  std::vector<const Item*> parts;
  for (const Item* part = &item; part != nullptr; part = part->previous) parts.push_back(part);
  std::ranges::reverse(parts);
  while (const Item* next = items.texts().next_ahead(*parts.back(), items.frozen().stride()))
    parts.push_back(next);
  return parts;
}

Digest digest_of_votes(const Item& part) {
  std::string all = part.digest();
  const Ballot& ballot = part.votes.ballot();
  for (const Vote& vote : ballot.votes)
    all.append(vote.digest.view()).append(part.is_late(vote) ? "l" : "-");
  all += std::to_string(ballot.distrusted.size()) + (part.is_contested() ? "d" : "-");
  return sha256(all);
}

Digest digest_of_texts(const pb::OpenVotes& part) {
  std::set<std::string> texts;
  for (const pb::StoredVote& vote : part.votes()) texts.insert(vote.text_digest());
  std::string all;
  for (const std::string& text : texts) all += text;
  return sha256(all);
}

}  // namespace

bool VoteWriter::has_result(uint32_t index) const {
  const Item& item = items_.outcome(index);
  return item.acknowledged && !item.is_settled_segment();
}

void VoteWriter::note(const ItemIndices& changed) {
  for (const uint32_t index : changed) {
    if (has_result(index)) continue;
    changed_.insert(index);
    is_urgent_ |= items_.outcome(index).is_contested();
  }
}

void VoteWriter::forget(const ItemIndices& changed) {
  for (const uint32_t index : changed) {
    // The result of an item that had settled before it failed may have erased its stored votes.
    const bool is_sent_again = items_.outcome(index).has_failed && sent_.contains(index);
    if (is_sent_again) changed_.insert(index);
    if (is_sent_again || has_result(index)) sent_.erase(index);
    if (!has_result(index)) continue;
    changed_.erase(index);
    round_.erase(index);
  }
}

void VoteWriter::on_committed(const pb::VotesCommitted& committed) {
  if (committed.revision() == revision_) message_.reset();
}

void VoteWriter::send_again() {
  for (const auto& [index, parts] : std::exchange(sent_, {})) changed_.insert(index);
  message_.reset();
}

void VoteWriter::hurry() {
  is_ending_ = true;
  repeat_.hurry();
}

void VoteWriter::send_due(Instant now, Effects& effects) {
  constexpr uint32_t kMaxDoublings = 6;
  if (!changed_.empty()) {
    if (!next_round_) next_round_ = now + kInterval;
    if (std::exchange(is_urgent_, false) || is_ending_ || *next_round_ <= now) {
      round_.merge(std::exchange(changed_, {}));
      next_round_.reset();
    } else {
      effects.wake_by(*next_round_);
    }
  }
  if (!message_) begin_message();
  if (!message_) return;
  if (repeat_.is_due(now)) {
    effects.send.push_back({*message_});
    const uint32_t doublings = is_ending_ ? 0 : std::min(repeats_++ / 2, kMaxDoublings);
    repeat_.put_off(now + kRepeatEvery * (1U << doublings));
  }
  (void)repeat_.begin(now, effects);  // It is not due, so this only sets the timer.
}

void VoteWriter::begin_message() {
  if (round_.empty()) return;
  pb::Envelope envelope = envelope_to_server();
  pb::CommitVotes& commit = *envelope.mutable_commit_votes();
  for (size_t bytes = 0; !round_.empty() && bytes < kBatchBytes;) {
    const uint32_t index = *round_.begin();
    for (const Item* part : parts_so_far(items_, items_.outcome(index))) {
      if (bytes < kBatchBytes) bytes += add_if_changed(index, *part, commit);
    }
    if (bytes < kBatchBytes) round_.erase(index);
  }
  if (commit.parts().empty()) return;
  *commit.mutable_key() = key_;
  commit.set_revision(++revision_);
  message_ = std::move(envelope);
  repeat_.hurry();
  repeats_ = 0;
}

size_t VoteWriter::add_if_changed(uint32_t index, const Item& part, pb::CommitVotes& commit) {
  // A later segment has no stored votes before its first one.
  if (part.segment > 0 && part.votes.size() == 0 && !sent_[index].contains(part.segment)) return 0;
  Sent& sent = sent_[index][part.segment];
  const Digest votes = digest_of_votes(part);
  if (std::exchange(sent.votes, votes) == votes) return 0;
  pb::OpenVotes& added = *commit.add_parts() = stored_votes(part);
  const Digest texts = digest_of_texts(added);
  if (std::exchange(sent.texts, texts) == texts) added.clear_texts();
  return added.ByteSizeLong();
}

}  // namespace muster::roles::coordinator
