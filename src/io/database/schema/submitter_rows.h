#pragma once

#include <soci/soci.h>

#include <string>
#include <vector>

#include "wire/pb.h"

// The table `submitters`, a copy of JobRow.submitters for queries. A run without rows there has one
// submitter, its researcher, and no name.
namespace muster::io {

// Call it in the transaction that writes the run's row. Throws what SOCI does.
void write_submitters(soci::session& sql, const pb::JobRow& run);

// An SQL condition on the columns `job` and `run`, and the values of its placeholders in order.
struct RunCondition {
  std::string sql;
  std::vector<std::string> values;
};
// The runs that `researcher` has given this name, or a name in this group.
RunCondition named_by(const std::string& researcher, const std::string& name);

}  // namespace muster::io
