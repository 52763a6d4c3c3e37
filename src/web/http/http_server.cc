#include "web/http/http_server.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <cerrno>
#include <cstdio>
#include <deque>
#include <map>
#include <random>
#include <thread>
#include <unordered_set>

#include "base/byte_size.h"
#include "base/digest.h"
#include "base/guarded.h"
#include "base/lower_case.h"
#include "base/network.h"
#include "io/listening_socket.h"
#include "web/http/client.h"
#include "web/http/turn.h"

namespace muster::web {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using asio::ip::tcp;
using boost::system::error_code;
using Parser = http::request_parser<http::string_body>;

constexpr unsigned kHttp11 = 11;
constexpr int kBadRequest = 400, kTooLarge = 413, kHeadTooLarge = 431, kFault = 500, kBusy = 503;
constexpr int kUnprocessable = 422;

// So much of what still comes behind the last answer is read, for so long, and dropped.
constexpr size_t kMostDroppedBytes = 4 << 20;
constexpr std::chrono::seconds kLeaveTaking{2};
// So many are told at once that there is no room for them.
constexpr size_t kMostTurnedAway = 64;

// Whether a reply may go on to another one on its connection.
struct Ending {
  bool is_head = false, closes = false;
};

uint64_t length_of(const Reply& reply) {
  if (reply.file) return reply.file->bytes;
  return reply.body ? reply.body->size() : 0;
}

std::string head_of(const Reply& reply, const Ending& ending) {
  const auto status = http::int_to_status(static_cast<unsigned>(reply.status));
  const beast::string_view words = http::obsolete_reason(status);
  std::string head = "HTTP/1.1 " + std::to_string(reply.status) + " ";
  head.append(words.data(), words.size());
  for (const auto& [name, value] : reply.fields) head += "\r\n" + name + ": " + value;
  if (!reply.type.empty()) head += "\r\nContent-Type: " + reply.type;
  const bool is_chunked = reply.write || reply.next;
  const bool has_length =
      !reply.events && !is_chunked && reply.status != 204 && reply.status != 304;
  if (is_chunked) head += "\r\nTransfer-Encoding: chunked";
  if (has_length) head += "\r\nContent-Length: " + std::to_string(length_of(reply));
  if (ending.closes) head += "\r\nConnection: close";
  return head + "\r\n\r\n";
}

Request to_request(Parser& parser, Target target) {
  auto message = parser.release();
  Request request{.method = std::string(message.method_string()), .target = std::move(target)};
  for (const auto& field : message) {
    std::string name(field.name_string());
    for (char& letter : name) letter = lower(letter);
    auto& value = request.fields[name];
    value += (value.empty() ? "" : ", ") + std::string(field.value());
  }
  request.body = std::move(message.body());
  return request;
}

// What an answer counts for while it waits to be read. A small one counts for nothing: there is one
// a connection at most.
size_t large_bytes(const Reply& reply) {
  if (reply.next) return HttpServer::kSourceBytes;
  const size_t bytes = reply.body ? reply.body->size() : 0;
  return bytes > HttpServer::kSmallBytes ? bytes : 0;
}

// Whether nobody knows yet how long it becomes, or it is large.
bool may_be_large(const Reply& reply) { return reply.write || large_bytes(reply) > 0; }

// For who does not know of bodies whose length nobody knows.
void write_whole(Reply& reply) {
  std::string body;
  std::exchange(reply.write, {})([&](const std::string& piece) { body += piece; });
  reply.body = std::make_shared<const std::string>(std::move(body));
}

// All of `piece`, from this byte on. False: the file has become shorter, or cannot be read.
bool read_piece(int file, uint64_t from, std::string& piece) {
  for (size_t done = 0; done < piece.size();) {
    const ssize_t count =
        ::pread(file, piece.data() + done, piece.size() - done, static_cast<off_t>(from + done));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    done += static_cast<size_t>(count);
  }
  return true;
}

// Who has gone without a word acknowledges nothing: TCP alone would try for a quarter of an hour,
// and his stream would count for as long.
void end_unless_acknowledged_within(std::chrono::milliseconds patience, int socket) {
  const auto ms = static_cast<unsigned>(patience.count());
  setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
}

int status_for(const error_code& error) {
  if (error == http::error::body_limit) return kTooLarge;
  if (error == http::error::header_limit || error == http::error::buffer_overflow) {
    return kHeadTooLarge;
  }
  const bool is_gone = error == http::error::end_of_stream || error == http::error::partial_message;
  const bool is_http = error.category() == make_error_code(http::error::end_of_stream).category();
  return is_http && !is_gone ? kBadRequest : 0;  // 0: his time may be over, too.
}

std::string why_refused(int status) {
  if (status == kTooLarge)
    return "The request body is limited to " +
           format_bytes(HttpServer::kMostBodyBytes, ByteUnits::kBinary) + ".";
  if (status == kHeadTooLarge) {
    return "Request headers are limited to " +
           format_bytes(HttpServer::kMostHeadBytes, ByteUnits::kBinary) + ".";
  }
  return "The request is not valid HTTP.";
}

}  // namespace

