#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "roles/role.h"

namespace muster::roles::server {

// Whether one joiner's copy keeps up with the slowest link that must work.
//
// The joiner reports the bytes that it has received, and the members those that they have sent.
// Either side may lie, so the copy is only as far as both say. An honest side counts a finite
// number of bytes, which ends a copy that the other side drags out.
class CopyWatch {
 public:
  // For how long the word of the joiner alone shows that records arrive.
  static constexpr Duration kMaxUnconfirmed = seconds(3600);

  explicit CopyWatch(Instant now) : began_(now), received_until_(now), sent_until_(now) {}

  // `transfers` is as in time_earned().
  void on_received(Instant now, const pb::CopyProgress& progress, size_t transfers);
  void on_sent(Instant now, const std::string& member, uint64_t bytes, size_t transfers);
  // Nothing could be copied until now.
  void excuse(Instant now) { began_ = received_until_ = sent_until_ = now; }

  // Until when the copy has kept up.
  [[nodiscard]] Instant kept_up_until() const { return std::min(received_until_, sent_until_); }
  // Whether the joiner says that records arrive fast enough now.
  [[nodiscard]] bool is_flowing(Instant now) const;
  // The joiner's latest report.
  [[nodiscard]] const std::optional<pb::CopyProgress>& progress() const { return progress_; }

 private:
  Instant began_, received_until_, sent_until_;
  std::optional<pb::CopyProgress> progress_;
  std::map<std::string, uint64_t> sent_bytes_;  // By member.
};

}  // namespace muster::roles::server
