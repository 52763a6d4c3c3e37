#include "eval/files/conversation.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "eval/files/list_literal.h"
#include "eval/files/messages.h"
#include "eval/files/table.h"
#include "eval/text.h"

namespace muster::eval::files {
namespace {

// The roles of data sets, and the role that every template knows.
constexpr std::pair<std::string_view, std::string_view> kMessageRoles[] = {
    {"system", "system"},
    {"developer", "system"},
    {"user", "user"},
    {"human", "user"},
    {"assistant", "assistant"},
    {"gpt", "assistant"},
    {"chatgpt", "assistant"},
    {"model", "assistant"},
    {"bot", "assistant"},
    {"example_user", "user"},
    {"example_assistant", "assistant"}};

bool is_share_gpt(const Json& message) {
  return !message.contains("role") && message.contains("from");
}

std::string role_as_written(const Json& message) {
  const std::string role =
      lower(strip(get_string(message, is_share_gpt(message) ? "from" : "role").value_or("")));
  // OpenAI's evals write few-shot turns as system messages with these names.
  const std::string name = get_string(message, "name").value_or("");
  const bool is_example = name == "example_user" || name == "example_assistant";
  return role == "system" && is_example ? name : role;
}

// OpenAI's format also allows a list of parts.
Result<std::string> message_text(const Json& message) {
  const char* key = is_share_gpt(message) ? "value" : "content";
  const Json& content = get_or_null(message, key);
  if (content.is_null()) return bad_file("it has no " + quote(key));
  if (!content.is_array()) return cell_text(content);
  std::string text;
  for (const Json& part : content) {
    const Json& piece = part.is_string() ? part : get_or_null(part, "text");
    if (!piece.is_string()) return bad_file("its content has a part that is not text");
    text += piece.get_ref<const std::string&>();
  }
  return text;
}

// A template may skip a role that it does not know, which would change the prompt unnoticed.
Status add_chat_message(const Json& message, Json& messages) {
  const std::string written = role_as_written(message);
  const auto* known =
      std::ranges::find_if(kMessageRoles, [&](const auto& role) { return role.first == written; });
  if (known == std::end(kMessageRoles)) {
    return bad_file((is_share_gpt(message)
                         ? "its 'from' must be system, human or gpt, but is "
                         : "its 'role' must be system, developer, user or assistant, but is ") +
                    quote(written));
  }
  if (!get_or_null(message, "tool_calls").empty() ||
      !get_or_null(message, "function_call").empty()) {
    return bad_file("tool calls are not supported");
  }
  MUSTER_TRY(const std::string content, message_text(message));
  // Many templates allow only one system message.
  if (written == "developer" && !messages.empty() && messages.back()["role"] == "system") {
    messages.back()["content"].get_ref<std::string&>().append("\n\n").append(content);
  } else {
    messages.push_back({{"role", std::string(known->second)}, {"content", content}});
  }
  return {};
}

Result<Json> read_chat_messages(const Json& cell) {
  const Json list = structure_in(cell);
  if (!list.is_array() || list.empty()) {
    return bad_file(R"(expected a list of messages, such as [{"role": "user", "content": "Hi"}])" +
                    std::string(cell.is_string() ? "; check its quotes, commas and brackets" : ""));
  }
  Json messages = Json::array();
  for (size_t i = 0; i < list.size(); ++i) {
    if (const Status added = add_chat_message(list[i], messages); !added) {
      return fail(added.error().in("message " + std::to_string(i + 1)));
    }
  }
  return messages;
}

// The text from the first key on, if it begins like a list of objects. Otherwise empty.
std::string_view from_first_key(std::string_view text) {
  const auto take = [&](std::string_view token) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\n"), text.size()));
    if (!text.starts_with(token)) return false;
    text.remove_prefix(token.size());
    return true;
  };
  take("array(");
  if (!take("[") || !take("{")) return {};
  return take("'") || take("\"") ? text : std::string_view();
}

}  // namespace

Conversation Conversation::of_prompt(const std::string& prompt) {
  Conversation conversation;
  conversation.messages.push_back({{"role", "user"}, {"content", prompt}});
  return conversation;
}

std::string Conversation::transcript() const {
  std::string text;
  for (const Json& message : messages) {
    text.append(text.empty() ? "" : "\n\n").append(message["role"].get<std::string>());
    text.append(": ").append(message["content"].get<std::string>());
  }
  return text;
}

void Conversation::add_system(const std::string& text) {
  if (is_blank(text)) return;
  if (messages.front()["role"] != "system") {
    messages.insert(messages.begin(), Json{{"role", "system"}, {"content", text}});
    return;
  }
  auto& own = messages.front()["content"].get_ref<std::string&>();
  if (strip(own) != strip(text)) own.insert(0, text + (own.empty() ? "" : "\n\n"));
}

Json structure_in(const Json& cell) {
  // NumPy's array() adds a level at each list.
  constexpr LiteralLimits kNestedLimits = {.levels = 16, .values = 100'000};
  if (!cell.is_string()) return cell;
  const auto& text = cell.get_ref<const std::string&>();
  auto json = parse_json(text, text.size());
  if (json && json->is_structured()) return *std::move(json);
  return parse_list_literal(text, kNestedLimits).value_or(Json());
}

bool holds_messages(const Json& cell) {
  const auto* text = cell.get_ptr<const std::string*>();
  const std::string_view first_key = text != nullptr ? from_first_key(*text) : "";
  if (text != nullptr ? first_key.empty() : !cell.is_array()) return false;
  const Json list = structure_in(cell);
  if (!list.is_array()) {
    const std::string_view key = first_key.substr(0, first_key.find_first_of("'\""));
    return key == "role" || key == "content" || key == "from";
  }
  if (list.empty()) return false;
  const Json& first = list.front();
  if (!is_share_gpt(first)) return first.contains("role") && first.contains("content");
  // Ledgers and graphs have these two keys as well.
  return first.contains("value") && std::ranges::any_of(kMessageRoles, [&](const auto& role) {
           return role.first == role_as_written(first);
         });
}

Result<Conversation> read_conversation(const Json& cell) {
  Conversation conversation;
  MUSTER_TRY(conversation.messages, read_chat_messages(cell));
  Json& messages = conversation.messages;
  if (messages.back()["role"] == "assistant") {
    conversation.reply = messages.back()["content"];
    messages.erase(messages.size() - 1);
  }
  if (!messages.empty() && messages.back()["role"] == "user") return conversation;
  return bad_file("the conversation must end with a user's message, or with one reply to it");
}

Result<std::string> read_reply(const Json& cell) {
  MUSTER_TRY(const Json messages, read_chat_messages(cell));
  if (messages.size() == 1 && messages.front()["role"] == "assistant") {
    return get_string(messages.front(), "content");
  }
  return bad_file("an answer that is a list of messages must have only the assistant's message");
}

}  // namespace muster::eval::files