// All but the workers' calls is on one thread.
class HttpServer::Running {
 public:
  Running(int socket, Options options, Handlers handlers)
      : handlers_(std::move(handlers)),
        tls_(std::move(options.tls)),
        proxies_(std::move(options.proxies)),
        acceptor_(io_),
        workers_(kWorkers) {
    acceptor_.assign(is_v6(socket) ? tcp::v6() : tcp::v4(), socket);
    spawn(accept());
    thread_ = std::thread([this] { io_.run(); });
  }
  ~Running() {
    spawn(leave());
    thread_.join();
    workers_.stop();
    workers_.join();
  }
  Running(const Running&) = delete;
  Running& operator=(const Running&) = delete;

  [[nodiscard]] int port() const { return acceptor_.local_endpoint().port(); }

 private:
  using Plain = beast::tcp_stream;
  // Not beast::ssl_stream, which in Boost 1.74 drops a body of over 16 KiB that follows a head.
  using Secure = asio::ssl::stream<beast::tcp_stream>;

  using Share = Quota::Share;

  // One more, for as long as it is there.
  class Counted {
   public:
    explicit Counted(size_t& all) : all_(all) { ++all_; }
    ~Counted() { --all_; }
    Counted(const Counted&) = delete;
    Counted& operator=(const Counted&) = delete;

   private:
    size_t& all_;
  };

  // A queue that tells its stream of news, until either is gone.
  class Listening {
   public:
    Listening(Running& running, std::shared_ptr<EventQueue> queue)
        : running_(running),
          queue_(std::move(queue)),
          timer_(std::make_shared<Timer>(running.io_)) {
      running_.streams_.insert(queue_.get());
      queue_->on_news([timer = timer_, io = running.io_.get_executor()] {
        asio::post(io, [timer] {
          timer->has_news = true;
          timer->timer.cancel();
        });
      });
    }
    ~Listening() {
      queue_->on_news({});
      queue_->close();
      running_.streams_.erase(queue_.get());
    }
    Listening(const Listening&) = delete;
    Listening& operator=(const Listening&) = delete;

    // Whether there is something new, at last; not within kSignOfLife.
    asio::awaitable<bool> wait() {
      if (!std::exchange(timer_->has_news, false)) {
        timer_->timer.expires_after(kSignOfLife);
        error_code over;
        co_await timer_->timer.async_wait(asio::redirect_error(asio::use_awaitable, over));
        if (!over) co_return false;
        timer_->has_news = false;
      }
      co_return true;
    }
    EventQueue& queue() { return *queue_; }

   private:
    struct Timer {
      explicit Timer(asio::io_context& io) : timer(io) {}
      asio::steady_timer timer;
      bool has_news = false;
    };
    Running& running_;
    const std::shared_ptr<EventQueue> queue_;
    const std::shared_ptr<Timer> timer_;
  };

