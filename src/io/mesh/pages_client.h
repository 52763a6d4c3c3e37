#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>

#include "io/tasks/page_server.h"

namespace muster::io {

class Membership;

// A coordinator's side of the Pages service. It uses a connection of its own, with the node's
// certificate and proxy. The connection is opened on demand, and replaced after a failure or an
// hour.
class PagesClient final : public PageServer {
 public:
  // `membership` outlives the object.
  explicit PagesClient(Membership& membership);
  ~PagesClient() override;

  Result<pb::MissingPagesReply> missing(const pb::MissingPages& asked) override;
  Result<pb::PutPageReply> put(const pb::PutPage& asked) override;
  Result<pb::GetPageReply> get(const pb::GetPage& asked) override;
  Result<pb::FindAnswersReply> find(const pb::FindAnswers& asked) override;

  // Makes running and later calls return kUnavailable soon.
  void stop() { stopped_ = true; }

 private:
  struct Connection;
  Result<std::shared_ptr<Connection>> connect();
  void disconnect(const Connection& failed);
  template <typename Reply, typename Start>
  Result<Reply> call(std::chrono::seconds timeout, const Start& start);

  Membership& membership_;
  std::atomic<bool> stopped_ = false;
  std::mutex mutex_;
  std::shared_ptr<Connection> connection_;  // Guarded.
};

}  // namespace muster::io
