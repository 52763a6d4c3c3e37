#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/file.h"
#include "base/time.h"
#include "cli/cluster/batch_queue.h"
#include "cli/cluster/worker_slot.h"
#include "wire/pb.h"

namespace muster::cli {

// Keeps as many workers in a batch queue as a pool lacks, up to a limit. A worker that ends is
// replaced while the demand lasts. Running workers exit by themselves when they are idle, and
// pending ones are cancelled after the same time without demand.
//
// Submissions back off when workers fail or exit without an answer. A job that this cluster cannot
// run therefore does not occupy it.
class WorkerFleet {
 public:
  // The queue is polled less often while nothing changes, because all users share the scheduler.
  static constexpr Duration kMinPoll = seconds(1), kMaxPoll = seconds(15);
  static constexpr Duration kMinBackoff = seconds(15), kMaxBackoff = seconds(3600);
  static constexpr Duration kMinNodeBackoff = seconds(2), kMaxNodeBackoff = seconds(60);
  // How long a temporary pool that has lost all its nodes waits for one to return.
  static constexpr Duration kMaxOutage = seconds(120);
  static constexpr Duration kRefusalPause = seconds(60);
  static constexpr size_t kMaxFailures = 3;

  struct Options {
    Path folder;  // It contains a WorkerSlot for each worker.
    size_t limit = 1;
    Duration idle_time{};
    std::string server;  // The address that workers connect to, for messages.
    std::function<void(const std::string&)> note, warn;
    // The pool has no other workers, and keeps its state on the same disk. It would wait for ever
    // after workers that answer nothing or with a full disk, so step() fails then too.
    bool is_temporary_pool = false;
    // Each slot has a node of its own, which is cheap to ask. All are started at once, even without
    // demand. Each backs off alone, so that a dead node hides no other.
    bool has_own_nodes = false;
    std::string scheduler = "Slurm";  // For messages.
  };

  // `queue` outlives the object.
  WorkerFleet(Options options, BatchQueue& queue) : options_(std::move(options)), queue_(queue) {}

  // Call it at least once a second. It fails if the setup has never worked: the first submission
  // is refused or hopeless, or kMaxFailures workers (at most the limit) fail before any has
  // answered. With `has_own_nodes`, every node must have failed.
  Status step(Instant now, const pb::Demand& demand);
  // Whether a worker is pending or starting, and needs no person to act.
  [[nodiscard]] bool has_queued_workers() const;

 private:
  struct Worker {
    BatchJob job;
    WorkerStage stage = WorkerStage::kSubmitted;
    [[nodiscard]] bool is_connected() const;
  };

  struct Backoff {
    Instant until{};
    Duration last{};
  };

  Status poll(Instant now);
  Status on_nodes_failed(Instant now, const std::map<size_t, Worker>& failed);
  [[nodiscard]] Backoff& backoff_of(size_t slot) {
    return backoffs_[options_.has_own_nodes ? slot : 0];
  }
  [[nodiscard]] Status check_disk() const;
  Status on_ended(Instant now, size_t slot, const Worker& worker);
  [[nodiscard]] Error failure_of(size_t slot, const Worker& worker) const;
  void cancel_unwanted(Instant now, const std::vector<BatchJob>& jobs);
  Status submit(Instant now, uint64_t missing);
  void back_off(Instant now, size_t slot);
  void warn_once(const std::string& text);
  [[nodiscard]] size_t connected() const;
  [[nodiscard]] std::string summary() const;

  Options options_;
  BatchQueue& queue_;
  std::map<size_t, Worker> workers_;  // By slot.
  std::map<size_t, Backoff> backoffs_;
  std::map<size_t, Error> node_failures_;  // Of the slots that have not answered since they failed.
  std::set<size_t> once_connected_;
  std::optional<Instant> outage_since_;  // Since when every slot has had such a failure.
  Instant poll_at_ = Instant::max(), probe_at_{}, wanted_at_{};
  Duration poll_interval_ = kMinPoll;
  size_t failures_ = 0;
  bool has_submitted_ = false, has_worked_ = false;
  std::string last_summary_, last_warning_;
  std::set<std::string> advised_;  // The reasons for which advice was given.
};

}  // namespace muster::cli