  // A body on its way from the worker who writes it to `client`, who reads it. What waits between
  // them counts as unsent.
  class Written {
   public:
    Written(Running& running, std::string client)
        : running_(running), client_(std::move(client)), news_(running.io_) {}

    void add(std::string piece) {
      if (is_left_) return;
      const size_t bytes = piece.size();
      pieces_.push_back(
          {std::move(piece), std::make_unique<Share>(running_.unsent_, client_, bytes)});
      news_.cancel();
    }
    void end(bool is_whole) {
      is_over_ = true;
      is_whole_ = is_whole;
      news_.cancel();
    }
    void leave() {
      is_left_ = true;
      pieces_.clear();
    }
    [[nodiscard]] bool is_whole() const { return is_whole_; }

    struct Piece {
      std::string text;
      std::unique_ptr<Share> unsent;
    };
    // Without text: there are no more.
    asio::awaitable<Piece> next() {
      while (pieces_.empty() && !is_over_) {
        news_.expires_at(std::chrono::steady_clock::time_point::max());
        error_code cancelled;
        co_await news_.async_wait(asio::redirect_error(asio::use_awaitable, cancelled));
      }
      if (pieces_.empty()) co_return Piece{};
      Piece next = std::move(pieces_.front());
      pieces_.pop_front();
      co_return next;
    }

   private:
    Running& running_;
    const std::string client_;
    asio::steady_timer news_;
    // One body at most: a worker never waits for a reader. While kUnsentBytes wait in all of these,
    // no other large answer begins.
    std::deque<Piece> pieces_;
    bool is_over_ = false, is_whole_ = false, is_left_ = false;
  };

  static bool is_v6(int socket) {
    sockaddr_storage address{};
    socklen_t bytes = sizeof address;
    return getsockname(socket, reinterpret_cast<sockaddr*>(&address), &bytes) == 0 &&
           address.ss_family == AF_INET6;
  }

  void spawn(asio::awaitable<void> work) {
    asio::co_spawn(io_, std::move(work), [this](const std::exception_ptr& thrown) {
      if (thrown) fault(thrown);
    });
  }

  void fault(const std::exception_ptr& thrown) {
    try {
      std::rethrow_exception(thrown);
    } catch (const std::exception& error) {
      handlers_.on_fault(error.what());
    }
  }

  asio::awaitable<void> accept() {
    while (acceptor_.is_open()) {
      error_code error;
      tcp::socket socket(io_);
      co_await acceptor_.async_accept(socket, asio::redirect_error(asio::use_awaitable, error));
      if (error) {
        co_await pause(std::chrono::milliseconds(100));  // There is no free descriptor.
        continue;
      }
      const auto from = socket.remote_endpoint(error);
      if (error) continue;
      end_unless_acknowledged_within(kPatience, socket.native_handle());
      std::string peer = plain_address(from.address().to_string());
      if (!open_.has_room_for(peer)) {
        // The refusal is in plain text, because a handshake would cost more than an answer.
        if (turned_away_ < kMostTurnedAway) spawn(turn_away(std::move(socket)));
        continue;
      }
      auto place = std::make_unique<Share>(open_, std::move(peer));
      spawn(serve_connection(std::move(socket), std::move(place)));
    }
  }

  asio::awaitable<void> pause(std::chrono::milliseconds time) {
    asio::steady_timer timer(io_, time);
    co_await timer.async_wait(asio::use_awaitable);
  }

  // Nobody comes in any more, streams end, and what is under way is sent.
  asio::awaitable<void> leave() {
    error_code error;
    [[maybe_unused]] const auto closed = acceptor_.close(error);
    for (EventQueue* queue : streams_) queue->close();
    const auto end = std::chrono::steady_clock::now() + kLastWords;
    while (under_way_ > 0 && std::chrono::steady_clock::now() < end) {
      co_await pause(std::chrono::milliseconds(5));
    }
    io_.stop();
  }

