#include "eval/values/assertions.h"

#include <algorithm>

#include "eval/python_pattern.h"
#include "eval/text.h"

namespace muster::eval::values {
namespace {

// None if the assertion cannot be checked, whatever the response is.
std::optional<bool> assertion_holds(std::string_view type, const Json& value,
                                    std::string_view response) {
  if (type.starts_with("not-")) {
    const auto holds = assertion_holds(type.substr(4), value, response);
    return holds ? std::optional(!*holds) : std::nullopt;
  }
  if (type == "is-json")  // A value would be a schema.
    return value.is_null() ? std::optional(Json::accept(response)) : std::nullopt;
  if ((type == "contains-any" || type == "icontains-any") && value.is_array()) {
    const std::string_view single = type.substr(0, type.find('-'));
    return std::any_of(value.begin(), value.end(), [&](const Json& one) {
      return assertion_holds(single, one, response) == true;
    });
  }
  if (!value.is_string()) return std::nullopt;
  const auto& text = value.get_ref<const std::string&>();
  if (type == "equals") return response == text;
  if (type == "contains") return response.find(text) != std::string_view::npos;
  if (type == "icontains") return lower(response).find(lower(text)) != std::string::npos;
  if (type != "regex") return std::nullopt;
  const auto pattern = PythonPattern::compile(text);
  if (!pattern) return std::nullopt;
  const auto matches = pattern->find_all(response);
  return matches && !matches->empty();
}

}  // namespace

std::optional<std::string> assertion_line(const std::string& type, const Json& value) {
  if (!assertion_holds(type, value, "").has_value()) return std::nullopt;
  if (value.is_null()) return type;
  return type + ": " + value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<std::string> check_assertions(std::string_view target, std::string_view response) {
  std::string failure;
  while (!target.empty()) {
    const std::string_view line = target.substr(0, target.find('\n'));
    target.remove_prefix(std::min(target.size(), line.size() + 1));
    const std::string_view type = line.substr(0, line.find(": "));
    const Result<Json> value =
        type == line ? Result<Json>(Json()) : parse_json(line.substr(type.size() + 2), line.size());
    const auto holds = value ? assertion_holds(type, *value, response) : std::nullopt;
    if (!holds) return std::nullopt;
    if (!*holds && failure.empty()) failure = "the assertion " + std::string(type) + " fails";
  }
  return failure;
}

}  // namespace muster::eval::values
