#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/answers/reading.h"
#include "eval/images/image.h"
#include "eval/tasks/floor.h"
#include "eval/thinking.h"
#include "host/grading/grader.h"
#include "host/lm_eval/task_process.h"
#include "wire/pb.h"

// Grades the responses of one task or file, and derives muster_acc from them
// (docs/reference/answers.md).
namespace muster::host {

struct ResponseSet {
  struct Text {
    size_t problem = 0;  // An index into `problems`. It never decreases.
    std::string text;
    pb::Miss obstacle = pb::MISS_NONE;  // Or MISS_CUT_AT_LIMIT, or MISS_UNFINISHED_THINKING.
    std::string stop{};                 // The stop string that ended it, in quotes.
    // As eval::values::stored_calls() writes them. Empty unless they were read in the model's
    // format.
    std::string calls{};
  };

  // What a judge needs of a problem beyond its question.
  struct Source {
    // What the model saw, as a list of {role, content}. The role "context" is text before the
    // question. Empty: it is not known.
    Json messages{};
    Json columns{};                // The row's cells by name, which a rubric may use.
    bool has_named_media = false;  // The model also got an image or a sound that is not stored.
    std::vector<eval::Image> images{};  // Those of a stored item, without readers.
  };

  std::string name;
  std::string unit = "document";  // What `numbers` count, such as "line".
  std::vector<eval::answers::Problem> problems;
  std::vector<int64_t> numbers;  // One per problem.
  std::vector<Text> texts;
  // Set if the prompts begin the thinking, and the texts still have it.
  const eval::ThinkingFormat* open_thinking = nullptr;
  std::vector<Source> sources{};      // One per problem, but only if a judge grades the set.
  eval::ImageMap images{};            // For a judge: those of the whole run or file.
  std::vector<uint64_t> questions{};  // As eval::question_key(): one per problem, or none.
  // The token limit that the texts probably had, if nothing records which of them reached it.
  uint32_t unrecorded_limit = 0;

  // What all targets of the task show. A subset is read by this, and not by its own problems.
  struct AllTargets {
    eval::answers::Scorer scorer = eval::answers::Scorer::kContains;
    bool is_automatic = false;  // muster_acc applies without --scorer.
    eval::answers::Conventions conventions;
  };
  std::optional<AllTargets> all_targets{};
  eval::answers::TargetKind kind =
      eval::answers::TargetKind::kOther;  // Only a user's file has another.
  std::vector<std::string> labels{};      // Of the whole file, if they are known.
  eval::answers::StoredForm storage{};
  std::string call_obstacle{};  // Why the calls in the texts cannot be read, or empty.
  // One per problem, or none: a table's question with its passages. Empty if the row has none.
  std::vector<std::string> inputs{};
  bool is_of_file = true;  // The questions are the user's own, and not a public benchmark's.

  // "document 3", or "document 3, sample 2".
  [[nodiscard]] std::string place(size_t text) const;
  // The position of a text among those of its problem, from 0.
  [[nodiscard]] size_t sample(size_t text) const;
};

struct GradedSet {
  pb::GradingInfo info;
  Readings readings;  // One per text, like `grades`.
  std::vector<pb::Grade> grades;
  bool has_votes = true;         // A function need not return the answers that a majority compares.
  std::vector<size_t> ungraded;  // The texts without a verdict. Their score is 0.
  std::vector<std::string> notes;  // They quote no text.
  std::optional<pb::JudgeCheck> judge_check{};
  std::vector<pb::Grade::Decider> deciders{};  // Of rules+judge: one per text.
  // The rest is only from the rules. The first has each text's chrF, and may be empty.
  std::vector<double> overlaps{};
  std::map<std::string, eval::Floor> floors{};  // By metric, without its scorer.
  bool has_kind_metrics = false;                // Macro F1 or the share of valid JSON apply.
  bool has_set_f1 = false;                      // The rules have compared lists in any order.
};

// There is one sample per text of the set, without its thinking. `by_rules` is null, or has the
// rules' readings, of which only the misses are judged. grade_responses() derives the grades.
using JudgeGrader = std::function<Result<GradedSet>(const ResponseSet&, std::span<const Sample>,
                                                    const GradedSet* by_rules)>;

// How to grade. With no scorer, function or judge, the targets decide.
struct Grading {
  std::optional<eval::answers::Scorer> scorer;
  std::string function;                // FILE.py:NAME. Only the user's own command may set it.
  std::optional<LmEvalSettings> math;  // Where Python's steps run. Absent: search for it.
  JudgeGrader judge;                   // It needs a model, so a client supplies it.
  bool has_rules_first = false;        // The judge gets only the misses of `scorer`.
  eval::ImageMap images{};             // For the sets of a run.

  [[nodiscard]] bool is_by_rules() const { return function.empty() && !judge; }
  [[nodiscard]] bool is_automatic() const { return !scorer && is_by_rules(); }
  // Whether rules apply that read a text's calls, and not its characters.
  [[nodiscard]] bool compares_calls() const {
    return (is_by_rules() || has_rules_first) && scorer != eval::answers::Scorer::kExact;
  }
  // Whether rules apply, and a task or a job may still choose which.
  [[nodiscard]] bool lacks_scorer() const { return !scorer && (is_by_rules() || has_rules_first); }
};

// Fails unless this machine can apply the grading. It imports the user's function.
Status check_can_grade(const Grading& grading);

// kUnsupported, with the first example, if the scorer cannot use most of the targets.
Status check_targets(eval::answers::Scorer scorer, const ResponseSet& set);

// Thinking in a known format is not read. Errors are those of check_targets() and grader.h.
Result<GradedSet> grade_responses(const ResponseSet& set, const Grading& grading);

// The cause of a miss. An answer that the text has clearly given is wrong wherever the text ends.
pb::Miss cause_of_miss(pb::Miss obstacle, bool has_answer, bool is_clearly_given);

struct ScorerMetrics {
  // muster_acc. If every problem has K > 1 texts, its avg@K, pass@k and maj@K instead.
  // If some texts are not graded, muster_acc_at_least and muster_acc_at_most take its place, so
  // that no reader takes the score for a complete one. The metrics of a file's kind follow.
  std::vector<pb::Metric> metrics;
  std::vector<std::vector<double>> values;  // By text. MetricTraits.value_index indexes into each.
};
// The set has at least one text.
ScorerMetrics scorer_metrics(const ResponseSet& set, const GradedSet& graded);

}  // namespace muster::host
