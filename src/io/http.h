#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/authorities.h"

namespace muster::io {

// The status line and headers of the last response, after any redirects.
struct HttpHead {
  int status = 0;
  std::map<std::string, std::string> headers;  // By name in lower case.
  int proxy_status = 0;                        // Of a proxy that has refused the connection.

  // The value of a header, whose name is given in lower case; empty if it is absent.
  [[nodiscard]] std::string value(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? "" : found->second;
  }
};

// One HTTP request (libcurl). A redirect gets the Authorization header only on the first host. No
// proxy is used for loopback, nor for what no_proxy lists.
struct HttpRequest {
  std::string url;
  std::vector<std::string> headers;
  // Gets the body piece by piece; false stops the transfer, with kDisk.
  std::function<bool(std::string_view)> sink;
  // Asked at least every second or so; true ends the transfer with kInterrupted. May be empty.
  std::function<bool()> stopped;
  std::string proxy;  // For all of it; "none": no proxy; empty: as the variables say (libcurl).
  std::optional<std::chrono::milliseconds> deadline;  // For all of it, however it dribbles.
  Authorities authorities;
  HttpHead* head = nullptr;           // If set, it is complete before the sink is first called.
  std::optional<std::string> body{};  // With one, it is a POST, and otherwise a GET.
  bool follows_redirects = true;
  bool may_be_slow = false;  // Only `stopped` and `deadline` end a slow transfer.
};

// Returns the status code, 200 or not; the sink has then seen that answer's body. kTryLater when
// the host cannot be reached, gives less than 1 kB/s for 60 s, does not end by the deadline, or
// cuts the connection short.
Result<int> http_get(const HttpRequest& request);

// Makes requests as http_get() does, and keeps their connections open for the next ones. A new TLS
// connection costs more than a small request. Thread-safe; concurrent requests share no connection.
class HttpSession {
 public:
  Result<int> send(const HttpRequest& request);

 private:
  using Handle = std::unique_ptr<void, void (*)(void*)>;  // Of libcurl; it owns its connections.
  Handle take_handle();

  std::atomic<bool> needs_bundle_ = false;  // See trust_only_directory().
  std::mutex mutex_;
  std::vector<Handle> idle_;  // Guarded by `mutex_`. The most recently used is last.
};

}  // namespace muster::io
