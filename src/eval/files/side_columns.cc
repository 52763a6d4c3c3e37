#include "eval/files/side_columns.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/printable.h"
#include "eval/files/conversation.h"
#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

constexpr std::string_view kSystemNames[] = {"system",        "systemprompt",      "sysprompt",
                                             "systemmessage", "systeminstruction", "instructions"};

constexpr std::string_view kToolsAdvice =
    "pass one list as the key tools of chat_template_args in --model_args, or describe the tools "
    "in the system message";
constexpr std::string_view kHistoryAdvice = "put all turns into a column 'messages'";
constexpr std::string_view kMediaAdvice = "muster sends only text";

// Columns that muster cannot put into a prompt.
constexpr std::pair<std::string_view, std::string_view> kUnsupportedColumns[] = {
    {"tools", kToolsAdvice},
    {"availabletools", kToolsAdvice},
    {"functions", kToolsAdvice},
    {"chattemplatekwargs", "pass one value as chat_template_args in --model_args"},
    {"history", kHistoryAdvice},
    {"chathistory", kHistoryAdvice},
    {"conversationhistory", kHistoryAdvice},
    {"documents", "add the text to the prompt's column"},
    {"image", kMediaAdvice},
    {"images", kMediaAdvice},
    {"imageurl", kMediaAdvice},
    {"imagepath", kMediaAdvice},
    {"audio", kMediaAdvice},
    {"video", kMediaAdvice}};

Overlap overlap_in_row(const Json& prompt, const Json& messages) {
  if (messages.is_null() && prompt.is_null()) return Overlap::kIsAll;
  const auto chat = read_conversation(messages);
  if (!chat) return Overlap::kNone;
  if (holds_messages(prompt)) {
    const auto own = read_conversation(prompt);
    return own && own->messages == chat->messages ? Overlap::kIsAll : Overlap::kNone;
  }
  const auto text = cell_text(prompt).map(strip);
  if (!text) return Overlap::kNone;
  const std::string last = strip(chat->messages.back()["content"].get<std::string>());
  if (chat->messages.size() == 1 && last == *text) return Overlap::kIsAll;
  if (last.find(*text) != std::string::npos) return Overlap::kInLastTurn;
  return chat->transcript().find(*text) != std::string::npos ? Overlap::kInAnyTurn : Overlap::kNone;
}

bool has_any_value(const Table& table, size_t column) {
  return std::ranges::any_of(table.rows(), [&](const Row& row) {
    const Json& cell = row.at(column);
    return !cell.empty() && cell != "[]" && cell != "{}" && cell != "null" && cell != "None";
  });
}

// "Be brief." and "Answer in French" are sentences, and "Nervous system" is not.
bool has_sentence_in(const Table& table, size_t column) {
  return std::ranges::any_of(table.rows(), [&](const Row& row) {
    const std::string text = strip(cell_text(row.at(column)).value_or(""));
    const int64_t spaces = count_space_runs(text);
    return spaces > 1 || (spaces > 0 && text.find_last_of(".!?:") == text.size() - 1) ||
           text.ends_with("。");
  });
}

bool has_system_name(const Table& table, size_t column) {
  return std::ranges::count(kSystemNames, column_key(table.columns()[column])) > 0;
}

std::string system_advice(const Table& table, size_t column, const Settings& settings) {
  const bool is_meant =
      settings.system_column
          ? !settings.system_column->empty() && table.find_column(*settings.system_column) == column
          : has_system_name(table, column) && has_prose(table, column);
  if (!is_meant) return "";
  const std::string& name = table.columns()[column];
  return "for a system message, pass " +
         (settings.has_chat_template ? std::string() : "--apply_chat_template ") +
         "--system_column " + quote(name);
}

// How to use a column that could change the answer. Empty for any other.
std::string advice_on_unused(const Table& table, const Layout& layout, const Settings& settings,
                             size_t column) {
  const std::string& name = table.columns()[column];
  const std::string key = column_key(name);
  for (const auto& [unsupported, advice] : kUnsupportedColumns) {
    if (key == unsupported) return std::string(advice);
  }
  if (std::string advice = system_advice(table, column, settings); !advice.empty()) return advice;
  if (settings.prompt) return "";  // The user has chosen among the other columns.
  const size_t prompt = layout.prompt.front().column.value_or(column);
  if (column == layout.replaced_prompt) {
    const bool is_lost = overlap_of(table, column, prompt) == Overlap::kNone;
    return is_lost ? "add its text to the conversations" : "";
  }
  if (std::ranges::count(kMessagesNames, key) > 0 && has_prose(table, column) &&
      overlap_of(table, prompt, column) != Overlap::kIsAll) {
    return "to ask it instead, pass " +
           (settings.has_chat_template ? std::string() : "--apply_chat_template ") + "--prompt " +
           quote("{" + name + "}");
  }
  const bool has_choices = key == "choices" || key == "options" || key == "a";
  if (has_choices && settings.has_chat_template && layout.type == Output::kGenerate) {
    return "show the choices to the model with --prompt";
  }
  return "";
}

}  // namespace

Overlap overlap_of(const Table& table, size_t prompt, size_t messages) {
  Overlap loosest = Overlap::kIsAll;
  for (const Row& row : table.rows()) {
    loosest = std::max(loosest, overlap_in_row(row.at(prompt), row.at(messages)));
    if (loosest == Overlap::kNone) break;
  }
  return loosest;
}

std::optional<size_t> find_system_column(const Table& table, const std::vector<size_t>& columns) {
  for (const size_t column : columns) {
    const std::string key = column_key(table.columns()[column]);
    if (!key.starts_with("sys") || !has_system_name(table, column)) continue;
    if (key != "system" || has_sentence_in(table, column)) return column;
  }
  return std::nullopt;
}

std::string note_on_dropped_columns(const Table& table, const Layout& layout,
                                    const Settings& settings) {
  constexpr size_t kMaxBytes = 400;  // A task's note has 500, and the chat template may add to it.
  if (layout.type == Output::kRolling) return "";
  std::map<std::string, std::vector<std::string>> names_by_advice;
  std::vector<std::string> all;
  for (const size_t column : unused_columns(layout, table)) {
    if (!has_any_value(table, column)) continue;
    const std::string advice = advice_on_unused(table, layout, settings, column);
    if (advice.empty()) continue;
    names_by_advice[advice].push_back(table.columns()[column]);
    all.push_back(table.columns()[column]);
  }
  const auto lacking = [](const std::vector<std::string>& names) {
    return std::string("the prompts lack the column")
        .append(names.size() > 1 ? "s " : " ")
        .append(quote_all(names));
  };
  std::string note;
  for (const auto& [advice, names] : names_by_advice) {
    note.append(note.empty() ? "" : "; ").append(lacking(names));
    note.append(" (").append(advice).append(")");
  }
  if (note.size() <= kMaxBytes) return note;
  return printable(lacking(all) + " (docs/reference/benchmark-files.md says how to use them)",
                   kMaxBytes);
}

}  // namespace muster::eval::files
