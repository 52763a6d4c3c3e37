#include "host/judge/rubric.h"

#include <algorithm>
#include <cctype>

#include "eval/files/column_path.h"
#include "eval/files/table.h"
#include "eval/text.h"

namespace muster::host {
namespace {

struct RubricBraces {
  size_t begin = 0, end = 0;  // With the braces.
  std::string name;
  bool is_doubled = false;
};

std::vector<RubricBraces> braces_in_rubric(std::string_view rubric) {
  std::vector<RubricBraces> found;
  for (size_t open = rubric.find('{'); open != std::string_view::npos;
       open = rubric.find('{', open + 1)) {
    // With a quote, it is a JSON object, even if its key is also a column's name.
    const size_t close = rubric.find_first_of("{}\n\"", open + 1);
    if (close == std::string_view::npos || rubric[close] != '}') continue;
    const std::string name = eval::strip(rubric.substr(open + 1, close - open - 1));
    const bool is_doubled =
        open > 0 && rubric[open - 1] == '{' && rubric.substr(close + 1).starts_with('}');
    if (!name.empty()) found.push_back({open, close + 1, name, is_doubled});
  }
  return found;
}

// "criteria" does, whereas the "2" of "x^{2}" and the inside of a JSON object do not.
bool looks_like_column_name(const std::string& name) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || c == '.';
  };
  return name.size() > 1 && std::isalpha(static_cast<unsigned char>(name.front())) != 0 &&
         std::ranges::all_of(name, is_plain);
}

}  // namespace

std::vector<std::string> names_in_rubric(std::string_view rubric) {
  std::vector<std::string> names;
  for (const RubricBraces& braces : braces_in_rubric(rubric)) {
    if (!braces.is_doubled && std::ranges::count(names, braces.name) == 0)
      names.push_back(braces.name);
  }
  return names;
}

std::string fill_rubric(std::string_view rubric, const Json& columns,
                        std::set<std::string>& missing) {
  std::string text;
  size_t done = 0;
  for (const RubricBraces& braces : braces_in_rubric(rubric)) {
    const auto cell = eval::files::value_at_path(columns, braces.name);
    if (!cell) {
      if (!braces.is_doubled && looks_like_column_name(braces.name)) missing.insert(braces.name);
    } else if (braces.is_doubled) {
      text.append(rubric.substr(done, braces.begin - 1 - done));
      text.append(rubric.substr(braces.begin, braces.end - braces.begin));
      done = braces.end + 1;
    } else {
      text.append(rubric.substr(done, braces.begin - done));
      text += eval::files::cell_text(*cell).value_or(
          cell->dump(-1, ' ', false, Json::error_handler_t::replace));
      done = braces.end;
    }
  }
  return text.append(rubric.substr(done));
}

}  // namespace muster::host
