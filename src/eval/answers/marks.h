#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

// Finds the places where a text calls something its answer.
namespace muster::eval::answers {

enum class MarkKind : uint8_t {
  kPhrase,   // "The answer is 70." or "【答案】70". Its content is the rest of the sentence.
  kOpening,  // "Answer:" at the start of the text, where it may introduce the reasoning.
  kBox,      // \boxed{70}, <answer>70</answer> or "#### 70".
  kJson,     // "answer": "70". Its content still has JSON's escapes.
};

// "The answer might be", "the answer is", and "the final answer is" or a box.
enum class Firmness : uint8_t { kTentative, kPlain, kFinal };

struct Mark {
  MarkKind kind = MarkKind::kPhrase;
  Firmness firmness = Firmness::kPlain;
  std::string_view whole;    // The marker and the content.
  std::string_view content;  // Not empty, and at most 1,000 bytes.

  [[nodiscard]] bool is_enclosed() const { return kind >= MarkKind::kBox; }
};

// In the text's order. Of very many, only the first and the last few dozen.
std::vector<Mark> marks_in(std::string_view text);
// Whether it only speaks about the answer, as "The answer is based on ..." does.
bool is_comment(const Mark& mark);

// The final answer of a target that is a worked solution, or else the whole target.
std::string_view final_answer_of(std::string_view target);

}  // namespace muster::eval::answers
