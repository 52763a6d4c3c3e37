// A task's scoring as JSON (eval/scoring.h), a zero byte, and a generated text. A scoring that is
// accepted survives JSON. Its patterns match in order within the text, and it gives an item that
// it accepts one finite value per metric.
#include "eval/scoring.h"

#include <cmath>

#include "base/check.h"
#include "eval/python_pattern.h"
#include "eval/tasks/evaluate.h"
#include "input.h"
#include "target.h"

namespace muster::fuzz::scoring_target {
namespace {

constexpr size_t kMaxTextBytes = 200;

void check_matches(const std::string& pattern, const std::string& text) {
  const auto matches = eval::PythonPattern::compile(pattern).value().find_all(text);
  if (!matches) return;
  const char* end = text.data();
  for (const eval::PythonPattern::Match& match : *matches) {
    MUSTER_CHECK(match.whole.data() >= end);
    end = match.whole.data() + match.whole.size();
  }
  MUSTER_CHECK(end <= text.data() + text.size());
}

}  // namespace

void run(std::string_view input) {
  Input in(input);
  const auto scoring = parse_json(in.text(), 1 << 16).and_then(eval::scoring_from_json);
  if (!scoring) return;
  const Json json = eval::to_json(*scoring);
  MUSTER_CHECK(eval::to_json(eval::scoring_from_json(json).value()) == json);
  const std::string text(in.take(kMaxTextBytes));
  for (const eval::Metric& metric : scoring->metrics) check_matches(metric.filter.pattern, text);
  for (const auto kind :
       {eval::Kind::kLoglikelihood, eval::Kind::kRolling, eval::Kind::kGenerate}) {
    const eval::Item item{
        .requests = {{.kind = kind}}, .lengths = {1}, .target = text, .labels = {1}};
    if (!eval::check_item(*scoring, item)) continue;
    const std::vector<double> values = eval::judge(*scoring, item, {{-1, true, text}}).values;
    MUSTER_CHECK(values.size() == scoring->metrics.size());
    for (const double value : values) MUSTER_CHECK(std::isfinite(value));
  }
}

std::vector<std::string> seeds() {
  using eval::Measure;
  std::vector<eval::Scoring> scorings = {
      {},
      {eval::Output::kMultipleChoice,
       {{.name = "acc", .measure = Measure::kTrueMass, .is_main = true}}},
      {eval::Output::kRolling,
       {{"bits", Measure::kLoglikelihood, eval::Aggregation::kBitsPerByte, {}, true}}}};
  for (const char* pattern : {R"((-?[$0-9.,]{2,})|(-?\d+))", R"((?i)\b[^]\W&]*?(?P<x>\s)|$)"}) {
    scorings.push_back(
        {eval::Output::kGenerate,
         {{"match", Measure::kExactMatch, eval::Aggregation::kMean, {"last", pattern, -1}, true}},
         {{"(?s).*#### ", R"(\.$)"}, true, true, true}});
  }
  std::vector<std::string> all;
  all.reserve(scorings.size());
  for (const eval::Scoring& scoring : scorings) {
    all.push_back(eval::to_json(scoring).dump().append(1, '\0').append("ΟΔΟΣ: $1,234.\n#### 5"));
  }
  return all;
}

std::vector<std::string> words() {
  return {R"(\\b)", R"(\\W)", R"(\\K)", R"(\\1)", "(?<=", "(?!", "(?a)", "(?x)",   "[^",
          "]",      "&&",     "{,3}",   "*?",     "++",   "|",   ")",    "gp_irt", "greedy"};
}

const Registration kRegistration("scoring", {run, seeds, words});

}  // namespace muster::fuzz::scoring_target
