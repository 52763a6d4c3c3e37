#include "eval/files/conversation.h"

#include "eval/files/list_literal.h"
#include "eval/files/messages.h"
#include "eval/files/table.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

// OpenAI's format also allows a list of parts.
Result<std::string> message_text(const Json& content) {
  if (content.is_null()) return bad_file("it has no 'content'");
  if (!content.is_array()) return cell_text(content);
  std::string text;
  for (const Json& part : content) {
    const auto piece = get_string(part, "text");
    if (!piece) return bad_file("its content has a part that is not text");
    text += *piece;
  }
  return text;
}

// A template may skip a role that it does not know, which would change the prompt unnoticed.
Result<Json> read_chat_message(const Json& message) {
  const std::string role = lower(strip(get_string(message, "role").value_or("")));
  if (role != "system" && role != "user" && role != "assistant") {
    return bad_file("its 'role' must be system, user or assistant");
  }
  if (!get_or_null(message, "tool_calls").empty()) return bad_file("tool calls are not supported");
  MUSTER_TRY(const std::string content, message_text(get_or_null(message, "content")));
  return Json{{"role", role}, {"content", content}};
}

Json list_in_cell(const Json& cell) {
  if (!cell.is_string()) return cell;
  const auto& text = cell.get_ref<const std::string&>();
  const auto json = parse_json(text, text.size());
  return json ? *json : parse_list_literal(text).value_or(Json());
}

}  // namespace

std::string Conversation::transcript() const {
  std::string text;
  for (const Json& message : messages) {
    text.append(text.empty() ? "" : "\n\n").append(message["role"].get<std::string>());
    text.append(": ").append(message["content"].get<std::string>());
  }
  return text;
}

Result<Conversation> read_conversation(const Json& cell) {
  const Json list = list_in_cell(cell);
  if (!list.is_array() || list.empty()) {
    return bad_file(R"(expected a list of messages, such as [{"role": "user", "content": "Hi"}])");
  }
  Conversation conversation;
  Json& messages = conversation.messages;
  for (const Json& entry : list) {
    auto message = read_chat_message(entry);
    if (!message) return fail(message.error().in("message " + std::to_string(messages.size() + 1)));
    messages.push_back(*std::move(message));
  }
  if (messages.back()["role"] == "assistant") {
    conversation.reply = messages.back()["content"];
    messages.erase(messages.size() - 1);
  }
  if (!messages.empty() && messages.back()["role"] == "user") return conversation;
  return bad_file("the conversation must end with a user's message, or with one reply to it");
}

}  // namespace muster::eval::files
