#include "io/http.h"

#include <curl/curl.h>
#include <sys/socket.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include "base/http/url.h"
#include "base/lower_case.h"
#include "dial/proxy_rules.h"

namespace muster::io {
namespace {

size_t pass_on(char* data, size_t size, size_t count, void* user) {
  const auto& sink = *static_cast<const std::function<bool(std::string_view)>*>(user);
  return sink({data, size * count}) ? size * count : 0;
}

size_t note_header(char* data, size_t size, size_t count, void* user) {
  constexpr size_t kMaxHeaders = 256;
  auto& head = *static_cast<HttpHead*>(user);
  if (head.headers.size() > kMaxHeaders) return 0;
  const std::string_view line(data, size * count);
  if (line.starts_with("HTTP/")) {  // Each redirect begins another response.
    head = {};
    const size_t space = std::min(line.find(' '), line.size() - 1);
    std::from_chars(line.data() + space + 1, line.data() + line.size(), head.status);
  } else if (const size_t colon = line.find(':'); colon != std::string_view::npos) {
    const size_t begin = line.find_first_not_of(" \t\r\n", colon + 1);
    if (begin == std::string_view::npos) return line.size();
    const size_t end = line.find_last_not_of(" \t\r\n") + 1;
    head.headers[lower(line.substr(0, colon))] = line.substr(begin, end - begin);
  }
  return line.size();
}

std::string describe_curl_error(CURLcode outcome) {
  if (outcome == CURLE_PEER_FAILED_VERIFICATION) {
    return "the server's certificate is not trusted; name its certificate authority in "
           "SSL_CERT_FILE";
  }
  if (outcome == CURLE_SSL_CACERT_BADFILE) {
    return "cannot read the certificate authorities; check SSL_CERT_FILE, REQUESTS_CA_BUNDLE and "
           "CURL_CA_BUNDLE";
  }
  return curl_easy_strerror(outcome);
}

int ask_whether_stopped(void* user, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& stopped = *static_cast<const std::function<bool()>*>(user);
  return stopped && stopped() ? 1 : 0;
}

// For whom no proxy is: as libcurl takes it, "*" alone.
std::string never_proxied() {
  const std::string exempt = dial::ProxyRules::from_environment("").exempt;
  return exempt == "*" ? exempt : exempt + ",localhost,127.0.0.0/8,::1";
}

Error not_got(const HttpRequest& request, CURLcode outcome, CURL* curl) {
  long connected = 0;  // What a proxy answered to CONNECT.
  curl_easy_getinfo(curl, CURLINFO_HTTP_CONNECTCODE, &connected);
  const bool is_refused = connected != 0 && connected / 100 != 2;
  if (is_refused && request.head != nullptr)
    request.head->proxy_status = static_cast<int>(connected);
  return {Code::kTryLater,
          without_credentials(request.url) + ": " +
              (is_refused ? "the proxy refused the connection (" + std::to_string(connected) +
                                "); check --proxy or https_proxy"
                          : describe_curl_error(outcome))};
}

// A child process must not inherit an open connection.
curl_socket_t open_private_socket(void*, curlsocktype, curl_sockaddr* address) {
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

CURLcode perform_verified(const Authorities& authorities, CURL* curl,
                          std::atomic<bool>& needs_bundle) {
  if (!needs_bundle && trust_only_directory(authorities, curl)) {
    const CURLcode outcome = curl_easy_perform(curl);
    if (outcome != CURLE_PEER_FAILED_VERIFICATION) return outcome;
    needs_bundle = true;
  }
  trust_authorities(authorities, curl);
  return curl_easy_perform(curl);
}

Result<int> send_with_handle(const HttpRequest& request, CURL* curl,
                             std::atomic<bool>& needs_bundle) {
  curl_slist* list = nullptr;
  for (const std::string& header : request.headers) list = curl_slist_append(list, header.c_str());
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(list, curl_slist_free_all);

  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_USERAGENT, "muster/" MUSTER_VERSION);
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_REDIR_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, request.follows_redirects ? 1L : 0L);
  curl_easy_setopt(curl, CURLOPT_MAXREDIRS, 5L);
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, 15L);
  if (!request.may_be_slow) {
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1000L);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, 60L);
  }
  if (request.body) {
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(request.body->size()));
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.body->data());
  }
  if (!request.proxy.empty()) {
    const bool is_none = request.proxy == dial::kNoProxy;
    curl_easy_setopt(curl, CURLOPT_PROXY, is_none ? "" : request.proxy.c_str());
  }
  curl_easy_setopt(curl, CURLOPT_NOPROXY, never_proxied().c_str());
  if (request.deadline) {
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, static_cast<long>(request.deadline->count()));
  }
  // A firewall may silently drop a connection that has been idle for longer.
  curl_easy_setopt(curl, CURLOPT_MAXAGE_CONN, 20L);
  curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, open_private_socket);
  if (request.head != nullptr) {
    // Otherwise a proxy's refusal would look like the server's.
    curl_easy_setopt(curl, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, note_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, request.head);
  }
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, ask_whether_stopped);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &request.stopped);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, pass_on);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &request.sink);
  const CURLcode outcome = perform_verified(request.authorities, curl, needs_bundle);
  if (outcome == CURLE_ABORTED_BY_CALLBACK) {
    return fail(Code::kInterrupted,
                without_credentials(request.url) + ": the request was cancelled");
  }
  if (outcome == CURLE_WRITE_ERROR)
    return fail(Code::kDisk, without_credentials(request.url) + ": the transfer was stopped");
  if (outcome != CURLE_OK) return fail(not_got(request, outcome, curl));
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  return static_cast<int>(status);
}

}  // namespace

Result<int> http_get(const HttpRequest& request) { return HttpSession().send(request); }

Result<int> HttpSession::send(const HttpRequest& request) {
  Handle handle = take_handle();
  if (!handle) return fail(Code::kFailed, "cannot initialize libcurl");
  Result<int> status = send_with_handle(request, handle.get(), needs_bundle_);
  curl_easy_reset(handle.get());  // The options point into the request.
  // After a timeout, libcurl would use a stalled HTTP/2 connection again.
  if (status || status.error().code == Code::kDisk) {
    const std::scoped_lock lock(mutex_);
    idle_.push_back(std::move(handle));
  }
  return status;
}

HttpSession::Handle HttpSession::take_handle() {
  static const bool ready = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
  const std::scoped_lock lock(mutex_);
  if (idle_.empty()) return {ready ? curl_easy_init() : nullptr, curl_easy_cleanup};
  Handle handle = std::move(idle_.back());
  idle_.pop_back();
  return handle;
}

}  // namespace muster::io
