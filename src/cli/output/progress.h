#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/output/quorum_countdown.h"
#include "wire/pb.h"

namespace muster::cli {

// Bytes that a job waits for.
struct Transfer {
  std::string purpose;  // "sending the weights to gpu1"
  uint64_t done_bytes = 0, total_bytes = 0;
};

// What a researcher sees of a job under way, on stderr: a bar with rate and time left on a
// terminal that can draw, a plain line now and then elsewhere.
class ProgressView {
 public:
  ProgressView();
  // The state of the job, whether it has changed or not.
  void show(const pb::JobRow& row,
            std::chrono::steady_clock::time_point now = std::chrono::steady_clock::now());
  // Text that precedes the bar or the line, for a sweep.
  void set_prefix(const std::string& prefix) { prefix_ = prefix; }
  // While no machine computes, the bar shows this transfer instead of the items.
  void set_transfer(std::optional<Transfer> transfer) { transfer_ = std::move(transfer); }
  // A sentence that stays.
  void say(const std::string& text);
  // A sentence that the summary makes needless. If one follows, the latest few stand below the bar
  // and go with it. Otherwise they stay.
  void mention(const std::string& text);
  // Takes the bar away.
  void clear();

 private:
  std::string reason_of(const pb::JobRow& row);
  [[nodiscard]] std::string bar(const pb::JobRow& row, size_t columns) const;

  bool terminal_;
  bool drawn_ = false, was_unassigned_ = false;
  int waiting_phase_ = -1;  // The pb::Activity::Phase at `waits_since_`, or -1 if nothing waits.
  uint64_t last_tokens_ = 0;
  int64_t last_done_ = -1;
  double last_token_rate_ = 0;
  std::chrono::steady_clock::time_point last_line_{}, shown_at_{}, waits_since_{};
  std::string last_reason_, prefix_;
  std::vector<std::string> mentions_;
  std::set<std::string> shown_limits_;
  QuorumCountdown countdown_;
  std::optional<Transfer> transfer_;
};

// Names a slow step of the command itself. It prints nothing unless stderr is a terminal. Before a
// summary, a ProgressView erases it.
void show_step(const std::string& step);

// "finished in 42 s on 4 machines", followed by `page` unless that is empty.
std::string summary_line(const pb::JobRow& row, const std::string& page);

}  // namespace muster::cli
