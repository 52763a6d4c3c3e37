// The list of a comparison: the answers of two runs to the questions that a filter selects.
#pragma once

#include <optional>
#include <string>

#include "results/comparison/run_comparison.h"
#include "web/accounts/accounts.h"
#include "web/api/api.h"
#include "web/items/group_filter.h"

namespace muster::web {

struct CompareQuery {
  std::string a, b, task, only;
  std::optional<std::string> cursor;
  size_t size = 0;
  std::optional<Caller> caller;
  wire::JobViewer viewer;
  bool by_scorer = false;  // By muster's metric instead of the main one.
  VerdictChoice verdict;
  std::optional<GroupFilter> group;
  std::string phrase;  // In lower case. Empty: there is no search.
};

// Adds `items`, `next`, `matching` and `text_status` to a reply with the schema Comparison.
tl::expected<void, Problem> add_compared_items(const ApiSources& sources, const CompareQuery& query,
                                               const results::RunItems& a,
                                               const results::RunItems& b,
                                               const results::TaskComparison& what, Json& json);

}  // namespace muster::web
