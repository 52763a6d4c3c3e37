#pragma once

#include <cstdint>
#include <string>

#include "io/database/jobs/archive.h"

namespace muster::web {

// Lays the grading that a row shows (wire::apply_grading()) over the stored results of one task.
class StoredGrades {
 public:
  // `archive` outlives the object.
  StoredGrades(io::Archive& archive, const pb::JobRow& run, std::string task);

  // Does nothing if the task has the job's own grading. Errors are those of Archive.
  Status apply_to(pb::ItemChunk& chunk) const;

 private:
  io::Archive& archive_;
  std::string job_, task_, grading_;
  uint32_t run_ = 0;
};

}  // namespace muster::web
