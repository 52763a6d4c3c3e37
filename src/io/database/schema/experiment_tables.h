#pragma once

#include <soci/soci.h>

#include <string>

#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

// Writes the tables experiments and experiment_runs. These functions throw what SOCI does.
namespace muster::io {

// - A row of `experiments` has the name, owner, command and times of an experiment, and a text for
//   searching. The id is a hash of the owner and the command.
// - A row of `experiment_runs` is one planned job. `run_job` is empty until it is submitted. Unlike
//   elsewhere, these columns are read back, so a removal only sets `removed`.
// Lists read only these tables and `submitters`. An experiment has at most 4,096 runs, and a
// researcher's experiments 250,000.
// Schema 16 derives experiments from the names in `submitters`. Names with the same first segment
// form one, and earlier jobs of a name go into earlier ones.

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
