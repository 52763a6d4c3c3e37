#include "engine/program/requests.h"

#include <cstdint>
#include <limits>
#include <utility>

namespace muster::engine {
namespace {

constexpr int64_t kDefaultMaxNewTokens = 256;
constexpr double kAnyNumber = std::numeric_limits<double>::max();

Error invalid_field(const std::string& name, const std::string& expected) {
  return {Code::kDataLoss, "'" + name + "' must be " + expected};
}

Result<double> number_field(const Json& fields, const char* name, double maximum) {
  if (!fields.contains(name)) return 1;
  auto value = get_number(fields, name);
  if (value && *value >= 0 && *value <= maximum) return value;
  return fail(
      invalid_field(name, maximum == 1 ? "a number from 0 to 1" : "a number of at least 0"));
}

Result<int64_t> whole_field(const Json& fields, const char* name, int64_t minimum,
                            int64_t otherwise) {
  if (!fields.contains(name)) return otherwise;
  auto value = get_int(fields, name);
  if (value && *value >= minimum) return value;
  return fail(
      invalid_field(name, "a whole number from " + std::to_string(minimum) + " to 2^63 - 1"));
}

Result<std::vector<std::string>> parse_stops(const Json& fields) {
  std::vector<std::string> stops;
  if (!fields.contains("until")) return stops;
  const Json& until = get_or_null(fields, "until");
  for (const Json& stop : until.is_array() ? until : Json::array({until})) {
    if (!stop.is_string()) return fail(invalid_field("until", "a string or a list of strings"));
    stops.push_back(stop.get<std::string>());
  }
  return stops;
}

Result<Decoding> parse_decoding(const Json& fields) {
  Decoding decoding;
  MUSTER_TRY(decoding.repetition_penalty, number_field(fields, "repetition_penalty", kAnyNumber));
  if (decoding.repetition_penalty == 0) return fail(invalid_field("repetition_penalty", "above 0"));
  if (fields.contains("suppressed_tokens")) {
    MUSTER_TRY(decoding.suppressed_tokens,
               parse_token_ids(fields["suppressed_tokens"], "suppressed_tokens"));
  }
  if (!fields.contains("do_sample")) return decoding;
  const auto samples = get_bool(fields, "do_sample");
  if (!samples) return fail(invalid_field("do_sample", "true or false"));
  if (!*samples) return decoding;
  MUSTER_TRY(decoding.temperature, number_field(fields, "temperature", kAnyNumber));
  MUSTER_TRY(decoding.top_k, whole_field(fields, "top_k", 0, 0));
  MUSTER_TRY(decoding.top_p, number_field(fields, "top_p", 1));
  MUSTER_TRY(const int64_t seed, whole_field(fields, "noise_seed", 0, 0));
  decoding.noise_seed = static_cast<uint64_t>(seed);
  return decoding;
}

Result<Request> parse_pool_generate_request(const Json& fields) {
  MUSTER_TRY(GenerateRequest request, parse_generate_request(fields));
  request.is_for_pool = true;
  MUSTER_TRY(request.decoding, parse_decoding(fields));
  if (fields.contains("end_tokens")) {
    MUSTER_TRY(request.end_tokens, parse_token_ids(fields["end_tokens"], "end_tokens"));
  }
  if (!fields.contains("drafts")) return request;
  if (!fields["drafts"].is_array()) return fail(invalid_field("drafts", "a list"));
  for (const Json& draft : fields["drafts"]) {
    MUSTER_TRY(auto tokens, parse_token_ids(draft, "a draft"));
    request.drafts.push_back(std::move(tokens));
  }
  return request;
}

Result<Request> parse_rolling_request(const Json& fields) {
  MUSTER_TRY(auto text, get_string(fields, "text"));
  return RollingRequest{std::move(text)};
}

}  // namespace

Result<Request> parse_score_request(const Json& value) {
  if (value.contains("text") && !value.contains("context") && !value.contains("continuation")) {
    return parse_rolling_request(value);
  }
  LoglikelihoodRequest request;
  MUSTER_TRY(request.context, get_string(value, "context"));
  MUSTER_TRY(request.continuation, get_string(value, "continuation"));
  return request;
}

Result<GenerateRequest> parse_generate_request(const Json& value) {
  GenerateRequest request;
  MUSTER_TRY(request.context, get_string(value, "context"));
  MUSTER_TRY(request.until, parse_stops(value));
  MUSTER_TRY(request.max_new_tokens, whole_field(value, "max_gen_toks", 1, kDefaultMaxNewTokens));
  return request;
}

Result<Request> parse_protocol_request(const Json& value) {
  if (value.is_array() && value.size() == 2 && value[0].is_string() && value[1].is_string()) {
    return LoglikelihoodRequest{value[0].get<std::string>(), value[1].get<std::string>()};
  }
  const auto kind = get_string(value, "kind");
  if (kind == "rolling") return parse_rolling_request(value);
  if (kind == "generate") return parse_pool_generate_request(value);
  return fail(Code::kDataLoss,
              "a request must be [context, continuation], or of kind rolling or generate");
}

Result<std::vector<TokenId>> parse_token_ids(const Json& value, const std::string& name) {
  if (!value.is_array()) return fail(invalid_field(name, "a list of token ids"));
  std::vector<TokenId> ids;
  for (const Json& id : value) {
    if (!id.is_number_integer()) return fail(invalid_field(name, "a list of token ids"));
    ids.push_back(id.get<uint64_t>() <= INT32_MAX ? id.get<TokenId>() : -1);
  }
  return ids;
}

Json to_line(const Response& response) {
  if (const auto* generation = std::get_if<Generation>(&response)) {
    return {{"text", generation->text}, {"tokens", generation->tokens.size()}};
  }
  const auto& score = std::get<Score>(response);
  return {{"loglikelihood", score.loglikelihood},
          {"is_greedy", score.is_greedy},
          {"tokens", score.tokens},
          {"margin", score.margin}};
}

Json to_protocol(const Response& response) {
  if (const auto* generation = std::get_if<Generation>(&response)) {
    return {{"text", generation->text},        {"tokens", generation->tokens.size()},
            {"token_ids", generation->tokens}, {"loglikelihood", generation->loglikelihood},
            {"draft", generation->draft},      {"is_greedy", generation->is_greedy}};
  }
  const auto& score = std::get<Score>(response);
  return Json::array({score.loglikelihood, score.is_greedy, score.tokens, score.margin});
}

}  // namespace muster::engine
