#pragma once

#include <string>
#include <vector>

#include "cli/jobs/job_output.h"
#include "client/pool_client.h"
#include "wire/pb.h"

// What the terminal adds to a table about its generated answers.
namespace muster::cli {

// A line that quotes a text on which muster_acc and the main metric disagree, if a note reports
// that. Stored notes quote no text, because they have more readers than the texts. `scores` are
// those that this machine computed. Empty if there is no such text, or if it cannot be read.
std::string quoted_disagreement(client::PoolClient& pool, const pb::JobRow& run,
                                const std::vector<pb::ItemScores>& scores);

// Lines with the command that lists the run's misses, and with its other gradings, if it has any.
// If the run is not kept, only a samples file has the texts.
std::vector<std::string> grading_advice(client::PoolClient& pool, const pb::JobRow& run,
                                        const JobOutput& output);

// For a command that shows the job's own scores: that other commands show those of a function or a
// judge. Empty if no such grading leads. If the command has named the run, that grading loses its
// lead instead, so that the name shows what the command has printed.
std::string settle_leading_grading(client::PoolClient& pool, const pb::JobRow& run, bool is_named);

}  // namespace muster::cli
