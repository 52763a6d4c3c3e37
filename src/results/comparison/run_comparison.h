#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "eval/statistics/comparison.h"
#include "eval/statistics/divergence.h"
#include "eval/task_data.h"
#include "eval/tasks/floor.h"
#include "results/comparison/question_pairs.h"
#include "wire/pb.h"
#include "wire/results/item_cursor.h"
#include "wire/results/leading_metric.h"
#include "wire/results/metric_traits.h"

namespace muster::results {

inline constexpr double kSignificance = 0.05;

// What a test shows after the correction for all models and tasks. Only summarize() decides it.
enum class Trend : uint8_t {
  kUnclear,
  kBetter,
  kWorse,
  kMixed  // Of a model: better and worse. Of a task: changed, in an unknown direction.
};

// What sentences call the two runs. The names are printable.
struct SideNames {
  std::string a = "A", b = "B";

  [[nodiscard]] bool are_letters() const { return a == "A" && b == "B"; }
  [[nodiscard]] const std::string& of(bool is_a) const { return is_a ? a : b; }
  // "run A", or a model's name.
  [[nodiscard]] std::string run(bool is_a) const {
    return (are_letters() ? "run " : "") + of(is_a);
  }
};

// A run that is done, and what became of its items.
struct RunItems {
  pb::JobRow row;
  std::vector<pb::TaskMarks> tasks;
  // Verdicts that are not stored with the run, and replace the stored ones. Usually empty.
  std::vector<pb::ItemScores> scores{};
  // A client sets these three, because the runs that it compares may lie in different places.
  std::function<Result<eval::TaskData>(const pb::JobRow&, const pb::TaskResult&)> read_task{};
  std::function<Result<pb::ItemChunk>(const pb::JobRow&, const pb::TaskResult&, uint32_t item)>
      read_chunk{};
  std::function<Result<std::string>(const pb::JobRow&, const Digest& name)> read_thumbnail{};
};

// The name under which a task with choices is compared by RightAnswerBits.
inline constexpr const char* kBitsMetric = "bits_per_byte";

// The bits per byte of each question's right choice. They show how far a model has moved even where
// its accuracy is at chance.
struct RightAnswerBits {
  eval::PairedValues values;  // Not empty.
  eval::Comparison result;
  int64_t left_out =
      0;  // Rows without one right answer, or with a log-likelihood that is not finite.
};

// Two runs on one task or group that both have, by one metric. All counts are of documents, which
// are the rows of a file. One with several samples has the mean of their values.
struct TaskComparison {
  std::string task;
  int64_t items_a = 0, items_b = 0;
  int64_t common = 0;       // Items that both answered; what follows is about these.
  bool same_items = false;  // Both runs have exactly the same questions, in any order.
  // None if nothing is common, or if `obstacle` is set. For a perplexity it compares the items'
  // log-likelihoods, so a positive difference always means that B is better.
  std::optional<eval::Comparison> result;
  // The result's p value, after Holm over all tasks of the two runs. Groups are adjusted among
  // themselves. Programs read it, but `trend` says what is clear.
  double p_adjusted = 1;
  std::string metric;             // As in pb::Metric; empty if it is not known.
  bool by_loglikelihood = false;  // The metric is a perplexity or bits per byte.
  bool prompts_differ = false;    // The same documents were asked in other words.
  bool is_group = false;
  std::string obstacle;  // Why the items cannot be paired or compared; else empty.
  bool lower_is_better = false;
  bool has_samples = false;         // A run has several items per document.
  bool reported = false;            // A run's scores were computed by its submitter.
  std::string settings_difference;  // See describe_difference().
  // CompareSources::values declined to read it. It counts as p = 1 when the others are adjusted.
  bool is_unread = false;
  std::vector<double> values_a, values_b;  // Of a task with a result: one for each pair().
  // B's main metric, if that was compared because B has `metric` only with another filter.
  std::string metric_of_b;
  bool lacks_targets = false;  // The runs have common questions, which one asked without targets.
  // The documents whose answers differ. A caller that has read the texts sets it for sentence_of().
  std::optional<int64_t> changed_texts;
  std::string task_of_b{};  // Differs from `task` only if that is each run's only task.
  // The common documents in A's order, and then the further rows of their questions. Empty if they
  // are the first ones of both runs.
  std::vector<DocumentPair> pairs{};
  bool targets_differ = false;  // On some question that both runs have.
  // Each run's score on the common documents, in the metric's own unit, if that is known. A metric
  // such as BLEU has these without a `result`.
  std::optional<double> score_a{}, score_b{};
  std::string judge_warning{};  // Set if the metric is by a judge that has failed its controls.
  // Of B from A, if both runs have token lists. If their tokens differ, `obstacle` says where.
  std::optional<eval::Divergence> divergence{};
  bool tokens_differ = false;
  // As count_other_inputs(). It is counted only if a model is quantized.
  int64_t other_inputs = 0;
  int64_t further_a = 0, further_b = 0;  // Rows without a partner that count for their question.
  eval::QuestionNumbers questions{};     // By pair(). Empty unless a question has several rows.
  bool keeps_row_weights = true;         // Otherwise each question weighs the same.
  eval::PairedValues tested{};           // What `result` is about: one entry per question.
  bool is_reweighted = false;            // The scores are not the means of their rows.
  bool is_share = false;                 // The metric is known to lie between 0 and 1.
  bool direction_is_unknown = false;     // Neither run says whether higher is better.
  std::optional<RightAnswerBits> bits{};
  std::vector<std::string> notes{};  // Sentences that change how to read the result.
  std::optional<double> chance{};    // The accuracy of guessing. It is known only with `bits`.
  // In place of `bits` for a task with one continuation, such as lambada. They are in nats.
  std::optional<RightAnswerBits> loglikelihoods{};
  SideNames names{};                // Those in `obstacle`, `settings_difference` and `notes`.
  bool generation_differs = false;  // The reason for `prompts_differ` lies in these settings alone.
  // The run generated only white space for the task, or for one task of the group.
  bool a_wrote_nothing = false, b_wrote_nothing = false;
  // Each run's floor, on all its questions. None if the metric has none, or if it is turned off.
  std::optional<eval::Floor> floor_a{}, floor_b{};
  std::optional<double> whole_score_b{};  // On all of B's questions, also those that A lacks.
  // One model got its chat template, and the other has none. Their prompts differ as they should.
  bool has_own_forms = false;
  std::optional<Trend> trend{};  // Set by adopt_trends(), if the summary has a row for it.
  // The questions whose target has changed, which are not `common`, and a task's positions in A.
  int64_t changed_targets = 0;
  std::vector<size_t> changed_in_a{};
  // Too many targets have changed, or it is not known which. `obstacle` says so.
  bool needs_new_baseline = false;
  // `settings_difference` has only what an experiment varies: the prompt, or a retriever's
  // passages.
  bool varies_only_input = false;

