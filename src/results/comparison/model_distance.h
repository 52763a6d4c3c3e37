#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/json.h"
#include "base/result.h"
#include "eval/statistics/divergence.h"
#include "results/comparison/question_pairs.h"
#include "wire/results/item_cursor.h"

// What the stored answers of two runs show about their models, apart from any score.
namespace muster::results {

// Two runs' results of one task.
struct AnswerReaders {
  wire::ChunkReader a, b;
};

// The KL divergence of B from A on `count` >= 1 documents of a task with token lists.
//
// kInvalidArgument names the first token that differs, with its ids if `shows_ids()`. Other errors
// are those of the readers, or kDataLoss.
Result<eval::Divergence> read_divergence(const AnswerReaders& answers, size_t count,
                                         const std::function<DocumentPair(size_t)>& pair,
                                         const std::function<bool()>& shows_ids);

// How many equal requests in the first chunks gave the models other token ids. Items whose engine
// does not report its input, or cut it, do not count. Errors are those of the readers.
Result<int64_t> count_other_inputs(const AnswerReaders& answers);

// "0.00431"
std::string divergence_number(double nats);

// The keys that docs/reference/result-files.md lists. Without a divergence, all are null.
Json divergence_json(const std::optional<eval::Divergence>& divergence);

}  // namespace muster::results
