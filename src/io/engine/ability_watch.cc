#include "io/engine/ability_watch.h"

#include <utility>

#include "wire/bounds.h"

namespace muster::io {

AbilityWatch::AbilityWatch(pb::Abilities initial, Probe probe, std::chrono::milliseconds interval)
    : probe_(std::move(probe)),
      interval_(interval),
      current_(std::move(initial)),
      due_(std::chrono::steady_clock::now() + interval) {}

bool AbilityWatch::refresh() {
  const auto now = std::chrono::steady_clock::now();
  if (!probe_ || now < due_) return true;
  if (!running_.valid()) {
    polled_at_ = now;
    running_ = std::async(std::launch::async, [this] { return probe_(stop_.get_token()); });
  }
  if (running_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
    polled_at_ = now;
    return false;
  }
  // The caller stopped polling because it was using the GPUs, so the result is out of date.
  if (now - polled_at_ > std::chrono::seconds(10)) {
    running_ = {};
    return false;
  }
  due_ = now + interval_;
  const pb::Abilities before = std::exchange(current_, running_.get());
  if (before.SerializeAsString() != current_.SerializeAsString()) publish();
  return true;
}

void AbilityWatch::set_fallback(const std::string& fallback) {
  if (std::exchange(fallback_, fallback) != fallback) publish();
}

void AbilityWatch::publish() {
  auto abilities = std::make_shared<pb::Abilities>(current_);
  const char* separator = fallback_.empty() || current_.notice().empty() ? "" : "; ";
  abilities->set_notice(
      wire::fit_text(fallback_ + separator + current_.notice(), wire::kMaxTextBytes));
  const std::lock_guard lock(mutex_);
  published_ = std::move(abilities);
}

std::shared_ptr<const pb::Abilities> AbilityWatch::changed() {
  const std::lock_guard lock(mutex_);
  return published_;
}

}  // namespace muster::io
