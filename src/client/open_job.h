#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "base/result.h"
#include "client/pool_client.h"
#include "wire/pages/appended_items.h"
#include "wire/pages/asked_items.h"

namespace muster::client {

// Whether the same call may succeed soon. An exhausted quota does not count.
bool is_outage(const Error& error);

// The client's side of one open job (docs/internals/protocol.md#open-jobs). One thread appends its
// items. A thread of its own follows the job through outages, and reports each result once.
class OpenJob {
 public:
  // All three are called on the following thread.
  struct Listener {
    std::function<Status(const pb::JobRow&)> on_row;  // An error stops the following.
    // `result` is settled or failed. `line` has no item.
    std::function<void(const wire::StreamedItem& line, const eval::Item& item,
                       const pb::ItemResult& result)>
        on_result;
    std::function<void()> on_change;  // Of unanswered() or end().
  };

  // Follows the running job `row`. `pool` outlives the object, and only its caller uses it.
  OpenJob(PoolClient& pool, pb::JobRow row, Listener listener);
  ~OpenJob();
  OpenJob(const OpenJob&) = delete;
  OpenJob& operator=(const OpenJob&) = delete;

  // Puts a valid line on the next page, if there is room. kDataLoss: it fits no job.
  enum class Room { kStaged, kPageFull, kJobFull };
  Result<Room> stage(const wire::StreamedItem& line);
  [[nodiscard]] bool has_staged() const { return !page_.items().empty(); }
  // Stores and appends the staged page. After an error, call it again or call unstage().
  Status send();
  // Takes back the lines of a page that the server has refused.
  std::vector<wire::StreamedItem> unstage();

  Status keep_alive();
  // The job then drops its unanswered items, and ends.
  Status close();

  // Staged lines count.
  [[nodiscard]] size_t unanswered() const;
  // The run's last row, or why it cannot be followed. None while results may still come.
  [[nodiscard]] std::optional<Result<pb::JobRow>> end() const;
  // Stops following, and returns the lines without a result, with their items.
  std::vector<wire::StreamedItem> take_unanswered();

 private:
  [[nodiscard]] pb::Append empty_append() const;
  std::vector<wire::StreamedItem> take_from(size_t first);
  void stop_following();
  void follow();
  Result<pb::JobRow> watch_until_over();
  Status read_stored_results();
  Status read_result(uint32_t number);

  PoolClient& pool_;
  const std::unique_ptr<PoolClient> following_pool_;
  const pb::JobRow row_;
  const Listener listener_;

  wire::AppendedItems items_;
  std::map<size_t, uint32_t> numbers_;  // By the line's index: its number in this job.
  pb::Page page_;                       // The staged items, which are the last of `items_`.
  size_t page_bytes_ = 0, sent_parts_ = 0;
  std::set<eval::Image> staged_images_;  // Those of `page_` that are not among the next.
  std::set<eval::Image> sent_images_;

  mutable std::mutex mutex_;                           // Guards the next two members.
  std::map<uint32_t, wire::StreamedItem> unanswered_;  // By number, without their items.
  std::optional<Result<pb::JobRow>> end_;
  std::atomic<bool> is_stopping_ = false;
  std::thread follower_;
};

}  // namespace muster::client
