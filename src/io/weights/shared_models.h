#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "io/model_source.h"

namespace muster::io {

// Where a worker gets the chunks of shared files.
class ChunkSource {
 public:
  virtual ~ChunkSource() = default;
  // The next bytes of a file, from `offset` on. kInterrupted soon after `fetch.stopped`.
  virtual Result<std::string> read(const pb::SharedFile& file, uint64_t offset,
                                   const Fetch& fetch) = 0;
  // The bytes that were read had another digest.
  virtual void report_damage(const pb::SharedFile& file, const Fetch& fetch) = 0;
  // Nothing more is read for now.
  virtual void close() = 0;
};

// Adds shared weights to a worker's other sources of models. A pin without `shared` goes to
// `others`. So does one with it, first: a directory that this machine has already is not
// downloaded.
//
// Downloads go below `folder` (0700). They resume after a failure and are verified against the
// pin. They stay until release(), unless another model needs their space. For one thread.
class SharedModels final : public ModelSource {
 public:
  struct Retry {
    // A server that restarted knows the machine's job only once the machine has reconnected, so
    // even a refusal is retried for this long.
    std::chrono::milliseconds patience{60'000};
    std::chrono::milliseconds pause{250};
  };

  // Deletes what an earlier process left in `folder`. The sources outlive the object.
  SharedModels(ModelSource& others, ChunkSource& server, Path folder, Retry retry);
  ~SharedModels() override { clear(); }

  Result<Path> obtain(const pb::ModelPin& model, const Fetch& fetch) override;
  Result<Path> obtain_part(const pb::ModelPin& model, Part part, const Fetch& fetch) override;
  uint64_t trim_shared(const pb::ModelPin& model, uint64_t max_bytes) override;
  void release(const pb::ModelPin& model) override;
  bool still_has(const Path& place, const pb::ModelPin& model) override {
    return others_.still_has(place, model);
  }

 private:
  class Meter;
  Result<Path> download(const pb::ModelPin& model, std::string_view part, const Fetch& fetch);
  Result<Path> prepare_folder(const pb::ModelPin& model);
  Status download_file(const Path& folder, const pb::SharedFile& file, Meter& meter,
                       const Fetch& fetch);
  Result<std::string> read_patiently(const pb::SharedFile& file, uint64_t offset,
                                     const Fetch& fetch);
  void clear();

  ModelSource& others_;
  ChunkSource& server_;
  const Path folder_;
  const Retry retry_;
  std::map<std::string, Path> downloads_;  // By wire::shared_files_id().
};

}  // namespace muster::io
