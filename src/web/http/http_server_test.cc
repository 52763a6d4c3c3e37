#include "web/http/http_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <condition_variable>
#include <future>
#include <mutex>
#include <stdexcept>
#include <thread>

#include "web/http/visitor_for_test.h"

namespace muster::web {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

Reply text(std::string body) {
  return {.type = "text/plain", .body = std::make_shared<const std::string>(std::move(body))};
}

// More than is sent at once, and no two places of it alike.
const std::string& many_lines() {
  static const std::string lines = [] {
    std::string text;
    for (int line = 0; text.size() < 2 * HttpServer::kPieceBytes; ++line) {
      text += std::to_string(line) + "\n";
    }
    return text;
  }();
  return lines;
}

// All but the first three bytes of them, in a file.
Reply lines_of_file() {
  Descriptor file(::memfd_create("lines", 0));
  const std::string& text = many_lines();
  EXPECT_EQ(::write(file.fd, text.data(), text.size()), static_cast<ssize_t>(text.size()));
  return {.file = std::make_shared<const FilePart>(FilePart{std::move(file), 3, text.size() - 3})};
}

class HttpServerTest : public testing::Test {
 protected:
  HttpServerTest() { EXPECT_TRUE(open("127.0.0.1")); }

  bool open(const std::string& host, std::vector<std::string> proxies = {}) {
    auto opened = HttpServer::open(
        {.address = {host, 0}, .proxies = std::move(proxies)},
        {.answer = [this](const Request& request) { return answer(request); },
         .refuse =
             [](int status, const std::string& why, const std::string& id) {
               Reply reply = text(why + " " + std::to_string(id.size()));
               reply.status = status;
               return reply;
             },
         .on_fault = [this](const std::string& news) { faults_.push_back(news); }});
    if (opened) server_ = std::move(*opened);
    return opened.has_value();
  }

  Reply answer(const Request& request) {
    if (request.target.segments.empty()) return text("start");
    const std::string& what = request.target.segments.front();
    if (what == "body") return text(request.method + " " + request.body);
    if (what == "field") return text(std::string(request.field("x-muster-csrf")));
    if (what == "peer") return text(request.peer);
    if (what == "throw") throw std::runtime_error("it broke");
    if (what == "wait") released_.get_future().wait();
    if (what == "large") {
      static const Reply large = text(std::string(HttpServer::kUnsentBytes.in_all / 2, 'x'));
      return large;
    }
    if (what == "lines") return text(many_lines());
    if (what == "file") return lines_of_file();
    if (what == "written" || what == "breaks") return written(what == "breaks");
    if (what == "much") return {.type = "text/plain", .write = write_much()};
    if (what == "pulled" || what == "torn") return pulled(2, "piece", what == "torn");
    if (what == "endless") return pulled(SIZE_MAX, std::string(1 << 20, 'x'), false);
    if (what == "events") return {.type = "text/event-stream", .events = events_};
    return text("else");
  }

  // Its second piece is written when somebody has read the first.
  Reply written(bool breaks) {
    const auto write = [this, breaks](const SendPiece& send) {
      send("one, ");
      released_.get_future().wait();
      if (breaks) throw std::runtime_error("it broke");
      send("two");
    };
    return {.type = "text/plain", .write = write};
  }

  static Reply pulled(size_t count, std::string piece, bool breaks) {
    return {.next = [count, text = std::move(piece), breaks]() mutable -> Result<std::string> {
      if (count-- > 0) return text;
      if (breaks) return fail(Code::kDisk, "it broke");
      return std::string();
    }};
  }

  // More than the system takes of it while nobody reads.
  std::function<void(const SendPiece&)> write_much() {
    const auto source = std::make_shared<const std::string>(1 << 20, 'x');
    source_ = source;
    return [source](const SendPiece& send) {
      for (int piece = 0; piece < 32; ++piece) send(*source);
    };
  }

  std::string ask(const std::string& request) const {
    Visitor visitor(server_->port());
    visitor.say(request);
    visitor.say_no_more();
    return visitor.hear();
  }

  // How half of all that may wait to be read begins, or what he hears instead.
  static std::string begin_of_large(const Visitor& reader, const std::string& address = "") {
    reader.say("GET /large HTTP/1.1\r\nX-Forwarded-For: " + address + "\r\n\r\n");
    return reader.hear("\r\n\r\n");
  }

