#pragma once

#include <string>

#include "sim/world/stand_in_text.h"

// How the stand-in model generates a text of several segments. The runner-up of a token is one of:
//
//   a near tie   An engine may choose it, and every engine accepts it.
//   a far tie    An engine may choose it, and the others repair it.
//   loose        No engine chooses it. It is accepted, but uses half a tolerance of the budget.
//   beyond       No engine chooses it, and every engine repairs it.
namespace muster::sim {

inline constexpr uint32_t kLongTextTokens = 10'000;

// The lies about long texts.
inline constexpr char kSwapsTokens[] = "swaps tokens";          // Takes every loose runner-up.
inline constexpr char kGuessesLogprobs[] = "guesses logprobs";  // Of a draft, with the right sum.
inline constexpr char kOmitsLogprobs[] = "omits logprobs";      // Of a draft.
inline constexpr char kRepairsFalsely[] = "repairs falsely";    // With a text that needs a repair.

bool is_long_text(const Question& question);
bool is_long_text_lie(const std::string& lie);

// The answer to the item's segment, from a machine with one of the lies above or an honest one.
pb::Response generate_segment(const ModelClass& model_class, const std::string& lie,
                              const pb::ItemRequests& item, uint64_t draw);

// Whether some honest engine may accept the segment, and its text is that of its tokens.
bool is_possible_segment(const pb::Response& segment, const Question& question,
                         const Tokens& prefix);

// Whether a checker has guessed or omitted the log-probabilities of this answer.
bool is_unchecked(const pb::Response& segment);

}  // namespace muster::sim
