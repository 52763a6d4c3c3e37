#include "roles/storage/run_copies.h"

#include <algorithm>

namespace muster::roles::storage {

std::vector<RunCopies::Copy>& RunCopies::active() {
  retire_finished();
  while (active_.size() < kMaxActive && !waiting_.empty()) {
    active_.push_back({.run = std::move(waiting_.front()), .feed = FeedReader(since_)});
    waiting_.pop_front();
  }
  return active_;
}

void RunCopies::retire_finished() {
  for (const Copy& copy : active_) {
    if (copy.feed.caught_up()) done_.push_back(copy.run);
  }
  std::erase_if(active_, [](const Copy& copy) { return copy.feed.caught_up(); });
}

void RunCopies::keep_only(const std::function<bool(const RunKey&)>& is_kept) {
  std::erase_if(waiting_, std::not_fn(is_kept));
  std::erase_if(done_, std::not_fn(is_kept));
  std::erase_if(active_, [&](const Copy& copy) { return !is_kept(copy.run); });
}

void RunCopies::abandon() {
  retire_finished();
  active_.clear();
  waiting_.clear();
}

void RunCopies::restart() {
  for (Copy& copy : active_) done_.push_back(std::move(copy.run));
  waiting_.insert(waiting_.begin(), done_.begin(), done_.end());
  active_.clear();
  done_.clear();
}

size_t RunCopies::unfinished() const {
  const auto reading = std::count_if(active_.begin(), active_.end(),
                                     [](const Copy& copy) { return !copy.feed.caught_up(); });
  return waiting_.size() + static_cast<size_t>(reading);
}

}  // namespace muster::roles::storage
