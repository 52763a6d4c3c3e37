#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "engine/model/prediction.h"

namespace muster::engine {

// How the next token is chosen. A temperature of 0 means greedy decoding.
struct Decoding {
  double temperature = 0;
  int64_t top_k = 0;  // 0: all tokens.
  double top_p = 1;
  double min_p = 0;
  double repetition_penalty = 1, presence_penalty = 0, frequency_penalty = 0;
  uint64_t noise_seed = 0;
  std::vector<TokenId> suppressed_tokens;  // Unknown ids have no effect.

  [[nodiscard]] bool has_penalty() const {
    return repetition_penalty != 1 || presence_penalty != 0 || frequency_penalty != 0;
  }
  // Whether the choice is simply the highest logit.
  [[nodiscard]] bool takes_top() const {
    return temperature == 0 && !has_penalty() && suppressed_tokens.empty();
  }
};

// What ends the thinking: the token if there is one, and otherwise the text, unless it is empty.
struct ThinkEnd {
  std::string text;
  std::optional<TokenId> token;
};

// Unless `text` is empty, a text thinks only if it begins with it, apart from white space.
struct ThinkStart {
  std::string text;
  int64_t plain_tokens = INT64_MAX;  // The limit of any other text.
};

// Another machine's tokens for the same segment.
struct Draft {
  std::vector<TokenId> tokens;
  std::string numeric_class;
};

// The protocol's `check`. All but `block` are in tolerances. By default there is no budget.
struct CheckLimits {
  size_t block = 1;
  double base = std::numeric_limits<double>::infinity(), per_token = 0, refute = 1;
};

enum class Ending : uint8_t { kEndToken, kStopString, kLimit, kContext, kSegment };

// docs/internals/engine-protocol.md defines the fields.
struct GenerateRequest {
  std::string context;
  std::vector<std::string> until;
  int64_t max_new_tokens = 1;  // For all segments together.
  Decoding decoding;
  std::vector<TokenId> end_tokens;  // In addition to the tokenizer's.
  ThinkEnd think_end;
  ThinkStart think_start;
  bool fits_context = false;
  std::vector<TokenId> prefix;
  int64_t segment_tokens = INT64_MAX;
  std::vector<Draft> drafts;
  CheckLimits check;
  // A pool's text has a byte limit and keeps its thinking and stop string. Other text is as in
  // lm-eval.
  bool is_for_pool = false;
};

struct Generation {
  std::string text;
  size_t text_offset = 0;
  std::optional<size_t> answer_offset;
  Ending ending = Ending::kLimit;
  std::vector<TokenId> tokens;   // Including the one that ended the text.
  std::vector<double> logprobs;  // Before any penalty, temperature or filter.
  double loglikelihood = 0;      // Their sum.
  int64_t draft = -1;            // The index of the accepted draft, or -1.
  std::vector<size_t> repairable;
  bool is_greedy = true;  // False if a token of a draft was kept that is not the best choice.
};

}  // namespace muster::engine
