#include "roles/storage/peer_replies.h"

#include <algorithm>

#include "base/probe.h"
#include "wire/envelope.h"

namespace muster::roles::storage {

bool PeerReplies::add(const std::string& peer, Command read) {
  std::deque<Read>& reads = waiting_[peer];
  if (reads.size() >= kMaxWaiting) return false;
  reads.push_back({std::move(read)});
  return true;
}

std::optional<pb::Feed> PeerReplies::on_records(const RecordsRead& read) {
  std::optional<Read> done = std::exchange(reading_, std::nullopt);
  const auto* asked = done ? std::get_if<ReadRecords>(&done->command) : nullptr;
  if (asked == nullptr || !read.feed) return std::nullopt;
  const uint32_t max_bytes = asked->request.max_bytes();
  const bool has_room = max_bytes == 0 || read.feed->next_bytes() <= max_bytes;
  if (FeedReader::is_too_small(*read.feed) && has_room && done->record_bytes == 0) {
    done->record_bytes = read.feed->next_bytes();
    waiting_[read.reader.machine()].push_front(*std::move(done));
    return std::nullopt;
  }
  pb::Feed feed = *read.feed;
  feed.set_max_bytes(max_bytes);
  return feed;
}

void PeerReplies::send(pb::Envelope reply, Effects& effects) {
  sent_ += reply.ByteSizeLong();
  effects.send.push_back({std::move(reply)});
}

void PeerReplies::on_echo(Instant now, const pb::Subscribe& echo) {
  if (!echo_ || echo.cursor() != echo_->bytes) return;
  window_.note_delivered(echo_->bytes - std::exchange(confirmed_, echo_->bytes));
  window_.adapt(now, echo_->sent, kMaxQueue);
  echo_.reset();
}

void PeerReplies::on_line_up() {
  confirmed_ = sent_;
  echo_.reset();
}

void PeerReplies::keep_only(const std::function<bool(const std::string&)>& is_peer) {
  std::erase_if(waiting_, [&](const auto& entry) { return !is_peer(entry.first); });
}

void PeerReplies::advance(Instant now, Effects& effects) {
  if (!echo_ && sent_ - confirmed_ >= kEchoBytes) echo_ = Echo{sent_, window_.mark(now)};
  if (echo_ && echo_->saying.begin(now, effects)) {
    pb::Envelope echo = envelope_to(address(pb::ROLE_STORAGE, machine_));
    echo.mutable_subscribe()->set_cursor(echo_->bytes);
    effects.send.push_back({std::move(echo)});
  }
  if (reading_ || waiting_.empty()) return;
  if (sent_ - confirmed_ < window_.bytes()) return begin_read(effects);
  MUSTER_PROBE("a reply to another storage node waits for the link");
}

void PeerReplies::begin_read(Effects& effects) {
  auto next = waiting_.upper_bound(last_peer_);
  if (next == waiting_.end()) next = waiting_.begin();
  last_peer_ = next->first;
  const Read& read = reading_.emplace(std::move(next->second.front()));
  next->second.pop_front();
  if (next->second.empty()) waiting_.erase(next);

  auto* records = std::get_if<ReadRecords>(&effects.run.emplace_back(read.command));
  if (records == nullptr) return;
  const size_t room = window_.bytes() - (sent_ - confirmed_);
  const size_t limit = std::max({room, kMinBatchBytes, read.record_bytes});
  const size_t asked = records->request.max_bytes();
  if (asked == 0 || asked > limit) records->request.set_max_bytes(static_cast<uint32_t>(limit));
}

size_t PeerReplies::pending() const {
  size_t count = reading_ ? 1 : 0;
  for (const auto& [peer, reads] : waiting_) count += reads.size();
  return count;
}

}  // namespace muster::roles::storage
