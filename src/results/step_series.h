#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "results/checkpoint_step.h"
#include "results/main_scores.h"
#include "wire/pb.h"

namespace muster::results {

// One score over the checkpoints of one training run.
struct StepSeries {
  struct Point {
    const pb::JobRow* run = nullptr;  // Points into an argument of step_series().
    MainScore score;
  };
  std::string id;                   // 16 hex digits. It does not change when points are added.
  std::string unit, pattern;        // As in CheckpointStep.
  std::map<int64_t, Point> points;  // By step; at least two.
};

// The series that contain one of `anchors`, with further points from `others`.
//
// Runs share a series if their scores are comparable (MainScore::key), their dtype and model
// options are equal, and they are revisions of one Hub model or sibling folders of one researcher
// whose names differ only in the step. Uploads share one only if they have the same researcher.
// Unfinished runs are in no series. The main metrics come first, and muster's metric has series of
// its own.
//
// If several runs have the same step, the first counts, and `anchors` precede `others`. A later run
// of the same weights replaces it if it has more votes. The series are in the order of their first
// anchors.
std::vector<StepSeries> step_series(const std::vector<pb::JobRow>& anchors,
                                    const std::vector<pb::JobRow>& others);

}  // namespace muster::results
