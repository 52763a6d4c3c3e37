#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/json.h"
#include "base/result.h"
#include "eval/item.h"

namespace muster::eval {

constexpr uint32_t kDefaultGeneratedTokens = 256;  // lm-eval's max_gen_toks.

// The names of max_gen_toks, in lm-eval's order of priority.
inline constexpr const char* kTokenLimitKeys[] = {"max_gen_toks", "max_new_tokens", "max_tokens",
                                                  "max_completion_tokens"};

// "until, max_gen_toks, ... and frequency_penalty"
std::string applied_settings();

// The message for a generation setting that the pool does not apply, on every route.
std::string unsupported_setting(const std::string& key);

// The JSON object of pb::JobRequest.gen_kwargs. Empty text is an empty object.
Result<Json> parse_gen_kwargs(std::string_view text);

// The names of max_gen_toks that `kwargs` sets. The first one counts.
std::vector<std::string> token_limit_keys(const Json& kwargs);

// The settings that lm-eval's `generation_kwargs` stand for. As in lm-eval, text is sampled if
// do_sample is true, or if it is absent and the temperature is above 0. The other numeric
// settings stay absent unless they are given. The seed is 0.
//
// kUnsupported names a key that the pool cannot apply, or a value that is out of range.
Result<Generation> to_generation(const Json& kwargs);

// The value of `suppress_tokens`: null, a token id or a list of them.
Result<std::vector<uint32_t>> to_suppressed_tokens(const Json& value);

// Whether `kwargs` can make a task's requests need FEATURE_LONG_GENERATION.
bool asks_for_long_generation(const Json& kwargs);

}  // namespace muster::eval
