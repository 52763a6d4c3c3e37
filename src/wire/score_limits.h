#pragma once

#include <cstddef>
#include <cstdint>

namespace muster::wire {

// Of one task.
inline constexpr size_t kMaxMetrics = 64, kMaxFilters = 4;
inline constexpr size_t kMaxMetricKeyBytes = 128;
// A longer extracted answer is stored cut.
inline constexpr size_t kMaxAnswerBytes = 256;
inline constexpr size_t kMaxNamedScores = 100, kMaxScoreNameBytes = 64;  // Of one Grade.
inline constexpr size_t kMaxProgramBytes = size_t{8} << 10;
inline constexpr size_t kMaxMissKinds = 16;  // Later releases may add some.
inline constexpr uint32_t kMaxRepeats = 1024;

// Of the metrics of all tasks and groups of a job, as a pb::JobResult.
inline constexpr size_t kMaxJobMetricsBytes = size_t{8} << 20;

// Of the item scores in one PutReport.
inline constexpr int kMaxReportedItems = 2048, kMaxReportedTasks = 128;

// Of the JSON in which lm-eval or the plugin reports the scores of a job.
inline constexpr size_t kMaxScoresBytes = size_t{256} << 20;

}  // namespace muster::wire
