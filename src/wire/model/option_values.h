#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/model_options.h"
#include "wire/pb.h"

// Reads and writes pb::ModelOptions by the rows of kModelOptions.
namespace muster::wire {

struct OptionValue {
  const ModelOption* option;
  Json value;                           // Null for a source.
  const pb::ModelPart* part = nullptr;  // For a source. It points into the options.

  // As in --model_args: 512, True, or what `part_text` returns.
  [[nodiscard]] std::string text(
      const std::function<std::string(const pb::ModelPart&)>& part_text) const;
};

// The options that are set, in the table's order.
std::vector<OptionValue> option_values(const pb::ModelOptions& options);

// The same as --model_args would have them, which is with only the user's changes to the processor.
std::vector<OptionValue> typed_option_values(const pb::ModelOptions& options);

// `value` has the option's type. A source takes its name.
void set_option(const ModelOption& option, const Json& value, pb::ModelOptions& options);

// FEATURE_UNSPECIFIED if every engine applies the option.
pb::Feature feature_of(const ModelOption& option);

// Whether the options set anything besides the dtype.
bool has_options(const pb::ModelOptions& options);

// SHA-256 of everything in the options that can change a score, in hex. Empty without options.
std::string options_digest(const pb::ModelOptions& options);

}  // namespace muster::wire
