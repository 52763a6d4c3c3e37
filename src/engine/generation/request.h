#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "engine/model/prediction.h"

namespace muster::engine {

// How the next token is chosen. A temperature of 0 means greedy decoding.
struct Decoding {
  double temperature = 0;
  int64_t top_k = 0;  // 0: all tokens.
  double top_p = 1;
  double repetition_penalty = 1;
  uint64_t noise_seed = 0;
  std::vector<TokenId> suppressed_tokens;  // Unknown ids have no effect.

  // Whether the choice is simply the highest logit.
  [[nodiscard]] bool takes_top() const {
    return temperature == 0 && repetition_penalty == 1 && suppressed_tokens.empty();
  }
};

// docs/internals/engine-protocol.md defines the fields.
struct GenerateRequest {
  std::string context;
  std::vector<std::string> until;
  int64_t max_new_tokens = 1;
  Decoding decoding;
  std::vector<TokenId> end_tokens;  // In addition to the tokenizer's.
  std::vector<std::vector<TokenId>> drafts;
  // A pool's text has a byte limit and keeps its stop string. Other text is as in lm-eval.
  bool is_for_pool = false;
};

struct Generation {
  std::string text;
  std::vector<TokenId> tokens;  // Including the one that ended the text.
  double loglikelihood = 0;     // Before any penalty, temperature or filter.
  int64_t draft = -1;           // The index of the accepted draft, or -1.
  bool is_greedy = true;        // False if the draft has a token that was not the best choice.
};

}  // namespace muster::engine
