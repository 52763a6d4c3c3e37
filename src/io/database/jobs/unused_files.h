#pragma once

#include <cstdint>
#include <limits>
#include <set>
#include <string>

#include "io/database/connection/connection.h"
#include "wire/pb.h"

namespace muster::io {

// Finds the pages and shared weights that a revision of one job or an upload leaves unused. Both
// are named by their content, so any other run may have the same. Its methods throw what SOCI does.
class UnusedFiles {
 public:
  // Call it while the run's pages are still stored.
  void add_removed(soci::session& sql, const pb::JobRow& run);
  // All pages of one owner, in place of a removed run's.
  void add_pages_of(soci::session& sql, const std::string& owner);
  // Each submitter has uploaded a copy of the weights, so those who left give theirs up.
  void add_weights_lost(const pb::JobRow& before, const pb::JobRow& after);

  // Call it after the rows have changed. It deletes the pages that no stored run uses, and returns
  // the storage keys of such weights. It reads the row of every run that could share one of them.
  std::set<std::string> erase(Connection& connection);
  [[nodiscard]] bool has_erased_pages() const { return !pages_.empty(); }

 private:
  void keep_files_of(soci::session& sql, const pb::JobRow& run);

  std::string page_owner_;
  bool has_removed_run_ = false;
  std::set<std::string> pages_, weights_;  // Those that no run is known to use.
  std::set<std::string> seen_manifests_;
  // A running job that has no manifest yet may have stored its pages since this time.
  int64_t building_since_ms_ = std::numeric_limits<int64_t>::max();
};

}  // namespace muster::io
