#pragma once

#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

// Finds what a summary or a list has printed under a short name. Both functions take the caller's
// experiments, the latest first. An ellipsis stands for what a narrow screen has left out.
// kInvalidArgument: the text fits several, which the message lists.
namespace muster::cli {

// By a prefix of its id, or by a name with an ellipsis.
Result<std::optional<pb::Experiment>> experiment_printed_as(
    std::span<const pb::Experiment> experiments, const std::string& text);

// By its name in its summary, such as `num_fewshot=5`, which may follow its experiment's name and a
// slash, or by the end of its run name, such as v2. If several experiments have the same model
// under that name, the latest counts.
Result<std::optional<pb::ExperimentEntry>> entry_printed_as(
    std::span<const pb::Experiment> experiments, const std::string& text);

}  // namespace muster::cli
