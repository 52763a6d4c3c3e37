#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/statistics/interval.h"
#include "results/comparison/run_comparison.h"
#include "results/main_scores.h"
#include "wire/pb.h"
#include "wire/results/leading_metric.h"

// The runs of a sweep, each with its paired difference from the first. Quantized models and the
// variants of --vary share this table.
namespace muster::results {

// The keys that --vary takes.
inline constexpr const char* kVariedSettings[] = {"system_instruction", "prompt", "num_fewshot",
                                                  "gen_kwargs"};

struct RankedRun {
  std::string model;  // As it is shown.
  pb::JobRow row;     // Only one that is done gets rows.
  // If its model has several jobs in the sweep, the index of the first.
  std::optional<size_t> first_part{};
};

struct Ranking {
  struct Row {
    size_t index = 0;  // Of its run, among the arguments of rank_runs().
    std::string model, job, name, dtype;
    uint32_t run = 0;
    uint64_t bytes = 0;
    // The settings in which the task's rows differ, by key. Null where this run has the default,
    // and kUnknownSetting where that is not known.
    Json variant = Json::object();
    MainScore score;
    bool is_baseline = false;
    // Both are in the unit of the score. The baseline has neither, nor has a run that cannot be
    // paired with it.
    std::optional<double> difference{};
    std::optional<eval::Interval> interval{};    // At 95%.
    std::optional<eval::PairedCounts> counts{};  // Only if each document is right or wrong.
    std::optional<double> changed{};  // The share of documents with another generated text.
    std::optional<eval::Divergence> divergence{};  // From the baseline.
    bool has_other_inputs = false;                 // Equal prompts got other tokens than there.
    std::string first_job{};                       // Of its model, like `first_run`.
    uint32_t first_run = 0;
    std::optional<eval::Comparison> bits{};  // The change in the right answers' bits per byte.

    // The share of documents that went from right to wrong, or from wrong to right.
    [[nodiscard]] std::optional<double> flipped() const;
  };
  struct Task {
    std::string name, metric;
    bool lower_is_better = false;
    // At least one. Variants have the best score first. Other rows begin with the baseline, and
    // quantized models follow it by size, the largest first.
    std::vector<Row> rows{};

    [[nodiscard]] const Row& baseline() const;
    // Its rows are compared by their divergence instead of their scores.
    [[nodiscard]] bool measures_divergence() const {
      return rows.size() > 1 && baseline().score.task.listed_tokens() > 0;
    }
  };

  std::vector<Task> tasks;
  bool is_quantized = false;  // As has_quantized_model().
  // What differs besides the weights, and why a run has no difference. Not yet printable().
  std::vector<std::string> warnings{};
  // The first warning about a model that has no KL divergence because its tokens differ, or empty.
  std::string refusal{};
  // The runs' own warnings, each once and after the runs that have it. They are printable.
  std::vector<std::string> run_notes{};

  // What the reader of a task's table must know about its differences, in whole sentences.
  [[nodiscard]] std::vector<std::string> notes_on(const Task& task) const;
  // docs/reference/result-files.md describes both formats.
  [[nodiscard]] Json json() const;
  [[nodiscard]] Json quantization_json() const;
};

// Whether a run after the first has a GGUF file, or a config.json that names a quantization method.
bool has_quantized_model(std::span<const RankedRun> runs);

// Whether two runs have token lists of one task.
bool has_divergence(std::span<const RankedRun> runs);

// Whether two runs of one task differ in one of kVariedSettings, apart from a base model's own
// examples.
bool has_variants(std::span<const RankedRun> runs);

// The value of a setting that the files of an imported run do not state.
inline constexpr const char* kUnknownSetting = "(unknown)";

// One printable line, such as `system_instruction="Be brief", num_fewshot=5`.
std::string describe_variant(const Json& variant);
// "MODEL with VARIANT", or the model alone if `variant` is null or empty.
std::string label_with_variant(const std::string& model, const Json& variant);

// Compares two of the runs, with the baseline as run A.
using PairRuns = std::function<Result<std::vector<TaskComparison>>(size_t baseline, size_t other)>;

// Has an entry for each outermost task or group and its leading metric. The first run that has it
// is the baseline. `pair` is called once for each pair that is needed; its errors become warnings.
Ranking rank_runs(std::span<const RankedRun> runs, const PairRuns& pair, wire::Lead lead);

// The same for runs that need not come from one sweep. The rows keep the order of the runs, and a
// quantized model is not taken for a version of the baseline.
Ranking pair_with_baseline(std::span<const RankedRun> runs, const PairRuns& pair, wire::Lead lead);

}  // namespace muster::results
