#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "io/hub/hub_settings.h"
#include "io/model_source.h"

namespace muster::io {

// Decides whether a worker's download fits, and what is deleted for it: one check of the free space
// (io/disk_room.h) and of the lender's limit (--disk). A model that cannot fit fails with kDisk,
// and nothing is deleted for it.
//
// With a limit, Hub models go into `folder` instead of the user's Hub cache, which is therefore
// never changed. Each model has a subfolder, and the least recently used ones make room. So do the
// kernels that vLLM compiles, which it keeps in such subfolders too. Without a limit, no model of
// the Hub is deleted. In either case, the temporary shared weights of other jobs go last. For one
// thread.
class DiskBudget final : public ModelSource {
 public:
  // `max_bytes` 0: no limit. `others` provides everything but the Hub downloads into `folder`, and
  // outlives the object.
  DiskBudget(uint64_t max_bytes, Path folder, HubSettings hub, ModelSource& others);

  Result<Path> obtain(const pb::ModelPin& model, const Fetch& fetch) override;
  Result<Path> obtain_part(const pb::ModelPin& model, Part part, const Fetch& fetch) override;
  void release(const pb::ModelPin& model) override { others_.release(model); }
  bool still_has(const Path& place, const pb::ModelPin& model) override {
    return others_.still_has(place, model);
  }

 private:
  using Obtain = std::function<Result<Path>(ModelSource&, const Fetch&)>;
  Result<Path> obtain_within(const pb::ModelPin& model, bool is_on_hub, const Fetch& fetch,
                             const Obtain& obtain);
  [[nodiscard]] Path cache_of(const pb::ModelPin& model) const;
  Status make_room(const pb::ModelPin& model, const Path& target, uint64_t missing,
                   const std::vector<Path>& in_use);

  const uint64_t max_bytes_;
  const Path folder_;
  const HubSettings hub_;
  ModelSource& others_;
};

}  // namespace muster::io
