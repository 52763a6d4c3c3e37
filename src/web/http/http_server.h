#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "web/http/quota.h"
#include "web/http/reply.h"
#include "web/http/request.h"
#include "web/http/tls_files.h"

namespace muster::web {

// Answers HTTP/1.1 for people's browsers and programs. What is not well-formed, too large or too
// slow never gets to `answer`, and costs no more than its connection, of which there are
// kConnections: a request is whole within kPatience of the answer before, however it dribbles,
// who does not read kPieceBytes of an answer within as long (or a piece, of one that is written
// meanwhile) gets no more of it, and who does not acknowledge anything within as long has gone.
//
// One thread reads and writes; `answer` is called on kWorkers others, and may block them: where
// kMostWaiting requests wait already, the next is told to come again (503). So is who asks for an
// answer of more than kSmallBytes while kUnsentBytes of such ones wait for their readers, his
// network's (client_of()) or all; smaller ones, as pages are, everybody gets. When the object goes,
// what is under way is sent, for kLastWords at most.
class HttpServer {
 public:
  // A body is read before anybody looks who sends it: 64 MiB at most over all connections. The
  // largest that is of use is an order of 64 tasks, half as large.
  static constexpr size_t kMostHeadBytes = 16 << 10, kMostBodyBytes = 64 << 10, kMostStreams = 600;
  static constexpr size_t kWorkers = 4, kMostWaiting = 256, kSmallBytes = 64 << 10;
  static constexpr Quota::Bounds kConnections{.in_all = 1024, .of_a_network = 128};
  static constexpr Quota::Bounds kUnsentBytes{.in_all = 64 << 20, .of_a_network = 16 << 20};
  static constexpr std::chrono::seconds kPatience{30}, kLastWords{1};
  static constexpr size_t kPieceBytes = 1 << 20;
  // The source of a Reply::next counts as this many unsent bytes, beside its current piece.
  static constexpr size_t kSourceBytes = 2 << 20;
  // HTTP/1.0 cannot show that a stream broke, so such a body is collected first, one at a time.
  static constexpr size_t kMaxCollectedBytes = 48 << 20;
  // On a stream without events "alive" is one: who hears nothing knows that the line is cut.
  static constexpr std::chrono::seconds kSignOfLife{5};

  // What it throws is a 500, whose reason is told to `on_fault` alone.
  using Answer = std::function<Reply(const Request&)>;
  // What is wrong with a request that `answer` does not get, as a reply.
  using Refuse = std::function<Reply(int status, const std::string& why, const std::string& id)>;
  struct Handlers {
    Answer answer;
    Refuse refuse;
    std::function<void(const std::string& news)> on_fault;
  };

  struct Options {
    Address address;                        // Port 0: any that is free.
    std::unique_ptr<TlsFiles> tls;          // Null: only in plain text. Else both.
    std::vector<std::string> proxies = {};  // client_of() believes them, Quota spares them.
  };
  // kUnavailable when the port is in use.
  static Result<std::unique_ptr<HttpServer>> open(Options options, Handlers handlers);
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  [[nodiscard]] int port() const;

 private:
  class Running;
  explicit HttpServer(std::unique_ptr<Running> running);

  std::unique_ptr<Running> running_;
};

}  // namespace muster::web
