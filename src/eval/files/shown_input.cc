#include "eval/files/shown_input.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/digest.h"
#include "eval/files/column_names.h"
#include "eval/files/conversation.h"
#include "eval/files/messages.h"
#include "eval/files/side_columns.h"
#include "eval/images/markers.h"
#include "eval/text.h"
#include "eval/values/lists.h"

namespace muster::eval::files {
namespace {

constexpr const char* kMediaLabelStart = "[media: ";
constexpr std::string_view kRetrievedNames[] = {"retrievedcontexts", "retrievalcontext",
                                                "retrievedcontext", "documents", "userinput"};
constexpr std::string_view kEarlierTurnsNames[] = {"history", "chathistory", "conversationhistory"};

// The texts of a list, such as retrieved passages, become paragraphs.
std::string input_in_cell(const Json& cell) {
  const Json list = values::structure_in(cell);
  const auto texts = texts_of(list);
  if (!list.is_array() || !texts)
    return cell_text(cell).value_or(cell.dump(-1, ' ', false, Json::error_handler_t::replace));
  std::string text;
  for (const std::string& one : *texts) text.append(text.empty() ? "" : "\n\n").append(one);
  return text;
}

// A column such as `prompt` may repeat the question with more around it.
std::string join_distinct_inputs(const std::vector<std::string>& texts) {
  std::string joined;
  for (size_t i = 0; i < texts.size(); ++i) {
    bool is_repeated = is_blank(texts[i]);
    for (size_t other = 0; other < texts.size(); ++other) {
      is_repeated |=
          texts[other] == texts[i] ? other < i : texts[other].find(texts[i]) != std::string::npos;
    }
    if (!is_repeated) joined.append(joined.empty() ? "" : "\n\n").append(texts[i]);
  }
  return joined;
}

// The images of the row's columns begin the last message, unless a message already has them.
void add_images_of(const Row& row, const Table& table, Json& messages) {
  if (table.image_columns.empty()) return;
  const std::string shown = messages.dump(-1, ' ', false, Json::error_handler_t::replace);
  std::string markers;
  for (const size_t column : table.image_columns) {
    for (const ImageMarker& found : find_image_markers(row.at(column).dump())) {
      const std::string marker = image_marker(found.digest);
      if (shown.find(marker) == std::string::npos) markers += marker;
    }
  }
  if (markers.empty()) return;
  if (messages.empty()) messages.push_back({{"role", "user"}, {"content", ""}});
  messages.back()["content"] = markers + get_string(messages.back(), "content").value_or("");
}

// As in "image", "image_2" or "audio_path".
bool names_media(std::string_view key) {
  constexpr std::string_view kMedia[] = {"image", "img", "picture", "photo", "audio", "video"};
  constexpr std::string_view kSuffixes[] = {"",     "s",    "id",   "path",     "paths", "url",
                                            "urls", "file", "name", "filename", "hash"};
  key = key.substr(0, key.find_first_of("0123456789"));
  return std::ranges::any_of(kMedia, [&](std::string_view name) {
    return key.starts_with(name) && is_among(kSuffixes, key.substr(name.size()));
  });
}

}  // namespace

std::string media_label(const std::string& content) {
  constexpr size_t kMaxShownBytes = 200;
  if (is_blank(content)) return "";
  return kMediaLabelStart + (content.size() > kMaxShownBytes ? sha256(content).hex() : content) +
         "]";
}

bool has_media_label(std::string_view text) {
  return text.find(kMediaLabelStart) != std::string_view::npos;
}

std::optional<bool> verdict_in_cell(const Json& cell) {
  constexpr std::string_view kYes[] = {"true", "yes", "1", "1.0", "correct", "right", "pass"};
  constexpr std::string_view kNo[] = {"false", "no", "0", "0.0", "incorrect", "wrong", "fail"};
  std::string word = lower(cell_text(cell).value_or(""));
  std::erase(word, ' ');
  if (is_among(kYes, word)) return true;
  return is_among(kNo, word) ? std::optional(false) : std::nullopt;
}

void hide_guessed_verdicts(const Table& table, const Settings& settings, Layout& layout,
                           std::vector<std::string>& notes) {
  if (!layout.has_answer || !settings.gold_column.empty()) return;
  const std::string& key = table.meaning(layout.answer);
  const bool is_answer_by_name = key == "target" || key.ends_with("answer");
  if (key != "correct" && (!settings.use.has_rubric || is_answer_by_name)) return;
  const auto is_verdict = [&](const Row& row) {
    const Json& cell = row.at(layout.answer);
    return cell.is_null() || verdict_in_cell(cell).has_value();
  };
  if (!std::ranges::all_of(table.rows(), is_verdict)) return;
  layout.has_answer = false;
  if (key == "label" || key == "correct" || std::ranges::count(layout.named, layout.answer) > 0)
    return;
  notes.push_back("warning: the judge does not see the column " +
                  quote(table.columns()[layout.answer]) +
                  ", which has only truth values; name it with --gold_column if it has the "
                  "answers, or with --label_column if it has verdicts on the responses");
}

Result<ShownInput> ShownInput::find(const Table& table, const Settings& settings,
                                    const Layout& layout) {
  const auto has_turns = [&](size_t column) {
    return std::ranges::any_of(table.rows(),
                               [&](const Row& row) { return holds_messages(row.at(column)); });
  };
  ShownInput shown(table);
  std::vector<size_t> spare = unused_columns(layout, table);
  if (!settings.system_column) {
    shown.system_ = find_system_column(table, spare);
  } else if (!settings.system_column->empty()) {
    shown.system_ = table.find_column(*settings.system_column);
    if (!shown.system_)
      return bad_file("--system_column names no column; the file has " +
                      quote_all(table.columns()));
  }
  std::erase(spare, shown.system_);
  for (size_t column = 0; column < table.columns().size(); ++column) {
    if (names_media(table.meaning(column)) && column != layout.response &&
        !(layout.has_answer && column == layout.answer))
      shown.media_.push_back(column);
  }
  if (!layout.prompt.empty()) shown.question_ = layout.prompt.front().column;
  if (shown.question_ && has_turns(*shown.question_)) shown.conversation_ = shown.question_;
  for (const size_t column : settings.prompt ? std::vector<size_t>() : spare) {
    const std::string& key = table.meaning(column);
    const bool is_turns = is_among(kMessagesNames, key) || is_among(kEarlierTurnsNames, key);
    const bool is_input = is_turns || is_among(kContextNames, key) || is_among(kTextNames, key) ||
                          is_among(kPassageNames, key) || is_among(kRetrievedNames, key);
    if (is_input && !shown.conversation_ && has_turns(column)) {
      shown.conversation_ = column;
    } else if (is_input && (!shown.question_ || has_prose(table, column))) {
      shown.inputs_.push_back(column);
    } else {
      if (is_input) shown.short_inputs_.push_back(column);
      if (std::ranges::count(layout.named, column) == 0 && has_running_text(table, column))
        shown.unseen_.push_back(column);
    }
  }
  return shown;
}

Json ShownInput::messages_of(const Row& row, const std::string& question) const {
  Conversation chat{.messages = Json::array(), .reply = nullptr};
  std::vector<std::string> texts;
  if (conversation_) {
    if (auto read = read_conversation(row.at(*conversation_))) {
      chat = *std::move(read);
    } else if (conversation_ != question_) {
      texts.push_back(input_in_cell(row.at(*conversation_)));
    }
  }
  const std::string last =
      chat.messages.empty() ? "" : get_string(chat.messages.back(), "content").value_or("");
  const bool is_in_last = !chat.messages.empty() && last.find(strip(question)) != std::string::npos;
  if (is_in_last) {
    chat.messages.erase(chat.messages.size() - 1);  // It returns below, with the other inputs.
  } else if (!chat.reply.is_null()) {
    chat.messages.push_back({{"role", "assistant"}, {"content", chat.reply}});
  }
  const auto after = std::ranges::upper_bound(inputs_, question_.value_or(SIZE_MAX));
  for (auto column = inputs_.begin(); column != after; ++column)
    texts.push_back(input_in_cell(row.at(*column)));
  texts.push_back(is_in_last ? last : question);
  for (auto column = after; column != inputs_.end(); ++column)
    texts.push_back(input_in_cell(row.at(*column)));
  if (const std::string text = join_distinct_inputs(texts); !text.empty())
    chat.messages.push_back({{"role", "user"}, {"content", text}});
  add_images_of(row, *table_, chat.messages);
  if (system_ && !chat.messages.empty()) chat.add_system(input_in_cell(row.at(*system_)));
  return std::move(chat.messages);
}

std::pair<std::string, std::string> ShownInput::whole_input(const Row& row,
                                                            const std::string& question) const {
  if (!system_ && !conversation_ && inputs_.empty() && short_inputs_.empty() && media_.empty())
    return {};
  std::string system, input;
  const auto add = [](const std::string& text, std::string& joined) {
    if (!is_blank(text)) joined.append(joined.empty() ? "" : "\n\n").append(text);
  };
  for (const size_t column : media_) add(media_label(input_in_cell(row.at(column))), input);
  for (const size_t column : short_inputs_) add(input_in_cell(row.at(column)), input);
  for (const Json& message : messages_of(row, question)) {
    add(get_string(message, "content").value_or(""),
        get_or_null(message, "role") == "system" ? system : input);
  }
  if (system.empty() && input == question) return {};
  return {system, input};
}

void ShownInput::describe(Layout& layout, std::vector<std::string>& notes) const {
  layout.system = system_;
  if (conversation_) layout.prompt.push_back({"", conversation_});
  for (const size_t column : inputs_) layout.prompt.push_back({"", column});
  if (unseen_.empty()) return;
  std::vector<std::string> names;
  for (const size_t column : unseen_) names.push_back(table_->columns()[column]);
  notes.push_back("the judge does not see " + quote_all(names) +
                  "; if the model did, name all its input with --prompt, as in --prompt " +
                  quote("{" + names.front() + "}\\n{" +
                        (question_ ? table_->columns()[*question_] : "QUESTION") + "}"));
}

}  // namespace muster::eval::files
