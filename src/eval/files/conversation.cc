#include "eval/files/conversation.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "eval/files/messages.h"
#include "eval/files/table.h"
#include "eval/text.h"
#include "eval/values/json_value.h"
#include "eval/values/lists.h"
#include "eval/values/tool_calls.h"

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
    {"example_assistant", "assistant"},
    {"function_call", "assistant"},
    {"tool_call", "assistant"},
    {"tool", "tool"},
    {"function", "tool"},
    {"observation", "tool"},
    {"function_response", "tool"},
    {"ipython", "tool"}};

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
    if (!piece.is_string()) return bad_file("its content has a part that is not text or an image");
    text += piece.get_ref<const std::string&>();
  }
  return text;
}

// Whether a member is null where JSON Schema gives that no meaning.
bool has_padding(const Json& schema) {
  if (schema.is_array()) return std::any_of(schema.begin(), schema.end(), has_padding);
  if (!schema.is_object()) return false;
  for (const auto& member : schema.items()) {
    if (member.key() == "default" || member.key() == "const") continue;
    if (member.value().is_null() || (member.key() != "examples" && has_padding(member.value())))
      return true;
  }
  return false;
}

// A table from pandas or `datasets` gives each object the keys of all others, also when it is saved
// as JSON. A schema without such padding keeps its nulls, such as Pydantic's "default": null.
void erase_padding(Json& function) {
  if (has_padding(get_or_null(function, "parameters")) ||
      has_padding(get_or_null(function, "input_schema")))
    values::erase_null_members(function);
  for (auto member = function.begin(); member != function.end();)
    member = member->is_null() ? function.erase(member) : std::next(member);
}

