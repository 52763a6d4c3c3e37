#include "web/website.h"

#include <algorithm>
#include <random>
#include <string_view>

#include "base/digest.h"
#include "io/unix_time.h"
#include "web/accounts/request_keys.h"
#include "web/accounts/session_cookie.h"
#include "web/accounts/transport.h"
#include "web/api/account_routes.h"
#include "web/api/api.h"
#include "web/downloads/download_reply.h"
#include "web/http/compression.h"
#include "web/pages/pages.h"

namespace muster::web {
namespace {

constexpr size_t kApiSegments = 2;  // "/api/v1".

// That wait for the pool's server: while it is slow, or away, somebody is left for those who read.
constexpr size_t kMostActs = HttpServer::kWorkers - 1;

// What a page of the site may do in a browser: what comes from here, and nothing else.
constexpr const char* kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
    "connect-src 'self'; font-src 'self'; frame-ancestors 'none'; base-uri 'none'; "
    "form-action 'self'";

constexpr const char* kOnlyTls = "max-age=31536000";  // For a year.

void secure(const AccessPolicy& policy, Reply& reply) {
  reply.fields.emplace_back("X-Content-Type-Options", "nosniff");
  reply.fields.emplace_back("Referrer-Policy", policy.is_local() ? "no-referrer" : "same-origin");
  reply.fields.emplace_back("Content-Security-Policy", kPolicy);
}

// A reply to a user may contain private runs, so no shared cache may store it.
void keep_from_shared_caches(const Request& request, Reply& reply) {
  if (request.field("cookie").empty() && request.field("authorization").empty() &&
      request.field(kLinkKeysField).empty())
    return;
  for (auto& [name, value] : reply.fields) {
    if (name == "Cache-Control" && value == "no-cache") value = "private, no-cache";
  }
}

// Of an answer that says nothing of it, who is on the way may think that it is good for a while.
void ask_each_time(Reply& reply) {
  const bool says = std::any_of(reply.fields.begin(), reply.fields.end(),
                                [](const auto& field) { return field.first == "Cache-Control"; });
  if (!says) reply.fields.emplace_back("Cache-Control", "no-cache");
}

bool is_of_api(const Request& request) {
  const auto& segments = request.target.segments;
  return !segments.empty() && segments[0] == "api";
}

// The routes that visitors need to sign in, and those that say nothing about the pool.
bool is_open_to_visitors(const Request& request) {
  constexpr std::string_view kOpen[] = {"session",  "auth",         "unsubscribe",
                                        "problems", "openapi.json", "downloads"};
  const auto& segments = request.target.segments;
  return segments.size() > kApiSegments && std::ranges::count(kOpen, segments[kApiSegments]) > 0;
}

Answer api_answer(const Routes& routes, Accounts& accounts, const Request& request) {
  const auto& segments = request.target.segments;
  const bool is_ours = segments.size() >= kApiSegments && segments[1] == "v1";
  if (!is_ours)
    return problem(ProblemKind::kNotFound, "This path does not exist. The API is at /api/v1.");
  return accounts.counted(request, [&]() -> Answer {
    if (accounts.policy().requires_sign_in && !is_open_to_visitors(request)) {
      MUSTER_ANSWER_DONE(accounts.somebody(request));
    }
    return routes.answer(request, kApiSegments);
  });
}

Answer page_answer(Accounts& accounts, const Downloads& downloads, const Request& request) {
  if (request.method == "GET" || request.method == "HEAD") {
    auto download = download_reply(downloads, request);
    if (download) return *std::move(download);
    return page_for(request, accounts.policy().view_key, accounts.transport(request));
  }
  if (request.method == "POST" &&
      request.target.segments == std::vector<std::string>{"unsubscribe"}) {
    return one_click(accounts, request);
  }
  Problem problem{.kind = ProblemKind::kMethod, .detail = "Pages support only GET and HEAD."};
  problem.allowed = {"GET", "HEAD"};
  return to_problem(std::move(problem));
}

// A life of the website: events of another are not continued.
std::string new_boot() {
  const uint32_t bits = std::random_device()();
  return to_hex(std::string_view(reinterpret_cast<const char*>(&bits), sizeof bits));
}

}  // namespace

Website::Website(Options options)
    : archive_(options.database),
      accounts_({.database = options.database,
                 .acts = bounded(std::move(options.acts), kMostActs),
                 .trusted_proxies = std::move(options.trusted_proxies),
                 .now_ms = io::unix_ms_now,
                 .policy = options.policy,
                 .on_news = options.on_news}),
      events_(new_boot()),
      downloads_(std::move(options.downloads)),
      watch_({.status = std::move(options.status),
              .archive = archive_,
              .boards = boards_,
              .events = events_,
              .on_news = options.on_news,
              .now_ms = io::unix_ms_now,
              .is_local = options.policy.is_local()}),
      on_news_(options.on_news),
      database_(options.database.text()) {}

Website::~Website() { http_.reset(); }

Result<std::unique_ptr<Website>> Website::open(Options options) {
  HttpServer::Options http{.address = options.address,
                           .tls = std::move(options.tls),
                           .proxies = options.trusted_proxies};
  CurrentRules rules = std::move(options.current_rules);
  std::unique_ptr<Website> website(new Website(std::move(options)));
  MUSTER_TRY_STATUS(website->listen(std::move(http), std::move(rules)));
  website->watch_.begin();
  website->downloads_.begin();
  return website;
}

Status Website::listen(HttpServer::Options options, CurrentRules rules) {
  const auto routes =
      std::make_shared<const Routes>(api_routes({.archive = archive_,
                                                 .boards = boards_,
                                                 .events = events_,
                                                 .kept = kept_,
                                                 .accounts = accounts_,
                                                 .downloads = downloads_,
                                                 .now = [this] { return watch_.now(); },
                                                 .silence = [this] { return watch_.silence(); },
                                                 .settled = [this] { return watch_.settled(); },
                                                 .current_rules = std::move(rules)}));
  HttpServer::Handlers handlers{
      .answer = [this, routes](const Request& request) { return reply_to(*routes, request); },
      .refuse =
          [this](int status, const std::string& why, const std::string& id) {
            Reply reply = to_reply({.kind = kind_of(status), .detail = why}, id);
            secure(accounts_.policy(), reply);
            return reply;
          },
      .on_fault = on_news_};
  MUSTER_TRY(http_, HttpServer::open(std::move(options), std::move(handlers)));
  return {};
}

Reply Website::reply_to(const Routes& routes, const Request& received) {
  const AccessPolicy& policy = accounts_.policy();
  const Transport transport = accounts_.transport(received);
  const auto request = admit(received, policy);
  const bool is_api = request && is_of_api(*request);
  const Answer answer = request.and_then([&](const Request& admitted) {
    if (transport == Transport::kOpenNetwork) {
      if (auto moved = send_to_tls(admitted, policy)) return *std::move(moved);
    }
    return is_api ? api_answer(routes, accounts_, admitted)
                  : page_answer(accounts_, downloads_, admitted);
  });
  Reply reply = answer ? *answer : refuse(answer.error(), received);
  if (!answer && policy.is_local() && !request && received.field("accept").starts_with("text/html"))
    reply = refusal_page(reply.status, answer.error().detail);
  ask_each_time(reply);
  if (is_api) keep_from_shared_caches(*request, reply);
  secure(policy, reply);
  // With its own certificate, this header would keep browsers from the plain pages and the
  // warning's exception.
  if (transport == Transport::kTrustedTls)
    reply.fields.emplace_back("Strict-Transport-Security", kOnlyTls);
  if (transport == Transport::kOpenNetwork && session_word(received, /*is_secure=*/false))
    reply.fields.emplace_back("Set-Cookie", session_cookie("", /*is_secure=*/false));
  compress(received, reply);
  return reply;
}

Reply Website::refuse(Problem problem, const Request& request) const {
  if (problem.kind == ProblemKind::kInternal) {
    on_news_("request " + request.id + ": " + problem.detail);
    problem.detail = "An internal error occurred. The website's log has the details.";
  } else if (!database_.empty() && problem.detail.starts_with(database_)) {
    // PostgreSQL's words have its host and port once more. The watch tells the log.
    problem.detail = "The database is unavailable. Try again later.";
  }
  return to_reply(problem, request.id);
}

void Website::say_bye() { events_.end(R"({"retry_ms":3000})"); }

}  // namespace muster::web
