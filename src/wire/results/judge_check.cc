#include "wire/results/judge_check.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>

#include "wire/results/grades.h"

namespace muster::wire {

bool has_failed_controls(const pb::JudgeCheck& check) {
  return uint64_t{4} * check.failed_controls() > check.controls();
}

std::string controls_in_words(const pb::JudgeCheck& check) {
  if (check.controls() == 0) return "the judge is untested, because no control fits its context";
  const std::string controls = " of " + std::to_string(check.controls()) + " controls";
  if (!has_failed_controls(check)) {
    return "the judge passed " + std::to_string(check.controls() - check.failed_controls()) +
           controls + ", whose verdicts are known";
  }
  return "warning: the judge failed " + std::to_string(check.failed_controls()) + controls +
         ", whose verdicts are known, so do not trust its score; use a stronger judge";
}

std::string judge_warning(const pb::TaskResult& task) {
  return has_failed_controls(task.judge_check()) ? controls_in_words(task.judge_check()) : "";
}

std::string judge_warning(const pb::JobResult& result, const std::string& name) {
  std::set<std::string_view> names{name};
  for (const pb::GroupResult& group : result.groups()) {  // Parents precede their children.
    if (names.contains(group.group()))
      names.insert(group.children().begin(), group.children().end());
  }
  for (const pb::TaskResult& task : result.tasks()) {
    if (has_failed_controls(task.judge_check()) && (name.empty() || names.contains(task.task())))
      return judge_warning(task);
  }
  return "";
}

Json judge_check_json(const pb::TaskResult& task) {
  const pb::JudgeCheck& check = task.judge_check();
  const bool is_after_rules = task.grading().scorer().starts_with(kRulesAndJudge);
  Json json{{"controls", check.controls()},
            {"failed_controls", check.failed_controls()},
            {"passed", check.controls() == 0 ? Json() : Json(!has_failed_controls(check))}};
  if (has_failed_controls(check)) json["warning"] = controls_in_words(check);
  if (is_after_rules) json.update({{"asked", check.asked()}, {"overturned", check.overturned()}});
  if (!check.has_rules_score()) return json;
  const pb::Metric* metric = scorer_metric(task.metrics());
  json.update({{"wrong_controls", check.wrong_controls()},
               {"accepted_wrong_controls", check.accepted_wrong_controls()},
               {"rules_score", check.rules_score()},
               {"rules_edition", metric == nullptr ? 0 : metric->traits().rules_edition()}});
  return json;
}

pb::JudgeCheck judge_check_from_json(const Json& json) {
  const auto count = [&](const char* key) {
    return static_cast<uint32_t>(std::clamp<int64_t>(get_int(json, key).value_or(0), 0, INT32_MAX));
  };
  pb::JudgeCheck check;
  check.set_controls(count("controls"));
  check.set_failed_controls(count("failed_controls"));
  check.set_asked(count("asked"));
  check.set_overturned(count("overturned"));
  check.set_wrong_controls(count("wrong_controls"));
  check.set_accepted_wrong_controls(count("accepted_wrong_controls"));
  if (const Json& score = get_or_null(json, "rules_score"); score.is_number())
    check.set_rules_score(std::clamp(score.get<double>(), 0.0, 1.0));
  return check;
}

std::string decider_name(const pb::Grade& grade) {
  if (grade.decided_by() == pb::Grade::RULES) return "rules";
  return grade.decided_by() == pb::Grade::JUDGE ? "judge" : "";
}

}  // namespace muster::wire
