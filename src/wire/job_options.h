#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/json.h"
#include "eval/few_shot.h"
#include "wire/pb.h"
#include "wire/score_limits.h"

namespace muster::wire {

// An option that changes how a job's tasks are built or scored. Flags, bounds, the request to
// lm-eval's child, results files, the web API and the rules for comparing scores all derive from
// this table. CONTRIBUTING.md shows how to add a row.
struct JobOption {
  enum class Type : uint8_t {
    kSwitch,
    kText,
    kObject,  // Stored as JSON text with sorted keys.
    kCount,   // From 1, which is the default, to `bound`.
    kNumber,  // An optional field, which has neither `help` nor `is_in_api`.
  };
  // The tasks whose scores it can change.
  enum class Scope : uint8_t { kAllTasks, kFewshot, kGeneration };
  // What follows if two runs differ in it.
  enum class Comparison : uint8_t {
    kSeparates,  // Their scores share no column or ranking, and `compare` names the difference.
    kUnranks,    // Only the run with `fallback` is ranked.
    kInResult,   // Each task's result records the effect, such as its number of items.
  };

  // Of pb::LmEvalOptions or else pb::JobRequest. It is also the key in the child's request and in
  // the settings of `muster report`. Setting a field of the former leaves the tasks to lm-eval.
  const char* field;
  const char* key = field;  // In results and the web API. A later row replaces an earlier value.
  Type type;
  size_t bound = 0;  // The most bytes of a text or an object, or the largest count.
  std::optional<uint32_t> fallback = std::nullopt;  // The value of a number that is not set.
  Scope scope = Scope::kAllTasks;
  Comparison comparison = Comparison::kSeparates;
  // For kSeparates, a label in which {} is the value as JSON and {text} the plain value. An object
  // needs none. For kUnranks, the reason as a sentence.
  const char* phrase = "";
  const char* help = nullptr;      // If set, `muster run` has the flag --KEY.
  const char* value_name = "";     // Of that flag, in --help.
  const char* id_label = nullptr;  // Adds a field of pb::JobRequest to the job id, if it is set.
  bool is_in_api = false;          // A submission to the web API may have KEY.
  // lm-eval has it under this name: as a flag, as an argument of evaluate() and
  // build_all_requests(), and in its results file.
  bool is_prompt_argument = false;
  bool follows_template = false;  // A switch that needs a chat template, and is then on by default.
  bool is_private = false;        // Only the readers of the job's prompts may see the value.

