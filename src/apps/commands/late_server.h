#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "cli/flags/server_address.h"
#include "client/pool_client.h"

namespace muster::apps {

// The one login of a process that runs for months, from which all its calls to the server take
// their certificate. The token is needed only once, so it may expire afterwards.
//
// The token is read at the first call, because in Kubernetes it is created after the website has
// started. It is read again after a refusal, because a restarted server or an operator may have
// replaced it. Thread-safe.
class LateServer {
 public:
  // `on_news` as of PoolClient.
  LateServer(cli::ServerAddress address, std::function<void(const std::string&)> on_news)
      : address_(std::move(address)), on_news_(std::move(on_news)) {}

  // Fails for any problem other than a token that does not exist yet.
  Status check();

  // The pool's status with all machines, on a connection that stays open.
  Result<pb::PoolStatus> status();

  // `call` gets a client with a connection of its own, and returns a Result of any kind. A refused
  // call is repeated if there is a new token.
  template <typename Call>
  auto ask(const Call& call) -> decltype(call(std::declval<client::PoolClient&>())) {
    MUSTER_TRY(const auto pool, new_client());
    auto reply = call(*pool);
    if (reply || reply.error().code != Code::kPermission) return reply;
    if (const std::scoped_lock lock(mutex_); !take_new_token()) return reply;
    MUSTER_TRY(const auto other, new_client());
    return call(*other);
  }

  // HOST:PORT, once something was asked.
  [[nodiscard]] std::string found_at() const;

 private:
  Result<std::unique_ptr<client::PoolClient>> new_client();
  // The caller of these holds the mutex.
  Status connect();
  bool take_new_token();
  void use(const identity::Access& access);

  const cli::ServerAddress address_;
  const std::function<void(const std::string&)> on_news_;
  mutable std::mutex mutex_;  // Guards the members below.
  std::string found_at_, credential_;
  std::unique_ptr<client::PoolClient> pool_;
};

}  // namespace muster::apps
