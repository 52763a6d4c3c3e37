#include "eval/files/lettered_choices.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "eval/answers/text.h"
#include "eval/files/messages.h"
#include "eval/files/table.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
constexpr char kLetterRequest[] = "\nAnswer with the letter.";

std::string list_with_letters(const std::vector<std::string>& choices) {
  std::string list;
  for (size_t i = 0; i < std::min(choices.size(), kLetters.size()); ++i)
    list.append("\n").append(1, kLetters[i]).append(". ").append(choices[i]);
  return list;
}

// The "B" of "B. Lima" or "(b) Lima", or the "2" of "2) Lima". Empty if the prompt has none.
std::string mark_in_prompt(std::string_view prompt, std::string_view choice) {
  for (size_t at = prompt.find(choice); at != prompt.npos && !choice.empty();
       at = prompt.find(choice, at + 1)) {
    std::string_view head = prompt.substr(0, at), tail = prompt.substr(at + choice.size());
    // "Lima" also begins the choice "Lima Sur".
    if (answers::is_alnum(answers::char_at(tail, 0)) ||
        (tail.starts_with(' ') && answers::count_words(tail.substr(0, 4)) > 0 &&
         tail.substr(0, 5).find_first_of(".):") == tail.npos))
      continue;
    if (!answers::take_last(head, {".", ")", ":", "]"})) continue;
    const std::string_view mark = head.substr(head.find_last_of(" \n([") + 1);
    if (mark.size() == 1 && answers::is_alpha(mark[0])) return {answers::upper(mark[0])};
    if (!mark.empty() && mark.size() <= 2 && std::ranges::all_of(mark, answers::is_digit))
      return std::string(mark);
  }
  return "";
}

// Puts the choices into the order of their letters in the prompt. False if they have none there.
bool follow_letters_of_prompt(Document& document) {
  std::vector<std::string> choices(document.choices.size());
  int64_t gold = 0;
  for (size_t i = 0; i < choices.size(); ++i) {
    const std::string mark = mark_in_prompt(document.context, document.choices[i]);
    const size_t place = mark.empty() ? SIZE_MAX : kLetters.find(mark);
    if (place >= choices.size() || !choices[place].empty()) return false;
    choices[place] = document.choices[i];
    if (std::cmp_equal(i, document.gold)) gold = static_cast<int64_t>(place);
  }
  document.choices = std::move(choices);
  document.gold = gold;
  return true;
}

}  // namespace

Status ask_with_letters(FileDocuments& file) {
  if (file.type != Output::kMultipleChoice) return {};
  for (size_t row = 0; row < file.documents.size(); ++row) {
    Document& document = file.documents[row];
    if (document.choices.size() > kLetters.size()) {
      return bad_file(
          file.places[row] +
          ": choices with images or for a served model get letters, so a question may have at most "
          "26 "
          "choices; for more, pass --task_type exact_match and a --prompt that lists them");
    }
    bool are_letters = true;  // The prompt then has their texts.
    for (size_t i = 0; i < document.choices.size(); ++i) {
      std::string& choice = document.choices[i];
      choice = strip(choice);
      are_letters &= choice == kLetters.substr(i, 1);
    }
    // A prompt that lists the choices in another way has no letters to ask for.
    const bool is_listed = are_letters || file.shows_choices;
    const bool has_letters = are_letters || !is_listed || follow_letters_of_prompt(document);
    const auto gold = static_cast<size_t>(document.gold);
    const std::string number =
        has_letters ? "" : mark_in_prompt(document.context, document.choices[gold]);
    const bool has_numbers = !number.empty() && answers::is_digit(number[0]);
    const std::string request = (is_listed ? "" : list_with_letters(document.choices)) +
                                (has_letters ? kLetterRequest : "");
    document.context += request;
    if (!document.messages.empty())
      document.messages.back()["content"].get_ref<std::string&>() += request;
    document.doc = {{"context", document.context}};
    if (!file.lacks_targets) {
      document.doc["target"] = document.target = has_numbers ? number : kLetters.substr(gold, 1);
      if (has_numbers) file.kind = answers::TargetKind::kOther;
      if (has_numbers && !answers::has_digit(document.choices[gold]))
        document.doc["target"] = Json::array({number, document.choices[gold]});
    }
    if (!are_letters && !has_numbers) document.doc["choices"] = document.choices;
    document.choices.clear();
    document.gold = 0;
  }
  file.type = Output::kGenerate;
  file.dropped.append(file.dropped.empty() ? "" : "; ")
      .append(
          "the choices were generated as letters, so the score differs from one by log-likelihood");
  return {};
}

std::vector<std::string> lettered_endings(const Json& doc) {
  const Json& choices = get_or_null(doc, "choices");
  if (!choices.is_array()) return {kLetterRequest};
  return {
      kLetterRequest,
      list_with_letters(texts_of(choices).value_or(std::vector<std::string>())) + kLetterRequest};
}

}  // namespace muster::eval::files
