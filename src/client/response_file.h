#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "eval/answers/reading.h"
#include "host/scores/response_set.h"
#include "wire/pb.h"

namespace muster::client {

struct ResponseFile {
  host::ResponseSet set;           // It has at least one text.
  std::vector<std::string> notes;  // What the reader assumed or left out.
  // The members below come only from a samples file.
  std::vector<std::string> metrics;             // Of its task.
  std::optional<eval::answers::Scorer> scorer;  // That muster applied.
  std::vector<pb::Grade> grades;                // Those that muster stored: none, or one per text.
  std::vector<bool>
      is_exact_match;  // By problem: whether it has one text, which is right by that metric.
};

// Reads a table with the columns response and target, and optionally question and choices. A
// samples file of muster or lm-eval gives each document once, whatever filters it has. Errors name
// the file and the row.
Result<ResponseFile> read_response_file(const std::string& path);

}  // namespace muster::client
