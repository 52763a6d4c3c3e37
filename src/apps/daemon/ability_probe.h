#pragma once

#include <chrono>
#include <stop_token>
#include <string>
#include <vector>

#include "apps/daemon/worker_options.h"
#include "base/engines.h"
#include "base/result.h"
#include "io/engine/card_list.h"
#include "wire/pb.h"

namespace muster::apps {

// Finds what this machine can run with a worker's flags. Each engine decides which cards it
// accepts.
class AbilityProbe {
 public:
  struct Report {
    pb::Abilities abilities;
    std::string cards;     // The usable ones, as in "2 x Tesla T4 (31.2 GB free)". May be empty.
    std::string runtimes;  // "vllm: torch 2.14.0, CUDA 12.8"
  };

  // `options.device` has passed select_device(). Fails if the flags ask for an engine that is not
  // installed.
  static Result<AbilityProbe> create(const WorkerOptions& options);

  // Takes seconds on a machine with GPUs.
  Report run(const std::stop_token& stop = {});
  // Whether a later run can have another result.
  [[nodiscard]] bool may_change() const;

 private:
  struct Installed {
    EngineSpec spec;
    pb::Engine offer;
    io::CardList list{};
    std::chrono::steady_clock::time_point list_again_at{};
    bool can_use_gpus = false;
  };

  // Returns why the machine's GPUs cannot be used at all, if that is worth a notice.
  std::string update_card_lists(const std::stop_token& stop);
  [[nodiscard]] std::string card_problems() const;

  pb::Abilities base_;
  std::string device_;
  std::string broken_engine_;  // Why an installed engine is not offered.
  bool is_engine_named_ = false;
  std::vector<Installed> engines_;
};

// How often an idle worker probes: MUSTER_GPU_CHECK, or 2 minutes.
Result<std::chrono::seconds> probe_interval();

}  // namespace muster::apps
