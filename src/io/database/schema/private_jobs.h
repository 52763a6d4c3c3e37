#pragma once

#include <soci/soci.h>

#include <string>

#include "wire/visibility.h"

// The tables `private_jobs` and `lab_runs`, which let a query skip and not count the runs that a
// user may not see. All functions throw what SOCI does.
namespace muster::io {

// Records who may see the run. Call it in the transaction that writes the run's row.
void note_visibility(soci::session& sql, const pb::JobRow& run);

// wire::may_see() as an SQL condition on the columns `job` and `run` of the enclosing query. It has
// no placeholders, and ignores a visitor's links.
std::string visible_to(const wire::JobViewer& viewer);

// Creates `lab_runs` for the stored runs.
void migrate_to_lab_runs(soci::session& sql);

}  // namespace muster::io
