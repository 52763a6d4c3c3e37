#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/open_job.h"
#include "client/pool_client.h"
#include "client/weights_sharing.h"

namespace muster::client {

// The lines that wait for an ItemStream. Thread-safe.
class StreamInput {
 public:
  // It blocks while thousands of lines or 64 MiB are waiting.
  void push(std::vector<wire::StreamedItem> lines);
  // No line follows. `status` says whether the input could be read.
  void end(Status status);

  std::deque<wire::StreamedItem> take();
  // None until the input has ended and all lines were taken.
  [[nodiscard]] std::optional<Status> ending() const;
  // Returns early if push(), end() or wake() was called since the last wait.
  void wait(std::chrono::milliseconds timeout);
  void wake();

 private:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<wire::StreamedItem> lines_;
  size_t bytes_ = 0;
  std::optional<Status> ending_;
  bool has_news_ = false;
};

// Why a line has no answer, as in docs/reference/ask.md.
enum class MissingCode { kInvalid, kImpossible, kQuota, kPool };

// Answers lines as they come, with as many open jobs as that takes. Lines that arrive while a page
// is being appended share the next page. Once the first job is open, it waits through any outage.
class ItemStream {
 public:
  // run() waits this long for its jobs to end, because a temporary pool keeps only ended runs.
  static constexpr std::chrono::seconds kMaxEndWait{10};

  // The functions may be called on several threads at once, but not after run() has returned.
  struct Listener {
    std::function<void(const pb::SubmitReply&, const pb::JobRow&)> on_job;
    std::function<Status(const pb::JobRow&)> on_row;  // An error ends the stream.
    std::function<void(const wire::StreamedItem&, const eval::Item&, const pb::ItemResult&)>
        on_answer;
    std::function<void(const wire::StreamedItem&, MissingCode, const std::string& why)> on_missing;
    std::function<bool()> is_interrupted;  // Asked ten times a second.
  };

  // `pool` and `input` outlive the object. `name` is the name of its runs, or empty.
  ItemStream(PoolClient& pool, StreamInput& input, Listener listener, std::string name)
      : pool_(pool), input_(input), listener_(std::move(listener)), name_(std::move(name)) {}

  // Uploads the shared weights, if any, and submits the first job. `request` is from
  // make_request(), without tasks.
  Status open(pb::JobRequest request, std::optional<ShareOptions> share, bool keeps_token_limit);
  // Returns when the input has ended and each line has had on_answer() or on_missing(), or after an
  // error, which makes the remaining lines missing. kInterrupted drops them instead. In each case
  // it closes its jobs.
  Status run();

 private:
  using Clock = std::chrono::steady_clock;
  struct Job {
    std::unique_ptr<OpenJob> open;
    Clock::time_point heard_at;  // By the server.
    Clock::time_point opened_at;
    bool has_items = false, is_full = false, has_refused = false, is_closed = false;
  };

  Status answer_all();
  Status open_job();
  Status open_next_job();
  Status remove_ended_jobs();
  Status tend(Job& job);
  Status send_next_page();
  void take_input();
  void stage_lines(Job& job);
  void close_jobs();

  PoolClient& pool_;
  StreamInput& input_;
  const Listener listener_;
  const std::string name_;
  pb::JobRequest request_;
  std::string next_job_id_;  // Kept until the job is accepted, so that a retry finds it.
  std::string model_key_;    // Of the first job.
  std::deque<wire::StreamedItem> queue_;  // Valid lines that no job has.
  std::map<size_t, int> lost_jobs_;       // By the line's index: the jobs that dropped it.
  std::deque<Job> jobs_;                  // The last one takes new lines.
  bool is_blocked_ = false;               // Lines wait because no further job may be opened.
};

}  // namespace muster::client
