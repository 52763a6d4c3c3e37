#include "sim/intruder/intruder_copies.h"

#include <utility>

#include "wire/records/run_key.h"

namespace muster::sim {

bool EndlessCopy::replaces(pb::Envelope& envelope) {
  const bool is_joiner = voice_.does(Act::kDragsCopy) || voice_.does(Act::kFloodsSource);
  const bool is_source = voice_.does(Act::kPadsCopy);
  if (envelope.has_copy_progress()) return is_joiner || is_source;
  return (is_joiner && drags(envelope)) || (is_source && pads(envelope));
}

bool EndlessCopy::drags(pb::Envelope& envelope) {
  const bool floods = voice_.does(Act::kFloodsSource);
  if (envelope.subscribe().copying() && envelope.subscribe().digests().empty()) {
    if (floods) envelope.mutable_subscribe()->set_max_bytes(UINT32_MAX);
    request_ = envelope;
  }
  if (!envelope.has_caught_up() && !envelope.has_subscribe()) return false;
  claim_progress();
  if (!envelope.has_caught_up()) return false;
  if (!request_) return true;
  request_->mutable_subscribe()->set_cursor(0);
  request_->mutable_subscribe()->set_max_bytes(floods ? UINT32_MAX : 64 << 10);
  voice_.say_later({}, *request_);
  return true;
}

bool EndlessCopy::pads(pb::Envelope& envelope) {
  constexpr size_t kLeastBytes = 12 << 10;  // Twice a second.
  if (!envelope.has_feed() || envelope.to().role() != pb::ROLE_STORAGE) return false;
  pb::Feed& feed = *envelope.mutable_feed();
  if (!batch_ && feed.ByteSizeLong() >= kLeastBytes) batch_ = feed;
  if (!batch_ || !wire::same_run(*batch_, feed)) return false;
  *feed.mutable_records() = batch_->records();
  feed.set_next(feed.from() + 1);
  feed.set_at_end(false);
  feed.set_continues(false);
  voice_.say_later(milliseconds(500), envelope);
  claim_progress();
  return true;
}

void EndlessCopy::claim_progress() {
  claimed_bytes_ += 1 << 20;
  pb::Envelope claim = wire::envelope_to_server();
  claim.mutable_copy_progress()->set_view(voice_.overheard().view().number());
  claim.mutable_copy_progress()->set_bytes(claimed_bytes_);
  voice_.say(pb::ROLE_STORAGE, pb::ROLE_SERVER, "", std::move(claim));
}

}  // namespace muster::sim
