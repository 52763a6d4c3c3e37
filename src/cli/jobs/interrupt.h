#pragma once

#include <chrono>
#include <string>

#include "client/pool_client.h"

namespace muster::cli {

// Makes SIGINT and SIGTERM detach from the jobs that a Sweep is following, and exit with
// code 130 at any other time. Call it before gRPC starts threads, which would take the signal.
void watch_for_interrupt();

// While one exists, the signals of watch_for_interrupt() interrupt `pool` and leave the program
// `timeout` to end by itself. Only one may exist at a time.
class InterruptScope {
 public:
  explicit InterruptScope(client::PoolClient& pool,
                          std::chrono::seconds timeout = std::chrono::seconds(3));
  ~InterruptScope();
  InterruptScope(const InterruptScope&) = delete;
  InterruptScope& operator=(const InterruptScope&) = delete;

  [[nodiscard]] static bool is_interrupted();
  // What is printed if the program has not ended by then, for example during an upload.
  static void set_last_words(const std::string& text);
};

}  // namespace muster::cli
