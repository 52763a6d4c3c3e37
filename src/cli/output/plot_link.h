#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"
#include "wire/results/leading_metric.h"

namespace muster::cli {

// A line with the address of a sweep on the pool's website. It leads its owner to the experiment's
// page. If `runs` form a series, anyone else gets their plot over the steps.
//
// `job_page` is any pb::SubmitReply.page, and `experiment` may be empty. The line is
// empty if there is no such page.
std::string sweep_link_line(const std::string& job_page, const std::string& experiment,
                            const std::vector<pb::JobRow>& runs,
                            wire::Lead lead = wire::Lead::kScorer);

}  // namespace muster::cli
