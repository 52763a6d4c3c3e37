#include "engine/program/serve.h"

#include <ATen/Parallel.h>
#include <poll.h>

#include <chrono>
#include <deque>
#include <optional>

#include "base/frame.h"
#include "base/printable.h"
#include "base/transformers_engine.h"
#include "engine/cores/core_share.h"
#include "engine/program/load_scorer.h"
#include "engine/program/model_info.h"
#include "engine/program/numeric_class.h"

namespace muster::engine {
namespace {

constexpr size_t kMostWords = 2000;  // Bytes of a message: it may quote a file.
constexpr auto kProgressEvery = std::chrono::milliseconds(200);

Json failure_message(int64_t id, const Error& error) {
  return Json{{"type", "failed"},
              {"id", id},
              {"code", std::string(to_string(error.code))},
              {"message", printable(error.message, kMostWords)}};
}

Result<std::vector<ScoreRequest>> requests_in(const Json& item) {
  std::vector<ScoreRequest> requests;
  for (const Json& pair : get_or_null(item, "requests")) {
    const bool two =
        pair.is_array() && pair.size() == 2 && pair[0].is_string() && pair[1].is_string();
    if (!two)
      return fail(Code::kUnsupported, "the native engine serves only loglikelihood requests");
    requests.push_back({pair[0].get<std::string>(), pair[1].get<std::string>()});
  }
  return requests;
}

// Refuses what only the transformers engine can load, so that no option is silently ignored.
Status check_load(const Json& message) {
  if (get_string(message, "device") == "cuda") {
    return fail(Code::kFailed, std::string("--device cuda needs the transformers engine; ") +
                                   kInstallTransformersEngine);
  }
  for (const char* option : {"tokenizer", "peft", "subfolder", "gguf_file", "max_length",
                             "add_bos_token", "prefix_token_id"}) {
    if (!message.contains(option)) continue;
    return fail(Code::kUnsupported, std::string("the native engine has no option ") + option);
  }
  return {};
}

class Session {
 public:
  explicit Session(int fd) : fd_(fd) {}

  Status take(const Json& message) {
    MUSTER_TRY(const auto type, get_string(message, "type"));
    if (type == "load") return load(message);
    if (type == "score") return enqueue(message);
    if (type != "withdraw") return fail(Code::kDataLoss, "unknown message '" + type + "'");
    for (const Json& id : get_or_null(message, "ids")) {
      std::erase_if(queue_, [&](const Item& item) { return id == item.id; });
    }
    if (share_ && queue_.empty()) share_->end();
    return {};
  }

  [[nodiscard]] bool has_work() const { return !queue_.empty(); }

  // Scores the next items, one per thread, and answers each.
  Status score_batch() {
    const int threads = share_->begin();
    at::set_num_threads(threads);
    std::vector<Item> batch;
    for (; !queue_.empty() && static_cast<int>(batch.size()) < threads; queue_.pop_front()) {
      batch.push_back(std::move(queue_.front()));
    }
    Status sent = score(batch);
    if (queue_.empty()) share_->end();
    return sent;
  }

 private:
  struct Item {
    int64_t id = 0;
    std::vector<ScoreRequest> requests;
  };

  Status load(const Json& message) {
    MUSTER_TRY(const auto id, get_int(message, "id"));
    MUSTER_TRY(const auto model, get_string(message, "model"));
    MUSTER_TRY(const auto threads, get_int(message, "threads"));
    share_.emplace(static_cast<int>(threads));
    queue_.clear();
    scorer_.reset();  // Before the next one is loaded: two may not fit.
    auto loaded = check_load(message).and_then([&] { return load_scorer(model); });
    if (!loaded) return write_frame(fd_, failure_message(id, loaded.error()));
    scorer_ = std::move(loaded->scorer);
    at::set_num_threads(share_->begin());
    digest_ = scorer_->digest().hex();
    const double tolerance = scorer_->tolerance(get_string(message, "dtype").value_or("float32"));
    share_->end();
    const DecoderSpec& spec = scorer_->decoder().spec();
    return write_frame(fd_, Json{{"type", "ready"},
                                 {"id", id},
                                 {"engine", "native"},
                                 {"device", "cpu"},
                                 {"dtype", "float32"},
                                 {"numeric_class", numeric_class()},
                                 {"kinds", Json::array({"loglikelihood"})},
                                 {"parameters", spec.parameters()},
                                 {"memory_bytes", memory_bytes(spec)},
                                 {"tolerance", tolerance},
                                 {"note", loaded->note}});
  }

  Status enqueue(const Json& message) {
    if (!scorer_) return fail(Code::kDataLoss, "score before load");
    for (const Json& item : get_or_null(message, "items")) {
      MUSTER_TRY(const auto id, get_int(item, "id"));
      auto requests = requests_in(item);
      if (requests) {
        queue_.push_back({id, *std::move(requests)});
      } else {
        MUSTER_TRY_STATUS(write_frame(fd_, failure_message(id, requests.error())));
      }
    }
    return {};
  }

  // If the batch fails, its items are scored one by one to find out which is at fault.
  Status score(std::span<const Item> batch) {
    std::vector<ScoreRequest> requests;
    for (const Item& item : batch) {
      requests.insert(requests.end(), item.requests.begin(), item.requests.end());
    }
    const auto scores = scorer_->score(requests, [&] { report_progress(batch.front().id); });
    if (!scores && batch.size() == 1) {
      return write_frame(fd_, failure_message(batch.front().id, scores.error()));
    }
    size_t next = 0;
    for (const Item& item : batch) {
      MUSTER_TRY_STATUS(
          scores ? answer(item.id, std::span(*scores).subspan(next, item.requests.size()))
                 : score({&item, 1}));
      next += item.requests.size();
    }
    return {};
  }

  Status answer(int64_t id, std::span<const Score> scores) const {
    Json results = Json::array();
    for (const Score& s : scores) {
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
  std::deque<Item> queue_;
  std::chrono::steady_clock::time_point reported_{};
};

// The poll events of the socket at this moment.
int events_of(int fd) {
  pollfd line{fd, POLLIN, 0};
  return ::poll(&line, 1, 0) == 1 ? line.revents : 0;
}

}  // namespace

Status serve(int fd) {
  Session session(fd);
  while (true) {
    if (session.has_work() && events_of(fd) == 0) {
      MUSTER_TRY_STATUS(session.score_batch());
      continue;
    }
    MUSTER_TRY(const auto message, read_frame(fd));
    // What a worker asked for before it died would keep a machine busy that is somebody's again.
    if (!message || (events_of(fd) & POLLHUP) != 0) return {};
    MUSTER_TRY_STATUS(session.take(*message));
  }
}

}  // namespace muster::engine