  [[nodiscard]] std::string flag() const { return std::string("--") + key; }
  // Such as "JobRequest.repeats".
  [[nodiscard]] std::string qualified_field() const;
  // Null if the option is not set.
  [[nodiscard]] Json get(const pb::JobRequest& request) const;
  // Null, false, an empty value and a value of another type clear the option. A text also takes a
  // number. The bound is not checked.
  void set(const Json& value, pb::JobRequest& request) const;
  // Whether it can change the score of this task or group.
  [[nodiscard]] bool applies_to(const pb::TaskResult& task) const;
};

// Job ids and the ids of settings depend on the order of the existing rows.
inline constexpr JobOption kJobOptions[] = {
    {.field = "apply_chat_template",
     .type = JobOption::Type::kSwitch,
     .phrase = "chat template",
     .help = "Put each prompt into the model's chat template. With the value auto, a model without "
             "one gets plain prompts, and log-likelihoods stay plain. With false, prompts are "
             "sent as they are (default: auto for most files, and false for benchmarks)",
     .value_name = "[NAME]",
     .is_in_api = true,
     .is_prompt_argument = true},
    {.field = "template_name",
     .key = "apply_chat_template",
     .type = JobOption::Type::kText,
     .bound = 64,
     .phrase = "chat template {}"},
    {.field = "system_instruction",
     .type = JobOption::Type::kText,
     .bound = 8192,
     .phrase = "system prompt {}",
     .help = "The system prompt",
     .value_name = "TEXT",
     .is_in_api = true,
     .is_prompt_argument = true,
     .is_private = true},
    {.field = "fewshot_as_multiturn",
     .type = JobOption::Type::kSwitch,
     .scope = JobOption::Scope::kFewshot,
     .phrase = "examples as turns",
     .help = "Give each example its own turns (default: true with a template)",
     .value_name = "[BOOL]",
     .is_in_api = true,
     .is_prompt_argument = true,
     .follows_template = true},
    // As in lm-eval, --model_args sets these two.
    {.field = "template_args",
     .key = "chat_template_args",
     .type = JobOption::Type::kObject,
     .bound = 4096},
    {.field = "think_end_token",
     .type = JobOption::Type::kText,
     .bound = 100,
     .scope = JobOption::Scope::kGeneration,
     .phrase = "thinking ends at {}",
     .id_label = "think ",
     .is_in_api = true},
    // eval/generation_settings.h has its keys.
    {.field = "gen_kwargs",
     .type = JobOption::Type::kObject,
     .bound = 4096,
     .scope = JobOption::Scope::kGeneration,
     .is_in_api = true},
    {.field = "repeats",
     .type = JobOption::Type::kCount,
     .bound = kMaxRepeats,
     .scope = JobOption::Scope::kGeneration,
     .phrase = "{} samples",
     .help = "Sample K texts per document, and report avg@K, pass@k and maj@K",
     .value_name = "K",
     .id_label = "repeats ",
     .is_in_api = true},
    // --repeats 1 sets it, for tasks that would take more samples.
    {.field = "single_sample",
     .type = JobOption::Type::kSwitch,
     .scope = JobOption::Scope::kGeneration,
     .phrase = "1 sample"},
    // The pool sets it when it resolves the tasks.
    {.field = "version",
     .key = "lm_eval_version",
     .type = JobOption::Type::kText,
     .bound = 64,
     .phrase = "lm-eval {text}"},
    // --seed sets these four.
    {.field = "fewshot_seed",
     .type = JobOption::Type::kNumber,
     .fallback = eval::kDefaultSeed,
     .scope = JobOption::Scope::kFewshot,
     .comparison = JobOption::Comparison::kUnranks,
     .phrase = "The few-shot examples were chosen with another seed."},
    {.field = "sampling_seed",
     .type = JobOption::Type::kNumber,
     .fallback = eval::kDefaultSeed,
     .scope = JobOption::Scope::kGeneration,
     .comparison = JobOption::Comparison::kUnranks,
     .phrase = "The text was sampled with another seed."},
    {.field = "python_seed",
     .type = JobOption::Type::kNumber,
     .fallback = 0,
     .comparison = JobOption::Comparison::kUnranks,
     .phrase = "The documents were prepared with another seed."},
    {.field = "numpy_seed",
     .type = JobOption::Type::kNumber,
     .fallback = eval::kDefaultSeed,
     .comparison = JobOption::Comparison::kUnranks,
     .phrase = "The documents were prepared with another seed."},
    {.field = "limit",
     .type = JobOption::Type::kNumber,
     .comparison = JobOption::Comparison::kInResult},
    {.field = "num_fewshot",
     .type = JobOption::Type::kNumber,
     .comparison = JobOption::Comparison::kInResult},
    // --num_fewshot sets it too.
    {.field = "task_fewshot",
     .type = JobOption::Type::kObject,
     .bound = 4096,
     .comparison = JobOption::Comparison::kInResult,
     .is_in_api = true},
    // It can name files and repositories, so only a client builds tasks with it.
    {.field = "metadata",
     .type = JobOption::Type::kObject,
     .bound = 4096,
     .phrase = "metadata {text}",
     .is_private = true},
    // --scorer sets it, unless that names a function. The name of the metric records it.
    {.field = "scorer",
     .type = JobOption::Type::kText,
     .bound = 16,
     .scope = JobOption::Scope::kGeneration,
     .comparison = JobOption::Comparison::kInResult,
     .id_label = "scorer ",
     .is_in_api = true},
    {.field = "subset",
     .type = JobOption::Type::kNumber,
     .comparison = JobOption::Comparison::kInResult,
     .id_label = "subset "},
    // `muster run` sets it when a model's replies show that it thinks.
    {.field = "found_think_end",
     .type = JobOption::Type::kText,
     .bound = 100,
     .scope = JobOption::Scope::kGeneration,
     .comparison = JobOption::Comparison::kInResult},
};

// A text as it is, and any other value as JSON.
std::string plain_text(const Json& value);

}  // namespace muster::wire
