#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/answers/reading.h"
#include "eval/files/column_use.h"
#include "eval/item.h"
#include "host/scores/response_set.h"
#include "wire/pb.h"

namespace muster::client {

struct ResponseFile {
  host::ResponseSet set;           // It has at least one text.
  std::vector<std::string> notes;  // What the reader assumed or left out.
  std::string left_out;            // The note among them that a run of these answers keeps.
  std::vector<Json> columns;       // As in eval::Item: none, or one per problem.
  // Of a table, by problem: the `system` and `input` of eval::files::ResponseRow.
  std::vector<std::pair<std::string, std::string>> inputs;
  std::vector<std::string> tools;  // The same for its `tools`.
  // The members below come only from a samples file.
  std::vector<eval::Item> items;                // One per problem, with what it asks.
  std::vector<std::string> metrics;             // Of its task.
  std::optional<eval::answers::Scorer> scorer;  // That muster applied.
  std::vector<pb::Grade> grades;                // Those that muster stored: none, or one per text.
  std::vector<bool>
      is_exact_match;  // By problem: whether it has one text, which is right by that metric.
};

struct ResponseFormat {
  Json settings = Json::object();  // Keys of a task file, such as gold_column.
  std::string response_column{};   // Empty: it is found by its name.
  eval::files::ColumnUse use{};
  // The judge runs on lent machines, and the user has not agreed to send them more of the prompts.
  bool shows_only_questions = false;
  bool takes_images = false;  // For a judge, as `use.images` allows.
  // The columns that are scored separately. A table that mixes models otherwise is refused.
  std::vector<std::string> group_by{};
};

// Reads a benchmark file with a further column of responses. A samples file of muster or lm-eval
// gives each document once, whatever filters it has. Errors name the file and the row.
Result<ResponseFile> read_response_file(const std::string& path, const ResponseFormat& format = {});

}  // namespace muster::client
