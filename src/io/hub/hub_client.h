#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/json.h"
#include "base/result.h"
#include "io/http.h"
#include "io/hub/hub_listing.h"
#include "io/hub/hub_settings.h"
#include "io/model_source.h"

namespace muster::io {

// A HubCall that may wait this long has time for all repetitions of a look-up after a 5xx.
constexpr std::chrono::seconds kLookupRetryTime{5};

// The circumstances of a request.
struct HubCall {
  Fetch fetch;  // While the client waits, `say` gets a different text every second.
  // A rate limit that ends by this time is waited out. A longer one sets Error::retry_after_s.
  // Until then, a look-up is also repeated up to 3 times after a 5xx.
  std::chrono::steady_clock::time_point wait_until;
  bool is_pinned = false;  // See RefusalContext.
};

// Sleeps for `duration` and reports "WHY (N s left)". kInterrupted soon after `fetch.stopped`.
Status wait_reporting(std::chrono::milliseconds duration, const std::string& why,
                      const Fetch& fetch);

// The requests that muster makes to the Hub. A request whose token is rejected is repeated without
// it, because an expired token must not block public models. Errors are those of hub_refusal() and
// http_get(). Thread-safe.
class HubClient {
 public:
  explicit HubClient(HubSettings settings, RepositoryType type = RepositoryType::kModel)
      : settings_(std::move(settings)), type_(type) {}

  [[nodiscard]] Result<HubRevision> revision(const std::string& name, const std::string& revision,
                                             const HubCall& call) const;
  // The entries of one folder, from all pages.
  [[nodiscard]] Result<Json> tree(const HubCommit& at, const std::string& folder,
                                  const HubCall& call) const;
  // The entries of all folders.
  [[nodiscard]] Result<Json> whole_tree(const HubCommit& at, const HubCall& call) const;
  // read_hub_tree(), whose error for a gated model also says whether this machine has a token.
  [[nodiscard]] Result<HubListing> listing_of(const HubCommit& at, const Json& tree,
                                              const host::FileChoice& choice) const;
  // Exactly the first `bytes` of a file. It requests only what follows `start`, which is a shorter
  // beginning. A long read has no deadline, and fails only if it stalls.
  [[nodiscard]] Result<std::string> read_start(const HubCommit& at, const std::string& path,
                                               uint64_t bytes, const HubCall& call,
                                               std::string start = "") const;

  // Gets a piece of a file and its offset. An error ends the transfer and is returned.
  using PieceSink = std::function<Status(uint64_t offset, std::string_view piece)>;
  // Requests a file from `offset` on, and unless `end` is 0 only the bytes before that. A server
  // that ignores ranges sends all of it instead.
  [[nodiscard]] Status download(const HubCommit& at, const std::string& path, uint64_t offset,
                                uint64_t end, const PieceSink& sink, const HubCall& call) const;

 private:
  struct Request {
    std::string url;
    std::string what;       // Names the request in messages.
    std::string range;      // As in "bytes=0-9"; may be empty.
    bool is_lookup = true;  // It must end within HubSettings::lookup_deadline.
    // Gets the body of a successful response. False ends the transfer, which is no error.
    std::function<bool(const HttpHead&, std::string_view)> sink;
  };
  [[nodiscard]] Result<HttpHead> send(const Request& request, const std::string& token,
                                      const HubCall& call) const;
  [[nodiscard]] Result<HttpHead> get(const Request& request, const HubCall& call) const;
  Result<Json> get_json(const std::string& url, const std::string& what, const HubCall& call,
                        HttpHead& head) const;
  [[nodiscard]] Result<Json> list(const HubCommit& at, const std::string& folder, std::string query,
                                  const HubCall& call) const;
  [[nodiscard]] std::string api_url(const std::string& name) const;
  [[nodiscard]] std::string file_url(const HubCommit& at, const std::string& path) const;

  HubSettings settings_;
  RepositoryType type_;
  std::shared_ptr<HttpSession> session_ = std::make_shared<HttpSession>();
};

}  // namespace muster::io
