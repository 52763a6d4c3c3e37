#include "wire/results/overturned_misses.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>

namespace muster::wire {

bool may_have_overturned_wrongly(const pb::JudgeCheck& check) {
  return check.accepted_wrong_controls() > 0 && check.overturned() != 0;
}

std::vector<std::string> overturned_misses_in_words(const pb::JudgeCheck& check) {
  if (!check.has_rules_score()) return {};
  std::array<char, 32> score{};
  (void)std::snprintf(score.data(), score.size(), "%.4f", check.rules_score());
  std::string overturned = "the judge overturned " + std::to_string(check.overturned()) + " of " +
                           std::to_string(check.asked()) +
                           " misses of the rules, which alone score " + score.data();
  if (check.wrong_controls() == 0) return {overturned};
  const std::string accepted = "the judge accepted " +
                               std::to_string(check.accepted_wrong_controls()) + " of " +
                               std::to_string(check.wrong_controls()) + " wrong controls";
  if (check.accepted_wrong_controls() == 0)
    return {overturned, accepted + "; these are plainly wrong, so it may still accept near misses"};
  if (!may_have_overturned_wrongly(check))
    return {overturned, accepted + ", but none of the rules' misses"};
  return {"warning: " + accepted +
              ", so it may also have accepted wrong answers, and the rules' own score of " +
              score.data() + " may be more accurate; read some answers, or use a stronger judge",
          overturned};
}

pb::JudgeCheck summed_judge_checks(const pb::JobResult& result) {
  // A stored result may come from any client, and its counts must not overflow.
  const auto bounded = [](int64_t count) { return std::clamp<int64_t>(count, 0, INT32_MAX); };
  pb::JudgeCheck sum;
  double texts = 0, right = 0;
  for (const pb::TaskResult& task : result.tasks()) {
    const pb::JudgeCheck& check = task.judge_check();
    if (!check.has_rules_score()) continue;
    sum.set_asked(sum.asked() + bounded(check.asked()));
    sum.set_overturned(sum.overturned() + bounded(check.overturned()));
    sum.set_wrong_controls(sum.wrong_controls() + check.wrong_controls());
    sum.set_accepted_wrong_controls(sum.accepted_wrong_controls() +
                                    check.accepted_wrong_controls());
    texts += static_cast<double>(task.items());
    right += static_cast<double>(task.items()) * check.rules_score();
  }
  if (texts > 0) sum.set_rules_score(right / texts);
  return sum;
}

}  // namespace muster::wire
