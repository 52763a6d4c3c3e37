#include "eval/answers/json_value.h"

#include <algorithm>
#include <cmath>
#include <cstdint>

#include "base/json.h"
#include "base/printable.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

// Unlike Json, it sorts its keys, and finds one without a linear search.
using SortedJson = nlohmann::json;

struct JsonOutline {
  size_t size = 0, depth = 0, members = 0;
};

// Reads up to the partner of the first bracket.
JsonOutline outline_of_json(std::string_view text) {
  JsonOutline outline{.size = text.size()};
  size_t depth = 0;
  bool is_in_string = false;
  for (size_t at = 0; at < outline.size; ++at) {
    const char c = text[at];
    if (c == '"') is_in_string = !is_in_string;
    if (is_in_string && c == '\\') ++at;
    if (is_in_string) continue;
    if (c == ':') ++outline.members;
    if (is_any(c, "{[")) outline.depth = std::max(outline.depth, ++depth);
    if (is_any(c, "}]") && depth-- <= 1) outline.size = at + 1;
  }
  return outline;
}

// Turns 2.0 into 2. Returns the number of members of all objects.
size_t normalize_json(SortedJson& value) {
  if (const auto* number = value.get_ptr<const double*>();
      number != nullptr && std::abs(*number) < 0x1p63 && *number == std::floor(*number))
    value = static_cast<int64_t>(*number);
  if (!value.is_structured()) return 0;
  size_t members = value.is_object() ? value.size() : 0;
  for (SortedJson& child : value) members += normalize_json(child);
  return members;
}

// Empty if they are equal.
std::string first_difference(const Json& target, const SortedJson& answer,
                             const std::string& path) {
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
  } else if (SortedJson::parse(target.dump()) != answer) {
    found = about(path, "has another value");
  }
  return found;
}

}  // namespace

std::vector<std::string_view> json_parts(std::string_view text) {
  std::vector<std::string_view> parts;
  for (size_t at = text.find_first_of("{["); at != std::string_view::npos;
       at = text.find_first_of("{[", at)) {
    const std::string_view part = text.substr(at, outline_of_json(text.substr(at)).size);
    at += part.size();
    if (part.find_first_of("\":,") != std::string_view::npos || count_words(part) == 0 ||
        mentions(part, {"true", "false", "null"}))
      parts.push_back(part);
  }
  return parts;
}

Result<std::string> json_key(std::string_view text) {
  constexpr size_t kMaxDepth = 60;
  const JsonOutline outline = outline_of_json(text);
  if (outline.depth > kMaxDepth) return fail(Code::kDataLoss, "the JSON is nested too deeply");
  SortedJson value = SortedJson::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!value.is_structured() || outline.size < text.size())
    return fail(Code::kDataLoss, "the response is no JSON object or array");
  if (normalize_json(value) != outline.members)
    return fail(Code::kDataLoss, "the JSON repeats a key");
  return value.dump();
}

std::string json_difference(std::string_view target, std::string_view answer) {
  const std::string found = first_difference(parse_json(target, target.size()).value_or(Json()),
                                             SortedJson::parse(answer), "");
  return found.empty() ? "the JSON has another value" : found;
}

}  // namespace muster::eval::answers
