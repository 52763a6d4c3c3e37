#pragma once

#include <string_view>

#include "muster/v1/job.pb.h"

namespace muster::compat {

// The traits of a metric in a result of release 1, which had two multiple-choice tasks.
inline v1::MetricTraits traits_in_release_1(std::string_view task, const v1::Metric& metric) {
  v1::MetricTraits traits;
  traits.set_is_main(metric.name() == (task == "tinyHellaswag" ? "acc_norm_raw" : "acc"));
  traits.set_is_proportion(true);
  traits.set_is_mean(true);
  return traits;
}

// Release 8 showed texts that the KV cache had cut only by a `cut_to` without any cut prompt.
inline bool has_cache_cuts_of_release_8(const v1::TaskResult& task) {
  return task.cut_to() > 0 && task.cut_prompts() == 0;
}

}  // namespace muster::compat
