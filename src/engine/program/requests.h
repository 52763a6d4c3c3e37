#pragma once

#include <string>
#include <variant>

#include "base/json.h"
#include "base/result.h"
#include "engine/generation/request.h"
#include "engine/scoring/scorer.h"

namespace muster::engine {

struct LoglikelihoodRequest {
  std::string context, continuation;
  bool lists_tokens = false;
};

struct RollingRequest {
  std::string text;
};

using Request = std::variant<LoglikelihoodRequest, RollingRequest, GenerateRequest>;
using Response = std::variant<Score, Generation>;

// A line of `muster-engine score`: {"context", "continuation"} or {"text"}.
Result<Request> parse_score_request(const Json& value);
// A line of `muster-engine generate`: {"context", "until", "max_gen_toks"} and decoding settings.
Result<GenerateRequest> parse_generate_request(const Json& value);
// A request of a `score` message (docs/internals/engine-protocol.md).
Result<Request> parse_protocol_request(const Json& value);

// A list of whole numbers. A number that no token can have becomes -1.
Result<std::vector<TokenId>> parse_token_ids(const Json& value, const std::string& name);

// A response as a line of an output file, and as a result in a `scores` message.
Json to_line(const Response& response);
Json to_protocol(const Response& response);

}  // namespace muster::engine
