#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/time.h"

namespace muster::roles::coordinator {

// How long each machine has been loading a job's model, and when that is too long.
class LoadTimes {
 public:
  explicit LoadTimes(uint64_t model_bytes) : model_bytes_(model_bytes) {}

  // Called each time that the machine is asked to have the model ready.
  // Whether it has had all the time that there is; then it begins anew.
  bool watch(Instant now, const std::string& machine, bool has_enough_voters);
  // The machine has reported a new status.
  void note_step(Instant now, const std::string& machine);
  void on_ready(const std::string& machine) { patience_.erase(machine); }

  [[nodiscard]] bool is_loading(const std::string& machine) const {
    return patience_.contains(machine);
  }
  // For a minute or more.
  [[nodiscard]] bool loads_long(Instant now, const std::string& machine) const;
  // As in Machines::late().
  [[nodiscard]] bool is_late(Instant now, const std::string& machine) const;

 private:
  // It is asked to have the model ready, and is not yet; a short absence is no excuse.
  struct Patience {
    Instant since{}, step_since{};  // Asked; at what it does now.
    Instant watched{};
  };

  [[nodiscard]] bool is_slower_than(uint64_t bytes_per_second, Instant now,
                                    const Patience& patience) const;

  uint64_t model_bytes_;
  std::map<std::string, Patience> patience_;
};

}  // namespace muster::roles::coordinator
