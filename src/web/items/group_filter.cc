#include "web/items/group_filter.h"

#include <algorithm>

#include "web/items/stored_parts.h"

namespace muster::web {

std::optional<GroupFilter> read_group_filter(Parameters& parameters) {
  const auto key = parameters.text("group", kMostText), part = parameters.text("part", kMostText),
             column = parameters.text("group_by", kMostText);
  if (key ? part.has_value() == column.has_value() : part || column)
    parameters.refuse("group", "Give a group together with either part or group_by.");
  if (!key) return std::nullopt;
  return GroupFilter{part.value_or(""), column.value_or(""), *key};
}

Result<GroupScores> read_group_scores(io::Archive& archive, const results::RunItems& run,
                                      const std::string& task, wire::Lead lead,
                                      const GroupFilter& filter) {
  std::vector<std::string> names;
  if (filter.part.empty()) names.push_back(filter.column);
  MUSTER_TRY(const results::TaskColumns columns,
             read_stored_parts(archive, run, task, lead, names));
  // A user's column comes before the parts, unless they have replaced it.
  const auto column = std::ranges::find_if(columns, [&](const results::TaskColumn& one) {
    return filter.part.empty() || filter.part == results::part_name(one.part);
  });
  GroupScores scores;
  if (column == columns.end()) return scores;
  const std::vector<std::string>& groups = column->cells.groups;
  const auto group = static_cast<size_t>(std::ranges::find(groups, filter.key, results::group_key) -
                                         groups.begin());
  scores.are_own = !column->cells.own_scores.empty();
  for (size_t document = 0; document < column->cells.values.size(); ++document)
    scores.by_document.push_back(results::score_in_group(*column, group, document));
  return scores;
}

}  // namespace muster::web
