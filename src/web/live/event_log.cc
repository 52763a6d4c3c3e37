#include "web/live/event_log.h"

#include <algorithm>
#include <charconv>

#include "base/json.h"
#include "web/live/private_topics.h"

namespace muster::web {
namespace {

std::string event_text(const std::string& id, std::string_view name, std::string_view data) {
  std::string text = "id: " + id + "\nevent: ";
  text.append(name).append("\ndata: ").append(data).append("\n\n");
  return text;
}

}  // namespace

void EventLog::tell(const std::vector<std::string>& topics, std::string_view name,
                    std::string_view data) {
  const std::lock_guard lock(mutex_);
  pass_on(topics, name, data);
}

void EventLog::tell_all(std::string_view name, std::string_view data, bool stands) {
  const std::lock_guard lock(mutex_);
  pass_on({}, name, data);
  standing_ = stands ? Standing{std::string(name), std::string(data)} : Standing();
}

void EventLog::pass_on(const std::vector<std::string>& topics, std::string_view name,
                       std::string_view data) {
  kept_.push_back({++number_, topics, event_text(id_of(number_), name, data)});
  kept_bytes_ += kept_.back().text.size();
  while (kept_.size() > kMostKept || (kept_bytes_ > kMostBytes && kept_.size() > 1)) {
    kept_bytes_ -= kept_.front().text.size();
    kept_.pop_front();
  }
  std::erase_if(readers_, [&](const Reader& reader) {
    const auto queue = reader.queue.lock();
    return !queue || (hears(reader.topics, topics) && !queue->push(kept_.back().text));
  });
}

void EventLog::forget() {
  const std::lock_guard lock(mutex_);
  kept_.clear();
  kept_bytes_ = 0;
}

std::string EventLog::last() const {
  const std::lock_guard lock(mutex_);
  return id_of(number_);
}

size_t EventLog::readers_in(const std::string& network) const {
  const auto is_there = [&](const Reader& reader) {
    return reader.network == network && !reader.queue.expired();
  };
  return static_cast<size_t>(std::count_if(readers_.begin(), readers_.end(), is_there));
}

std::shared_ptr<EventQueue> EventLog::follow(std::set<std::string> topics, std::string_view after,
                                             const std::string& network, size_t most) {
  const std::lock_guard lock(mutex_);
  if (readers_in(network) >= most) return nullptr;
  auto queue = std::make_shared<EventQueue>();
  if (!replay(topics, after, *queue)) {
    queue = std::make_shared<EventQueue>();
    queue->push(beginning("resync", Json{{"topics", requested_topics(topics)}}.dump()));
  }
  make_room_for_reader();
  readers_.push_back({std::move(topics), network, queue});
  return queue;
}

// What he missed, and where he is then. False: not all of it is kept, or it is more than he can
// take at once.
bool EventLog::replay(const std::set<std::string>& topics, std::string_view after,
                      EventQueue& queue) const {
  uint64_t number = number_;
  if (!after.empty() && !is_kept_since(after, number)) return false;
  for (const Kept& event : kept_) {
    if (event.number <= number || !hears(topics, event.topics)) continue;
    if (!queue.push(event.text)) return false;
  }
  return queue.push(beginning("alive", "{}"));
}

std::string EventLog::beginning(std::string_view name, std::string_view data) const {
  const std::string id = id_of(number_);
  const bool stands = !standing_.name.empty();
  return event_text(id, name, data) +
         (stands ? event_text(id, standing_.name, standing_.data) : "");
}

size_t EventLog::readers() const {
  const std::lock_guard lock(mutex_);
  return readers_.size();
}

// On a quiet pool nothing is told, so who has gone is found out here as well: whenever the readers
// may have doubled, so that it costs each of them the same, however many there are.
void EventLog::make_room_for_reader() {
  if (readers_.size() < most_readers_) return;
  std::erase_if(readers_, [](const Reader& reader) { return reader.queue.expired(); });
  most_readers_ = std::max(kFewReaders, 2 * readers_.size());
}

void EventLog::end(std::string_view bye) {
  const std::lock_guard lock(mutex_);
  for (const Reader& reader : std::exchange(readers_, {})) {
    const auto queue = reader.queue.lock();
    if (!queue) continue;
    queue->push(event_text(id_of(number_), "bye", bye));
    queue->close();
  }
}

std::string EventLog::id_of(uint64_t number) const { return boot_ + "." + std::to_string(number); }

bool EventLog::is_kept_since(std::string_view after, uint64_t& number) const {
  if (!after.starts_with(boot_ + ".")) return false;
  const std::string_view digits = after.substr(boot_.size() + 1);
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || end != digits.data() + digits.size()) return false;
  const uint64_t first = kept_.empty() ? number_ + 1 : kept_.front().number;
  return number <= number_ && number + 1 >= first;
}

bool EventLog::hears(const std::set<std::string>& wanted, const std::vector<std::string>& topics) {
  return topics.empty() || std::any_of(topics.begin(), topics.end(), [&](const std::string& topic) {
           return wanted.contains(topic);
         });
}

}  // namespace muster::web