// Appends calls in OpenAI's format. `number` is that of their message.
Status add_tool_calls(const Json& cell, size_t number, Json& calls) {
  Json list = typed_structure_in(cell);
  if (!list.is_structured()) return bad_file("its tool calls are no JSON");
  if (list.is_object()) list = Json::array({list});
  for (const Json& entry : list) {
    const Json call = typed_structure_in(entry);
    const Json& function = get_or_null(call, "function").is_object() ? call["function"] : call;
    const auto name = get_string(function, "name");
    if (!name) return bad_file("a tool call has no 'name'");
    const Json& given =
        get_or_null(function, function.contains("arguments") ? "arguments" : "parameters");
    Json arguments = given.is_null() || given == "" ? Json::object() : typed_structure_in(given);
    if (!arguments.is_object()) return bad_file("the arguments of a tool call are no JSON object");
    // A data set gives each call the arguments of all others, as null, also in JSON Lines.
    for (const Json padded = arguments; const auto& argument : padded.items()) {
      if (argument.value().is_null()) arguments.erase(argument.key());
    }
    // Mistral's templates need an id of nine letters or digits.
    std::string id = std::to_string(100'000'000 + number % 100'000 * 1000 + calls.size() % 1000);
    calls.push_back({{"id", get_string(call, "id").value_or(std::move(id))},
                     {"type", "function"},
                     {"function", {{"name", *name}, {"arguments", std::move(arguments)}}}});
  }
  return {};
}

// ShareGPT has the assistant's text and each call in a message of its own.
Status add_calling_message(const Json& message, const Json& calls, bool has_text, Json& messages) {
  if (messages.empty() || messages.back()["role"] != "assistant")
    messages.push_back({{"role", "assistant"}, {"content", ""}});
  if (has_text) {
    MUSTER_TRY(const std::string text, message_text(message));
    messages.back()["content"].get_ref<std::string&>() += text;
  }
  return add_tool_calls(calls, messages.size(), messages.back()["tool_calls"]);
}

// A result without an id answers the next call of the assistant's last message.
Status add_tool_result(const Json& message, Json& messages) {
  const Json& content = get_or_null(message, is_share_gpt(message) ? "value" : "content");
  auto text = message_text(message);
  if (!text && !content.is_structured()) return fail(text.error());
  Json result{{"role", "tool"}, {"content", text ? *text : values::written_value(content)}};
  size_t earlier = 0;
  while (earlier < messages.size() && messages[messages.size() - 1 - earlier]["role"] == "tool")
    ++earlier;
  const Json& calls = earlier < messages.size()
                          ? get_or_null(messages[messages.size() - 1 - earlier], "tool_calls")
                          : content;
  const Json& id = get_or_null(message, "tool_call_id");
  for (size_t i = 0; earlier < messages.size() && i < calls.size(); ++i) {
    if (id.is_string() ? calls[i]["id"] != id : i != std::min(earlier, calls.size() - 1)) continue;
    result.update({{"tool_call_id", calls[i]["id"]}, {"name", calls[i]["function"]["name"]}});
  }
  if (id.is_string()) result["tool_call_id"] = id;
  messages.push_back(std::move(result));
  return {};
}

// A template may skip a role that it does not know, which would change the prompt unnoticed.
Status add_chat_message(const Json& message, Json& messages) {
  const std::string written = role_as_written(message);
  const auto* known =
      std::ranges::find_if(kMessageRoles, [&](const auto& role) { return role.first == written; });
  if (known == std::end(kMessageRoles)) {
    return bad_file(
        (is_share_gpt(message)
             ? "its 'from' must be system, human, gpt, function_call or observation, but is "
             : "its 'role' must be system, developer, user, assistant or tool, but is ") +
        quote(written));
  }
  const Json& body = get_or_null(message, is_share_gpt(message) ? "value" : "content");
  if (known->second == "tool") return add_tool_result(message, messages);
  if (written.ends_with("_call")) return add_calling_message(message, body, false, messages);
  for (const char* key : {"tool_calls", "function_call"}) {
    const Json& calls = get_or_null(message, key);
    if (calls.empty() || calls == "" || calls == "[]") continue;
    if (known->second != "assistant") return bad_file("only the assistant can have tool calls");
    return add_calling_message(message, calls, !body.is_null(), messages);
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
  const Json list = values::structure_in(cell);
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

std::string calls_or_text(const Json& message) {
  Json calls;
  for (const Json& call : get_or_null(message, "tool_calls")) calls.push_back(call["function"]);
  return calls.is_null() ? message["content"].get<std::string>() : values::written_calls(calls);
}

Conversation Conversation::of_prompt(const std::string& prompt) {
  Conversation conversation;
  conversation.messages.push_back({{"role", "user"}, {"content", prompt}});
  return conversation;
}

std::string Conversation::transcript() const {
  std::string text;
  for (const Json& message : messages) {
    text.append(text.empty() ? "" : "\n\n").append(message["role"].get<std::string>());
    text.append(": ").append(calls_or_text(message));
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

Json typed_structure_in(const Json& cell) {
  if (!cell.is_string()) return cell;
  return values::read_in_order(strip(cell.get_ref<const std::string&>()));
}

bool holds_messages(const Json& cell) {
  const auto* text = cell.get_ptr<const std::string*>();
  const std::string_view first_key = text != nullptr ? from_first_key(*text) : "";
  if (text != nullptr ? first_key.empty() : !cell.is_array()) return false;
  const Json list = values::structure_in(cell);
  if (!list.is_array()) {
    const std::string_view key = first_key.substr(0, first_key.find_first_of("'\""));
    return key == "role" || key == "content" || key == "from";
  }
  if (list.empty()) return false;
  const Json& first = list.front();
  if (!is_share_gpt(first))
    return first.contains("role") && (first.contains("content") || first.contains("tool_calls"));
  // Ledgers and graphs have these two keys as well.
  return first.contains("value") && std::ranges::any_of(kMessageRoles, [&](const auto& role) {
           return role.first == role_as_written(first) && role.second != "tool";
         });
}

Result<Conversation> read_conversation(const Json& cell) {
  Conversation conversation;
  MUSTER_TRY(conversation.messages, read_chat_messages(cell));
  Json& messages = conversation.messages;
  conversation.has_calls = std::ranges::any_of(messages, [](const Json& one) {
    return one.contains("tool_calls") || one["role"] == "tool";
  });
  if (messages.back()["role"] == "assistant") {
    conversation.reply = calls_or_text(messages.back());
    messages.erase(messages.size() - 1);
  }
  if (!messages.empty() && (messages.back()["role"] == "user" || messages.back()["role"] == "tool"))
    return conversation;
  return bad_file("the conversation must end with a user's message, or with one reply to it");
}

Result<Conversation> read_conversation(const Row& row, size_t column) {
  auto conversation = read_conversation(row.at(column));
  if (!conversation || !conversation->has_calls) return conversation;
  const Json typed = typed_structure_in(row.value_at(column));
  return typed.is_null() ? conversation : read_conversation(typed);
}

Result<Json> read_tools(const Json& cell) {
  Json list = typed_structure_in(cell), tools = Json::array();
  if (cell.is_null() || cell == "null" || cell == "None") return tools;
  if (!list.is_structured())
    return bad_file("the tools are no JSON; check their quotes, commas and brackets");
  if (list.is_object()) list = Json::array({list});
  for (const Json& entry : list) {
    Json tool = typed_structure_in(entry);
    Json function = get_or_null(tool, "function").is_object() ? tool["function"] : tool;
    if (!get_string(function, "name")) return bad_file("a tool has no 'name'");
    if (get_or_null(function, "type") == "function") function.erase("type");
    if (get_or_null(function, "parameters").is_string())
      function["parameters"] = typed_structure_in(function["parameters"]);
    erase_padding(function);
    tools.push_back({{"type", "function"}, {"function", std::move(function)}});
  }
  return tools;
}

bool has_calls_in_text(const Conversation& conversation, const Json& answer, const Json& tools) {
  if (answer.is_string() && !holds_messages(answer) &&
      !values::calls_of_target(answer.get_ref<const std::string&>()).empty())
    return true;
  const std::vector<std::string> names =
      values::ToolDefaults(values::defaults_of_tools(read_tools(tools).value_or(Json()))).names();
  const auto has_call = [&](const Json& text) {
    if (!text.is_string()) return false;
    const values::ReplyCalls found =
        values::calls_of_reply(text.get_ref<const std::string&>(), names);
    return found.has_unread || !found.calls.empty();
  };
  if (names.empty()) return false;
  bool found = has_call(conversation.reply);
  for (const Json& message : conversation.messages) {
    const Json& content = get_or_null(message, "content");
    found |= message["role"] == "assistant" && has_call(content);
    // Such a file has written the definitions into its prompts already.
    const auto is_defined = [&](const std::string& name) {
      return content.get_ref<const std::string&>().find(Json(name).dump()) != std::string::npos;
    };
    if (message["role"] == "system" && std::ranges::all_of(names, is_defined)) return false;
  }
  if (holds_messages(answer)) return found || has_call(read_reply(answer).value_or(""));
  if (answer.is_array() && std::ranges::any_of(answer, has_call)) return true;
  return found || has_call(answer.is_structured() ? Json(values::written_value(answer)) : answer);
}

Result<std::string> read_reply(const Json& cell) {
  MUSTER_TRY(const Json messages, read_chat_messages(cell));
  if (messages.size() == 1 && messages.front()["role"] == "assistant") {
    return calls_or_text(messages.front());
  }
  return bad_file("an answer that is a list of messages must have only the assistant's message");
}

}  // namespace muster::eval::files
