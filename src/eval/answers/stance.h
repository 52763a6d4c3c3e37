#pragma once

#include <string>
#include <string_view>

// Tells whether a text gives something that it mentions as its answer.
namespace muster::eval::answers {

inline constexpr size_t kMaxMentions = 100;  // Each one may cost a search of the question.

// The part of the sentence or clause beside `where`, of at most 200 bytes.
std::string_view sentence_before(std::string_view text, std::string_view where);
std::string_view clause_before(std::string_view text, std::string_view where);
std::string_view clause_after(std::string_view text, std::string_view where);

// Whether the words after a candidate reject it, as "is wrong" does.
bool calls_wrong(std::string_view tail);
// Whether its clause begins like "I don't think it is".
bool is_disbelieved(std::string_view text, std::string_view where);

class Stance {
 public:
  Stance(std::string_view question, std::string_view text);

  // False if the mention is denied, is one of several alternatives, or stands in an aside.
  [[nodiscard]] bool asserts(std::string_view where) const;
  // How many words of this text the question has too, without short ones such as "is".
  [[nodiscard]] int count_asked(std::string_view part) const;
  // The question's joined() words.
  [[nodiscard]] const std::string& asked() const { return asked_; }

 private:
  [[nodiscard]] bool denies(std::string_view where) const;

  std::string_view text_;
  std::string asked_;
};

}  // namespace muster::eval::answers
