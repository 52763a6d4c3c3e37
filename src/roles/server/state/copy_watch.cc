#include "roles/server/state/copy_watch.h"

#include <algorithm>
#include <utility>

#include "roles/link_window.h"

namespace muster::roles::server {
namespace {

// A count that falls has begun anew. No time is saved up for later.
Instant moved_by_bytes(Instant until, Instant now, uint64_t before, uint64_t bytes,
                       size_t transfers) {
  constexpr uint64_t kMaxBytes = uint64_t{1} << 30;  // Keeps the arithmetic in range.
  if (bytes <= before) return until;
  return std::min(now, until + time_earned(std::min(bytes - before, kMaxBytes), transfers));
}

}  // namespace

void CopyWatch::on_received(Instant now, const pb::CopyProgress& progress, size_t transfers) {
  const uint64_t before = progress_ ? progress_->bytes() : 0;
  received_until_ = moved_by_bytes(received_until_, now, before, progress.bytes(), transfers);
  progress_ = progress;
  progress_->DiscardUnknownFields();  // It is passed on to clients.
}

void CopyWatch::on_sent(Instant now, const std::string& member, uint64_t bytes, size_t transfers) {
  const uint64_t before = std::exchange(sent_bytes_[member], bytes);
  sent_until_ = moved_by_bytes(sent_until_, now, before, bytes, transfers);
}

bool CopyWatch::is_flowing(Instant now) const {
  return received_until_ > began_ && now - received_until_ < kSilence &&
         now - began_ < kMaxUnconfirmed;
}

}  // namespace muster::roles::server
