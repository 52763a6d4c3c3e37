#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "base/json.h"
#include "base/json_shape.h"
#include "base/result.h"

namespace muster::engine {

// Reads the fields of config.json, or of an object in it, with the types that transformers' classes
// require: null, a number in a string, or 8.0 for 8 is refused. An absent field has the value
// `otherwise`.
//
// The first refusal is kept in `status`. A refused field also has the value `otherwise`, so that
// the caller can read on and check the status once.
class Config {
 public:
  // `path` names the object in messages: "" or, for example, "text_config.".
  Config(const Json& object, std::string path, Status& status)
      : object_(object), path_(std::move(path)), status_(status) {}

  // A reader of `object`, which messages call `key`.
  [[nodiscard]] Config part(const std::string& key, const Json& object) const;

  [[nodiscard]] const Json& json() const { return object_; }
  [[nodiscard]] const Json& value(const char* key) const { return get_or_null(object_, key); }
  [[nodiscard]] bool contains(const char* key) const { return object_.contains(key); }
  [[nodiscard]] bool is_null(const char* key) const { return value(key).is_null(); }  // Or absent.
  // `alias` if that field is present, since it overrides `key`.
  [[nodiscard]] const char* key_of(const char* alias, const char* key) const {
    return contains(alias) ? alias : key;
  }

  int64_t whole(const char* key, int64_t otherwise, int64_t max, int64_t min = 1);
  // Requires a floating-point literal.
  double real(const char* key, double otherwise, double min, double max);
  // Accepts any number. transformers does not check the types of a RoPE's fields.
  double number(const char* key, double otherwise, double min, double max);
  double required_number(const char* key, double min, double max);
  bool flag(const char* key, bool otherwise);

  // The field must be absent or equal to `expected`.
  void expect(const char* key, const Json& expected);
  // The field must be absent or null.
  void expect_null(const char* key);
  void expect_types(std::span<const JsonField> fields);

  void refuse(const char* key) { refuse(key, value(key)); }
  void refuse(const std::string& key, const Json& shown);

 private:
  const Json& object_;
  std::string path_;
  Status& status_;
};

}  // namespace muster::engine
