#include "cli/jobs/served_advice.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/lower_case.h"
#include "base/printable.h"
#include "cli/output/shell_word.h"
#include "client/benchmark_file.h"
#include "eval/files/column_path.h"
#include "eval/files/documents.h"
#include "eval/files/layout.h"
#include "eval/text.h"

namespace muster::cli {
namespace {

using eval::files::GoldFormat;

constexpr size_t kMaxAdvisedChoices = 26, kMaxAdvisedPromptBytes = 1000;
constexpr std::string_view kChoiceSettings[] = {"choice_columns", "choices", "choice_separator",
                                                "gold_format"};

// How the file's answers name this choice. Empty: by its text.
std::string answer_label(GoldFormat format, size_t choice) {
  if (format == GoldFormat::kText) return "";
  if (format == GoldFormat::kIndex0) return std::to_string(choice);
  if (format == GoldFormat::kIndex1) return std::to_string(choice + 1);
  return {static_cast<char>('A' + choice)};
}

std::string prompt_literal(const std::string& text) {
  return eval::replace_all(eval::replace_all(text, "{", "{{"), "}", "}}");
}

// What stands for this choice in a prompt. Empty if no row has it in a known place.
std::string choice_placeholder(const eval::files::Table& table, const eval::files::Layout& layout,
                               size_t choice) {
  if (layout.choices.size() > 1) return "{" + table.columns()[layout.choices[choice]] + "}";
  const std::string index = std::to_string(choice);
  const std::vector<std::vector<std::string>> paths = {
      {index, "text"}, {"text", index}, {index}, {answer_label(GoldFormat::kLetter, choice)}};
  for (const std::vector<std::string>& keys : paths) {
    const auto has_part = [&](const eval::files::Row& row) {
      return !eval::files::part_of(row.at(layout.choices.front()), keys).is_null();
    };
    if (std::ranges::none_of(table.rows(), has_part)) continue;
    std::string name = table.columns()[layout.choices.front()];
    for (const std::string& key : keys) name.append(".").append(key);
    return "{" + name + "}";
  }
  return "";
}

Result<std::string> prompt_with_choices(const eval::files::Table& table,
                                        const eval::files::Settings& settings,
                                        const eval::files::FileDocuments& file) {
  MUSTER_TRY(const eval::files::Layout layout, eval::files::find_layout(table, settings));
  size_t count = 0;
  for (const eval::Document& document : file.documents)
    count = std::max(count, document.choices.size());
  if (count > kMaxAdvisedChoices) return fail(Code::kUnsupported, "too many choices");
  std::string prompt;
  for (const eval::files::Layout::Part& part : layout.prompt) {
    prompt += prompt_literal(part.text);
    if (part.column) prompt += "{" + table.columns()[*part.column] + "}";
  }
  const GoldFormat format = file.gold_format.value_or(GoldFormat::kText);
  for (size_t i = 0; i < count; ++i) {
    const std::string label = answer_label(format, i);
    prompt.append(label.empty() ? "\n- " : "\n" + label + ". ")
        .append(layout.choices.empty() ? prompt_literal(settings.choices[i])
                                       : choice_placeholder(table, layout, i));
  }
  if (format == GoldFormat::kText) return prompt + "\nAnswer with the text of your choice.";
  const bool has_numbers = format == GoldFormat::kIndex0 || format == GoldFormat::kIndex1;
  return prompt + (has_numbers ? "\nAnswer with the number." : "\nAnswer with the letter.");
}

// Whether `text` shows all choices of `question`, and expects the right one as it shows it.
bool asks_same_question(const eval::Document& question, GoldFormat format,
                        const eval::Document& text) {
  const auto gold = static_cast<size_t>(question.gold);
  const std::string label = answer_label(format, gold);
  const auto is_shown = [&](const std::string& choice) {
    return text.context.find(eval::strip(choice)) != std::string::npos;
  };
  return std::ranges::all_of(question.choices, is_shown) &&
         lower(eval::strip(text.target)) ==
             lower(eval::strip(label.empty() ? question.choices[gold] : label));
}

// The error only says that there is no such advice.
Result<std::string> flags_to_ask_choices(const std::string& path, const Json& overrides) {
  MUSTER_TRY(eval::files::Settings settings, client::read_file_settings(path, overrides));
  settings.has_chat_template = true;
  MUSTER_TRY(const auto table, client::read_file_table(path, settings));
  MUSTER_TRY(const auto questions, eval::files::read_documents(table, settings));
  MUSTER_TRY(const std::string prompt, prompt_with_choices(table, settings, questions));
  std::string removed;
  for (const std::string_view key : kChoiceSettings) {
    if (std::erase(settings.given, key) > 0)
      removed.append(removed.empty() ? "" : ", ").append(key);
  }
  settings.choice_columns = settings.choices = {};
  settings.choice_separator.clear();
  settings.gold_format.reset();
  settings.task_type = eval::Output::kGenerate;
  settings.prompt = prompt;
  MUSTER_TRY(const auto with_parts, client::read_file_table(path, settings));
  MUSTER_TRY(const auto texts, eval::files::read_documents(with_parts, settings));
  const auto is_same = [&](const eval::Document& question, const eval::Document& text) {
    return asks_same_question(question, questions.gold_format.value_or(GoldFormat::kText), text);
  };
  const std::string typed = eval::replace_all(eval::replace_all(prompt, "\\", "\\\\"), "\n", "\\n");
  if (!std::ranges::equal(questions.documents, texts.documents, is_same) ||
      printable(typed, kMaxAdvisedPromptBytes) != typed)
    return fail(Code::kUnsupported, "the prompt would change the questions");
  return (removed.empty() ? "" : "remove " + removed + " and ") +
         "add --task_type exact_match --prompt " + shell_word(typed);
}

}  // namespace

Error needs_likelihoods(const eval::TaskData& task, const std::string& path,
                        const Json& overrides) {
  const std::string lack = task.task + " needs log-likelihoods, which a chat API lacks";
  if (task.scoring.output != eval::Output::kMultipleChoice)
    return {Code::kUnsupported, lack + "; run the model's checkpoint or GGUF file instead"};
  return {Code::kUnsupported,
          lack + ". To ask for the choice in text, " +
              flags_to_ask_choices(path, overrides)
                  .value_or("add --task_type exact_match and a --prompt that shows each choice as "
                            "the column of answers names it")};
}

}  // namespace muster::cli
