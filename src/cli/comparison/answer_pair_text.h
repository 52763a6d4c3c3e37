#pragma once

#include <string>

#include "results/comparison/answer_pairs.h"

namespace muster::cli {

// A printable paragraph with the question and an excerpt of each run's answer. Of several samples,
// it quotes one that shows the difference.
std::string answer_pair_paragraph(const results::TaskComparison& comparison,
                                  const results::AnswerPair& pair);

}  // namespace muster::cli