  asio::awaitable<void> turn_away(tcp::socket socket) {
    const Counted one(turned_away_);
    Plain stream(std::move(socket));
    const Reply refusal = refused(
        kBusy, "Too many connections are open, in total or from your address. Try again later.");
    co_await write(stream, refusal, {.closes = true});
    co_await take_leave(stream);
  }

  // One port serves both protocols, and the first bytes tell them apart.
  asio::awaitable<void> serve_connection(tcp::socket socket, std::unique_ptr<Share> place) {
    Plain plain(std::move(socket));
    beast::flat_buffer received(kMostHeadBytes);
    plain.expires_after(kPatience);
    error_code error;
    bool is_tls = false;
    if (tls_) {
      is_tls = co_await beast::async_detect_ssl(plain, received,
                                                asio::redirect_error(asio::use_awaitable, error));
    }
    if (error) co_return;
    if (!is_tls) co_return co_await serve(plain, received, *place);
    const auto tls = tls_->context();  // The connection keeps the certificate that it began with.
    Secure stream(std::move(plain), *tls);
    const size_t used =
        co_await stream.async_handshake(asio::ssl::stream_base::server, received.data(),
                                        asio::redirect_error(asio::use_awaitable, error));
    received.consume(used);
    if (!error) co_await serve(stream, received, *place);
  }

  template <typename Stream>
  static Plain& socket_of(Stream& stream) {
    return beast::get_lowest_layer(stream);
  }

  template <typename Stream>
  asio::awaitable<void> serve(Stream& stream, beast::flat_buffer& received, const Share& place) {
    bool goes_on = true;
    while (goes_on) {
      Parser parser;
      parser.header_limit(kMostHeadBytes);
      parser.body_limit(kMostBodyBytes);
      socket_of(stream).expires_after(kPatience);
      const error_code error = co_await read(stream, received, parser);
      if (error && status_for(error) == 0) break;
      const Counted one(under_way_);
      if (error) {
        const int status = status_for(error);
        const Reply refusal = refused(status, why_refused(status));
        co_await write(stream, refusal, {.closes = true});
        break;
      }
      goes_on = co_await reply_to(stream, parser, place.address());
    }
    co_await take_leave(stream);
  }

  // A socket that is closed with something unread takes back what it sent last: so what still comes
  // is read, until he has gone.
  template <typename Stream>
  asio::awaitable<void> take_leave(Stream& stream) {
    Plain& plain = socket_of(stream);
    error_code error;  // He may be gone already.
    [[maybe_unused]] const auto ended = plain.socket().shutdown(tcp::socket::shutdown_send, error);
    plain.expires_after(kLeaveTaking);
    std::array<char, 4096> dropped{};
    for (size_t count = 0; !error && count < kMostDroppedBytes;) {
      const size_t more = co_await plain.async_read_some(
          asio::buffer(dropped), asio::redirect_error(asio::use_awaitable, error));
      count += more;
    }
  }

  template <typename Stream>
  asio::awaitable<error_code> read(Stream& stream, beast::flat_buffer& received, Parser& parser) {
    error_code error;
    co_await http::async_read_header(stream, received, parser,
                                     asio::redirect_error(asio::use_awaitable, error));
    if (error) co_return error;
    if (parser.get()[http::field::expect] == "100-continue") {
      static constexpr std::string_view kGoOn = "HTTP/1.1 100 Continue\r\n\r\n";
      co_await asio::async_write(stream, asio::buffer(kGoOn),
                                 asio::redirect_error(asio::use_awaitable, error));
      if (error) co_return error;
    }
    co_await http::async_read(stream, received, parser,
                              asio::redirect_error(asio::use_awaitable, error));
    co_return error;
  }

