#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "wire/pb.h"

// The gradings that are kept with a run (docs/reference/answers.md). A view overlays one on its
// copy of the run, and then reads muster_acc and the grades as it reads those of the pool.
namespace muster::wire {

using Gradings = std::vector<pb::Grading>;  // The latest first. At most one leads.

// Names the grading that the job itself computed.
inline constexpr char kDefaultGrading[] = "default";

inline constexpr size_t kMaxRubricBytes = size_t{16} << 10;
inline constexpr int kMaxGradingsOfOwner = 100;  // For one run.
inline constexpr int kGradesPerPart = 256;       // A part begins at a multiple of this.
inline constexpr int kMaxListedGradedRuns = 200;

// The grading whose id or scorer is `name`, or the only one whose scorer begins with it. An empty
// name selects the leading one. Null: the run's own grading applies. kNotFound lists the names.
Result<const pb::Grading*> choose_grading(const Gradings& gradings, std::string_view name);

// The part of a graded result that pb::Grading.scores holds.
pb::JobResult graded_part(const pb::JobResult& result);

// Replaces muster_acc, the misses and their notes in the tasks and groups that the grading covers,
// and sets TaskResult.grading. Apply at most one grading to a row.
void apply_grading(const pb::Grading& grading, pb::JobRow& run);

// Replaces the values and grades of the items that both have. Marks follow the task's main metric,
// so they stay.
void apply_grades(const pb::ItemScores& grades, pb::ItemChunk& chunk);

// Whether the two tasks have muster_acc by the same scorer, version and edition.
bool is_same_grading(const pb::TaskResult& a, const pb::TaskResult& b);

// The keys scorer, kind and version, and for a judge also judge, judge_commit and prompt_hash.
Json grading_json(const pb::GradingInfo& info);

}  // namespace muster::wire
