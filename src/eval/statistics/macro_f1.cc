#include "eval/statistics/macro_f1.h"

namespace muster::eval {

void MacroF1::add(const std::string& target, const std::string& answer) {
  ++by_label_[target].targets;
  if (!answer.empty()) ++by_label_[answer].answers;
  if (answer == target) ++by_label_[target].right;
}

double MacroF1::value() const {
  double sum = 0;
  for (const auto& [label, counts] : by_label_)
    sum += 2 * static_cast<double>(counts.right) /
           static_cast<double>(counts.targets + counts.answers);
  return by_label_.empty() ? 0 : sum / static_cast<double>(by_label_.size());
}

}  // namespace muster::eval
