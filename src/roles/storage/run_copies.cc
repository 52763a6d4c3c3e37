#include "roles/storage/run_copies.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <utility>

#include "base/probe.h"

namespace muster::roles::storage {
namespace {

constexpr int kMaxDamaged = 5;  // Batches in a row, before a copy goes on without what is damaged.

}  // namespace

RunCopies::RunCopies(uint64_t since, std::deque<Run> runs)
    : since_(since), waiting_(std::move(runs)) {
  put_live_first();
}

void RunCopies::put_live_first() {
  std::stable_partition(waiting_.begin(), waiting_.end(),
                        [](const Run& run) { return run.is_live; });
}

bool RunCopies::lacks_live_runs() const {
  return (!waiting_.empty() && waiting_.front().is_live) ||
         std::ranges::any_of(active_, [](const Copy& copy) { return copy.run.is_live; });
}

void RunCopies::activate() {
  while (active_.size() < kMaxActive && !waiting_.empty()) {
    if (!waiting_.front().is_live && lacks_live_runs()) return;
    active_.push_back({.run = std::move(waiting_.front()), .feed = FeedReader(since_)});
    waiting_.pop_front();
  }
}

// Many runs are small, so a run's first request is, too. Four requests keep the link busy.
size_t RunCopies::request_bytes(const FeedReader& feed) const {
  const size_t shares = feed.next_bytes() == 0 ? kMaxActive : std::min<size_t>(4, active_.size());
  return std::max({window_.bytes() / shares, feed.next_bytes(), FeedReader::kProbeBytes});
}

void RunCopies::ask_due(Instant now, const std::string& source, uint64_t view, Effects& effects) {
  activate();
  size_t in_flight = 0;
  for (const Copy& copy : active_) in_flight += copy.feed.in_flight();
  bool is_full = false;
  for (Copy& copy : active_) {
    const size_t own = copy.feed.in_flight();
    const bool is_new = own == 0;
    const size_t room = is_full ? 0 : window_.bytes() - std::min(in_flight, window_.bytes());
    const size_t bytes = std::min(request_bytes(copy.feed), is_new ? SIZE_MAX : own + room);
    // A record that is larger than the window would otherwise leave most of the window unused.
    const size_t needed = std::min(bytes, window_.bytes() / 2);
    is_full |= is_new && in_flight > 0 && in_flight + needed > window_.bytes();
    if (is_new && is_full) continue;
    pb::Subscribe* request = copy.feed.ask(now, source, copy.run.key, bytes, window_, effects);
    if (request == nullptr) continue;
    request->set_copying(true);
    request->set_view(view);
    copy.feed.wait(now + kRepeatEvery);
    in_flight += copy.feed.in_flight() - own;
  }
}

std::vector<RunCopies::Copy>::iterator RunCopies::find(const pb::Feed& feed) {
  return std::ranges::find_if(active_, [&](const Copy& copy) { return is_of(copy.run.key, feed); });
}

bool RunCopies::expects(Instant now, const pb::Feed& feed) {
  const auto copy = find(feed);
  if (copy == active_.end() || !feed.copying()) return false;
  if (copy->feed.is_next(feed)) return true;
  copy->feed.skip(now, feed, window_);
  return false;
}

size_t RunCopies::take(Instant now, const pb::Feed& feed, const std::vector<StoredRecord>& good,
                       bool is_damaged, bool has_job) {
  const auto copy = find(feed);
  size_t new_bytes = 0;
  for (const StoredRecord& record : good) {
    uint64_t name = 0;
    std::memcpy(&name, record.digest.bytes.data(), sizeof name);
    if (copy->received.insert(name).second) new_bytes += record.bytes.size();
  }
  if (new_bytes > 0) {
    for (Copy& other : active_) other.feed.wait(now + kRepeatEvery);
  }
  // Asked for again: a copy with holes is no copy. But what its source never had right is not to be
  // had from it.
  if (is_damaged && ++copy->damaged < kMaxDamaged) {
    MUSTER_PROBE("a store is offered altered records as a copy");
    copy->feed.ask_again(now + kRepeatEvery);
    return new_bytes;
  }
  if (!FeedReader::is_too_small(feed)) copy->damaged = 0;
  const bool yields = has_job && !lacks_live_runs();
  copy->feed.advance(now, feed, window_, yields ? kMaxQueueBesideJob : kMaxQueue);
  if (!copy->feed.caught_up()) return new_bytes;
  done_.push_back(std::move(copy->run));
  active_.erase(copy);
  return new_bytes;
}

void RunCopies::keep_only(const Test& is_kept, const Test& is_live) {
  const auto is_gone = [&](const Run& run) { return !is_kept(run.key); };
  std::erase_if(waiting_, is_gone);
  std::erase_if(done_, is_gone);
  std::erase_if(active_, [&](const Copy& copy) { return is_gone(copy.run); });
  for (Run& run : waiting_) run.is_live = run.is_live && is_live(run.key);
  for (Run& run : done_) run.is_live = run.is_live && is_live(run.key);
  for (Copy& copy : active_) copy.run.is_live = copy.run.is_live && is_live(copy.run.key);
  put_live_first();
}

void RunCopies::abandon() {
  active_.clear();
  waiting_.clear();
}

void RunCopies::restart() {
  for (Copy& copy : active_) done_.push_back(std::move(copy.run));
  waiting_.insert(waiting_.begin(), done_.begin(), done_.end());
  active_.clear();
  done_.clear();
  put_live_first();
}

}  // namespace muster::roles::storage
