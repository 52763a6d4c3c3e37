#include "engine/program/serve.h"

#include <ATen/Parallel.h>
#include <poll.h>

#include <chrono>
#include <optional>

#include "base/frame.h"
#include "base/printable.h"
#include "engine/cores/core_share.h"
#include "engine/program/load_scorer.h"
#include "engine/program/numeric_class.h"

namespace muster::engine {
namespace {

constexpr size_t kMostWords = 2000;  // Bytes of a message: it may quote a file.
constexpr auto kProgressEvery = std::chrono::milliseconds(200);

Json error_message(const char* what, int64_t id, const Error& error) {
  return Json{{"type", what},
              {"id", id},
              {"code", std::string(to_string(error.code))},
              {"message", printable(error.message, kMostWords)}};
}

Result<std::vector<ScoreRequest>> requests_in(const Json& message) {
  std::vector<ScoreRequest> requests;
  for (const Json& pair : get_or_null(message, "requests")) {
    const bool two =
        pair.is_array() && pair.size() == 2 && pair[0].is_string() && pair[1].is_string();
    if (!two) return fail(Code::kDataLoss, "a request must be [context, continuation]");
    requests.push_back({pair[0].get<std::string>(), pair[1].get<std::string>()});
  }
  return requests;
}

class Session {
 public:
  explicit Session(int fd) : fd_(fd) {}

  Status answer(const Json& message) {
    MUSTER_TRY(const auto type, get_string(message, "type"));
    MUSTER_TRY(const auto id, get_int(message, "id"));
    if (type == "load") return load(id, message);
    if (type == "score") return score(id, message);
    return fail(Code::kDataLoss, "unknown message '" + type + "'");
  }

 private:
  Status load(int64_t id, const Json& message) {
    MUSTER_TRY(const auto model, get_string(message, "model"));
    MUSTER_TRY(const auto threads, get_int(message, "threads"));
    const auto device = to_device(get_string(message, "device").value_or("auto"));
    if (!device) return fail(Code::kDataLoss, "a device is auto, cpu or cuda");
    share_.emplace(static_cast<int>(threads));
    scorer_.reset();  // Before the next one is loaded: two may not fit.
    auto loaded = load_scorer(model, *device);
    if (!loaded) return write_frame(fd_, error_message("failed", id, loaded.error()));
    scorer_ = std::move(loaded->scorer);
    at::set_num_threads(share_->begin());
    digest_ = scorer_->digest().hex();
    share_->end();
    const bool on_cpu = scorer_->decoder().is_on_cpu();
    return write_frame(fd_, Json{{"type", "ready"},
                                 {"id", id},
                                 {"device", on_cpu ? "cpu" : "cuda"},
                                 {"numeric_class", numeric_class(on_cpu)},
                                 {"parameters", scorer_->decoder().spec().parameters()},
                                 {"note", loaded->note}});
  }

  Status score(int64_t id, const Json& message) {
    MUSTER_TRY(const auto requests, requests_in(message));
    if (!scorer_) return fail(Code::kDataLoss, "score before load");
    at::set_num_threads(share_->begin());
    auto scores = scorer_->score(requests, [this, id] { report_progress(id); });
    share_->end();
    if (!scores) return write_frame(fd_, error_message("failed", id, scores.error()));
    Json results = Json::array();
    for (const Score& s : *scores) {
      results.push_back(Json::array({s.loglikelihood, s.is_greedy, s.tokens, s.margin}));
    }
    return write_frame(fd_, Json{{"type", "scores"},
                                 {"id", id},
                                 {"model_digest", digest_},
                                 {"results", std::move(results)}});
  }

  void report_progress(int64_t id) {
    const auto now = std::chrono::steady_clock::now();
    if (now - reported_ < kProgressEvery) return;
    reported_ = now;
    // A worker that is gone is noticed at the next read.
    (void)write_frame(fd_, Json{{"type", "progress"}, {"id", id}});
  }

  int fd_;
  std::optional<CoreShare> share_;
  std::optional<Scorer> scorer_;
  std::string digest_;  // The scorer's, in hex.
  std::chrono::steady_clock::time_point reported_{};
};

bool is_hung_up(int fd) {
  pollfd line{fd, 0, 0};
  return ::poll(&line, 1, 0) == 1 && (line.revents & POLLHUP) != 0;
}

}  // namespace

Status serve(int fd) {
  Session session(fd);
  while (true) {
    MUSTER_TRY(const auto message, read_frame(fd));
    // What a worker asked for before it died would keep a machine busy that is somebody's again.
    if (!message || is_hung_up(fd)) return {};
    MUSTER_TRY_STATUS(session.answer(*message));
  }
}

}  // namespace muster::engine
