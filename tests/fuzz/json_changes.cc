#include "json_changes.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "one_of.h"

namespace muster::fuzz {
namespace {

constexpr const char* kPlain[] = {"null", "true", "false", "\"\"", "[]", "{}", "[[]]", "[null]"};
constexpr const char* kSmall[] = {"0",   "1",   "2",    "3",     "-1",
                                  "0.5", "1.0", "-0.0", "1e-45", "1e-320"};
constexpr const char* kLarge[] = {
    "65536", "2147483647",          "2147483648",           "4294967296",          "3.5e38",
    "1e308", "9223372036854775807", "-9223372036854775808", "18446744073709551615"};
constexpr const char* kOddLetters[] = {"\\u0000", "\\n",  " ",        "/",
                                       "..",      "\\\\", "\xc3\xa9", "\\u001b"};

// An element of a list, or a member of an object: its key and colon are [begin, value).
struct Entry {
  size_t begin, value, end;
};

size_t end_of_scalar(std::string_view text, size_t at) {
  if (text[at] != '"') return std::min(text.find_first_of(",]}", at + 1), text.size());
  for (++at; at < text.size() && text[at] != '"'; ++at) at += text[at] == '\\' ? 1 : 0;
  return std::min(at + 1, text.size());
}

// At all depths. Of what is no JSON it makes something, too.
std::vector<Entry> entries_of(std::string_view text) {
  std::vector<Entry> entries, open;
  size_t key = std::string_view::npos;
  for (size_t at = 0; at < text.size();) {
    const char c = text[at];
    Entry entry{std::min(key, at), at, at + 1};
    if (c == '[' || c == '{') {
      open.push_back(entry);
      key = std::string_view::npos;
    } else if (!open.empty() && (c == ']' || c == '}')) {
      if (open.size() > 1) entries.push_back({open.back().begin, open.back().value, entry.end});
      open.pop_back();
    } else if (!open.empty() && c != ',' && c != ':' && c > ' ') {
      entry.end = end_of_scalar(text, at);
      const bool is_key = text.substr(entry.end).starts_with(':');
      if (!is_key) entries.push_back(entry);
      key = is_key ? at : std::string_view::npos;
    }
    at = entry.end;
  }
  return entries;
}

std::string value_of(const Entry& entry, const std::string& text) {
  return text.substr(entry.value, entry.end - entry.value);
}
std::string whole_of(const Entry& entry, const std::string& text) {
  return text.substr(entry.begin, entry.end - entry.begin);
}

std::string near(std::string value, Rng& rng) {
  if (value == "true" || value == "false") return value == "true" ? "false" : "true";
  if (value[0] == '"')
    return value.insert(rng.below(2) == 0 ? 1 : value.size() - 1, one_of(kOddLetters, rng));
  if (value[0] < '0' || value[0] > '9') return "[" + value + "]";
  const uint64_t number = std::strtoull(value.c_str(), nullptr, 10);
  const uint64_t others[] = {number + 1, number - 1, number * 2, number / 2, number * number};
  return std::to_string(one_of(others, rng));
}

void remove(Entry entry, std::string& text) {
  if (text[entry.end] == ',') {
    ++entry.end;
  } else if (text[entry.begin - 1] == ',') {
    --entry.begin;
  }
  text.erase(entry.begin, entry.end - entry.begin);
}

}  // namespace

JsonChanges::JsonChanges(const std::vector<std::string>& seeds,
                         const std::vector<std::string>& words)
    : keys_{"\"\":"}, values_{"0"}, members_{"\"\":0"} {
  for (const std::string& seed : seeds) {
    for (const Entry& entry : entries_of(seed)) {
      values_.push_back(value_of(entry, seed));
      if (entry.begin != entry.value) members_.push_back(whole_of(entry, seed));
    }
  }
  for (const std::string& word : words) {
    const size_t first = word.find('"'), last = word.find('"', first + 1);
    if (last == std::string::npos) continue;
    const std::string quoted = word.substr(first, last + 1 - first);
    word[last + 1] == ':' ? keys_.push_back(quoted + ":") : values_.push_back(quoted);
  }
  for (auto* texts : {&keys_, &values_, &members_}) {
    std::sort(texts->begin(), texts->end());
    texts->erase(std::unique(texts->begin(), texts->end()), texts->end());
  }
}

std::string JsonChanges::any_value(Rng& rng) const {
  switch (rng.below(6)) {
    case 0:
      return one_of(kPlain, rng);
    case 1:
      return one_of(kSmall, rng);
    case 2:
      return one_of(kLarge, rng);
    case 3:
      return "{" + any_member(rng) + "}";
    default:
      return one_of(values_, rng);
  }
}

std::string JsonChanges::any_member(Rng& rng) const {
  if (rng.below(2) == 0) return one_of(members_, rng);
  const std::string& key = one_of(keys_, rng);
  return key + any_value(rng);
}

bool JsonChanges::change(std::string& input, Rng& rng) const {
  const std::vector<Entry> entries = entries_of(input);
  if (entries.empty()) return false;
  const Entry entry = one_of(entries, rng);
  const auto set = [&](const std::string& value) {
    input.replace(entry.value, entry.end - entry.value, value);
  };
  switch (rng.below(8)) {
    case 0:
      remove(entry, input);
      break;
    case 1:
      input.insert(entry.end, "," + whole_of(entry, input));
      break;
    case 2:
      set(value_of(one_of(entries, rng), input));
      break;
    case 3:
      set(near(value_of(entry, input), rng));
      break;
    case 4:
    case 5:
      set(any_value(rng));
      break;
    default:
      input.insert(entry.end,
                   "," + (entry.begin == entry.value ? any_value(rng) : any_member(rng)));
  }
  return true;
}

}  // namespace muster::fuzz
