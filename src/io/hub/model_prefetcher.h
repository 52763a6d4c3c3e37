#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <string>

#include "base/guarded.h"
#include "host/ports.h"
#include "io/model_source.h"
#include "io/work_thread.h"

namespace muster::io {

// Downloads and hashes the next job's model while the engine works. A newer request replaces the
// one in progress. Errors are ignored, because loading the model reports them.
class ModelPrefetcher final : public host::Prefetcher {
 public:
  // `models` outlives the object, and no other thread uses it. `on_ready` gets the name of each
  // model that was obtained, on the object's own thread.
  ModelPrefetcher(ModelSource& models, std::function<void(const std::string&)> on_ready)
      : models_(models), on_ready_(std::move(on_ready)) {}
  ~ModelPrefetcher() override { ++latest_; }

  void prefetch(const pb::ModelPin& model) override { (void)thread_.put({++latest_, model}); }

 private:
  static constexpr size_t kMaxPending = 16;
  struct Request {
    uint64_t number = 0;
    pb::ModelPin model;
  };

  void obtain(const Request& request) {
    if (request.model.name().empty()) return;
    const Fetch fetch{[](const std::string&) {}, [&] { return latest_ != request.number; }};
    if (guarded([&] { return models_.obtain(request.model, fetch); }))
      on_ready_(request.model.name());
  }

  ModelSource& models_;
  const std::function<void(const std::string&)> on_ready_;
  std::atomic<uint64_t> latest_ = 0;
  WorkThread<Request> thread_{[this](const std::deque<Request>& all) { obtain(all.back()); },
                              kMaxPending};
};

}  // namespace muster::io
