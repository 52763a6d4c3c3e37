#include "eval/values/json_value.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <cstdint>
#include <functional>

#include "base/printable.h"
#include "eval/values/list_literal.h"

namespace muster::eval::values {
namespace {

constexpr int kMaxValueDepth = 60;
constexpr LiteralLimits kValueLimits{.levels = kMaxValueDepth, .values = 100'000, .keys = 100'000};

struct JsonOutline {
  size_t size = 0, depth = 0, members = 0;
};

// Reads up to the partner of the first bracket.
JsonOutline outline_of_json(std::string_view text) {
  JsonOutline outline{.size = text.size()};
  size_t depth = 0;
  char quote = 0, previous = 0;
  for (size_t at = 0; at < outline.size; ++at) {
    const char c = text[at];
    if (quote != 0) {
      if (c == '\\') ++at;
      if (c == quote) quote = 0;
      continue;
    }
    // An apostrophe opens a string only where a value can begin.
    if (c == '"' || (c == '\'' && std::string_view("{[(,:").find(previous) != text.npos)) quote = c;
    if (c == ':') ++outline.members;
    if (c == '{' || c == '[') outline.depth = std::max(outline.depth, ++depth);
    if ((c == '}' || c == ']') && depth-- <= 1) outline.size = at + 1;
    if (static_cast<unsigned char>(c) > ' ') previous = c;
  }
  return outline;
}

// Turns 2.0 into 2. Returns the number of members of all objects.
size_t normalize_json(Value& value) {
  if (const auto* number = value.get_ptr<const double*>();
      number != nullptr && std::abs(*number) < 0x1p63 && *number == std::floor(*number))
    value = static_cast<int64_t>(*number);
  if (!value.is_structured()) return 0;
  size_t members = value.is_object() ? value.size() : 0;
  for (Value& child : value) members += normalize_json(child);
  return members;
}

// Empty if they are equal.
std::string first_difference(const Json& target, const Value& answer, const std::string& path) {
  const auto about = [](const std::string& place, const char* what) {
    constexpr size_t kMaxPathBytes = 200;
    return (place.empty() ? "the JSON " : "the key '" + printable(place, kMaxPathBytes) + "' ") +
           what;
  };
  std::string found;
  if (target.is_object() && answer.is_object()) {
    const std::string prefix = path.empty() ? "" : path + ".";
    for (auto own = target.begin(); own != target.end() && found.empty(); ++own) {
      const auto other = answer.find(own.key());
      found = other == answer.end() ? about(prefix + own.key(), "is missing")
                                    : first_difference(*own, *other, prefix + own.key());
    }
    for (auto other = answer.begin();
         other != answer.end() && found.empty() && answer.size() > target.size(); ++other) {
      if (!target.contains(other.key()))
        found = about(prefix + other.key(), "is not in the target");
    }
  } else if (target.is_array() && answer.is_array()) {
    if (target.size() != answer.size()) return about(path, "has another number of elements");
    for (size_t i = 0; i < target.size() && found.empty(); ++i)
      found = first_difference(target[i], answer[i], path + "[" + std::to_string(i) + "]");
  } else if (Value(target) != answer) {
    found = about(path, "has another value");
  }
  return found;
}

// `answer` is null if the reply lacks this object.
void add_fields(const Value& target, const Value* answer, const std::string& prefix,
                FieldComparison& out) {
  if (answer != nullptr && !answer->is_object()) answer = nullptr;
  for (const auto& [key, own] : target.items()) {
    const Value* other = answer != nullptr && answer->contains(key) ? &answer->at(key) : nullptr;
    if (own.is_object() && !own.empty()) {
      add_fields(own, other, prefix + key + ".", out);
    } else {
      out.fields.push_back({prefix + key, other != nullptr && *other == own});
    }
  }
  if (answer == nullptr) return;
  for (const auto& member : answer->items()) {
    if (out.further_key.empty() && !target.contains(member.key()))
      out.further_key = prefix + member.key();
  }
}

// The size of what continues a value that has closed too early: a further closing bracket, possibly
// after further members.
size_t size_of_surplus(std::string_view rest) {
  constexpr std::string_view kSpace = " \t\r\n";
  const size_t next = rest.find_first_not_of(kSpace), bracket = rest.find_first_of("{[}]");
  if (bracket == rest.npos || rest[bracket] == '{' || rest[bracket] == '[') return 0;
  const bool has_member =
      rest[next] == ',' &&
      std::string_view("\"'").find(rest[rest.find_first_not_of(kSpace, next + 1)]) != rest.npos;
  return next == bracket || has_member ? bracket + 1 : 0;
}

}  // namespace

std::vector<std::string_view> json_parts(std::string_view text) {
  const auto is_of_word = [](unsigned char c) { return std::isalnum(c) != 0 || c >= 0x80; };
  std::vector<std::string_view> parts;
  for (size_t at = text.find_first_of("{["); at != std::string_view::npos;
       at = text.find_first_of("{[", at)) {
    const std::string_view part = text.substr(at, outline_of_json(text.substr(at)).size);
    at += part.size();
    const auto has = [&](std::string_view piece) { return part.find(piece) != part.npos; };
    if (part.find_first_of("\":,") != std::string_view::npos || has("['") || has("true") ||
        has("false") || has("null") || std::ranges::none_of(part, is_of_word))
      parts.emplace_back(part.data(), part.size() + size_of_surplus(text.substr(at)));
  }
  return parts;
}

Result<Value> read_value(std::string_view text) {
  const JsonOutline outline = outline_of_json(text);
  if (outline.depth > kMaxValueDepth) return fail(Code::kDataLoss, "the JSON is nested too deeply");
  if (outline.size == text.size() && (text.starts_with('{') || text.starts_with('['))) {
    if (Value value = Value::parse(text, nullptr, /*allow_exceptions=*/false);
        value.is_structured()) {
      if (normalize_json(value) == outline.members) return value;
      return fail(Code::kDataLoss, "the JSON repeats a key");
    }
    if (const auto literal =
            is_utf8(text) ? parse_python_literal(text, kValueLimits) : std::nullopt) {
      Value value(*literal);
      normalize_json(value);
      return value;
    }
  }
  return fail(Code::kDataLoss, "the response is no JSON object or array");
}

Json read_in_order(std::string_view text) {
  if (auto value = parse_json(text, text.size()))
    return value->is_structured() ? *std::move(value) : Json();
  return is_utf8(text) ? parse_python_literal(text, kValueLimits).value_or(Json()) : Json();
}

std::string written_value(const Json& value) {
  if (!value.is_structured()) return value.dump(-1, ' ', false, Json::error_handler_t::replace);
  std::string text;
  for (const auto& member : value.items()) {
    if (!text.empty()) text += ", ";
    if (value.is_object()) text.append(written_value(member.key())).append(": ");
    text += written_value(member.value());
  }
  return value.is_object() ? "{" + text + "}" : "[" + text + "]";
}

bool erase_null_members(Json& value) {
  if (!value.is_structured()) return false;
  bool has_erased = false;
  for (Json& part : value) has_erased |= erase_null_members(part);
  if (!value.is_object() || std::none_of(value.begin(), value.end(), std::mem_fn(&Json::is_null)))
    return has_erased;
  Json kept = Json::object();
  for (auto& [key, member] : value.get_ref<Json::object_t&>()) {
    if (!member.is_null()) kept.get_ref<Json::object_t&>().emplace_back(key, std::move(member));
  }
  value = std::move(kept);
  return true;
}

std::string json_difference(std::string_view target, const Value& answer) {
  const std::string found = first_difference(read_in_order(target), answer, "");
  return found.empty() ? "the JSON has another value" : found;
}

FieldComparison compare_fields(const Value& target, const Value& answer) {
  FieldComparison out;
  if (target.is_object()) add_fields(target, &answer, "", out);
  return out;
}

}  // namespace muster::eval::values
