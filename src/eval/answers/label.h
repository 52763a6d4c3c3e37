// The labels of a file, of which each reply gives one or none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace muster::eval::answers {

// Equal for labels that differ only in letter case, spaces or a last period, and for 1 and 1.0.
std::string label_key(std::string_view label);

// Looking a label up takes no longer among a thousand than among ten.
class LabelSet {
 public:
  struct Label {
    std::string name;   // Its commonest spelling.
    std::string plain;  // In the notation of PlainText.
  };

  LabelSet() = default;
  // `spellings` has one entry for each row.
  explicit LabelSet(const std::vector<std::string>& spellings);

  // Numbers are in ascending order, and other labels in that of their keys.
  [[nodiscard]] const std::vector<Label>& labels() const { return labels_; }
  [[nodiscard]] bool are_numbers() const { return are_numbers_; }
  // Those that are yes or no, true or false, or the like.
  [[nodiscard]] const std::vector<size_t>& verdicts() const { return verdicts_; }
  // Two spellings of one label. Empty if each has only one.
  [[nodiscard]] const std::vector<std::string>& merged() const { return merged_; }

  // The label with this key, or null.
  [[nodiscard]] const Label* find(std::string_view text) const;
  // The label that is the whole text, apart from its punctuation and markup, or null.
  [[nodiscard]] const Label* find_alone(std::string_view text) const;
  // All labels that the plain text may mention, and possibly others.
  [[nodiscard]] std::vector<const Label*> candidates(std::string_view text) const;

 private:
  static constexpr size_t kAmbiguous = SIZE_MAX;

  std::vector<Label> labels_;
  std::map<std::string, size_t> by_key_, by_letters_;
  std::multimap<std::string, size_t> by_stem_;  // That of each label's rarest word.
  std::vector<size_t> verdicts_;
  std::vector<std::string> merged_;
  bool are_numbers_ = false;
};

// If a row has choices, a letter stands for the text of its choice.
std::string_view choice_or_label(const std::vector<std::string>& choices, std::string_view answer);

}  // namespace muster::eval::answers
