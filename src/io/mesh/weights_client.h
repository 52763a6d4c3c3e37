#pragma once

#include <memory>
#include <string>

#include "io/weights/shared_models.h"
#include "wire/model/chunk_window.h"

namespace muster::io {

class Membership;

// A worker's side of the Weights service. It downloads over a connection of its own, with the
// node's certificate and proxy, so that no heartbeat or lease waits behind a chunk. The connection
// is opened on demand and replaced after a failure. read() requests the following chunks ahead. For
// one thread.
class WeightsClient final : public ChunkSource {
 public:
  // `membership` outlives the object.
  WeightsClient(Membership& membership, std::string machine);
  ~WeightsClient() override;

  Result<std::string> read(const pb::SharedFile& file, uint64_t offset,
                           const Fetch& fetch) override;
  void report_damage(const pb::SharedFile& file, const Fetch& fetch) override;
  void close() override;

 private:
  struct Connection;
  Status connect();
  void request(const pb::SharedFile& file, uint64_t offset, bool report_damage);
  Result<std::string> take_reply(const Fetch& fetch);

  Membership& membership_;
  const std::string machine_;
  std::unique_ptr<Connection> connection_;
  wire::ChunkWindow window_;
};

}  // namespace muster::io
