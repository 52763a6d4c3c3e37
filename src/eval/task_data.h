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
namespace answers {
enum class TargetKind : uint8_t;
}

// A key of TaskData::config for a user's file: a hash of its prompts before the chat template.
inline constexpr char kConversationsHash[] = "conversations_hash";
// Another, if a task file names a scorer: that name.
inline constexpr char kScorerKey[] = "scorer";
// Another, with the labels that a file's default prompt lists.
inline constexpr char kLabelsKey[] = "labels";
// Another, which is true if a file has tool calls in OpenAI's or ShareGPT's layout.
inline constexpr char kCallsKey[] = "has_tool_calls";
// Another, which is true if some row of a file has an image.
inline constexpr char kImagesKey[] = "has_images";
// Another, with the names of a Parquet file's classes, in the order of their numbers.
inline constexpr char kClassNamesKey[] = "class_names";
// Another, which is true if a Parquet file's JSON targets have lost members that were null.
inline constexpr char kIgnoresNullsKey[] = "ignores_nulls";
// A key of Item::doc for a file with tool calls: the row's tools, in OpenAI's format.
inline constexpr char kToolsKey[] = "tools";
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

// The first two members are as in pb::FileFacts, whose values they have.
struct FileFacts {
  enum class Form : uint8_t { kAsTyped, kPlain, kQuestionAndAnswer };

  answers::TargetKind target_kind;
  Form form = Form::kAsTyped;
  bool has_token_limit = false;  // The user has set one, in the task file or with a flag.
};

// The format of thinking that a model's chat template or tokenizer names. Both may be empty.
struct NamedThinking {
  std::string opening;
  std::string end;  // As a think_end_token.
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
  std::optional<FileFacts> file{};  // Set if it was just read from a file. Not stored in pages.
  // Set if a chat template has just rendered the prompts of a benchmark. Not stored in pages.
  std::optional<NamedThinking> thinking{};

  [[nodiscard]] bool has_images() const { return config.contains(kImagesKey); }
};

}  // namespace muster::eval
