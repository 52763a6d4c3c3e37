#pragma once

#include <string>
#include <vector>

#include "wire/pb.h"
#include "wire/results/leading_metric.h"

namespace muster::cli {

// The address at which the pool's website plots the scores of `runs` over their steps. `job_page`
// is any pb::SubmitReply.page. Empty if that is, or if the runs form no series.
std::string plot_link(const std::string& job_page, const std::vector<pb::JobRow>& runs,
                      wire::Lead lead = wire::Lead::kScorer);

}  // namespace muster::cli