  // Whether another request may follow.
  template <typename Stream>
  asio::awaitable<bool> reply_to(Stream& stream, Parser& parser, const std::string& peer) {
    const std::string text(parser.get().target());
    // Who speaks HTTP/1.0 knows that an answer is over when the connection is, whatever he asked.
    const bool takes_pieces = parser.get().version() >= kHttp11;
    Ending ending{.is_head = parser.get().method() == http::verb::head,
                  .closes = !takes_pieces || !parser.keep_alive()};
    Reply reply;
    std::string client = peer;
    if (auto target = parse_target(text)) {
      Request request = to_request(parser, std::move(*target));
      request.peer = peer;
      request.is_over_tls = std::is_same_v<Stream, Secure>;
      error_code gone;
      const auto own_end = socket_of(stream).socket().local_endpoint(gone);
      request.is_from_own_machine = plain_address(own_end.address().to_string()) == peer;
      request.id = next_id();
      client = client_of(request, proxies_).address;
      reply = co_await answer(request, client, takes_pieces);
    } else {
      reply = refused(kBadRequest, target.error().message);
    }
    if (reply.events && streams_.size() >= kMostStreams) {
      reply.events->close();
      reply = refused(kBusy, "Too many event streams are open. Poll the API instead.");
    }
    if (reply.events && !ending.is_head) {
      co_await stream_events(stream, reply);
      co_return false;
    }
    const bool written = co_await write(stream, std::move(reply), ending, client);
    co_return written && !ending.closes;
  }

  asio::awaitable<Reply> answer(const Request& request, const std::string& client,
                                bool takes_pieces) {
    if (waiting_ >= kMostWaiting)
      co_return refused(kBusy, "Too many requests are queued. Try again in a moment.", request.id);
    ++waiting_;
    auto work = [this, &request, takes_pieces]() -> asio::awaitable<Reply> {
      co_return on_worker(request, takes_pieces);
    };
    Reply reply = co_await asio::co_spawn(workers_.get_executor(), work, asio::use_awaitable);
    --waiting_;
    if (may_be_large(reply) && !unsent_.has_room_for(client)) {
      co_return refused(kBusy,
                        "Too many large responses are waiting to be read. Try again in a moment.",
                        request.id);
    }
    co_return reply;
  }

  Reply on_worker(const Request& request, bool takes_pieces) {
    try {
      Reply reply = handlers_.answer(request);
      if (reply.write && !takes_pieces) write_whole(reply);
      if (reply.next && !takes_pieces) return collected(std::move(reply), request.id);
      return reply;
    } catch (const std::exception& error) {
      handlers_.on_fault("request " + request.id + ": " + error.what());
      return refused(kFault, "An internal error occurred. The website's log has the details.",
                     request.id);
    }
  }

  Reply collected(Reply reply, const std::string& id) {
    const auto turn = take_turn(collecting_);
    if (!turn) return refused(kBusy, "Another file is being written. Try again in a moment.", id);
    const auto next = std::exchange(reply.next, {});
    for (std::string body; body.size() <= kMaxCollectedBytes;) {
      std::string piece;
      if (!pull_piece(next, piece))
        return refused(kFault, "The file cannot be read. The website's log has the details.", id);
      if (piece.empty()) {
        reply.body = std::make_shared<const std::string>(std::move(body));
        return reply;
      }
      body += piece;
    }
    return refused(kUnprocessable,
                   "Over HTTP/1.0, a file is limited to " +
                       format_bytes(kMaxCollectedBytes, ByteUnits::kBinary) +
                       ". Use HTTP/1.1, also between a proxy and the website.",
                   id);
  }

  // Runs on a worker. False after an error, which it logs.
  bool pull_piece(const std::function<Result<std::string>()>& next, std::string& piece) {
    auto made = guarded(next);
    if (!made) {
      handlers_.on_fault("a response was interrupted: " + made.error().message);
      return false;
    }
    piece = *std::move(made);
    return true;
  }