  std::promise<void> released_;
  std::weak_ptr<const std::string> source_;
  std::vector<std::string> faults_;
  std::shared_ptr<EventQueue> events_ = std::make_shared<EventQueue>();
  std::unique_ptr<HttpServer> server_;
};

TEST_F(HttpServerTest, AnswersOneAfterTheOtherOnAConnection) {
  Visitor visitor(server_->port());
  visitor.say(
      "GET / HTTP/1.1\r\nHost: x\r\n\r\nPOST /body HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc");
  EXPECT_THAT(visitor.hear("POST abc"),
              AllOf(StartsWith("HTTP/1.1 200 OK\r\n"), HasSubstr("\r\n\r\nstartHTTP/1.1 200"),
                    HasSubstr("Content-Length: 8\r\n\r\nPOST abc")));
}

TEST_F(HttpServerTest, HeadHasNoBodyButItsLength) {
  EXPECT_THAT(ask("HEAD / HTTP/1.1\r\n\r\n"), EndsWith("Content-Length: 5\r\n\r\n"));
}

TEST_F(HttpServerTest, WhatIsWrittenIsSentMeanwhile) {
  const Visitor reader(server_->port());
  reader.say("GET /written HTTP/1.1\r\n\r\nGET / HTTP/1.1\r\n\r\n");
  EXPECT_THAT(reader.hear("one, \r\n"),
              EndsWith("Transfer-Encoding: chunked\r\n\r\n5\r\none, \r\n"));
  released_.set_value();
  EXPECT_THAT(reader.hear("start"), StartsWith("3\r\ntwo\r\n0\r\n\r\nHTTP/1.1 200 OK"));
}

TEST_F(HttpServerTest, WhatItIsWrittenFromIsNotKeptForWhoIsSlow) {
  const Visitor slow(server_->port());
  slow.say("GET /much HTTP/1.1\r\nConnection: close\r\n\r\n");
  EXPECT_NE(slow.hear("\r\n\r\n"), "");
  while (!source_.expired()) std::this_thread::yield();
  EXPECT_THAT(slow.hear(), EndsWith("x\r\n0\r\n\r\n"));
}

TEST_F(HttpServerTest, WhatBreaksWhileItIsWrittenIsCutOff) {
  released_.set_value();
  EXPECT_THAT(ask("GET /breaks HTTP/1.1\r\n\r\n"), EndsWith("5\r\none, \r\n"));
  EXPECT_THAT(faults_, testing::ElementsAre(HasSubstr("it broke")));
}

TEST_F(HttpServerTest, AStreamThatBreaksNeverLooksComplete) {
  EXPECT_THAT(ask("GET /pulled HTTP/1.1\r\n\r\n"), EndsWith("5\r\npiece\r\n0\r\n\r\n"));
  EXPECT_THAT(ask("GET /pulled HTTP/1.0\r\n\r\n"),
              EndsWith("Content-Length: 10\r\nConnection: close\r\n\r\npiecepiece"));
  EXPECT_THAT(ask("GET /torn HTTP/1.1\r\n\r\n"), EndsWith("5\r\npiece\r\n"));
  EXPECT_THAT(faults_, testing::ElementsAre(HasSubstr("it broke")));
  EXPECT_THAT(ask("GET /torn HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 500"));
  EXPECT_THAT(ask("GET /endless HTTP/1.0\r\n\r\n"), HasSubstr("limited to 48"));
}

TEST_F(HttpServerTest, SlowReadersOfStreamsHoldNoWorker) {
  std::vector<std::unique_ptr<Visitor>> slow;
  while (slow.size() <= HttpServer::kWorkers) {
    slow.push_back(std::make_unique<Visitor>(server_->port()));
    slow.back()->say("GET /endless HTTP/1.1\r\n\r\n");
    EXPECT_THAT(slow.back()->hear("xxx"), StartsWith("HTTP/1.1 200"));
  }
  EXPECT_THAT(ask("GET / HTTP/1.1\r\n\r\n"), EndsWith("start"));
}

TEST_F(HttpServerTest, WhoTakesNoPiecesGetsTheWhole) {
  released_.set_value();
  EXPECT_THAT(ask("GET /written HTTP/1.0\r\n\r\n"),
              EndsWith("Content-Length: 8\r\nConnection: close\r\n\r\none, two"));
  EXPECT_THAT(ask("HEAD /written HTTP/1.1\r\n\r\n"), EndsWith("chunked\r\n\r\n"));
}

// He would wait for the end of the connection.
TEST_F(HttpServerTest, WhoSpeaksHttp10IsNotKeptWaiting) {
  const Visitor old(server_->port());
  old.say("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  EXPECT_THAT(old.hear(), EndsWith("Connection: close\r\n\r\nstart"));
}

TEST_F(HttpServerTest, EndsWhileSomebodyIsSlow) {
  const Visitor slow(server_->port());
  slow.say("GET /much HTTP/1.1\r\n\r\n");
  EXPECT_NE(slow.hear("\r\n\r\n"), "");
  server_.reset();
  EXPECT_THAT(slow.hear(), Not(EndsWith("\r\n0\r\n\r\n"))) << "it is cut off, and he sees that";
  EXPECT_TRUE(source_.expired());
}

TEST_F(HttpServerTest, FieldsAreFoundInLowerCase) {
  EXPECT_THAT(ask("GET /field HTTP/1.1\r\nX-Muster-CSRF: abc\r\n\r\n"), EndsWith("\r\n\r\nabc"));
}

TEST_F(HttpServerTest, RefusesWhatIsNoRequest) {
  EXPECT_THAT(ask("nonsense\r\n\r\n"), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(ask("GET /%zz HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(
      ask("GET / HTTP/1.1\r\nA: " + std::string(HttpServer::kMostHeadBytes, 'x') + "\r\n\r\n"),
      StartsWith("HTTP/1.1 431"));
  EXPECT_THAT(ask("POST /body HTTP/1.1\r\nContent-Length: 65537\r\n\r\n"),
              StartsWith("HTTP/1.1 413"));
  EXPECT_THAT(ask("POST /body HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nfffff0000\r\n"),
              StartsWith("HTTP/1.1 413"));
  EXPECT_EQ(ask("GET / HT"), "");  // Its maker has gone.
}

TEST_F(HttpServerTest, WaitsForALargeBodyOnlyIfItTakesIt) {
  Visitor visitor(server_->port());
  visitor.say("POST /body HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
  EXPECT_THAT(visitor.hear("Continue\r\n\r\n"), StartsWith("HTTP/1.1 100"));
  visitor.say("ok");
  EXPECT_THAT(visitor.hear("POST ok"), EndsWith("POST ok"));
}

// A socket that is closed over what it has not read takes its answer back.
TEST_F(HttpServerTest, WhoSendsTooMuchIsToldSo) {
  const size_t bytes = 16 * HttpServer::kMostBodyBytes;
  EXPECT_THAT(
      ask("POST /body HTTP/1.1\r\nContent-Length: " + std::to_string(bytes) + "\r\n\r\n" +
          std::string(bytes, 'x')),
      AllOf(StartsWith("HTTP/1.1 413"), EndsWith("The request body is limited to 64 KiB. 16")));
}

TEST_F(HttpServerTest, WhatIsSentInPiecesArrivesWhole) {
  const auto body = [](const std::string& said) { return said.substr(said.find("\r\n\r\n") + 4); };
  EXPECT_TRUE(body(ask("GET /lines HTTP/1.1\r\n\r\n")) == many_lines());
  const std::string of_file = ask("GET /file HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(body(of_file) == many_lines().substr(3));
  const std::string length = "Content-Length: " + std::to_string(many_lines().size() - 3);
  EXPECT_THAT(of_file.substr(0, 200), HasSubstr(length));
  EXPECT_THAT(ask("HEAD /file HTTP/1.1\r\n\r\n"), EndsWith(length + "\r\n\r\n"));
}

TEST_F(HttpServerTest, AFaultIsToldInTheLogAlone) {
  const std::string said = ask("GET /throw HTTP/1.1\r\n\r\n");
  EXPECT_THAT(said, AllOf(StartsWith("HTTP/1.1 500"), Not(HasSubstr("it broke"))));
  server_.reset();
  EXPECT_THAT(faults_, testing::ElementsAre(HasSubstr("it broke")));
}

TEST_F(HttpServerTest, OneThatWaitsHoldsNobodyUp) {
  Visitor waits(server_->port());
  waits.say("GET /wait HTTP/1.1\r\n\r\n");
  EXPECT_THAT(ask("GET / HTTP/1.1\r\n\r\n"), EndsWith("start"));
  released_.set_value();
  EXPECT_THAT(waits.hear("else"), EndsWith("else"));
}

TEST_F(HttpServerTest, SendsEventsUntilTheyEnd) {
  Visitor reader(server_->port());
  reader.say("GET /events HTTP/1.1\r\n\r\n");
  events_->push("data: 1\n\n");
  EXPECT_THAT(reader.hear("data: 1\n\n"), HasSubstr("Connection: close\r\n\r\ndata: 1\n\n"));
  events_->push("data: 2\n\n");
  EXPECT_EQ(reader.hear("data: 2\n\n"), "data: 2\n\n");
  events_->push("data: 3\n\n");
  events_->close();
  EXPECT_EQ(reader.hear(), "data: 3\n\n");
}

TEST_F(HttpServerTest, AStreamWithoutEventsSaysThatItIsAlive) {
  Visitor reader(server_->port());
  reader.say("GET /events HTTP/1.1\r\n\r\n");
  EXPECT_THAT(reader.hear("data: {}\n\n"), HasSubstr("event: alive\n"));
}

TEST_F(HttpServerTest, WhoLeavesIsToldNothingMore) {
  {
    Visitor reader(server_->port());
    reader.say("GET /events HTTP/1.1\r\n\r\n");
    EXPECT_NE(reader.hear("\r\n\r\n"), "");
  }
  while (events_->push("data: 1\n\n")) std::this_thread::yield();
}

TEST_F(HttpServerTest, WhoDoesNotReadIsCutOff) {
  EventQueue queue;
  size_t taken = 0;
  while (queue.push("data: x\n\n")) ++taken;
  EXPECT_EQ(taken, EventQueue::kMostEvents);
  EventQueue large;
  EXPECT_FALSE(large.push(std::string(EventQueue::kMostBytes + 1, 'x')));
}

TEST_F(HttpServerTest, WhatWaitsToBeReadHasABound) {
  {
    const Visitor silent(server_->port());
    EXPECT_THAT(begin_of_large(silent), StartsWith("HTTP/1.1 200"));
    EXPECT_THAT(begin_of_large(Visitor(server_->port())), StartsWith("HTTP/1.1 503"));
    EXPECT_THAT(ask("GET / HTTP/1.1\r\n\r\n"), EndsWith("start")) << "small ones are sent";
  }
  while (!begin_of_large(Visitor(server_->port())).starts_with("HTTP/1.1 200")) {
    std::this_thread::yield();
  }
}

TEST_F(HttpServerTest, WhoDoesNotReadLeavesOthersTheirLargeAnswers) {
  ASSERT_TRUE(open("127.0.0.1", {"127.0.0.0/8"}));
  const Visitor slow(server_->port()), other(server_->port());
  EXPECT_THAT(begin_of_large(slow, "192.0.2.7"), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(begin_of_large(Visitor(server_->port()), "192.0.2.7"), StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(begin_of_large(other, "192.0.2.8"), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(begin_of_large(Visitor(server_->port()), "192.0.2.9"), StartsWith("HTTP/1.1 503"))
      << "nobody has more than there is";
}

TEST_F(HttpServerTest, WhatIsWrittenMeanwhileWaitsToBeReadToo) {
  const Visitor slow(server_->port());
  slow.say("GET /much HTTP/1.1\r\n\r\n");
  EXPECT_NE(slow.hear("\r\n\r\n"), "");
  while (!source_.expired()) std::this_thread::yield();
  EXPECT_THAT(begin_of_large(Visitor(server_->port())), StartsWith("HTTP/1.1 503"));
}

TEST_F(HttpServerTest, AnAddressHasSoManyConnections) {
  std::vector<std::unique_ptr<Visitor>> silent;
  for (size_t count = 0; count < HttpServer::kConnections.of_a_network; ++count) {
    silent.push_back(std::make_unique<Visitor>(server_->port()));
    silent.back()->say("GET / HTTP/1.1\r\n\r\n");
    EXPECT_NE(silent.back()->hear("start"), "");
  }
  EXPECT_THAT(ask("GET / HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 503"));
  silent.pop_back();
  while (!ask("GET / HTTP/1.1\r\n\r\n").ends_with("start")) std::this_thread::yield();
}

TEST_F(HttpServerTest, AnAddressOfIPv4IsOneOnASocketOfIPv6) {
  if (!open("::")) GTEST_SKIP() << "this machine has no IPv6";
  EXPECT_THAT(ask("GET /peer HTTP/1.1\r\n\r\n"), EndsWith("\r\n\r\n127.0.0.1"));
}

TEST_F(HttpServerTest, EndsWhileSomebodyReads) {
  Visitor reader(server_->port());
  reader.say("GET /events HTTP/1.1\r\n\r\n");
  EXPECT_NE(reader.hear("\r\n\r\n"), "");
  server_.reset();
  EXPECT_EQ(reader.hear(), "");
  EXPECT_FALSE(events_->push("data: 1\n\n"));
}

TEST_F(HttpServerTest, WhatWasToldLastIsHeardBeforeItEnds) {
  Visitor reader(server_->port());
  reader.say("GET /events HTTP/1.1\r\n\r\n");
  EXPECT_NE(reader.hear("\r\n\r\n"), "");
  events_->push("event: bye\n\n");
  server_.reset();
  EXPECT_EQ(reader.hear(), "event: bye\n\n");
}

}  // namespace
}  // namespace muster::web
