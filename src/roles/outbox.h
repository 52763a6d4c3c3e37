#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "roles/link_window.h"
#include "roles/role.h"

namespace muster::roles {

// Records on their way to the storage view. A record is acknowledged once every member and joiner
// of one view has said, under that view's number, that it is on disk. Until then it is repeated;
// when the view changes, to all of the new one.
//
// Each store has a LinkWindow: kWindowBytes at most are on their way to it, in the order in which
// the records came; what it acknowledges makes room for the next. So a store that is slow, or
// silent, costs itself time and nobody else, and no line gets more at once than it carries in a
// moment.
class Outbox {
 public:
  static constexpr size_t kWindowBytes = 256u << 10;
  // A store that has acknowledged nothing of what it was sent for so long does not do its duty; nor
  // does one that has owed the same record for kLongest, whatever else it says, and for the time
  // that the bytes ahead of that record have earned.
  static constexpr Duration kPatience = seconds(8), kLongest = seconds(10);

  // Puts a record in; `tag` comes back when it is acknowledged.
  void add(const pb::SignedRecord& record, uint64_t tag) { add(record, {&tag, 1}); }
  // The same for a batch, with a tag for each entry.
  void add(const pb::SignedRecord& record, std::span<const uint64_t> tags);
  // The view as the server says it is; the same one changes nothing. What waits is due at once.
  void set_view(const pb::View& view);
  // Takes in an acknowledgement and returns the tags of the records that it completed.
  std::vector<uint64_t> acknowledge(Instant now, const std::string& machine,
                                    const pb::PutDone& done);
  // The store has answered, though not with an acknowledgement: it is there, for now.
  void on_answer(Instant now, const std::string& machine);
  // This process stood still: nobody has been silent meanwhile.
  void on_resumed(Instant now);
  // Appends to `effects` the Puts that are due, when to come back, and how long records took that
  // were acknowledged since.
  void send_due(Instant now, Effects& effects);
  // Forgets a record by one of its tags: nobody wants it any more.
  void drop(uint64_t tag);

  // Stores that have been silent for kPatience while something was on its way to them, or have had
  // it on its way for kLongest.
  [[nodiscard]] std::vector<std::string> silent(Instant now) const;
  // Of the store for which records have waited longest for room in the window.
  [[nodiscard]] std::optional<Backlog> backlog(Instant now) const;
  // The shortest time in which any store has acknowledged a record; see LinkWindow::round_trip().
  [[nodiscard]] Duration round_trip() const;
  [[nodiscard]] size_t size() const { return waiting_.size(); }
  [[nodiscard]] const pb::View& view() const { return view_; }

  void check() const;

 private:
  struct Waiting {
    pb::SignedRecord record;
    size_t bytes = 0;
    uint64_t order = 0;
    std::set<std::string> acknowledged;  // Under view_.number().
    std::set<uint64_t> tags;
    std::optional<Instant> sent;  // First, to any store.
  };
  struct Sent {
    LinkWindow::Mark first;  // When it was sent.
    Instant due{};           // When to send it again.
    size_t ahead = 0;        // The bytes that were in flight before it.
  };
  struct Target {
    std::map<uint64_t, Sent> sent;  // By order. Not acknowledged yet.
    size_t bytes = 0;               // Of those.
    uint64_t next = 0;              // What comes before this order was sent.
    Instant due{};                  // No later than that of any of them.
    Instant heard{};  // The last sign of life, or when something was sent after nothing had been.
    LinkWindow window{kWindowBytes};
    std::optional<LinkWindow::Mark> full_since;
  };
  void send_to(const std::string& machine, Target& target, Instant now, Effects& effects);
  void forget_sent(Target& target, const Waiting& waiting);

  pb::View view_;
  std::map<std::string, Target> targets_;  // Machines of members and joiners.
  // As many as are put in: a worker stops computing in time, a job has one for each of its items.
  std::map<Digest, Waiting> waiting_;
  std::map<uint64_t, Digest> order_;  // Of waiting_, as they came.
  uint64_t next_order_ = 1;
  std::vector<Duration> took_;  // Of those acknowledged since send_due() was last called.
};

}  // namespace muster::roles
