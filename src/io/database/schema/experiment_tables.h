#pragma once

#include <soci/soci.h>

#include <string>

#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

// Writes the tables experiments and experiment_runs. These functions throw what SOCI does.
namespace muster::io {

// Stores a whole experiment as it is, in the place of one with its id. It checks nothing.
void write_experiment(soci::session& sql, const pb::Experiment& experiment);

// Writes only its row in the table experiments. The entries contribute their models to the search.
void write_experiment_head(soci::session& sql, const pb::Experiment& experiment);

// Writes one entry's rows in the table experiment_runs. `position` orders the entries.
void write_experiment_entry(soci::session& sql, const pb::Experiment& experiment, int position,
                            const pb::ExperimentEntry& entry);

void delete_experiment(soci::session& sql, const std::string& id);

// Creates both tables, and gives the names in the table submitters their experiments.
void migrate_to_experiments(soci::session& sql);

}  // namespace muster::io
