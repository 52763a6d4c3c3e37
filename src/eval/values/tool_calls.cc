#include "eval/values/tool_calls.h"

#include <algorithm>
#include <cctype>
#include <functional>
#include <utility>

namespace muster::eval::values {
namespace {

constexpr std::string_view kArgumentKeys[] = {"arguments", "parameters", "args"};
// How the formats that `muster serve` reads begin a call.
constexpr std::string_view kCallMarkers[] = {
    "<tool_call",   "<|tool_call", ":tool_call>",   "[TOOL_CALLS]",   "<function",    "<|function",
    "<|python_tag", "tool▁call",   "to=functions.", "<|START_ACTION", "Action Input:"};

bool has_piece(std::string_view text, std::string_view piece) {
  return text.find(piece) != std::string_view::npos;
}

bool has_call_marker(std::string_view text) {
  return std::ranges::any_of(kCallMarkers, [&](auto marker) { return has_piece(text, marker); });
}

// OpenAI's API has the arguments as a text of JSON.
Value plain_arguments(Value given) {
  if (given.is_null() || given == "" || given == "null") return Value::object();
  if (const auto* text = given.get_ptr<const std::string*>()) {
    const auto parts = json_parts(*text);
    if (auto value = parts.size() == 1 ? read_value(parts[0]) : read_value("")) given = *value;
  }
  if (given.is_object())
    std::erase_if(given.get_ref<Value::object_t&>(),
                  [](auto& one) { return one.second.is_null(); });
  return given;
}

// What shows that an object with a name is a call.
struct CallEvidence {
  bool is_marked = false;                           // A tag or a key says so.
  const std::vector<std::string>* tools = nullptr;  // Null for a target.
};

// False unless the value consists of calls.
bool add_calls(const Value& value, CallEvidence evidence, Calls& calls) {
  if (value.is_array()) {
    return !value.empty() && std::ranges::all_of(value, [&](const Value& one) {
      return add_calls(one, evidence, calls);
    });
  }
  if (!value.is_object()) return false;
  for (const char* key : {"tool_calls", "function_call", "function"}) {
    if (!value.contains(key) || !value[key].is_structured()) continue;
    evidence.is_marked |= key != std::string_view("function");
    return add_calls(value[key], evidence, calls);
  }
  const auto* name = value.contains("name") ? value["name"].get_ptr<const std::string*>() : nullptr;
  if (name == nullptr) return false;
  const auto* key =
      std::ranges::find_if(kArgumentKeys, [&](auto one) { return value.contains(one); });
  const bool has_arguments = key != std::end(kArgumentKeys);
  Call call{*name, plain_arguments(has_arguments ? value[*key] : Value())};
  const size_t others = value.size() - 1 - size_t{has_arguments} -
                        size_t{value.contains("id") && !value["id"].is_number()} -
                        value.count("type");
  const bool is_call =
      evidence.tools != nullptr
          ? has_arguments ? !value.contains("description")
                          : others == 0 && (evidence.is_marked ||
                                            std::ranges::binary_search(*evidence.tools, *name))
          : others == 0 && call.arguments.is_object() &&
                (evidence.is_marked || value.contains("arguments"));
  if (is_call) calls.push_back(std::move(call));
  return is_call;
}

void sort_calls(Calls& calls) {
  std::vector<std::pair<std::string, size_t>> keys;
  for (const Call& call : calls)
    keys.emplace_back(call.name + '\0' + call.arguments.dump(), keys.size());
  std::ranges::sort(keys);
  Calls sorted;
  for (const auto& key : keys) sorted.push_back(std::move(calls[key.second]));
  calls = std::move(sorted);
}

// Whether a known name stands directly before its arguments, as in get_time(zone="UTC").
bool has_name_with_arguments(std::string_view text, const std::vector<std::string>& tools) {
  const auto is_of_name = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.';
  };
  for (size_t end = text.find_first_of("({["); end != text.npos;
       end = text.find_first_of("({[", end + 1)) {
    size_t begin = end;
    while (begin > 0 && is_of_name(text[begin - 1])) --begin;
    if (std::ranges::binary_search(tools, text.substr(begin, end - begin), std::less()))
      return true;
  }
  return false;
}

// Whether an object has a known name as a key or a value, as {"tool": "get_time", ...} has. A
// tool's definition does not count.
bool names_a_tool(const Value& value, const std::vector<std::string>& tools) {
  if (value.is_array())
    return std::ranges::any_of(value, [&](const Value& one) { return names_a_tool(one, tools); });
  if (!value.is_object() || value.contains("description")) return false;
  return std::ranges::any_of(value.get_ref<const Value::object_t&>(), [&](const auto& member) {
    const auto* text = member.second.template get_ptr<const std::string*>();
    return std::ranges::binary_search(tools, member.first) ||
           (text != nullptr && std::ranges::binary_search(tools, *text));
  });
}

}  // namespace

Calls calls_of_target(std::string_view target) {
  if (!has_piece(target, "name")) return {};
  const bool is_marked = has_call_marker(target);
  const size_t first = target.find_first_not_of(" \t\r\n");
  if (!is_marked && !has_piece("{[<`", target.substr(first, 1))) return {};
  Calls calls;
  for (const std::string_view part : json_parts(target)) {
    const auto value = read_value(part);
    if (!value || !add_calls(*value, {.is_marked = is_marked}, calls)) return {};
  }
  sort_calls(calls);
  return calls;
}

ReplyCalls calls_of_reply(std::string_view reply, const std::vector<std::string>& tools) {
  ReplyCalls found;
  const bool is_marked = has_call_marker(reply);
  for (const std::string_view part : json_parts(reply)) {
    const auto value = read_value(part);
    const size_t known = found.calls.size();
    if (value && add_calls(*value, {is_marked, &tools}, found.calls)) {
      found.where = {known == 0 ? part.begin() : found.where.begin(), part.end()};
      continue;
    }
    found.has_unread |=
        found.calls.size() > known || (value && names_a_tool(*value, tools)) ||
        (!value && has_piece(part, "name") &&
         std::ranges::any_of(kArgumentKeys, [&](auto key) { return has_piece(part, key); }));
    found.calls.resize(known);
  }
  if (found.calls.empty()) found.has_unread |= is_marked || has_name_with_arguments(reply, tools);
  sort_calls(found.calls);
  return found;
}

const char* calls_difference(const Calls& target, const Calls& answer) {
  if (target.empty()) return "the response has a call, and the target has none";
  if (std::ranges::equal(target, answer, {}, &Call::name, &Call::name))
    return "a call has other arguments";
  if (answer.size() == target.size()) return "the response calls another tool";
  return answer.size() < target.size() ? "the response has fewer calls than the target"
                                       : "the response has more calls than the target";
}

std::string written_calls(const Json& calls) {
  return written_value(calls.size() == 1 ? calls.front() : calls);
}

}  // namespace muster::eval::values
