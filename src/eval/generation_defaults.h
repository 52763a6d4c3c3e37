#pragma once

#include <string>

#include "base/json.h"

// The key `defaults` of --gen_kwargs has the settings of a backend of lm-eval. They apply where
// neither the user nor the task has a value, and so take the place of the model's own.
namespace muster::eval {

inline constexpr char kDefaultsKey[] = "defaults";

// Replaces that key by those of its settings that `kwargs` lacks. A value that is no object stays,
// so that to_generation() refuses it.
Json with_defaults_applied(Json kwargs);

// The text of pb::JobRequest.gen_kwargs without that key. Empty if it has no other.
std::string without_defaults(const std::string& gen_kwargs);

}  // namespace muster::eval
