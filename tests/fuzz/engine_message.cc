// An engine's `scores` and `failed` messages (io/engine/engine_messages.h), written as JSON;
// frame_cbor.cc covers their encoding. Accepted scores have one response per request, within the
// limits of a record and with exactly the engine's values. A failure does not reveal the folders
// above a model.
#include <cmath>

#include "base/check.h"
#include "base/printable.h"
#include "io/engine/engine_messages.h"
#include "target.h"
#include "wire/segments.h"

namespace muster::fuzz {
namespace {

constexpr uint32_t kMaxTokens = 3;

void check_generation(const pb::Response& response, const Json& sent) {
  MUSTER_CHECK(wire::is_valid_generation(response, kMaxTokens) && is_utf8(response.text()));
  const std::vector<uint32_t> ids(response.token_ids().begin(), response.token_ids().end());
  MUSTER_CHECK(sent.at("token_ids") == Json(ids) && sent.at("text") == response.text());
  MUSTER_CHECK(sent.at("loglikelihood") == response.loglikelihood());
}

void check_scores(const Json& message, int requests, bool generates) {
  pb::ItemRequests item;
  for (int i = 0; i < requests; ++i) {
    pb::Request& request = *item.add_requests();
    if (!generates) continue;
    request.set_kind(pb::REQUEST_KIND_GENERATE);
    request.mutable_generation()->set_max_tokens(kMaxTokens);
  }
  const auto scores = io::read_scores(message, item);
  if (!scores) {
    MUSTER_CHECK(scores.error().code == Code::kFailed);
    return;
  }
  MUSTER_CHECK(std::ssize(scores->responses) == requests);
  MUSTER_CHECK(message.at("model_digest") == scores->model_digest);
  for (int i = 0; i < requests; ++i) {
    const pb::Response& response = scores->responses[i];
    const Json& sent = message.at("results").at(i);
    MUSTER_CHECK(std::isfinite(response.loglikelihood()) && std::isfinite(response.margin()));
    MUSTER_CHECK(response.cut_to() == 0 || (i == 0 && message.at("cut_to") == response.cut_to()));
    if (generates) {
      check_generation(response, sent);
    } else {
      MUSTER_CHECK(sent == Json::array({response.loglikelihood(), response.is_greedy(),
                                        response.tokens(), response.margin()}));
    }
  }
}

void check_failure(const Json& message) {
  const io::ModelFolders folders{"/private/model", "/private/tokenizer", "/private/model/adapter"};
  const std::string text = get_string(message, "message").value_or("");
  MUSTER_CHECK(is_utf8(io::read_failure(message, folders).message));
  if (text.find("private") != std::string::npos) return;
  for (const Path& folder : {folders.model, folders.tokenizer, folders.adapter}) {
    const std::string once = text + " " + folder.string();
    const Error error = io::read_failure({{"message", once + once}}, folders);
    MUSTER_CHECK(error.message.starts_with(text));
    MUSTER_CHECK(error.message.find("/private") == std::string::npos);
  }
}

}  // namespace

void run(std::string_view input) {
  const auto message = parse_json(input, input.size());
  if (!message) return;
  for (const int requests : {0, 1, 2}) check_scores(*message, requests, false);
  check_scores(*message, 1, true);
  check_failure(*message);
}

std::vector<std::string> seeds() {
  return {R"({"model_digest":"d","results":[[-1.5,true,2,0.25],[-7,false,1,3]],"cut_to":2048})",
          (R"({"model_digest":"d","results":[{"text":"a b","token_ids":[5,2097151],)"
           R"("logprobs":[-0.25,-0.25],"ending":"end_token","answer_offset":1,"repairable":[],)"
           R"("loglikelihood":-0.5,"is_greedy":false}]})"),
          R"({"model_digest":"d","results":[[-1,true,4294967297,0]]})",
          R"({"model_digest":"d","results":[[-1,true,1,0]],"cut_to":4294967297})",
          R"({"type":"failed","code":"unsupported","message":"config.json: no such family"})"};
}

std::vector<std::string> words() {
  return {R"("cut_to":)", R"("data loss")", "4294967295", "2097152", "1e308", "-1", "null", "[]"};
}

}  // namespace muster::fuzz
