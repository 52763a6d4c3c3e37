// Tool calls as values: {"name": ..., "arguments": {...}}, in the forms of files, servers and
// models that write JSON.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "eval/values/json_value.h"

namespace muster::eval::values {

struct Call {
  std::string name;
  // An object without its null members, which Parquet adds. A string if it is no valid JSON.
  Value arguments;

  bool operator==(const Call&) const = default;
};

// Sorted, so that two lists are equal whatever the order of their calls.
using Calls = std::vector<Call>;

// Empty unless the target consists of calls, or has some in tags. Without tags, each needs the key
// `arguments`, because {"name": "Ann"} is more often a record than a call.
Calls calls_of_target(std::string_view target);

struct ReplyCalls {
  Calls calls;
  std::string_view where;   // From the first call to the last.
  bool has_unread = false;  // A further call is damaged, or in a format other than JSON.
};

// `tools` are the known names, sorted. An object with only a name is a call if it is among them.
ReplyCalls calls_of_reply(std::string_view reply, const std::vector<std::string>& tools);

// The reason of a miss. It names no tool. The lists differ.
const char* calls_difference(const Calls& target, const Calls& answer);

// One call as an object, and several as an array. `calls` is a list of {name, arguments}.
std::string written_calls(const Json& calls);

}  // namespace muster::eval::values