  // Those that only one run has answered.
  [[nodiscard]] int64_t left_out_a() const {
    return items_a - common - further_a - changed_targets;
  }
  [[nodiscard]] int64_t left_out_b() const {
    return items_b - common - further_b - changed_targets;
  }
  [[nodiscard]] size_t pair_count() const {
    return static_cast<size_t>(common + further_a + further_b);
  }
  [[nodiscard]] bool differs_by_holm() const { return result && p_adjusted < kSignificance; }
  // Whether B's score is the better one. There is a result.
  [[nodiscard]] bool is_better() const {
    return (result->difference > 0) != (lower_is_better && !by_loglikelihood);
  }
  // Whether the better score is not above its floor, so that no change is clear. There is a result.
  [[nodiscard]] bool is_at_floor() const {
    const std::optional<eval::Floor>& floor = is_better() ? floor_b : floor_a;
    return floor && !floor->is_exceeded;
  }
  // index < pair_count().
  [[nodiscard]] DocumentPair pair(size_t index) const {
    return pairs.empty() ? DocumentPair{index, index} : pairs[index];
  }
};

// Whether A is not clearly better than guessing.
bool only_guesses(const TaskComparison& comparison);

// How much to find out about a task beyond its test. Each step reads more of its answers.
enum class Insight : uint8_t {
  kNone,
  kBits,  // TaskComparison::bits, and the repeated questions of a run that has not counted them.
  kNotes  // Also whether A is at chance, and whether another metric has changed.
};

struct CompareSources {
  // Empty: each task's main metric. Otherwise see named_metric(). A task is skipped if A lacks the
  // metric, unless B has it and it is named without a scorer. Different scorers are not compared.
  std::string metric;
  // As read_document_values(). Without it, only a main metric by which each item is right or wrong
  // can be compared. It fails with kUnsupported to decline a task.
  std::function<Result<std::vector<double>>(const RunItems& run, const pb::TaskResult& task,
                                            uint32_t index, size_t count)>
      values;
  // first_documents_digest() of the first `count` items; empty if it is not known. May be null.
  std::function<std::string(const RunItems& run, const pb::TaskResult& task, size_t count)>
      first_documents;
  // As read_questions(). Without it, runs pair only if one begins with the other's documents.
  std::function<Result<TaskQuestions>(const RunItems& run, const pb::TaskResult& task)> questions;
  bool with_groups = false;  // Append the groups that aggregate the compared metric.
  // Chooses each task's metric if `metric` is empty. With kScorer, runs that were graded
  // differently are not compared. If only one has a scorer, lm-eval's metric is used, and the
  // result says so.
  wire::Lead lead = wire::Lead::kLmEval;
  // Reads a task's results, at least without their texts. The arguments outlive the reader. Without
  // it, there is no `divergence` and no count of `other_inputs`.
  std::function<wire::ChunkReader(const RunItems& run, const pb::TaskResult& task)> answers{};
  std::function<Insight(const std::string& task)> insight{};  // Null: none for any task.
  // As `answers`, with their texts. Without it, no run is found to have written nothing.
  std::function<wire::ChunkReader(const RunItems& run, const pb::TaskResult& task)> texts{};
  SideNames names{};
};

// Tasks of both, in the order of A's, of which the items are kept. Runs with equal digests of their
// documents have the same items; for a run of release 1 the digests of the requests decide. Where
// one has a smaller --limit, rebuilding or `first_documents` shows that it begins like the other.
// Otherwise pair_questions() decides. If each side has one task and one of them is an upload, their
// names may differ.
//
// A side may consist of several jobs, which have no task in common.
std::vector<TaskComparison> compare_runs(std::span<const RunItems> a, std::span<const RunItems> b,
                                         const CompareSources& sources = {});
inline std::vector<TaskComparison> compare_runs(const RunItems& a, const RunItems& b,
                                                const CompareSources& sources = {}) {
  return compare_runs(std::span(&a, 1), std::span(&b, 1), sources);
}

// Converts a difference as in TaskComparison::result into one of the score. The two differ only for
// a perplexity or bits per byte. `score_a` is A's score on the common documents.
double in_score_units(double difference, const TaskComparison& comparison, double score_a);

// The metric with this name, or null. One of muster's may be named without its scorer, as in
// "muster_acc_maj@8", and "muster_acc" or "muster_chrf" also names its average over several
// samples.
const pb::Metric* named_metric(const wire::Metrics& metrics, const std::string& name);

// The main metric's value for each of the task's documents. None unless the marks determine them.
std::optional<std::vector<double>> values_from_marks(const pb::TaskResult& task,
                                                     const std::string& marks);

// Whether compare_runs() can use this name as the task's metric.
bool can_compare_by(const pb::TaskResult& task, const std::string& metric);

}  // namespace muster::results
