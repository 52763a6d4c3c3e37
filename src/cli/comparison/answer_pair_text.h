#pragma once

#include <string>

#include "results/comparison/answer_pairs.h"

namespace muster::cli {

// One printable line with about this many bytes of a run's answer, where it differs from the
// other's.
std::string answer_excerpt(const results::AnswerPair::Side& side,
                           const results::AnswerPair::Side& other, size_t bytes);

// A printable paragraph with the question and an excerpt of each run's answer. Of several samples,
// it quotes one that shows the difference.
std::string answer_pair_paragraph(const results::TaskComparison& comparison,
                                  const results::AnswerPair& pair);

}  // namespace muster::cli
