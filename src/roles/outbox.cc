#include "roles/outbox.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "wire/envelope.h"
#include "wire/records/record.h"

namespace muster::roles {
namespace {

// One machine's records, in Puts of bounded size.
class Puts {
 public:
  Puts(std::string machine, uint64_t view, Effects& effects)
      : machine_(std::move(machine)), view_(view), effects_(effects) {
    begin();
  }
  void add(const pb::SignedRecord& record, size_t bytes) {
    if (bytes_ + bytes > kMaxPutBytes) flush();
    *envelope_.mutable_put()->add_records() = record;
    bytes_ += bytes;
  }
  void flush() {
    if (bytes_ == 0) return;
    effects_.send.push_back({std::move(envelope_)});
    begin();
  }

 private:
  void begin() {
    envelope_ = envelope_to(address(pb::ROLE_STORAGE, machine_));
    envelope_.mutable_put()->set_view(view_);
    bytes_ = 0;
  }
  std::string machine_;
  uint64_t view_;
  Effects& effects_;
  pb::Envelope envelope_;
  size_t bytes_ = 0;
};

}  // namespace

void Outbox::add(const pb::SignedRecord& record, std::span<const uint64_t> tags) {
  auto [entry, is_new] = waiting_.try_emplace(record_digest(record));
  Waiting& waiting = entry->second;
  waiting.tags.insert(tags.begin(), tags.end());
  if (!is_new) return;
  waiting.record = record;
  waiting.bytes = record.ByteSizeLong();
  waiting.order = next_order_++;
  order_[waiting.order] = entry->first;
}

void Outbox::forget_sent(Target& target, const Waiting& waiting) {
  if (target.sent.erase(waiting.order) > 0) target.bytes -= waiting.bytes;
}

void Outbox::drop(uint64_t tag) {
  std::erase_if(waiting_, [&](const auto& entry) {
    if (!entry.second.tags.contains(tag)) return false;
    for (auto& [machine, target] : targets_) forget_sent(target, entry.second);
    order_.erase(entry.second.order);
    return true;
  });
}

void Outbox::set_view(const pb::View& view) {
  const bool same =
      view.number() == view_.number() && view.SerializeAsString() == view_.SerializeAsString();
  if (same) return;
  view_ = view;
  const auto before = std::exchange(targets_, {});
  for (const auto& member : view.members()) targets_[member.machine()];
  for (const auto& joiner : view.joiners()) targets_[joiner.machine()];
  for (auto& [machine, target] : targets_) {
    if (before.contains(machine)) target.window = before.at(machine).window;
  }
  for (auto& [digest, waiting] : waiting_) waiting.acknowledged.clear();
}

std::vector<uint64_t> Outbox::acknowledge(Instant now, const std::string& machine,
                                          const pb::PutDone& done) {
  std::vector<uint64_t> tags;
  auto target = targets_.find(machine);
  if (target == targets_.end() || done.view() != view_.number()) return tags;
  std::optional<LinkWindow::Mark> latest;
  for (const std::string& bytes : done.digests()) {
    const auto digest = Digest::from_bytes(bytes);
    auto found = digest ? waiting_.find(*digest) : waiting_.end();
    if (found == waiting_.end()) continue;
    Waiting& waiting = found->second;
    if (!waiting.acknowledged.insert(machine).second) continue;
    target->second.heard = now;
    if (const auto sent = target->second.sent.find(waiting.order);
        sent != target->second.sent.end()) {
      target->second.window.note_delivered(waiting.bytes);
      latest = sent->second.first;
    }
    forget_sent(target->second, waiting);
    if (waiting.acknowledged.size() < targets_.size()) continue;
    tags.insert(tags.end(), waiting.tags.begin(), waiting.tags.end());
    if (waiting.sent) took_.push_back(now - *waiting.sent);
    order_.erase(waiting.order);
    waiting_.erase(found);
  }
  if (latest) target->second.window.adapt(now, *latest);
  return tags;
}

void Outbox::on_answer(Instant now, const std::string& machine) {
  if (auto target = targets_.find(machine); target != targets_.end()) target->second.heard = now;
}

void Outbox::on_resumed(Instant now) {
  for (auto& [machine, target] : targets_) {
    target.heard = now;
    for (auto& [order, sent] : target.sent) sent.first.at = now;
  }
}

std::vector<std::string> Outbox::silent(Instant now) const {
  std::vector<std::string> silent;
  for (const auto& [machine, target] : targets_) {
    if (target.sent.empty()) continue;
    const Sent& oldest = target.sent.begin()->second;
    const size_t passed =
        std::min<uint64_t>(oldest.ahead, target.window.delivered() - oldest.first.delivered);
    const bool is_late = now - oldest.first.at >= kLongest + time_earned(passed, 1);
    if (now - target.heard >= kPatience || is_late) silent.push_back(machine);
  }
  return silent;
}

std::optional<Backlog> Outbox::backlog(Instant now) const {
  std::optional<Backlog> longest;
  for (const auto& [machine, target] : targets_) {
    const auto& since = target.full_since;
    if (!since || waiting_.empty() || (longest && now - since->at <= longest->lasted)) continue;
    longest = Backlog{machine, now - since->at, target.window.delivered() - since->delivered};
  }
  return longest;
}

Duration Outbox::round_trip() const {
  Duration shortest = LinkWindow::kMaxDelay;
  for (const auto& [machine, target] : targets_)
    shortest = std::min(shortest, target.window.round_trip());
  return shortest;
}

// What was sent long ago is sent again; what was not sent yet follows while there is room.
void Outbox::send_to(const std::string& machine, Target& target, Instant now, Effects& effects) {
  Puts puts(machine, view_.number(), effects);
  if (target.sent.empty()) target.heard = now;
  // Not while the first may still be on the link, but in time for a repeat to count.
  const auto repeat_at = [&] {
    return now + std::clamp<Duration>(2 * target.window.time_for(target.bytes), kRepeatEvery,
                                      kPatience - LinkWindow::kMaxDelay);
  };
  if (!target.sent.empty() && target.due <= now) {
    for (auto& [order, sent] : target.sent) {
      if (sent.due > now) continue;
      const Waiting& waiting = waiting_.at(order_.at(order));
      puts.add(waiting.record, waiting.bytes);
      sent.due = repeat_at();
    }
    target.due = std::min_element(target.sent.begin(), target.sent.end(), [](auto& a, auto& b) {
                   return a.second.due < b.second.due;
                 })->second.due;
  }
  const uint64_t first_new = target.next;
  auto next = order_.lower_bound(target.next);
  for (; next != order_.end(); ++next) {
    Waiting& waiting = waiting_.at(next->second);
    if (target.bytes > 0 && target.bytes + waiting.bytes > target.window.bytes()) break;
    target.next = next->first + 1;
    if (waiting.acknowledged.contains(machine)) continue;
    puts.add(waiting.record, waiting.bytes);
    if (!waiting.sent) waiting.sent = now;
    if (target.sent.empty()) target.due = Instant::max();
    target.sent[next->first] = {.first = target.window.mark(now), .ahead = target.bytes};
    target.bytes += waiting.bytes;
  }
  for (auto sent = target.sent.lower_bound(first_new); sent != target.sent.end(); ++sent) {
    sent->second.due = repeat_at();
    target.due = std::min(target.due, sent->second.due);
  }
  if (next == order_.end()) {
    target.full_since.reset();
  } else if (!target.full_since) {
    target.full_since = target.window.mark(now);
  }
  puts.flush();
}

void Outbox::send_due(Instant now, Effects& effects) {
  effects.acknowledged.insert(effects.acknowledged.end(), took_.begin(), took_.end());
  took_.clear();
  if (waiting_.empty()) return;
  for (auto& [machine, target] : targets_) {
    send_to(machine, target, now, effects);
    if (!target.sent.empty()) effects.wake_by(target.due);
  }
}

void Outbox::check() const {
  MUSTER_CHECK(order_.size() == waiting_.size());
  for (const auto& [order, digest] : order_) MUSTER_CHECK(waiting_.at(digest).order == order);
  for (const auto& [machine, target] : targets_) {
    size_t bytes = 0;
    for (const auto& [order, sent] : target.sent) {
      const Waiting& waiting = waiting_.at(order_.at(order));
      MUSTER_CHECK(order < target.next && target.due <= sent.due);
      MUSTER_CHECK(!waiting.acknowledged.contains(machine));
      bytes += waiting.bytes;
    }
    MUSTER_CHECK(bytes == target.bytes);
    MUSTER_CHECK(bytes <= kWindowBytes || target.sent.size() == 1);
  }
}

}  // namespace muster::roles
