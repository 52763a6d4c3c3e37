#include "engine/families/config.h"

#include <cmath>

#include "base/model_file.h"
#include "base/printable.h"

namespace muster::engine {

Config Config::part(const std::string& key, const Json& object) const {
  return {object, path_ + key + ".", status_};
}

int64_t Config::whole(const char* key, int64_t otherwise, int64_t max, int64_t min) {
  if (!contains(key)) return otherwise;
  const Json& found = value(key);
  const double read = found.is_number_integer() ? found.get<double>() : NAN;
  if (read >= static_cast<double>(min) && read <= static_cast<double>(max)) {
    return found.get<int64_t>();
  }
  refuse(key);
  return otherwise;
}

double Config::real(const char* key, double otherwise, double min, double max) {
  if (contains(key) && !value(key).is_number_float()) refuse(key);
  return number(key, otherwise, min, max);
}

double Config::number(const char* key, double otherwise, double min, double max) {
  if (!contains(key)) return otherwise;
  const double read = value(key).is_number() ? value(key).get<double>() : NAN;
  if (read >= min && read <= max) return read;
  refuse(key);
  return otherwise;
}

double Config::required_number(const char* key, double min, double max) {
  if (!contains(key)) refuse(key);
  return number(key, max, min, max);
}

bool Config::flag(const char* key, bool otherwise) {
  if (value(key).is_boolean()) return value(key).get<bool>();
  if (contains(key)) refuse(key);
  return otherwise;
}

void Config::expect(const char* key, const Json& expected) {
  if (contains(key) && value(key) != expected) refuse(key);
}

void Config::expect_null(const char* key) {
  if (!is_null(key)) refuse(key);
}

void Config::expect_types(std::span<const JsonField> fields) {
  if (!status_) return;
  const std::string where = path_.empty() ? "" : path_.substr(0, path_.size() - 1);
  if (auto checked = check_fields(where, object_, fields); !checked) {
    status_ = fail(checked.error().in(model_file::kConfig));
  }
}

void Config::refuse(const std::string& key, const Json& shown) {
  constexpr size_t kMaxNameBytes = 200;
  if (!status_) return;
  status_ =
      fail(Code::kUnsupported, "config.json: " + printable(path_ + key, kMaxNameBytes) + " = " +
                                   shown.dump() + " is not implemented by this engine");
}

}  // namespace muster::engine