  // No worker waits for a slow reader. After an error the last chunk is missing, which the reader
  // notices.
  template <typename Stream>
  asio::awaitable<bool> send_pulled(Stream& stream, const Reply& reply, const std::string& client) {
    std::string piece;
    auto work = [this, &reply, &piece]() -> asio::awaitable<bool> {
      co_return pull_piece(reply.next, piece);
    };
    bool goes_on = true;
    do {
      goes_on = co_await asio::co_spawn(workers_.get_executor(), work, asio::use_awaitable);
      const Share unsent(unsent_, client, piece.size());
      for (size_t sent = 0; goes_on && sent < piece.size(); sent += kPieceBytes) {
        const std::string_view part = std::string_view(piece).substr(sent, kPieceBytes);
        goes_on = co_await send_chunk(stream, part);
      }
    } while (goes_on && !piece.empty());
    if (goes_on) goes_on = co_await send_chunk(stream, "");
    co_return goes_on;
  }

  // Without a client: it is small, and counts for nobody.
  template <typename Stream>
  asio::awaitable<bool> write(Stream& stream, Reply reply, const Ending& ending,
                              std::string_view client = {}) {
    const std::string head = head_of(reply, ending);
    const Share unsent(unsent_, std::string(client), large_bytes(reply));
    // Before the first byte is sent: even that may have to wait for somebody slow.
    const auto written =
        begin_to_write(std::exchange(reply.write, {}), ending, std::string(client));
    std::string_view body;
    if (reply.body && !ending.is_head) body = *reply.body;
    const std::array<asio::const_buffer, 2> begin{asio::buffer(head),
                                                  asio::buffer(body.substr(0, kPieceBytes))};
    bool goes_on = co_await send(stream, begin);
    for (size_t sent = kPieceBytes; goes_on && sent < body.size(); sent += kPieceBytes) {
      goes_on = co_await send(stream, asio::buffer(body.substr(sent, kPieceBytes)));
    }
    if (goes_on && reply.file && !ending.is_head) goes_on = co_await send_file(stream, *reply.file);
    if (goes_on && reply.next && !ending.is_head)
      goes_on = co_await send_pulled(stream, reply, unsent.address());
    if (goes_on && written) goes_on = co_await send_written(stream, *written);
    if (written) written->leave();
    co_return goes_on;
  }

  // The next piece, which is read within kPatience. False: it was not.
  template <typename Stream, typename Buffers>
  asio::awaitable<bool> send(Stream& stream, Buffers piece) {
    socket_of(stream).expires_after(kPatience);
    error_code error;
    co_await asio::async_write(stream, piece, asio::redirect_error(asio::use_awaitable, error));
    co_return !error;
  }

  // Workers read it, since a disk may take its time.
  template <typename Stream>
  asio::awaitable<bool> send_file(Stream& stream, const FilePart& part) {
    std::string piece;
    bool goes_on = true;
    for (uint64_t sent = 0; goes_on && sent < part.bytes; sent += piece.size()) {
      piece.resize(std::min<uint64_t>(kSmallBytes, part.bytes - sent));
      const uint64_t from = part.from + sent;
      auto work = [&part, &piece, from]() -> asio::awaitable<bool> {
        co_return read_piece(part.file.fd, from, piece);
      };
      goes_on = co_await asio::co_spawn(workers_.get_executor(), work, asio::use_awaitable);
      if (goes_on) goes_on = co_await send(stream, asio::buffer(piece));
    }
    co_return goes_on;
  }

  // What it is written from is let go when that is done, however slowly somebody reads, and before
  // he hears the end. Null: there is nothing to write, or nobody wants it.
  std::shared_ptr<Written> begin_to_write(std::function<void(const SendPiece&)> write,
                                          const Ending& ending, std::string client) {
    if (!write || ending.is_head) return nullptr;
    auto body = std::make_shared<Written>(*this, std::move(client));
    asio::post(workers_, [this, body, write = std::move(write)]() mutable {
      const bool is_whole = write_body(write, body);
      write = {};
      asio::post(io_, [body, is_whole] { body->end(is_whole); });
    });
    return body;
  }

