#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace muster::eval {

// Why a sample counts as right or not, under its task's main metric.
enum class VerdictReason : uint8_t {
  kNoRightAnswer,  // The metric has no right and wrong, as with perplexity or BLEU.
  kRight,
  kWrongAnswer,
  kNoAnswerFound,  // The metric's filter extracted nothing from the text.
};

inline VerdictReason reason_for(bool is_right, bool has_answer) {
  if (is_right) return VerdictReason::kRight;
  return has_answer ? VerdictReason::kWrongAnswer : VerdictReason::kNoAnswerFound;
}

// What a scorer says about one sample of one document.
struct Verdict {
  int64_t doc_id = 0;
  std::vector<double> values;  // One per metric of the task.
  // One per filter that extracts an answer, in the form in which answers are compared. Empty: the
  // filter found nothing.
  std::vector<std::string> answers;
  // By index into `values`: the answer that a metric extracted by itself, in place of its filter's.
  std::map<uint32_t, std::string> metric_answers;
  VerdictReason reason = VerdictReason::kNoRightAnswer;
  // Of a code task: what it ran, and why that does not compile. Either may be empty.
  std::string program, compile_error;

  [[nodiscard]] bool is_right() const { return reason == VerdictReason::kRight; }
};

}  // namespace muster::eval
