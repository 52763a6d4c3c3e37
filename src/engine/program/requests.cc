#include "engine/program/requests.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <utility>

namespace muster::engine {
namespace {

constexpr int64_t kDefaultMaxNewTokens = 256;
constexpr double kAnyNumber = std::numeric_limits<double>::max();
// In the order of Ending.
constexpr std::array kEndingNames = {"end_token", "stop_string", "limit", "context", "segment"};

struct NumberRange {
  double minimum, maximum;
  const char* description;
};
constexpr NumberRange kAtLeastZero{0, kAnyNumber, "a number of at least 0"};
constexpr NumberRange kAtLeastOne{1, kAnyNumber, "a number of at least 1"};
constexpr NumberRange kProbability{0, 1, "a number from 0 to 1"};
constexpr NumberRange kPenaltyRange{-2, 2, "a number from -2 to 2"};

Error invalid_field(const std::string& name, const std::string& expected) {
  return {Code::kDataLoss, "'" + name + "' must be " + expected};
}

Result<double> number_field(const Json& fields, const char* name, const NumberRange& range,
                            double otherwise) {
  if (!fields.contains(name)) return otherwise;
  auto value = get_number(fields, name);
  if (value && *value >= range.minimum && *value <= range.maximum) return value;
  return fail(invalid_field(name, range.description));
}

Result<bool> flag_field(const Json& fields, const char* name) {
  if (!fields.contains(name)) return false;
  if (auto value = get_bool(fields, name)) return value;
  return fail(invalid_field(name, "true or false"));
}

Result<std::vector<TokenId>> tokens_field(const Json& fields, const char* name) {
  return fields.contains(name) ? parse_token_ids(fields[name], name) : std::vector<TokenId>();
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

Status parse_sampling(const Json& fields, Decoding& decoding) {
  MUSTER_TRY(decoding.temperature, number_field(fields, "temperature", kAtLeastZero, 1));
  MUSTER_TRY(decoding.top_k, whole_field(fields, "top_k", 0, 0));
  MUSTER_TRY(decoding.top_p, number_field(fields, "top_p", kProbability, 1));
  MUSTER_TRY(decoding.min_p, number_field(fields, "min_p", kProbability, 0));
  MUSTER_TRY(const int64_t seed, whole_field(fields, "noise_seed", 0, 0));
  decoding.noise_seed = static_cast<uint64_t>(seed);
  return {};
}

Result<Decoding> parse_decoding(const Json& fields) {
  Decoding decoding;
  MUSTER_TRY(decoding.repetition_penalty,
             number_field(fields, "repetition_penalty", kAtLeastZero, 1));
  if (decoding.repetition_penalty == 0) return fail(invalid_field("repetition_penalty", "above 0"));
  MUSTER_TRY(decoding.presence_penalty, number_field(fields, "presence_penalty", kPenaltyRange, 0));
  MUSTER_TRY(decoding.frequency_penalty,
             number_field(fields, "frequency_penalty", kPenaltyRange, 0));
  MUSTER_TRY(decoding.suppressed_tokens, tokens_field(fields, "suppressed_tokens"));
  MUSTER_TRY(const bool samples, flag_field(fields, "do_sample"));
  if (samples) MUSTER_TRY_STATUS(parse_sampling(fields, decoding));
  return decoding;
}

Result<ThinkEnd> parse_think_end(const Json& fields) {
  ThinkEnd marker;
  if (fields.contains("think_end")) {
    if (!fields["think_end"].is_string()) return fail(invalid_field("think_end", "a string"));
    marker.text = fields["think_end"].get<std::string>();
  }
  MUSTER_TRY(const int64_t id, whole_field(fields, "think_end_id", 0, -1));
  if (id >= 0) marker.token = static_cast<TokenId>(std::min<int64_t>(id, INT32_MAX));
  return marker;
}

Result<ThinkStart> parse_think_start(const Json& fields) {
  ThinkStart start;
  if (!fields.contains("think_start")) return start;
  if (!fields["think_start"].is_string()) return fail(invalid_field("think_start", "a string"));
  start.text = fields["think_start"].get<std::string>();
  MUSTER_TRY(start.plain_tokens, whole_field(fields, "plain_tokens", 1, INT64_MAX));
  return start;
}

Result<CheckLimits> parse_check(const Json& request) {
  CheckLimits limits;
  if (!request.contains("check")) return limits;
  const Json& fields = request["check"];
  if (!fields.is_object()) return fail(invalid_field("check", "an object"));
  MUSTER_TRY(const int64_t block, whole_field(fields, "block", 1, 1));
  limits.block = static_cast<size_t>(block);
  MUSTER_TRY(limits.base, number_field(fields, "base", kAtLeastZero, limits.base));
  MUSTER_TRY(limits.per_token, number_field(fields, "per_token", kAtLeastZero, limits.per_token));
  MUSTER_TRY(limits.refute, number_field(fields, "refute", kAtLeastOne, limits.refute));
  return limits;
}

// A draft without a class counts as one of another class.
Result<std::vector<Draft>> parse_drafts(const Json& fields) {
  std::vector<Draft> drafts;
  if (!fields.contains("drafts")) return drafts;
  if (!fields["drafts"].is_array()) return fail(invalid_field("drafts", "a list"));
  const Json& classes = get_or_null(fields, "draft_classes");
  for (const Json& draft : fields["drafts"]) {
    MUSTER_TRY(auto tokens, parse_token_ids(draft, "a draft"));
    const size_t at = drafts.size();
    const bool has_class = classes.is_array() && at < classes.size() && classes[at].is_string();
    drafts.push_back({std::move(tokens), has_class ? classes[at].get<std::string>() : ""});
  }
  return drafts;
}

Result<Request> parse_pool_generate_request(const Json& fields) {
  MUSTER_TRY(GenerateRequest request, parse_generate_request(fields));
  request.is_for_pool = true;
  MUSTER_TRY(request.fits_context, flag_field(fields, "fit_context"));
  MUSTER_TRY(request.prefix, tokens_field(fields, "prefix"));
  MUSTER_TRY(request.segment_tokens, whole_field(fields, "segment_tokens", 1, INT64_MAX));
  MUSTER_TRY(request.drafts, parse_drafts(fields));
  MUSTER_TRY(request.check, parse_check(fields));
  return request;
}

Result<Request> parse_rolling_request(const Json& fields) {
  MUSTER_TRY(auto text, get_string(fields, "text"));
  return RollingRequest{std::move(text)};
}

Result<Request> parse_loglikelihood_request(const Json& fields) {
  LoglikelihoodRequest request;
  MUSTER_TRY(request.context, get_string(fields, "context"));
  MUSTER_TRY(request.continuation, get_string(fields, "continuation"));
  return request;
}

}  // namespace

Result<Request> parse_score_request(const Json& value) {
  if (value.contains("text") && !value.contains("context") && !value.contains("continuation")) {
    return parse_rolling_request(value);
  }
  return parse_loglikelihood_request(value);
}

Result<GenerateRequest> parse_generate_request(const Json& value) {
  if (!get_or_null(value, "images").empty())
    return fail(Code::kUnsupported, "the request has images, which only 'muster run' can supply");
  GenerateRequest request;
  MUSTER_TRY(request.context, get_string(value, "context"));
  MUSTER_TRY(request.until, parse_stops(value));
  MUSTER_TRY(request.max_new_tokens, whole_field(value, "max_gen_toks", 1, kDefaultMaxNewTokens));
  MUSTER_TRY(request.decoding, parse_decoding(value));
  MUSTER_TRY(request.end_tokens, tokens_field(value, "end_tokens"));
  MUSTER_TRY(request.think_end, parse_think_end(value));
  MUSTER_TRY(request.think_start, parse_think_start(value));
  return request;
}

Result<Request> parse_protocol_request(const Json& value) {
  if (value.is_array() && value.size() == 2 && value[0].is_string() && value[1].is_string()) {
    return LoglikelihoodRequest{value[0].get<std::string>(), value[1].get<std::string>()};
  }
  const auto kind = get_string(value, "kind");
  if (kind == "loglikelihood") {
    MUSTER_TRY(Request request, parse_loglikelihood_request(value));
    MUSTER_TRY(std::get<LoglikelihoodRequest>(request).lists_tokens,
               flag_field(value, "lists_tokens"));
    return request;
  }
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
    Json fields = {{"text", generation->text},
                   {"text_offset", generation->text_offset},
                   {"tokens", generation->tokens.size()},
                   {"token_ids", generation->tokens},
                   {"loglikelihood", generation->loglikelihood},
                   {"draft", generation->draft},
                   {"is_greedy", generation->is_greedy},
                   {"logprobs", generation->logprobs},
                   {"repairable", generation->repairable},
                   {"ending", kEndingNames.at(static_cast<size_t>(generation->ending))}};
    if (generation->answer_offset) fields["answer_offset"] = *generation->answer_offset;
    return fields;
  }
  const auto& score = std::get<Score>(response);
  Json row = Json::array({score.loglikelihood, score.is_greedy, score.tokens, score.margin});
  if (const std::string& lists = score.token_lists; !lists.empty())
    row.push_back(Json::binary(std::vector<uint8_t>(lists.begin(), lists.end())));
  return row;
}

}  // namespace muster::engine