  template <typename Stream>
  asio::awaitable<bool> send_written(Stream& stream, Written& body) {
    bool goes_on = true;
    while (goes_on) {
      const auto piece = co_await body.next();
      if (piece.text.empty()) break;
      goes_on = co_await send_chunk(stream, piece.text);
    }
    // Without the last chunk whoever reads knows that something is missing.
    goes_on = goes_on && body.is_whole();
    if (goes_on) goes_on = co_await send_chunk(stream, "");
    co_return goes_on;
  }

  // On a worker. False: it broke.
  bool write_body(const std::function<void(const SendPiece&)>& write,
                  const std::shared_ptr<Written>& body) {
    try {
      write([&](std::string piece) {
        asio::post(io_,
                   [body, piece = std::move(piece)]() mutable { body->add(std::move(piece)); });
      });
      return true;
    } catch (const std::exception& error) {
      handlers_.on_fault(std::string("a response was interrupted: ") + error.what());
      return false;
    }
  }

  template <typename Stream>
  asio::awaitable<bool> send_chunk(Stream& stream, std::string_view text) {
    std::array<char, 20> size{};
    const int digits = std::snprintf(size.data(), size.size(), "%zx\r\n", text.size());
    const std::array<asio::const_buffer, 3> chunk{
        asio::buffer(size.data(), static_cast<size_t>(digits)), asio::buffer(text),
        asio::buffer("\r\n", 2)};
    co_return co_await send(stream, chunk);
  }

  template <typename Stream>
  asio::awaitable<void> stream_events(Stream& stream, const Reply& reply) {
    Listening listening(*this, reply.events);
    if (!co_await write(stream, reply, {.closes = true})) co_return;
    // Who reads events says nothing: what comes is his end.
    socket_of(stream).socket().async_wait(tcp::socket::wait_read,
                                          [queue = reply.events](error_code) { queue->close(); });
    std::string text;
    while (true) {
      const bool has_news = co_await listening.wait();
      auto taken = listening.queue().take();
      if (!has_news && taken.text.empty()) taken.text = "event: alive\ndata: {}\n\n";
      text = std::move(taken.text);
      const bool is_read = co_await send(stream, asio::buffer(text));
      if (!is_read || taken.is_over) break;
    }
    socket_of(stream).close();
  }

  Reply refused(int status, const std::string& why, const std::string& id) {
    return handlers_.refuse(status, why, id);
  }
  Reply refused(int status, const std::string& why) { return refused(status, why, next_id()); }

  // So that a person can be told which line of the log is about him; no secret.
  std::string next_id() {
    uint64_t bits = ids_();
    return to_hex(std::string_view(reinterpret_cast<const char*>(&bits), sizeof bits));
  }

  const Handlers handlers_;
  const std::unique_ptr<TlsFiles> tls_;
  const std::vector<std::string> proxies_;
  // Before `io_`, since shares may end with that.
  Quota open_{kConnections, proxies_}, unsent_{kUnsentBytes, proxies_};
  const std::shared_ptr<std::atomic_flag> collecting_ = std::make_shared<std::atomic_flag>();
  std::mt19937_64 ids_{std::random_device()()};
  size_t waiting_ = 0, under_way_ = 0, turned_away_ = 0;
  std::unordered_set<EventQueue*> streams_;
  asio::io_context io_{1};
  tcp::acceptor acceptor_;
  asio::thread_pool workers_;
  std::thread thread_;
};

HttpServer::HttpServer(std::unique_ptr<Running> running) : running_(std::move(running)) {}
HttpServer::~HttpServer() = default;

Result<std::unique_ptr<HttpServer>> HttpServer::open(Options options, Handlers handlers) {
  MUSTER_TRY(const int socket, io::open_listening_socket(options.address, "--listen"));
  return std::unique_ptr<HttpServer>(
      new HttpServer(std::make_unique<Running>(socket, std::move(options), std::move(handlers))));
}

int HttpServer::port() const { return running_->port(); }

}  // namespace muster::web
