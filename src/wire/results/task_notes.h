#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "wire/pb.h"

namespace muster::wire {

// The notes on a task's cut prompts and cut texts, separated by "; ". Empty if nothing was cut.
std::string note_on_cuts(const pb::TaskResult& task);

// The task's note without the gp-IRT estimates that its options rule out, as --limit does.
std::string actionable_note(const pb::TaskResult& task);

// The last of result_notes() if a task has that metric.
inline constexpr char kAboutScorerMetric[] =
    "muster_acc is muster's own metric, not lm-eval's. The scorer named beside it finds the answer "
    "in a text of any form.";

enum class NoteLevel : uint8_t {
  kDetail,   // How the run went, such as the number of reused items.
  kSetting,  // What the user asked for, such as a subset.
  kWarning   // A score may mislead.
};

// The lines below a results table, of at least this level.
std::vector<std::string> result_notes(const pb::JobResult& result,
                                      NoteLevel lowest = NoteLevel::kDetail);

// The lines that `muster why` adds: each task's tolerance and whole note, and the numeric classes.
std::vector<std::string> result_details(const pb::JobResult& result);

}  // namespace muster::wire
