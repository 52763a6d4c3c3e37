#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/response_file.h"
#include "eval/item_list.h"
#include "host/scores/response_set.h"
#include "wire/pb.h"

// What `muster score` computes from a job or a file (docs/reference/answers.md).
namespace muster::client {

// The responses of one task or file.
struct ScoredResponses {
  host::ResponseSet set;
  // Empty if no scorer suits the task. The grades are then the stored ones of its main metric.
  std::string scorer;
  std::vector<pb::Grade> grades;  // One per text, like `scores`.
  std::vector<double> scores;
  std::vector<pb::Metric> metrics;
  std::vector<std::string> notes;
  std::vector<std::optional<bool>> labels;  // As in Labels.
  std::string model{};                      // Set if the command scores several runs.
  std::string judge_warning{};              // Set if the judge has failed its controls.
  std::vector<Json> columns{};              // Of a file, as in ResponseFile.
  eval::ItemList items{};          // One per problem, to show its question. Empty for a table.
  std::vector<double> overlaps{};  // Each text's chrF, if the metrics have that.
};

// `path` is a samples file of muster or lm-eval, or a table with the columns response and target.
// Errors name the file.
// With labels (label_agreement.h), a note says how often the grades agree with them.
Result<ScoredResponses> score_file(const std::string& path, host::Grading grading,
                                   ResponseFormat format, const std::string& label_column);

// The verdicts that a task's result and its items have. `items` has one entry per text of the set.
// The result has no grades unless every item has one.
ScoredResponses scored_responses(host::ResponseSet set, const pb::TaskResult& result,
                                 const pb::ItemScores& items);

}  // namespace muster::client
