#pragma once

#include <cstdint>

#include "io/hub/hub_settings.h"
#include "io/model_source.h"

namespace muster::io {

// Keeps what a worker downloads within a number of bytes (--disk).
//
// Hub models go into `folder` instead of the user's Hub cache, which is therefore never changed.
// Each model has a subfolder, and the least recently used ones are deleted to make room for the
// next model or for shared weights. Shared weights of other live jobs go last. A model that cannot
// fit fails with kDisk. Tokenizers, adapters and configuration files are counted once they have
// arrived. So are the kernels that vLLM compiles, which it keeps in such subfolders too. For one
// thread.
class DiskBudget final : public ModelSource {
 public:
  // `others` provides everything but Hub downloads. `directories` is the part of it that downloads
  // nothing. Both outlive the object.
  DiskBudget(uint64_t max_bytes, Path folder, HubSettings hub, ModelSource& others,
             ModelSource& directories);

  Result<Path> obtain(const pb::ModelPin& model, const Fetch& fetch) override;
  Result<Path> obtain_part(const pb::ModelPin& model, Part part, const Fetch& fetch) override;
  void release(const pb::ModelPin& model) override { others_.release(model); }
  bool still_has(const Path& place, const pb::ModelPin& model) override {
    return others_.still_has(place, model);
  }

 private:
  [[nodiscard]] Path cache_of(const pb::ModelPin& model) const;
  [[nodiscard]] HubSettings hub_for(const pb::ModelPin& model) const;
  [[nodiscard]] Status make_room(uint64_t bytes, const Path& kept, const pb::ModelPin& model) const;
  [[nodiscard]] Result<Path> account(const pb::ModelPin& model, Result<Path> obtained) const;

  const uint64_t max_bytes_;
  const Path folder_;
  const HubSettings hub_;
  ModelSource& others_;
  ModelSource& directories_;
};

}  // namespace muster::io
