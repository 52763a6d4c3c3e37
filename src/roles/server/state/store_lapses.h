#pragma once

#include <string>
#include <utility>

#include "roles/role.h"

namespace muster::roles::server {

// How one machine has failed as a storage node. A store that lapses is out of the view for a while,
// twice as long each further time; that is not written.
class StoreLapses {
 public:
  explicit StoreLapses(std::string machine) : machine_(std::move(machine)) {}

  // It does not acknowledge, feed or copy. While it is out of the view for that, nothing changes.
  void note_lapse(Instant now, const std::string& what, Effects& effects);
  // Its store cannot be written. The first time it comes back as soon as it can.
  void note_store_problem(Instant now, const std::string& problem);
  // Nor is it worse than no store at all.
  void end_lapse(Instant now);
  // The machine was pardoned.
  void forgive();

  // It is not to be in the view now, for a duty of its own: one who is banished has not lapsed by
  // that.
  [[nodiscard]] bool is_out(Instant now) const { return now < lapsed_until_; }
  [[nodiscard]] int lapses() const { return lapses_; }  // Since this server started.
  // What it did not do as a store, since this server started; empty: nothing.
  [[nodiscard]] std::string lapse_of() const;

 private:
  std::string machine_;
  int lapses_ = 0, store_problems_ = 0;  // Since this server started.
  Instant lapsed_until_{};
  std::string lapse_;
};

}  // namespace muster::roles::server
