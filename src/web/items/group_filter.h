// The answers behind one row of a summary: a label, a field, a tool, a named score, or a value of a
// user's column.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/database/jobs/archive.h"
#include "results/comparison/run_comparison.h"
#include "web/request/parameters.h"

namespace muster::web {

struct GroupFilter {
  std::string part;    // As results::part_name(). Empty: `column` has the group.
  std::string column;  // As in --group_by.
  std::string key;     // As results::group_key().

  // For the name of a list's cursors.
  [[nodiscard]] std::string text() const { return part + "\n" + column + "\n" + key; }
};

// Reads `group`, with either `part` or `group_by`.
std::optional<GroupFilter> read_group_filter(Parameters& parameters);

struct GroupScores {
  std::vector<std::optional<double>> by_document;  // None for a document outside the group.
  bool are_own = false;  // They judge only the field or the tool, and not the whole answer.

  [[nodiscard]] std::optional<double> of(size_t document) const {
    return document < by_document.size() ? by_document[document] : std::nullopt;
  }
};

// It is empty if the task has no such group. `run` is done, and the caller may read the task's
// texts. Errors are those of results::TaskColumnReader.
Result<GroupScores> read_group_scores(io::Archive& archive, const results::RunItems& run,
                                      const std::string& task, wire::Lead lead,
                                      const GroupFilter& filter);

}  // namespace muster::web
