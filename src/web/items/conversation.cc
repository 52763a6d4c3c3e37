#include "web/items/conversation.h"

#include <map>
#include <utility>

#include "web/items/questions.h"

namespace muster::web {
namespace {

// A value that is not text is given as JSON text, so that nothing is hidden.
std::string as_message_text(const Json& value) {
  if (value.is_null()) return "";
  return value.is_string() ? value.get<std::string>() : value.dump();
}

std::string content_text(const Json& content) {
  if (!content.is_array()) return as_message_text(content);
  std::string text;
  for (const Json& part : content) {
    const Json& part_text = get_or_null(part, "text");
    if (!text.empty()) text += '\n';
    text += as_message_text(part_text.is_string() ? part_text : part);
  }
  return text;
}

std::string message_label(const Json& object, const char* key) {
  return in_a_line(as_message_text(get_or_null(object, key)), Question::kMostOption);
}

// Adds the name of each called function to `names`, by the id of its call.
Json tool_calls_of(const Json& calls, std::map<std::string, std::string>& names) {
  Json listed = Json::array();
  for (const Json& call : calls) {
    const Json& function = get_or_null(call, "function").is_object() ? call["function"] : call;
    const std::string name = message_label(function, "name");
    names[message_label(call, "id")] = name;
    listed.push_back(
        {{"name", name}, {"arguments", as_message_text(get_or_null(function, "arguments"))}});
  }
  names.erase("");
  return listed;
}

}  // namespace

Json conversation_of(const std::string& stored) {
  Json turns = Json::array();
  const Json messages = parse_json(stored, stored.size()).value_or(Json());
  if (!messages.is_array()) return turns;
  std::map<std::string, std::string> tools;
  for (const Json& message : messages) {
    Json turn{{"role", message_label(message, "role")},
              {"content", content_text(get_or_null(message, "content"))}};
    std::string thinking = as_message_text(get_or_null(message, "reasoning_content"));
    if (!thinking.empty()) turn["thinking"] = std::move(thinking);
    if (const Json& calls = get_or_null(message, "tool_calls"); calls.is_array() && !calls.empty())
      turn["tool_calls"] = tool_calls_of(calls, tools);
    if (turn["role"] == "tool") {
      const auto called = tools.find(message_label(message, "tool_call_id"));
      std::string tool = called != tools.end() ? called->second : message_label(message, "name");
      if (!tool.empty()) turn["tool"] = std::move(tool);
    }
    turns.push_back(std::move(turn));
  }
  return turns;
}

}  // namespace muster::web
