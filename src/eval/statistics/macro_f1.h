// The mean of the labels' F1 scores, in which a rare label weighs as much as a common one.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace muster::eval {

class MacroF1 {
 public:
  // `answer` is empty if the reply gives no label, which lowers only the recall of `target`.
  void add(const std::string& target, const std::string& answer);

  // Over the labels that are a target or an answer, as in scikit-learn. 0 without any.
  [[nodiscard]] double value() const;

 private:
  struct Counts {
    int64_t right = 0, targets = 0, answers = 0;
  };

  std::map<std::string, Counts> by_label_;
};

}  // namespace muster::eval
