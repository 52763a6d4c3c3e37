// An engine's `scores` and `failed` messages (io/engine/engine_messages.h), written as JSON;
// frame_cbor.cc covers their encoding. Accepted scores have one response per request, within the
// limits of a record and with exactly the engine's values. A failure does not reveal the folders
// above a model. A text stays valid UTF-8 when a segment is appended. The input is also tried as a
// list of cards, and as a request to the native engine, whose settings must be within their ranges.
#include <cmath>

#include "base/check.h"
#include "base/printable.h"
#include "engine/program/requests.h"
#include "io/engine/card_list.h"
#include "io/engine/engine_messages.h"
#include "target.h"
#include "wire/bounds.h"
#include "wire/segments.h"

namespace muster::fuzz::engine_message_target {
namespace {

constexpr uint32_t kMaxTokens = 3;

void check_generation(const pb::Response& response, const Json& sent) {
  MUSTER_CHECK(wire::is_valid_generation(response, kMaxTokens) && is_utf8(response.text()));
  const std::vector<uint32_t> ids(response.token_ids().begin(), response.token_ids().end());
  MUSTER_CHECK(sent.at("token_ids") == Json(ids) && sent.at("text") == response.text());
  MUSTER_CHECK(sent.at("loglikelihood") == response.loglikelihood());
  for (const uint32_t draft : response.repairable()) MUSTER_CHECK(draft == 0);
  pb::Response text;
  text.set_text("aé€");
  wire::append_segment(response, text);
  MUSTER_CHECK(is_utf8(text.text()) && text.text().ends_with(response.text()));
  const uint32_t answer = wire::without_voting_fields(text).answer_offset();
  MUSTER_CHECK(answer <= text.text().size() && is_utf8(text.text().substr(answer)));
}

void check_scores(const Json& message, int requests, bool generates) {
  pb::ItemRequests item;
  for (int i = 0; i < requests; ++i) {
    pb::Request& request = *item.add_requests();
    if (!generates) continue;
    request.set_kind(pb::REQUEST_KIND_GENERATE);
    request.mutable_generation()->set_max_tokens(kMaxTokens);
    item.add_drafts()->add_token_ids(5);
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

void check_cards(const Json& message) {
  const io::CardList list = io::read_card_list(message);
  MUSTER_CHECK(list.cards.size() <= wire::kMaxCards && list.cards.empty() != list.problem.empty());
  for (const io::Card& card : list.cards) {
    MUSTER_CHECK(card.problem.empty() == (card.free_bytes > 0));
    MUSTER_CHECK(printable(card.name) == card.name);
  }
}

void check_request(const Json& message) {
  const auto parsed = engine::parse_protocol_request(message);
  const auto* request = parsed ? std::get_if<engine::GenerateRequest>(&*parsed) : nullptr;
  if (request == nullptr) return;
  const engine::Decoding& decoding = request->decoding;
  MUSTER_CHECK(request->max_new_tokens >= 1 && request->segment_tokens >= 1);
  MUSTER_CHECK(request->check.block >= 1 && request->check.refute >= 1);
  MUSTER_CHECK(decoding.temperature >= 0 && decoding.top_k >= 0 && decoding.repetition_penalty > 0);
  MUSTER_CHECK(decoding.min_p >= 0 && decoding.min_p <= 1);
  for (const engine::TokenId id : request->prefix) MUSTER_CHECK(id >= -1);
}

}  // namespace

void run(std::string_view input) {
  const auto message = parse_json(input, input.size());
  if (!message) return;
  for (const int requests : {0, 1, 2}) check_scores(*message, requests, false);
  check_scores(*message, 1, true);
  check_failure(*message);
  check_cards(*message);
  check_request(*message);
}

std::vector<std::string> seeds() {
  return {R"({"model_digest":"d","results":[[-1.5,true,2,0.25],[-7,false,1,3]],"cut_to":2048})",
          (R"({"model_digest":"d","results":[{"text":"a b","token_ids":[5,2097151],)"
           R"("logprobs":[-0.25,-0.25],"ending":"end_token","answer_offset":1,"repairable":[0],)"
           R"("text_offset":4,"loglikelihood":-0.5,"is_greedy":false}]})"),
          R"({"model_digest":"d","results":[[-1,true,4294967297,0]]})",
          R"({"model_digest":"d","results":[[-1,true,1,0]],"cut_to":4294967297})",
          R"({"runtime":"r","cards":[{"name":"a","free_bytes":8000000000},{"problem":"p"}]})",
          (R"({"kind":"generate","context":"Q","until":["a"],"max_gen_toks":9,"do_sample":true,)"
           R"("temperature":1,"top_k":5,"min_p":0.1,"repetition_penalty":2,"presence_penalty":1,)"
           R"("suppressed_tokens":[1],"think_end":"t","think_end_id":2,"fit_context":true,)"
           R"("prefix":[3],"segment_tokens":4,"drafts":[[5]],"draft_classes":["A"],)"
           R"("check":{"block":2,"base":3,"per_token":0.01,"refute":2}})"),
          R"({"type":"failed","code":"unsupported","message":"config.json: no such family"})"};
}

std::vector<std::string> words() {
  return {R"("cut_to":)", R"("data loss")", "4294967295", "2097152",      "1e308",
          "-1",           "null",           "[]",         R"("segment")", R"("context")"};
}

const Registration kRegistration("engine_message", {run, seeds, words});

}  // namespace muster::fuzz::engine_message_target
