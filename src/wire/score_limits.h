#pragma once

#include <cstddef>
#include <cstdint>

namespace muster::wire {

// Of one task.
inline constexpr size_t kMaxMetrics = 64, kMaxFilters = 4;
inline constexpr size_t kMaxMetricKeyBytes = 128;
// A longer extracted answer is stored cut.
inline constexpr size_t kMaxAnswerBytes = 256;
inline constexpr uint32_t kMaxRepeats = 1024;

// Of the JSON in which lm-eval or the plugin reports the scores of a job.
inline constexpr size_t kMaxScoresBytes = size_t{256} << 20;

}  // namespace muster::wire
