#include "host/fragments.h"

#include <algorithm>
#include <utility>

#include "wire/authority.h"
#include "wire/bounds.h"
#include "wire/job_limits.h"
#include "wire/lease_id.h"
#include "wire/pages/item_requests.h"
#include "wire/records/run_key.h"

namespace muster::host {
namespace {

bool has_large_prompt(const pb::ItemRequests& item) {
  size_t bytes = 0;
  for (const pb::Request& request : item.requests()) {
    bytes += request.context().size() + request.continuation().size() +
             eval::image_bytes(wire::images_of(request));
  }
  return bytes > wire::kMaxOrdinaryItemBytes;
}

// The network drops, and reports, an envelope that is too large.
bool needs_fragments(const pb::Envelope& envelope) {
  if (!wire::may_say(envelope.from().role(), envelope.to().role(), pb::Envelope::kFragment))
    return false;
  const size_t bytes = envelope.ByteSizeLong();
  return bytes <= wire::kMaxMessageBytes &&
         (bytes > wire::kMaxEnvelopeBytes ||
          std::ranges::any_of(envelope.grant().items(), has_large_prompt));
}

bool is_valid_fragment(const pb::Fragment& fragment) {
  const size_t size = fragment.size(), offset = fragment.offset();
  return size <= wire::kMaxMessageBytes && offset < size && offset % wire::kFragmentBytes == 0 &&
         fragment.data().size() == std::min(wire::kFragmentBytes, size - offset);
}

pb::Envelope envelope_between(const pb::Address& sender, const pb::Address& recipient) {
  pb::Envelope envelope;
  *envelope.mutable_from() = sender;
  *envelope.mutable_to() = recipient;
  return envelope;
}

// Applies the checks that the server applies to an envelope that it relays whole.
std::optional<pb::Envelope> parse_reassembled(const std::string& bytes, const pb::Envelope& last) {
  pb::Envelope whole;
  if (!whole.ParseFromString(bytes)) return std::nullopt;
  *whole.mutable_from() = last.from();
  *whole.mutable_to() = last.to();
  whole.clear_holder();
  const google::protobuf::Message& of_any_size = whole;
  if (!wire::may_say(whole.from().role(), whole.to().role(), whole.body_case()) ||
      !wire::check_bounds(of_any_size))
    return std::nullopt;
  return whole;
}

}  // namespace

void Fragments::send(Instant now, pb::Envelope envelope) {
  if (envelope.has_withdraw()) cancel_grant(envelope.to().machine(), envelope.withdraw());
  if (!needs_fragments(envelope)) return net_->send(std::move(envelope));
  if (outgoing_.contains(envelope.to().machine()) && !envelope.has_grant()) return;
  // Taken from the clock, the numbers keep rising when the process restarts.
  last_message_ =
      std::max(last_message_ + 1, static_cast<uint64_t>(now.time_since_epoch().count()));
  Outgoing& transfer = outgoing_[envelope.to().machine()];
  transfer = {.message = last_message_,
              .from = envelope.from(),
              .to = envelope.to(),
              .bytes = envelope.SerializeAsString()};
  if (envelope.has_grant()) {
    pb::Progress& progress = transfer.progress.emplace();
    *progress.mutable_key() = envelope.grant().key();
    *progress.mutable_lease() = envelope.grant().lease();
  }
  fill_window(now, transfer);
}

// Otherwise the worker would get the grant after its withdrawal, and compute it.
void Fragments::cancel_grant(const std::string& machine, const pb::Withdraw& withdraw) {
  const auto found = outgoing_.find(machine);
  if (found == outgoing_.end()) return;
  const std::optional<pb::Progress>& grant = found->second.progress;
  if (grant && wire::same_key(grant->key(), withdraw.key()) &&
      wire::to_lease_id(grant->lease()) == wire::to_lease_id(withdraw.lease()))
    outgoing_.erase(found);
}

void Fragments::fill_window(Instant now, Outgoing& transfer) {
  transfer.retry_at = now + kRetryAfter;
  transfer.give_up_at = now + kGiveUpAfter;
  const size_t end = std::min(transfer.bytes.size(), transfer.received + kWindowBytes);
  while (transfer.sent < end) {
    send_fragment(transfer, transfer.sent);
    transfer.sent = std::min(transfer.bytes.size(), transfer.sent + wire::kFragmentBytes);
  }
}

void Fragments::send_fragment(const Outgoing& transfer, size_t offset) {
  pb::Envelope envelope = envelope_between(transfer.from, transfer.to);
  pb::Fragment& fragment = *envelope.mutable_fragment();
  fragment.set_message(transfer.message);
  fragment.set_size(static_cast<uint32_t>(transfer.bytes.size()));
  fragment.set_offset(static_cast<uint32_t>(offset));
  fragment.set_data(transfer.bytes.substr(offset, wire::kFragmentBytes));
  net_->send(std::move(envelope));
}

std::optional<pb::Envelope> Fragments::on_received(Instant now, const pb::Envelope& envelope) {
  const auto found = outgoing_.find(envelope.from().machine());
  if (found == outgoing_.end()) return std::nullopt;
  Outgoing& transfer = found->second;
  const size_t bytes = envelope.fragments_received().bytes();
  const bool is_complete = bytes == transfer.bytes.size();
  const bool is_progress = envelope.fragments_received().message() == transfer.message &&
                           bytes > transfer.received && bytes <= transfer.sent &&
                           (is_complete || bytes % wire::kFragmentBytes == 0);
  if (!is_progress) return std::nullopt;
  transfer.received = bytes;
  fill_window(now, transfer);
  std::optional<pb::Envelope> progress;
  if (transfer.progress) {
    transfer.progress->set_is_receiving(!is_complete);
    progress = envelope_between(transfer.to, transfer.from);
    *progress->mutable_progress() = *transfer.progress;
  }
  if (is_complete) outgoing_.erase(found);
  return progress;
}

void Fragments::Incoming::add(const pb::Fragment& fragment) {
  if (fragment.offset() < received || fragment.offset() >= received + kWindowBytes) return;
  ahead.try_emplace(fragment.offset(), fragment.data());
  while (const auto next = ahead.extract(received)) {
    bytes += next.mapped();
    received = bytes.size();
  }
}

std::optional<pb::Envelope> Fragments::on_fragment(Instant now, const pb::Envelope& envelope) {
  const pb::Fragment& fragment = envelope.fragment();
  if (!is_valid_fragment(fragment)) return std::nullopt;
  const auto [entry, is_new] = incoming_.try_emplace(envelope.from().machine());
  Incoming& transfer = entry->second;
  if (is_new || fragment.message() > transfer.message)
    transfer = {.message = fragment.message(), .size = fragment.size()};
  if (fragment.message() != transfer.message || fragment.size() != transfer.size)
    return std::nullopt;
  transfer.give_up_at = now + kGiveUpAfter;
  transfer.add(fragment);
  pb::Envelope reply = envelope_between(envelope.to(), envelope.from());
  reply.mutable_fragments_received()->set_message(transfer.message);
  reply.mutable_fragments_received()->set_bytes(static_cast<uint32_t>(transfer.received));
  net_->send(std::move(reply));
  if (transfer.bytes.size() < transfer.size) return std::nullopt;
  return parse_reassembled(std::exchange(transfer.bytes, {}), envelope);
}

void Fragments::forget(const std::string& machine) {
  outgoing_.erase(machine);
  incoming_.erase(machine);
}

void Fragments::clear() {
  outgoing_.clear();
  incoming_.clear();
}

void Fragments::tick(Instant now) {
  const auto is_abandoned = [now](const auto& entry) { return entry.second.give_up_at <= now; };
  std::erase_if(outgoing_, is_abandoned);
  std::erase_if(incoming_, is_abandoned);
  for (auto& [machine, transfer] : outgoing_) {
    if (transfer.retry_at > now) continue;
    transfer.retry_at = now + kRetryAfter;
    send_fragment(transfer, transfer.received);
  }
}

std::optional<Instant> Fragments::wake_at() const {
  if (pending() == 0) return std::nullopt;
  Instant earliest = Instant::max();
  for (const auto& [machine, transfer] : outgoing_)
    earliest = std::min(earliest, transfer.retry_at);
  for (const auto& [machine, transfer] : incoming_)
    earliest = std::min(earliest, transfer.give_up_at);
  return earliest;
}

}  // namespace muster::host
