#include "eval/files/lettered_choices.h"

#include <string>
#include <string_view>

#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {

Status ask_with_letters(FileDocuments& file) {
  constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
  if (file.type != Output::kMultipleChoice) return {};
  for (size_t row = 0; row < file.documents.size(); ++row) {
    Document& document = file.documents[row];
    if (document.choices.size() > kLetters.size()) {
      return bad_file(
          file.places[row] +
          ": a served model is asked with letters, so a question may have at most 26 "
          "choices; for more, pass --task_type exact_match and a --prompt that lists them");
    }
    std::string list;
    bool are_letters = true;  // The prompt then has their texts.
    for (size_t i = 0; i < document.choices.size(); ++i) {
      std::string& choice = document.choices[i];
      choice = strip(choice);
      are_letters &= choice == kLetters.substr(i, 1);
      list.append("\n").append(1, kLetters[i]).append(". ").append(choice);
    }
    const std::string request = (are_letters ? "" : list) + "\nAnswer with the letter.";
    document.context += request;
    if (!document.messages.empty())
      document.messages.back()["content"].get_ref<std::string&>() += request;
    document.target = kLetters.substr(static_cast<size_t>(document.gold), 1);
    document.doc = {{"context", document.context}, {"target", document.target}};
    if (!are_letters) document.doc["choices"] = document.choices;
    document.choices.clear();
    document.gold = 0;
  }
  file.type = Output::kGenerate;
  file.dropped.append(file.dropped.empty() ? "" : "; ")
      .append(
          "the choices were generated as letters, so the score differs from one by log-likelihood");
  return {};
}

}  // namespace muster::eval::files
