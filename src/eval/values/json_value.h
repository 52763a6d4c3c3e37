// Reads a target, a reply or a call as a value, whether it is written as JSON or as Python.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"

namespace muster::eval::values {

// Unlike Json, it sorts its keys, and finds one without a linear search. 2.0 is stored as 2.
using Value = nlohmann::json;

// The outermost objects and arrays, valid or not. The "[1]" and "{name}" of a sentence are none.
std::vector<std::string_view> json_parts(std::string_view text);

// The text is one object or array. The error is the reason of a miss.
Result<Value> read_value(std::string_view text);

// The same with the keys in their order and the numbers in their types. Null for any other text.
Json read_in_order(std::string_view text);

// With a space after each comma and colon, as Python's json module and most models write it.
std::string written_value(const Json& value);

// Removes the members that are null from every object in the value. Returns whether it had any.
bool erase_null_members(Json& value);

// The reason of a miss, which names the first key that differs. read_value() accepts `target`.
std::string json_difference(std::string_view target, const Value& answer);

struct Field {
  std::string path;  // Such as "address.city". An array is one field.
  bool is_equal = false;
};

struct FieldComparison {
  std::vector<Field> fields;  // Those of the target.
  std::string further_key;    // The first path that only the answer has, or empty.
};

// There are no fields unless the target is an object. `answer` may be any value.
FieldComparison compare_fields(const Value& target, const Value& answer);

}  // namespace muster::eval::values
