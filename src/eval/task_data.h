#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "eval/item_list.h"
#include "eval/scoring.h"

namespace muster::eval {

struct IrtParameters;

// A key of TaskData::config for a user's file: a hash of its prompts before the chat template.
inline constexpr char kConversationsHash[] = "conversations_hash";
// Another, if a task file names a scorer: that name.
inline constexpr char kScorerKey[] = "scorer";
// Of a chat task in a job without --repeats: its own number of samples.
inline constexpr char kSamplesKey[] = "samples";

// What --subset has left of a task (host/subsets/take_subset.h).
struct Subset {
  struct OmittedTask {
    std::string task;
    int64_t documents = 0, questions = 0;
  };

  int64_t questions = 0, drawn = 0;  // As in pb::Subset.
  // In the first task of a requested group: its tasks that got no question, and left the job.
  std::vector<OmittedTask> omitted;
  Json targets;  // host::describe_targets() of the whole task.
};

// One task of a job with its items. It is the same whether it was built from a built-in task, read
// from a user's file, or read back from pages.
struct TaskData {
  std::string task;
  std::string version;
  int32_t num_fewshot = 0;
  int64_t documents = 0;  // In the whole split.
  std::string note;
  ItemList items;  // In document order.
  Scoring scoring;
  std::string alias;  // Shown instead of `task`; may be empty.
  Json config;        // The task's entry in the results file's `configs`.
  // For Aggregation::kGpIrt. Not stored in pages. Without it the estimate is left out.
  std::shared_ptr<const IrtParameters> irt;
  std::string irt_error;  // Why `irt` could not be loaded, if that was tried.
  bool gated = false;     // As in pb::TaskResult.
  std::optional<Subset> subset{};
  // Of lm-eval's tasks: the outermost requested group that has it, if any. Not stored in pages.
  std::string requested_group{};
};

}  // namespace muster::eval
