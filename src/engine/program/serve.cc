#include "engine/program/serve.h"

#include <poll.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/cause.h"
#include "base/frame.h"
#include "base/printable.h"
#include "engine/cores/core_share.h"
#include "engine/program/model_info.h"
#include "engine/program/scheduler.h"

namespace muster::engine {
namespace {

constexpr size_t kMostWords = 2000;  // Bytes of a message: it may quote a file.
constexpr auto kProgressEvery = std::chrono::milliseconds(200);

Json failure_message(int64_t id, const Error& error) {
  Json message{{"type", "failed"},
               {"id", id},
               {"code", std::string(to_string(error.code))},
               {"message", printable(error.message, kMostWords)}};
  if (error.cause == Cause::kCacheTooSmall) message["cause"] = to_string(error.cause);
  return message;
}

Result<std::vector<Request>> requests_in(const Json& item) {
  std::vector<Request> requests;
  Json context;  // Of the latest pair that has one.
  for (Json value : get_or_null(item, "requests")) {
    if (value.is_array() && !value.empty()) {
      if (value[0].is_null()) value[0] = context;
      context = value[0];
    }
    MUSTER_TRY(Request request, parse_protocol_request(value));
    requests.push_back(std::move(request));
  }
  return requests;
}

// 0 if the message lacks the key.
Result<int64_t> bytes_in(const Json& message, const char* key) {
  if (get_or_null(message, key).is_null()) return 0;
  auto bytes = get_int(message, key);
  if (bytes && *bytes >= 0) return bytes;
  return fail(Code::kInvalidArgument,
              std::string("load: ") + key + " must be a whole number of at least 0");
}

class Session {
 public:
  Session(int fd, ModelLoader loader) : fd_(fd), loader_(loader) {}

  Status take(const Json& message) {
    MUSTER_TRY(const auto type, get_string(message, "type"));
    if (type == "load") return load(message);
    if (type == "score") return enqueue(message);
    if (type != "withdraw") return fail(Code::kDataLoss, "unknown message '" + type + "'");
    if (!scheduler_) return {};
    for (const Json& id : get_or_null(message, "ids")) {
      if (id.is_number_integer()) scheduler_->withdraw(id.get<int64_t>());
    }
    if (!has_work()) share_->end();
    return {};
  }

  [[nodiscard]] bool has_work() const { return scheduler_ && scheduler_->has_work(); }

  // Computes one batch, and answers the items that it finishes.
  Status step() {
    model_->predictor().set_threads(share_->begin());
    const auto answers = scheduler_->step([&](int64_t item) { report_progress(item); });
    if (!has_work()) share_->end();
    for (const Answer& answer : answers) MUSTER_TRY_STATUS(send(answer));
    return {};
  }

 private:
  Status load(const Json& message) {
    MUSTER_TRY(const auto id, get_int(message, "id"));
    MUSTER_TRY_STATUS(get_string(message, "model"));
    MUSTER_TRY(const auto threads, get_int(message, "threads"));
    share_ = std::make_unique<CoreShare>(static_cast<int>(threads));
    scheduler_.reset();
    model_.reset();  // Two models may not fit.
    const Result<Json> ready = prepare(id, message);
    share_->end();
    return write_frame(fd_, ready ? *ready : failure_message(id, ready.error()));
  }

  // Loads the model, and returns the `ready` message.
  Result<Json> prepare(int64_t id, const Json& message) {
    CacheBounds bounds;
    MUSTER_TRY(bounds.limit, bytes_in(message, "kv_cache_bytes"));
    MUSTER_TRY(bounds.share, bytes_in(message, "cache_share_bytes"));
    MUSTER_TRY(model_, loader_(message, bounds));
    MUSTER_TRY(Json ready, model_->describe());
    MUSTER_TRY(const std::string numeric_class, get_string(ready, "numeric_class"));
    Predictor& predictor = model_->predictor();
    predictor.set_threads(share_->begin());
    MUSTER_TRY(const Digest digest, model_->digest());
    digest_ = digest.hex();
    const std::string dtype = get_string(message, "dtype").value_or("float32");
    const Observer observer{[&] { report_progress(id); }};
    MUSTER_TRY(const double tolerance, model_tolerance(*model_, dtype, observer));
    tokens_at_load_ = predictor.computed_tokens();
    const int64_t max_texts = predictor.efficient_texts();
    scheduler_ =
        std::make_unique<Scheduler>(*model_, Precision{tolerance, numeric_class}, max_texts);
    ready.update({{"type", "ready"},
                  {"id", id},
                  {"kinds", request_kinds(model_->codec())},
                  {"max_texts", max_texts},
                  {"cache_tokens", predictor.cache_tokens()},
                  {"tolerance", tolerance}});
    return ready;
  }

