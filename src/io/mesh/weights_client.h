#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "dial/dialer.h"
#include "identity/access.h"
#include "io/weights/shared_models.h"
#include "wire/model/chunk_window.h"

namespace grpc {
class ChannelCredentials;
}

namespace muster::io {

// The credentials with which a node last connected to the server. Thread-safe.
class NodeCredentials {
 public:
  using Pointer = std::shared_ptr<grpc::ChannelCredentials>;

  void set(Pointer credentials) {
    std::lock_guard lock(mutex_);
    credentials_ = std::move(credentials);
  }
  // Null before the first connection.
  [[nodiscard]] Pointer get() const {
    std::lock_guard lock(mutex_);
    return credentials_;
  }

 private:
  mutable std::mutex mutex_;
  Pointer credentials_;
};

// A worker's side of the Weights service. It downloads over a connection of its own, with the
// node's certificate and proxy, so that no heartbeat or lease waits behind a chunk. The connection
// is opened on demand and replaced after a failure. read() requests the following chunks ahead. For
// one thread.
class WeightsClient final : public ChunkSource {
 public:
  // `credentials` outlives the object.
  WeightsClient(const identity::Access& server, const NodeCredentials& credentials,
                std::string machine);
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

  const std::string address_, machine_;
  const NodeCredentials& credentials_;
  dial::Dialer dialer_;
  std::unique_ptr<Connection> connection_;
  wire::ChunkWindow window_;
};

}  // namespace muster::io
