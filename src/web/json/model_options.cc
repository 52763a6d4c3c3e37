#include "web/json/model_options.h"

#include <algorithm>
#include "wire/model/model_label.h"
#include "wire/model/option_values.h"

namespace muster::web {
namespace {

std::string part_as_pinned(const pb::ModelPart& part) {
  constexpr size_t kCommitDigits = 12;
  if (part.commit().empty()) return part.name();
  return part.name() + "@" + part.commit().substr(0, kCommitDigits);
}

std::string part_as_requested(const pb::ModelPin& model, const pb::ModelPart& part) {
  const std::string name =
      part.path().empty() ? part.name() : wire::shared_hub_name(model, part.path());
  if (name.empty()) return part.path();
  return part.revision().empty() ? name : name + "@" + part.revision();
}

template <typename PartText>
std::string join_options(const pb::ModelOptions& options, const PartText& part_text) {
  std::vector<wire::OptionValue> values = wire::typed_option_values(options);
  // The adapter and the tokenizer identify a run best, so they come first.
  std::reverse(values.begin(),
               std::stable_partition(values.begin(), values.end(),
                                     [](const auto& entry) { return entry.part != nullptr; }));
  std::string text;
  for (const wire::OptionValue& entry : values) {
    text.append(text.empty() ? "" : ",").append(entry.option->name).append("=");
    text.append(argument_value(entry.text(part_text)));
  }
  return text;
}

}  // namespace

std::string describe_options(const pb::ModelOptions& options) {
  return join_options(options, part_as_pinned);
}

std::string options_as_arguments(const pb::ModelPin& model) {
  return join_options(model.options(),
                      [&](const pb::ModelPart& part) { return part_as_requested(model, part); });
}

std::string argument_value(const std::string& text) {
  return text.find(',') == std::string::npos ? text : '"' + text + '"';
}

}  // namespace muster::web