  Status enqueue(const Json& message) {
    if (!scheduler_) return fail(Code::kDataLoss, "score before load");
    std::vector<Item> items;
    for (const Json& item : get_or_null(message, "items")) {
      MUSTER_TRY(const auto id, get_int(item, "id"));
      auto requests = requests_in(item);
      if (requests) {
        items.push_back({id, *std::move(requests)});
      } else {
        MUSTER_TRY_STATUS(write_frame(fd_, failure_message(id, requests.error())));
      }
    }
    scheduler_->add(std::move(items));
    return {};
  }

  // An answer that is too large for a frame fails only its item.
  [[nodiscard]] Status send(const Answer& answer) const {
    Status sent = write_frame(fd_, to_message(answer));
    if (sent || sent.error().code != Code::kDataLoss) return sent;
    return write_frame(fd_, failure_message(answer.item, sent.error()));
  }

  [[nodiscard]] Json to_message(const Answer& answer) const {
    if (!answer.responses) {
      const std::string request = "request " + std::to_string(answer.failed_request);
      return failure_message(answer.item, answer.responses.error().in(request));
    }
    Json results = Json::array();
    for (const Response& response : *answer.responses) results.push_back(to_protocol(response));
    return with_load(
        Json{{"type", "scores"},
             {"id", answer.item},
             {"model_digest", digest_},
             {"results", std::move(results)},
             {"cut_to", answer.is_cut ? model_->predictor().limits().max_positions : 0},
             {"input_hash", answer.input_hash},
             {"computed_tokens", model_->predictor().computed_tokens() - tokens_at_load_}});
  }

  [[nodiscard]] Json with_load(Json message) const {
    if (!scheduler_) return message;
    message["running_texts"] = scheduler_->generator().running();
    message["generated_tokens"] = scheduler_->generator().generated_tokens();
    if (model_->has_moved_cache_to_ram()) message["cache_in_ram"] = true;
    return message;
  }

  void report_progress(int64_t id) {
    const auto now = std::chrono::steady_clock::now();
    if (now - reported_ < kProgressEvery) return;
    reported_ = now;
    // A worker that is gone is noticed at the next read.
    (void)write_frame(fd_, with_load(Json{{"type", "progress"}, {"id", id}}));
  }

  int fd_;
  ModelLoader loader_;
  std::unique_ptr<CoreShare> share_;
  std::unique_ptr<EngineModel> model_;
  std::unique_ptr<Scheduler> scheduler_;  // Null unless a model is loaded.
  std::string digest_;                    // The model's, in hex.
  int64_t tokens_at_load_ = 0;            // Computed for the tolerance.
  std::chrono::steady_clock::time_point reported_{};
};

// The poll events of the socket at this moment.
int events_of(int fd) {
  pollfd line{fd, POLLIN, 0};
  return ::poll(&line, 1, 0) == 1 ? line.revents : 0;
}

}  // namespace

Status serve(int fd, ModelLoader loader) {
  Session session(fd, loader);
  while (true) {
    if (session.has_work() && events_of(fd) == 0) {
      MUSTER_TRY_STATUS(session.step());
      continue;
    }
    MUSTER_TRY(const auto message, read_frame(fd));
    // What a worker asked for before it died would keep a machine busy that is somebody's again.
    if (!message || (events_of(fd) & POLLHUP) != 0) return {};
    MUSTER_TRY_STATUS(session.take(*message));
  }
}

}  // namespace muster::engine
