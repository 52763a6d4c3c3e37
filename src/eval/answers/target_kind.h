// Decides what a user's file asks for, from its targets alone
// (docs/reference/benchmark-files.md#kinds-of-targets).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "eval/answers/reading.h"

namespace muster::eval::answers {

// "labels", "json", "calls", "sentences", "assertions" or "other".
std::string_view to_string(TargetKind kind);
std::optional<TargetKind> to_target_kind(std::string_view name);

// What speaks for labels, apart from the targets. Each value asks less of them than the one before.
enum class LabelHint : uint8_t {
  kNone,        // Nearly all rows must share a short target with another, and it is no number.
  kPossible,    // Numbers may be labels too.
  kColumnName,  // Half of the rows are enough, and labels may be long.
  kAssumed,     // No target has to repeat.
};

// Choices that are the same in every row are labels too.
TargetKind target_kind_of(std::span<const Problem> problems, LabelHint hint = LabelHint::kNone);

// Sets the kind, and its labels or tools. `other_labels` are those of rows that have not run.
void apply_target_kind(TargetKind kind, std::span<const Problem> problems,
                       const std::vector<std::string>& other_labels, Conventions& conventions);

}  // namespace muster::eval::answers
