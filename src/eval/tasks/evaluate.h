#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "eval/task_data.h"
#include "eval/thinking.h"
#include "eval/verdict.h"

namespace muster::eval {

// kDataLoss if the scoring cannot judge the item, such as a gold index that names no choice.
Status check_item(const Scoring& scoring, const Item& item);

// The generated text up to the first stop string, as lm-eval cuts it.
std::string cut_at_stops(std::string text, const std::vector<std::string>& until);

// The part of a generated text that is scored: what follows the thinking, up to the first stop
// string. It is empty if the thinking began and never ended.
std::string answer_text(const Generation& generation, const Response& response);

// What the filter takes from text that was cut at the stop strings; "[invalid]" without a match.
std::string filtered(const Filter& filter, const std::string& text);

// The names of the filters that have a pattern, in the order of Verdict::answers.
std::vector<std::string> extracting_filters(const Scoring& scoring);

// The verdict on an item, with values in the order of `scoring.metrics`. A probability mass is
// right if it is more than half. The item passed check_item(), and there is one response per
// request. Cheap enough to call in a role.
Verdict judge(const Scoring& scoring, const Item& item, const std::vector<Response>& responses);

struct Score {
  Metric metric;
  double value = 0;
  std::optional<double> stderr_value;  // None where lm-eval prints "N/A".
};

struct Evaluation {
  std::vector<Score> scores;  // In the order of the metrics; one that cannot be had is left out.
  std::string note;           // Why one is left out; else empty.
  std::string estimate_note;  // The same for the gp-IRT estimate.
  std::vector<Verdict> verdicts;  // By item.
};

// The task's metrics from the responses to each of its items. A bootstrap can take seconds, so a
// role must not call this.
Evaluation evaluate(const TaskData& task, const std::vector<std::vector<Response>>& responses);

}  // namespace muster::eval
