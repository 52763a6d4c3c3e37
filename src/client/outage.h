#pragma once

#include <chrono>
#include <thread>

#include "base/result.h"
#include "client/pool_client.h"

namespace muster::client {

// Repeats `call` for up to five minutes while the server is unavailable or busy, and returns its
// last Result. Repeating the call must be harmless. Use it only after the server has answered once,
// so that a wrong address is still reported at once.
template <typename Call>
auto through_outage(PoolClient& pool, const Call& call) -> decltype(call()) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(5);
  for (bool is_first = true;; is_first = false) {
    auto result = call();
    const bool may_pass = !result && (result.error().code == Code::kUnavailable ||
                                      result.error().code == Code::kTryLater);
    if (!may_pass || std::chrono::steady_clock::now() >= deadline) return result;
    if (is_first) pool.on_news("the server is unavailable or busy; retrying");
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

}  // namespace muster::client
