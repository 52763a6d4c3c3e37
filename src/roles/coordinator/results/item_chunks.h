#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "roles/coordinator/state/items.h"
#include "roles/repeat.h"
#include "roles/role.h"

namespace muster::roles::coordinator {

// What came of the items, said to the server until it has committed it: in chunks of one task, each
// as soon as all of its items are acknowledged or have failed, and again when a late vote changes
// it. kMostAtOnce are under way. While the server writes a chunk it leaves out what else is said of
// it, so a late vote waits for the answer.
//
// A chunk that still has open items is sent every kBegunEvery with what is new in it. A job's
// progress thus outlasts its storage nodes, and people see what has settled. kMostBegun such chunks
// are in flight. The result does not wait for them. One that is not answered is sent less often,
// because the database may be slow.
//
// Where chunks are cut depends on the requests alone, so that what a successor says takes the place
// of what this coordinator said. A chunk has kMostItems items, and fewer where all that their votes
// may come to would not fit into a message.
//
// A client waits for each item of an open job, so each is a chunk of its own. The latest go first,
// because a successor sends all the earlier ones again.
//
// Invariants: all_kept() is true when each chunk was committed whole, as it is now.
class ItemChunks {
 public:
  static constexpr size_t kMostItems = 256, kMostAtOnce = 4, kMostBegun = 4;
  static constexpr size_t kMaxInFlightOfOpenJob = 64;
  static constexpr size_t kMostBytes = 900u << 10;  // Of a chunk, at the worst.
  static constexpr Duration kBegunEvery = seconds(4);

  // `wanted`: agreeing votes an item wants. `has_files`: the tasks are a user's files.
  ItemChunks(pb::JobKey key, size_t wanted, bool has_files = false)
      : key_(std::move(key)), wanted_(wanted), has_files_(has_files) {}

  // Once, when the items are frozen.
  void cut(const Items& items);
  // Instead, for an open job: after each Items::append().
  void extend(const Items& items);
  // What came of the items of the job so named has changed (Items::take_changed_results).
  void note(const ItemIndices& changed);
  // The scores of all items of a task, once they are settled. Its chunks are sent again if the
  // scores are new.
  void add_scores(const pb::ItemScores& scores);
  void on_committed(const pb::ItemsCommitted& committed);
  // The server may be another one, on an older copy of the database.
  void say_again();
  // Appends what is due, and when to come back.
  void send_due(Instant now, const Items& items, Effects& effects);
  // The run has failed: from here on all that is new is due, of chunks that have open items too.
  void say_last();

  [[nodiscard]] bool all_kept() const { return kept_ == chunks_.size(); }
  // Something has settled, or changed, and is not known to be kept.
  [[nodiscard]] bool has_news() const { return !whole_news_.empty() || !begun_news_.empty(); }
  // Some whole chunk was said, and not answered when it was to be said again.
  [[nodiscard]] bool is_unheard() const;

  void check() const;

 private:
  struct Chunk {
    size_t task = 0;
    uint32_t number = 0, first = 0;  // Within the task.
    uint32_t begin = 0, end = 0;     // Indices within the job.
    uint32_t open = 0;               // Items that are not acknowledged yet.
    // Rises with the first change after it was said; 0: nothing is settled.
    uint64_t revision = 0;
    uint64_t said = 0, committed = 0;  // The last revision that was.
    uint64_t from = 0;                 // What was said up to this one another server answers.
    uint32_t times = 0;                // That it was said since the last hurry().
    Repeat saying{};
    // It is due, however often it was not answered.
    void hurry() {
      times = 0;
      saying.hurry();
    }
    [[nodiscard]] bool has_news() const { return committed < revision; }
    [[nodiscard]] bool is_whole() const { return open == 0; }
    [[nodiscard]] bool is_kept() const { return is_whole() && !has_news(); }
  };
  [[nodiscard]] Chunk& chunk_of(uint32_t item);
  void index_news(const Chunk& chunk);
  void say_first(const std::set<size_t>& news, Instant now, const Items& items, Effects& effects);
  void say_begun(Instant now, const Items& items, Effects& effects);
  void say(Chunk& chunk, const Items& items, Effects& effects) const;
  [[nodiscard]] pb::Envelope message_about(const Chunk& chunk, const Items& items) const;

  // Of the time from one saying to the next, where nothing is answered: up to four minutes.
  static constexpr uint32_t kMostDoublings = 6;

  pb::JobKey key_;
  size_t wanted_;
  bool has_files_;
  std::vector<Chunk> chunks_;      // In item order.
  std::vector<uint64_t> changed_;  // By item: in which revision of its chunk; 0: it is open.
  std::map<std::pair<std::string, uint32_t>, size_t> by_name_;  // By task and chunk number.
  std::set<size_t> whole_news_, begun_news_;                    // The chunks with news.
  std::map<std::string, pb::ItemScores> scores_;                // By task.
  std::set<size_t> under_way_;                                  // Of whole_news_.
  size_t kept_ = 0, max_in_flight_ = kMostAtOnce;
  std::optional<Instant> begun_due_;  // None: no chunk has begun yet.
  std::set<size_t> turns_;            // The begun chunks that this round has yet to send.
  size_t begun_room_ = 0;             // How many more may be sent before one is answered.
  bool has_failed_ = false;           // The run.
};

}  // namespace muster::roles::coordinator
