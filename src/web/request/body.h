#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "web/http/request.h"
#include "web/request/problem.h"

namespace muster::web {

// How many characters (code points) a text may have.
struct Length {
  size_t least = 0, most = 0;
};

// The body of a request: one JSON object, read field by field. What is wrong is collected, so that
// a person is told of all of it at once: ask check() before what was read is used.
class Body {
 public:
  // Another field than `known` is wrong; one that comes twice, or no JSON at all, is a problem at
  // once. 415: the request does not say that it is JSON.
  static tl::expected<Body, Problem> read(const Request& request,
                                          const std::vector<std::string_view>& known);

  [[nodiscard]] bool has(const char* name) const { return json_.contains(name); }
  // It is there, and this very text.
  [[nodiscard]] bool is_word(const char* name, std::string_view word) const;
  // Empty, or 0: it is not there, or wrong.
  std::string text(const char* name, Length length);
  std::string word(const char* name, std::initializer_list<std::string_view> words);
  int64_t number(const char* name, int64_t least, int64_t most);
  bool flag(const char* name);
  // None: it is null; not there is wrong.
  std::optional<std::string> text_or_null(const char* name, Length length);
  std::optional<int64_t> number_or_null(const char* name, int64_t least, int64_t most);
  // The same; not there is none, too.
  std::optional<int64_t> number_if_any(const char* name, int64_t least, int64_t most);
  // More than 0, any such number up to `most`; none: it is null, or not there.
  std::optional<double> positive_if_any(const char* name, double most);
  // So many texts, each of this length, none twice.
  std::vector<std::string> texts(const char* name, Length count, Length length);
  // Empty if the field is absent or wrong.
  Json object_if_any(const char* name);
  // An array of objects; empty: it is none, or has more than so many.
  [[nodiscard]] const Json& objects(const char* name, size_t most);

  // `pointer`: of JSON, "name" or "items/0/kind".
  void refuse(const std::string& pointer, std::string why);
  [[nodiscard]] tl::expected<void, Problem> check() const;
  [[nodiscard]] const std::vector<FieldError>& errors() const { return errors_; }

 private:
  explicit Body(Json json) : json_(std::move(json)) {}
  [[nodiscard]] bool is_null(const char* name) const;

  Json json_;
  std::vector<FieldError> errors_;
};

bool is_of_length(const std::string& text, Length length);

// Whether a request says that its body is JSON.
bool says_json(const Request& request);

// Whether the body is empty or {}.
bool says_nothing(const std::string& body);

}  // namespace muster::web
