#include "web/request/body.h"

#include <algorithm>
#include <span>

#include "eval/text.h"
#include "web/http/http_server.h"

namespace muster::web {
namespace {

std::string listed(std::span<const std::string_view> words) {
  std::string list;
  for (const std::string_view word : words) list.append(list.empty() ? "" : ", ").append(word);
  return list;
}

bool is_one_of(std::string_view word, std::span<const std::string_view> words) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

std::string says(Length length) {
  if (length.least == 0) return "Use at most " + std::to_string(length.most) + " characters.";
  return "Use " + std::to_string(length.least) + " to " + std::to_string(length.most) +
         " characters.";
}

// Empty: it may be so. PostgreSQL takes a text to end at a zero, and would find somebody else.
std::string why_not(const std::string& text, Length length) {
  if (text.find('\0') != std::string::npos) return "Remove the NUL character.";
  return is_of_length(text, length) ? "" : says(length);
}

}  // namespace

bool says_nothing(const std::string& body) {
  if (body.empty()) return true;
  const auto json = parse_json(body, body.size());
  return json && json->is_object() && json->empty();
}

bool says_json(const Request& request) {
  const std::string_view type = request.field("content-type");
  return type.substr(0, type.find(';')) == "application/json";
}

bool is_of_length(const std::string& text, Length length) {
  const auto count = static_cast<size_t>(eval::length(text));
  return count >= length.least && count <= length.most;
}

tl::expected<Body, Problem> Body::read(const Request& request,
                                       const std::vector<std::string_view>& known) {
  if (!says_json(request)) {
    return problem(ProblemKind::kMediaType, "Send the body with 'Content-Type: application/json'.");
  }
  auto json = parse_json(request.body, HttpServer::kMostBodyBytes);
  if (!json)
    return problem(ProblemKind::kBadRequest,
                   "The request body is not valid JSON: " + json.error().message);
  if (!json->is_object()) {
    return problem(ProblemKind::kBadRequest, "The request body must be a JSON object.");
  }
  Body body(std::move(*json));
  for (const auto& [name, value] : body.json_.items()) {
    if (is_one_of(name, known)) continue;
    body.refuse(name, known.empty() ? "This request takes no fields."
                                    : "Unknown field. Use one of: " + listed(known) + ".");
  }
  return body;
}

bool Body::is_null(const char* name) const { return json_.contains(name) && json_[name].is_null(); }

std::string Body::text(const char* name, Length length) {
  const Json& value = get_or_null(json_, name);
  if (!value.is_string()) {
    refuse(name, json_.contains(name) ? "This field must be a string." : "This field is required.");
    return "";
  }
  auto text = value.get<std::string>();
  if (std::string why = why_not(text, length); !why.empty()) {
    refuse(name, std::move(why));
    return "";
  }
  return text;
}

Json Body::object_if_any(const char* name) {
  const Json& value = get_or_null(json_, name);
  if (value.is_object()) return value;
  if (has(name)) refuse(name, "This field must be an object.");
  return Json::object();
}

bool Body::is_word(const char* name, std::string_view word) const {
  const Json& value = get_or_null(json_, name);
  return value.is_string() && value.get_ref<const std::string&>() == word;
}

std::string Body::word(const char* name, std::initializer_list<std::string_view> words) {
  const Json& value = get_or_null(json_, name);
  if (value.is_string() && is_one_of(value.get_ref<const std::string&>(), words)) {
    return value.get<std::string>();
  }
  refuse(name, "Use one of: " + listed(words) + ".");
  return "";
}

int64_t Body::number(const char* name, int64_t least, int64_t most) {
  const Json& value = get_or_null(json_, name);
  const bool is_whole =
      value.is_number_integer() &&
      (!value.is_number_unsigned() || value.get<uint64_t>() <= static_cast<uint64_t>(INT64_MAX));
  if (is_whole) {
    const auto number = value.get<int64_t>();
    if (number >= least && number <= most) return number;
  }
  refuse(name, "Enter a whole number from " + std::to_string(least) + " to " +
                   std::to_string(most) + ".");
  return 0;
}

bool Body::flag(const char* name) {
  const Json& value = get_or_null(json_, name);
  if (value.is_boolean()) return value.get<bool>();
  refuse(name, "Use true or false.");
  return false;
}

std::optional<std::string> Body::text_or_null(const char* name, Length length) {
  if (is_null(name)) return std::nullopt;
  return text(name, length);
}

std::optional<int64_t> Body::number_or_null(const char* name, int64_t least, int64_t most) {
  if (is_null(name)) return std::nullopt;
  return number(name, least, most);
}

std::optional<int64_t> Body::number_if_any(const char* name, int64_t least, int64_t most) {
  return has(name) ? number_or_null(name, least, most) : std::nullopt;
}

std::optional<double> Body::positive_if_any(const char* name, double most) {
  if (!has(name) || is_null(name)) return std::nullopt;
  const Json& value = json_.at(name);
  const double number = value.is_number() ? value.get<double>() : 0;
  if (number > 0 && number <= most) return number;
  refuse(name,
         "Enter a number above 0 and at most " + std::to_string(static_cast<int64_t>(most)) + ".");
  return std::nullopt;
}

std::vector<std::string> Body::texts(const char* name, Length count, Length length) {
  const Json& value = get_or_null(json_, name);
  std::vector<std::string> texts;
  if (!value.is_array() || value.size() < count.least || value.size() > count.most) {
    refuse(name, "Give a list of " + std::to_string(count.least) + " to " +
                     std::to_string(count.most) + " strings.");
    return texts;
  }
  for (size_t i = 0; i < value.size(); ++i) {
    const std::string pointer = std::string(name) + "/" + std::to_string(i);
    std::string text = value[i].is_string() ? value[i].get<std::string>() : "";
    std::string why = value[i].is_string() ? why_not(text, length) : says(length);
    if (!why.empty()) {
      refuse(pointer, std::move(why));
    } else if (std::find(texts.begin(), texts.end(), text) != texts.end()) {
      refuse(pointer, "This value is listed twice.");
    } else {
      texts.push_back(std::move(text));
    }
  }
  return texts;
}

const Json& Body::objects(const char* name, size_t most) {
  static const Json none = Json::array();
  const Json& value = get_or_null(json_, name);
  const bool fits =
      value.is_array() && value.size() <= most &&
      std::all_of(value.begin(), value.end(), [](const Json& each) { return each.is_object(); });
  if (fits) return value;
  refuse(name, "Give a list of at most " + std::to_string(most) + " objects.");
  return none;
}

void Body::refuse(const std::string& pointer, std::string why) {
  constexpr size_t kMostErrors = 20;
  if (errors_.size() < kMostErrors) errors_.push_back({"/" + pointer, std::move(why)});
}

tl::expected<void, Problem> Body::check() const {
  if (errors_.empty()) return {};
  Problem problem{.kind = ProblemKind::kBadRequest, .errors = errors_};
  problem.detail = errors_.front().pointer.substr(1) + ": " + errors_.front().detail;
  return tl::make_unexpected(std::move(problem));
}

}  // namespace muster::web
