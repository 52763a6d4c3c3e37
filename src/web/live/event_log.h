#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "web/http/event_queue.h"

namespace muster::web {

// Server-sent events, to whoever asked for their topics, and to who comes again the ones he missed.
//
// Ids are "<boot>.<number>". Who names another boot, or an event that is kept no more (kMostKept,
// kMostBytes), or has missed more than an EventQueue takes, is told to read the state again
// (`resync`); everybody else hears what he missed, and `alive`. Either has the id of the last
// event, whatever its topic: so who has heard of nothing yet can come again, too. Thread-safe; no
// call waits for a reader.
class EventLog {
 public:
  static constexpr size_t kMostKept = 1000, kMostBytes = 4 << 20;

  // `boot`: of this life of the website.
  explicit EventLog(std::string boot) : boot_(std::move(boot)) {}

  // One line of JSON for each who asked for one of the topics.
  void tell(const std::vector<std::string>& topics, std::string_view name, std::string_view data);
  // The same for everybody. If it `stands`, whoever comes hears it first, until the next of these.
  void tell_all(std::string_view name, std::string_view data, bool stands = false);
  // Drops the stored events, so that nobody gets them again.
  void forget();
  // The last one that was told.
  [[nodiscard]] std::string last() const;
  // `after`: the last that he has seen; empty: none. Null: his network (network_of()) has `most`
  // readers already.
  std::shared_ptr<EventQueue> follow(std::set<std::string> topics, std::string_view after,
                                     const std::string& network = "", size_t most = SIZE_MAX);
  // How many readers it remembers; some of them may have gone.
  [[nodiscard]] size_t readers() const;
  // Tells everybody that the website ends, and ends the streams.
  void end(std::string_view bye);

 private:
  struct Kept {
    uint64_t number = 0;
    std::vector<std::string> topics;  // None: it is for everybody.
    std::string text;
  };
  struct Reader {
    std::set<std::string> topics;
    std::string network;
    std::weak_ptr<EventQueue> queue;
  };
  struct Standing {
    std::string name, data;  // Empty: nothing stands.
  };
  static constexpr size_t kFewReaders = 64;

  void pass_on(const std::vector<std::string>& topics, std::string_view name,
               std::string_view data);
  [[nodiscard]] bool replay(const std::set<std::string>& topics, std::string_view after,
                            EventQueue& queue) const;
  void make_room_for_reader();
  [[nodiscard]] size_t readers_in(const std::string& network) const;
  [[nodiscard]] std::string id_of(uint64_t number) const;
  // Behind what a reader missed: where he is, and what stands.
  [[nodiscard]] std::string beginning(std::string_view name, std::string_view data) const;
  [[nodiscard]] bool is_kept_since(std::string_view after, uint64_t& number) const;
  static bool hears(const std::set<std::string>& wanted, const std::vector<std::string>& topics);

  const std::string boot_;
  mutable std::mutex mutex_;  // Guards what follows.
  uint64_t number_ = 0;
  std::deque<Kept> kept_;
  size_t kept_bytes_ = 0;
  Standing standing_;
  std::vector<Reader> readers_;
  size_t most_readers_ = kFewReaders;  // Then those who have gone are looked for.
};

}  // namespace muster::web
