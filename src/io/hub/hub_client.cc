#include "io/hub/hub_client.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "base/http/url.h"
#include "base/printable.h"
#include "io/hub/hub_response.h"

namespace muster::io {
namespace {

constexpr size_t kMaxListedEntries = 100'000;
constexpr int kMaxListingPages = 200;
constexpr std::chrono::milliseconds kFirstLookupPause{250}, kLastLookupPause{2250};

bool has_content(const HttpHead& head) { return head.status == 200 || head.status == 206; }

}  // namespace

Status wait_reporting(std::chrono::milliseconds duration, const std::string& why,
                      const Fetch& fetch) {
  using std::chrono::steady_clock;
  const auto end = steady_clock::now() + duration;
  std::chrono::seconds reported{0};
  for (auto now = steady_clock::now(); now < end; now = steady_clock::now()) {
    if (fetch.stopped()) return fail(Code::kInterrupted, "the model is no longer needed");
    const auto left = std::chrono::ceil<std::chrono::seconds>(end - now);
    if (std::exchange(reported, left) != left) {
      fetch.say(why + " (" + std::to_string(left.count()) + " s left)");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  return {};
}

Result<HttpHead> HubClient::send(const Request& request, const std::string& token,
                                 const HubCall& call) const {
  HttpHead head;
  bool was_ended = false;
  HttpRequest http{.url = request.url,
                   .stopped = call.fetch.stopped,
                   .proxy = settings_.proxy,
                   .authorities = settings_.authorities,
                   .head = &head};
  if (!token.empty()) http.headers.push_back("Authorization: Bearer " + token);
  if (!request.range.empty()) http.headers.push_back("Range: " + request.range);
  if (request.is_lookup) http.deadline = settings_.lookup_deadline;
  http.sink = [&](std::string_view piece) {
    was_ended = !has_content(head) || !request.sink(head, piece);
    return !was_ended;
  };
  if (const auto status = session_->send(http); !status && !was_ended) return fail(status.error());
  return head;
}

Result<HttpHead> HubClient::get(const Request& request, const HubCall& call) const {
  RefusalContext context{.is_pinned = call.is_pinned,
                         .is_data_set = type_ == RepositoryType::kDataSet};
  for (auto pause = kFirstLookupPause;;) {
    const std::string token = context.token_rejection ? "" : settings_.current_token();
    MUSTER_TRY(HttpHead head, send(request, token, call));
    if (has_content(head)) return head;
    if (head.status == 401 && !token.empty()) {
      context.token_rejection = printable(head.value("x-error-message"), 150);
      continue;
    }
    // A download has its own retries, which go on while it makes progress.
    if (head.status >= 500 && request.is_lookup && pause <= kLastLookupPause &&
        std::chrono::steady_clock::now() + pause < call.wait_until) {
      MUSTER_TRY_STATUS(wait_reporting(pause, "retrying after an error of the Hub", call.fetch));
      pause *= 3;
      continue;
    }
    if (head.status != 429) {
      context.is_anonymous = token.empty();
      const Error refusal = hub_refusal(head, request.what, context);
      const bool has_expired = refusal.code == Code::kPermission && settings_.has_expired_token();
      return fail(has_expired ? expired_token_error(request.what) : refusal);
    }
    const std::chrono::seconds delay = rate_limit_delay(head);
    if (std::chrono::steady_clock::now() + delay > call.wait_until)
      return fail(rate_limit_error(head, request.what, /*is_anonymous=*/token.empty()));
    const std::string whose = token.empty() ? " on users without HF_TOKEN" : "";
    MUSTER_TRY_STATUS(
        wait_reporting(delay, "waiting for the Hub's rate limit" + whose, call.fetch));
  }
}

Result<Json> HubClient::get_json(const std::string& url, const std::string& what,
                                 const HubCall& call, HttpHead& head) const {
  std::string text;
  const auto keep = [&](const HttpHead&, std::string_view piece) {
    text += piece;
    return text.size() <= kMaxListingBytes;
  };
  MUSTER_TRY(head, get({.url = url, .what = what, .sink = keep}, call));
  auto parsed = parse_json(text, kMaxListingBytes);
  if (!parsed)
    return fail(Code::kTryLater, without_credentials(url) + ": " + parsed.error().message);
  return parsed;
}

Result<HubRevision> HubClient::revision(const std::string& name, const std::string& revision,
                                        const HubCall& call) const {
  const std::string url = api_url(name) + "/revision/" + url_encoded(revision, "");
  HttpHead head;
  MUSTER_TRY(const Json answer, get_json(url, name + "@" + revision, call, head));
  return read_hub_revision(name, answer);
}

Result<Json> HubClient::tree(const HubCommit& at, const std::string& folder,
                             const HubCall& call) const {
  return list(at, folder, "", call);
}

Result<Json> HubClient::whole_tree(const HubCommit& at, const HubCall& call) const {
  return list(at, "", "?recursive=true", call);
}

Result<HubListing> HubClient::listing_of(const HubCommit& at, const Json& tree,
                                         const host::FileChoice& choice) const {
  auto listing = read_hub_tree(at.name, tree, choice);
  const bool is_gated = !listing && listing.error().code == Code::kPermission;
  if (!is_gated || settings_.current_token().empty()) return listing;
  if (settings_.has_expired_token()) return fail(expired_token_error(at.name));
  return fail(gated_despite_token_error(at.name));
}

Result<Json> HubClient::list(const HubCommit& at, const std::string& folder, std::string query,
                             const HubCall& call) const {
  const std::string below = folder.empty() ? "" : "/" + folder;
  const std::string url = api_url(at.name) + "/tree/" + at.commit + url_encoded(below, "/");
  Json entries = Json::array();
  for (int pages = 0; pages < kMaxListingPages && entries.size() < kMaxListedEntries; ++pages) {
    HttpHead head;
    MUSTER_TRY(Json page, get_json(url + query, at.name + below, call, head));
    if (!page.is_array()) return fail(Code::kTryLater, at.name + ": the Hub listed no files");
    for (Json& entry : page) entries.push_back(std::move(entry));
    query = next_page_query(head);
    if (query.empty()) return entries;
  }
  return fail(Code::kUnsupported, at.name + below + ": the folder has too many files to list");
}

std::string HubClient::api_url(const std::string& name) const {
  return settings_.endpoint + "/api/" + plural_of(type_) + "/" + name;
}

std::string HubClient::file_url(const HubCommit& at, const std::string& path) const {
  const char* prefix = type_ == RepositoryType::kModel ? "/" : "/datasets/";
  return settings_.endpoint + prefix + at.name + "/resolve/" + at.commit + "/" +
         url_encoded(path, "/");
}

Result<std::string> HubClient::read_start(const HubCommit& at, const std::string& path,
                                          uint64_t bytes, const HubCall& call,
                                          std::string start) const {
  constexpr uint64_t kMaxLookupBytes = uint64_t{1} << 20;
  const uint64_t offset = start.size();
  bool has_begun = false;
  const auto keep = [&](const HttpHead& head, std::string_view piece) {
    const std::optional<uint64_t> first = body_offset(head);
    if (first != offset && first != uint64_t{0}) return false;
    if (!std::exchange(has_begun, true)) start.resize(*first);
    const uint64_t missing = bytes - start.size();
    start += piece.substr(0, missing);
    return piece.size() <= missing;  // Ending a transfer early can close its connection.
  };
  const Request request{
      .url = file_url(at, path),
      .what = at.name,
      .range = "bytes=" + std::to_string(offset) + "-" + std::to_string(bytes - 1),
      .is_lookup = bytes <= kMaxLookupBytes,
      .sink = keep};
  MUSTER_TRY_STATUS(get(request, call));
  if (start.size() == bytes) return start;
  return fail(Code::kTryLater,
              without_credentials(request.url) + ": the Hub sent fewer bytes than it listed");
}

Status HubClient::download(const HubCommit& at, const std::string& path, uint64_t offset,
                           uint64_t end, const PieceSink& sink, const HubCall& call) const {
  Request request{.url = file_url(at, path), .what = at.name + "/" + path, .is_lookup = false};
  if (offset > 0 || end > 0)
    request.range =
        "bytes=" + std::to_string(offset) + "-" + (end > 0 ? std::to_string(end - 1) : "");
  Status taken;
  uint64_t received = 0;
  request.sink = [&](const HttpHead& head, std::string_view piece) {
    const std::optional<uint64_t> first = body_offset(head);
    if (!first || (*first != offset && *first != 0)) {
      taken = fail(Code::kTryLater, without_credentials(request.url) +
                                        ": the Hub sent another range than requested");
    } else {
      taken = sink(*first + received, piece);
      received += piece.size();
    }
    return taken.has_value();
  };
  MUSTER_TRY_STATUS(get(request, call));
  return taken;
}

}  // namespace muster::io
