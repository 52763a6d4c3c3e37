#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "roles/feed_reader.h"
#include "roles/link_window.h"
#include "wire/records/run_key.h"

namespace muster::roles::storage {

// The runs that a storage node copies from one other node, and how far each copy is.
//
// Live runs are copied before finished ones. At most kMaxActive runs are read at a time, so
// handling a batch takes constant time however many are retained. Their requests share one window.
class RunCopies {
 public:
  // Half of the reads that a source serves to one peer at a time. The rest are for repair.
  static constexpr size_t kMaxActive = 32;
  // For how long the copy may make the source's other messages queue: in general, and while it
  // copies finished runs beside a job.
  static constexpr Duration kMaxQueue = seconds(1), kMaxQueueBesideJob = milliseconds(100);

  struct Run {
    RunKey key;
    bool is_live = false;
  };

  // `since` is the view in which the joiner joined, whether that is this node or the source.
  RunCopies(uint64_t since, std::deque<Run> runs);

  // Appends the requests that are due and have room in the window.
  void ask_due(Instant now, const std::string& source, uint64_t view, Effects& effects);
  // Whether the batch is the next one of its run. If so, take() must follow.
  [[nodiscard]] bool expects(Instant now, const pb::Feed& feed);
  // `good` are the batch's records that passed all checks, and `is_damaged` says that a signature
  // did not fit. Returns the bytes of those that this source had not sent before.
  size_t take(Instant now, const pb::Feed& feed, const std::vector<StoredRecord>& good,
              bool is_damaged, bool has_job);

  using Test = std::function<bool(const RunKey&)>;
  // Forgets the runs that are no longer retained, and puts back those that have ended.
  void keep_only(const Test& is_kept, const Test& is_live);
  // Forgets the runs that are not copied yet.
  void abandon();
  // Begins every copy again, because what was written may be lost.
  void restart();

  [[nodiscard]] uint64_t since() const { return since_; }
  [[nodiscard]] size_t unfinished() const { return waiting_.size() + active_.size(); }
  [[nodiscard]] size_t finished() const { return done_.size(); }
  [[nodiscard]] bool lacks_live_runs() const;
  [[nodiscard]] bool empty() const { return unfinished() == 0 && done_.empty(); }

 private:
  struct Copy {
    Run run;
    FeedReader feed;
    int damaged = 0;  // Consecutive batches that had a record with an invalid signature.
    std::set<uint64_t> received{};  // The first bytes of each digest.
  };
  std::vector<Copy>::iterator find(const pb::Feed& feed);
  void put_live_first();
  void activate();
  [[nodiscard]] size_t request_bytes(const FeedReader& feed) const;

  uint64_t since_;
  std::deque<Run> waiting_;
  std::vector<Copy> active_;
  std::vector<Run> done_;
  LinkWindow window_{FeedReader::kMaxBytes};
};

}  // namespace muster::roles::storage
