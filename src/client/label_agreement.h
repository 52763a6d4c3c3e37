#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/response_file.h"
#include "wire/pb.h"

// Checks a scorer against the verdicts that a file gives for its own responses.
namespace muster::client {

struct Labels {
  std::string column;
  std::vector<std::optional<bool>> values;  // One per text, or none at all. Absent: an empty cell.
  std::string note;                         // Why a column with a usual name gives no labels.
};

// An empty `column` selects `correct` or `label`, if that has only verdicts. kDataLoss: a named
// column is missing, or has a value that eval::files::verdict_in_cell() does not know.
Result<Labels> read_labels(const ResponseFile& file, const std::string& column);

// How often the grades agree with the labels. A text that is not graded does not agree. If no text
// has a label, it is `labels.note`.
std::string agreement_in_words(const Labels& labels, const std::vector<pb::Grade>& grades);

}  // namespace muster::client
