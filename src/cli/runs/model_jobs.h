#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/json.h"

namespace muster::cli {

// Which of a command's jobs make up one results::ModelResult. Variants may share a job.
struct ModelJobs {
  std::string name;  // As its user typed it. Empty: the label of its first job's model.
  Json variant{};
  std::vector<size_t> jobs{};  // At least one index.
};

}  // namespace muster::cli
