#pragma once

#include <cstddef>
#include <string>

#include "base/digest.h"
#include "wire/visibility.h"

namespace muster::roles {

// What FindJobs::named stands for: the beginning of a job's id, and the user who searches. Only
// jobs that this user may see are found or counted.
struct JobSearch {
  wire::JobViewer viewer;
  std::string prefix;

  // "PREFIX" for a viewer who sees all jobs, otherwise "NAME:PREFIX" with the name in hexadecimal.
  [[nodiscard]] std::string to_named() const {
    return viewer.sees_all ? prefix : to_hex(viewer.name) + ":" + prefix;
  }
  static JobSearch from_named(const std::string& named) {
    const size_t colon = named.find(':');
    if (colon == std::string::npos) return {wire::JobViewer::all_seeing(), named};
    return {{.sees_all = false, .name = from_hex(named.substr(0, colon)).value_or("")},
            named.substr(colon + 1)};
  }
};

}  // namespace muster::roles
