#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "roles/coordinator/retry.h"
#include "roles/role.h"

namespace muster::roles::coordinator {

// The pages that the server has committed for an open job, and how far they have been read. One
// read is in flight at a time, and covers all pages that were unread when it began.
class AppendedPages {
 public:
  // `first_call` tells this object's reads from those of an earlier one with the same key.
  AppendedPages(const pb::JobRow& row, uint64_t first_call);

  // Takes the pages that follow the known ones, and confirms all that are known.
  void on_appended(const pb::Appended& appended, Effects& effects);

  // The next read, with only `pages` and `call`; none if nothing is due.
  [[nodiscard]] std::optional<ReadAppended> next_read(Instant now, Effects& effects);
  [[nodiscard]] bool is_awaited(uint64_t call) const { return reading_ > 0 && call == call_; }
  // The number of items that the read in flight must return.
  [[nodiscard]] size_t awaited_items() const;
  void on_read();
  // The read is repeated after a pause.
  void on_failure(Instant now, std::string reason);

  // No earlier coordinator can have known a page beyond those of the assignment.
  [[nodiscard]] bool has_read_assigned() const { return known_ - unread_.size() >= assigned_; }
  // The job is closed, and every page has been read.
  [[nodiscard]] bool has_ended() const { return is_closed_ && unread_.empty(); }
  [[nodiscard]] const std::string& failure() const { return retry_.reason(); }  // Or empty.

 private:
  std::vector<pb::AppendedPage> unread_;
  size_t assigned_, known_;
  size_t reading_ = 0;  // So many of the first unread pages.
  uint64_t call_;
  bool is_closed_;
  bool is_paused_ = false;
  Retry retry_;
};

}  // namespace muster::roles::coordinator
