#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/time.h"
#include "roles/role.h"

namespace muster::roles::coordinator {

// What the server last reported about the machines that a job can get, and whether that report may
// be incomplete because the connection is down or the server has just started.
class MachineSupply {
 public:
  // What the server says; false when it said something newer before.
  bool hear(const pb::Lend& lend);
  // The line is up again, or the job was assigned anew: nobody is missing until then, and the
  // server may count from another number.
  void expect_others(Instant until);
  void on_line(Instant now, bool up);

  // Gets no more leases.
  [[nodiscard]] bool is_retiring(const std::string& machine) const {
    return retiring_.contains(machine);
  }
  [[nodiscard]] const std::set<std::string>& retiring() const { return retiring_; }
  // Why no connected machine can run the job, as the server reports it; empty if one can.
  [[nodiscard]] const std::string& nobody_can() const { return nobody_can_; }
  // These three are as in pb::Lend.
  [[nodiscard]] uint32_t elsewhere() const { return elsewhere_; }
  [[nodiscard]] uint32_t free_within_s() const { return free_within_s_; }
  [[nodiscard]] bool awaits_download() const { return awaits_download_; }
  // A Lend was heard: it says whose votes count.
  [[nodiscard]] bool has_heard() const { return heard_; }
  [[nodiscard]] bool is_line_up() const { return line_up_; }
  // The server may not know yet who will be back.
  [[nodiscard]] bool may_return(Instant now) const { return !line_up_ || now < others_until_; }
  // Machines that are not lent now may be soon: they are at work elsewhere, or on their way back to
  // a server that has just come.
  [[nodiscard]] bool others_may_come(Instant now) const {
    return elsewhere_ > 0 || may_return(now);
  }
  // Rises with each report that is accepted.
  [[nodiscard]] uint64_t changes() const { return changes_; }

 private:
  bool awaits_download_ = false;
  uint32_t free_within_s_ = 0;
  bool heard_ = false, line_up_ = true;
  std::string nobody_can_;
  uint64_t revision_ = 0;
  uint32_t elsewhere_ = 0;  // Others that could be lent, were they not at work.
  Instant others_until_{};
  std::set<std::string> retiring_;
  uint64_t changes_ = 0;
};

}  // namespace muster::roles::coordinator
