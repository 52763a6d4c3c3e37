#include "cli/flags/key_values.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <string_view>

#include "base/json.h"
#include "cli/output/run_note.h"

namespace muster::cli {
namespace {

using CLI::detail::to_lower;
using CLI::detail::trim_copy;

bool is_quote(char c) { return c == '"' || c == '\''; }

// Splits at the commas outside quotes and brackets. If one of those is never closed, it is an
// ordinary character, like the apostrophe in a folder's name, and every comma splits.
std::vector<std::string> split_pairs(const std::string& word) {
  std::vector<std::string> pairs(1);
  char open_quote = 0;
  int depth = 0;
  for (const char c : word) {
    if (open_quote != 0) {
      if (c == open_quote) open_quote = 0;
    } else if (is_quote(c)) {
      open_quote = c;
    } else if (c == '(' || c == '[' || c == '{') {
      ++depth;
    } else if ((c == ')' || c == ']' || c == '}') && depth > 0) {
      --depth;
    } else if (c == ',' && depth == 0) {
      pairs.emplace_back();
      continue;
    }
    pairs.back() += c;
  }
  return open_quote == 0 && depth == 0 ? pairs : CLI::detail::split(word, ',');
}

Result<std::vector<KeyValue>> from_pairs(const std::string& word) {
  std::vector<KeyValue> found;
  for (const std::string& pair : split_pairs(word)) {
    if (trim_copy(pair).empty()) continue;
    const size_t equals = pair.find('=');
    if (equals == std::string::npos) {
      return fail(Code::kUnsupported, "'" + pair +
                                          "' is not of the form key=value; write, for example, " +
                                          "pretrained=EleutherAI/pythia-14m,dtype=float32");
    }
    KeyValue one{trim_copy(pair.substr(0, equals)), trim_copy(pair.substr(equals + 1))};
    std::string& value = one.value;
    one.is_quoted = value.size() >= 2 && is_quote(value.front()) && value.front() == value.back();
    if (one.is_quoted) value = value.substr(1, value.size() - 2);
    found.push_back(std::move(one));
  }
  return found;
}

Result<std::vector<KeyValue>> from_json_object(const std::string& word) {
  const auto object = parse_json(word, word.size());
  if (!object || !object->is_object()) {
    return fail(Code::kUnsupported,
                "the value is not a valid JSON object; put keys and strings in double quotes, as "
                "in '{\"pretrained\": \"EleutherAI/pythia-14m\"}'");
  }
  std::vector<KeyValue> found;
  for (const auto& [key, value] : object->items()) {
    if (value.is_string()) {
      found.push_back({key, value.get<std::string>(), true});
    } else {
      found.push_back({key, value.is_null() ? "None" : value.dump(), false});
    }
  }
  return found;
}

}  // namespace

bool KeyValue::is_none() const { return !is_quoted && to_lower(value) == "none"; }

std::optional<bool> KeyValue::as_bool() const {
  const std::string word = is_quoted ? "" : to_lower(value);
  if (word == "true" || word == "1") return true;
  if (word == "false" || word == "0") return false;
  return std::nullopt;
}

std::optional<uint32_t> KeyValue::as_whole_number() const {
  uint32_t number = 0;
  const char* end = value.data() + value.size();
  const auto [rest, error] = std::from_chars(value.data(), end, number);
  if (error != std::errc() || rest != end) return std::nullopt;
  return number;
}

std::string KeyValue::word() const {
  if (!is_quoted) return key + "=" + value;
  return Json{{key, value}}.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Result<std::vector<KeyValue>> parse_key_values(const std::vector<std::string>& words) {
  std::vector<KeyValue> merged;
  for (const std::string& word : words) {
    const bool is_json = trim_copy(word).starts_with('{');
    MUSTER_TRY(auto found, is_json ? from_json_object(word) : from_pairs(word));
    for (KeyValue& one : found) {
      const auto earlier = std::find_if(merged.begin(), merged.end(), [&](const KeyValue& other) {
        return other.key == one.key;
      });
      if (earlier == merged.end()) {
        merged.push_back(std::move(one));
      } else {
        if (earlier->value != one.value)
          print_run_note("warning: " + one.key + "= is given twice, and only the last counts");
        *earlier = std::move(one);
      }
    }
  }
  return merged;
}

std::optional<KeyValue> take_key_value(std::string_view key, std::vector<std::string>& words) {
  const auto pairs = parse_key_values(words).value_or(std::vector<KeyValue>());
  const auto found = std::ranges::find(pairs, key, &KeyValue::key);
  if (found == pairs.end()) return std::nullopt;
  words.clear();
  for (const KeyValue& pair : pairs) {
    if (pair.key != key) words.push_back(pair.word());
  }
  return *found;
}

}  // namespace muster::cli
