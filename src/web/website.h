#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "io/database/jobs/archive.h"
#include "web/accounts/accounts.h"
#include "web/api/pool_watch.h"
#include "web/api/routes.h"
#include "web/board/shared_board.h"
#include "web/downloads/downloads.h"
#include "web/http/http_server.h"
#include "web/http/kept_replies.h"
#include "web/live/event_log.h"
#include "web/verdicts/current_rules.h"

namespace muster::web {

// The pages of a pool and their API, over HTTP. Reads the database beside the server, and asks the
// server how the pool is, once for all who look. Threads of its own.
class Website {
 public:
  struct Options {
    Address address;
    std::unique_ptr<TlsFiles> tls;  // Null: only in plain text. Else `policy` decides.
    io::DatabaseAddress database;
    std::function<Result<pb::PoolStatus>()> status;  // May block.
    PoolActs acts;
    std::vector<std::string> trusted_proxies;  // Their X-Forwarded-* are believed (client_of()).
    Path downloads;  // The folder of what everybody may have; empty: none.
    std::function<void(const std::string& news)> on_news;
    AccessPolicy policy;
    CurrentRules current_rules{};
  };
  // kUnavailable: the port is in use.
  static Result<std::unique_ptr<Website>> open(Options options);
  ~Website();
  Website(const Website&) = delete;
  Website& operator=(const Website&) = delete;

  [[nodiscard]] int port() const { return http_->port(); }
  // Why the pool's server, or its database, was not heard at the last look; empty: it was.
  [[nodiscard]] std::string silence() const { return watch_.silence(); }
  // Tells the pages that are open that it ends, so that they come again; they hear it before the
  // object has gone.
  void say_bye();

 private:
  explicit Website(Options options);
  Status listen(HttpServer::Options options, CurrentRules rules);
  Reply reply_to(const Routes& routes, const Request& received);
  // What went wrong inside is for the log, under the request's id; and where the database is,
  // nobody else needs to know.
  [[nodiscard]] Reply refuse(Problem problem, const Request& request) const;

  io::Archive archive_;
  Accounts accounts_;
  Boards boards_;
  EventLog events_;
  KeptReplies kept_;
  Downloads downloads_;
  PoolWatch watch_;
  std::function<void(const std::string& news)> on_news_;
  const std::string database_;        // As its errors begin.
  std::unique_ptr<HttpServer> http_;  // Last: it asks all of the above.
};

}  // namespace muster::web
