#pragma once

#include <string>

#include "base/json.h"
#include "wire/pb.h"

// How a judge did on its controls (docs/reference/answers.md#controls).
namespace muster::wire {

// These begin a value of --scorer, and the name of its grading.
inline constexpr char kOnlyJudge[] = "judge:", kRulesAndJudge[] = "rules+judge:";

// Whether more than a quarter failed. Every view then warns, and no gate passes on the score.
bool has_failed_controls(const pb::JudgeCheck& check);

// One line, which is the warning if they failed.
std::string controls_in_words(const pb::JudgeCheck& check);

// Empty unless the task's judge has failed its controls.
std::string judge_warning(const pb::TaskResult& task);
// That of the first such task within the task or group `name`. Empty: within all.
std::string judge_warning(const pb::JobResult& result, const std::string& name = "");

// The keys controls, failed_controls and passed, which is null without controls. With
// rules+judge also asked and overturned, and after a failure also warning.
Json judge_check_json(const pb::TaskResult& task);
pb::JudgeCheck judge_check_from_json(const Json& json);

// "rules" or "judge". Empty unless the scorer is rules+judge.
std::string decider_name(const pb::Grade& grade);

}  // namespace muster::wire
