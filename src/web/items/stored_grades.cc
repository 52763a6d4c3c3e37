#include "web/items/stored_grades.h"

#include <utility>

#include "wire/results/gradings.h"

namespace muster::web {

StoredGrades::StoredGrades(io::Archive& archive, const pb::JobRow& run, std::string task)
    : archive_(archive), job_(run.job()), task_(std::move(task)), run_(run.run()) {
  for (const pb::TaskResult& result : run.result().tasks()) {
    if (result.task() == task_) grading_ = result.grading().id();
  }
}

Status StoredGrades::apply_to(pb::ItemChunk& chunk) const {
  if (grading_.empty()) return {};
  const uint32_t end = chunk.first() + static_cast<uint32_t>(chunk.results_size());
  MUSTER_TRY(const pb::ItemScores grades,
             archive_.grades(job_, run_, grading_, task_, chunk.first(), end));
  if (grades.first() + static_cast<uint32_t>(grades.items_size()) < end)
    return fail(Code::kUnavailable, "the grading was replaced while it was read; try again");
  wire::apply_grades(grades, chunk);
  return {};
}

}  // namespace muster::web
