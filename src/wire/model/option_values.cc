#include "wire/model/option_values.h"

#include <cctype>
#include <map>

#include "base/check.h"
#include "base/digest.h"
#include "wire/model/processor.h"

namespace muster::wire {
namespace {

const google::protobuf::FieldDescriptor* field_of(const ModelOption& option) {
  const auto* field = pb::ModelOptions::descriptor()->FindFieldByName(option.field);
  MUSTER_CHECK(field != nullptr);
  return field;
}

bool is_set(const ModelOption& option, const pb::ModelOptions& options) {
  return pb::ModelOptions::GetReflection()->HasField(options, field_of(option));
}

OptionValue value_of(const ModelOption& option, const pb::ModelOptions& options) {
  const auto* reflection = pb::ModelOptions::GetReflection();
  const auto* field = field_of(option);
  switch (option.type) {
    case ModelOption::Type::kText:
    case ModelOption::Type::kProcessor:
      return {&option, reflection->GetString(options, field)};
    case ModelOption::Type::kNumber:
      return {&option, reflection->GetUInt32(options, field)};
    case ModelOption::Type::kBool:
      return {&option, reflection->GetBool(options, field)};
    case ModelOption::Type::kSource:
      break;
  }
  return {&option, nullptr,
          &static_cast<const pb::ModelPart&>(reflection->GetMessage(options, field))};
}

void hash_value(const OptionValue& entry, Hasher& hasher) {
  if (entry.part == nullptr) {
    hasher.add_field(entry.value.is_string() ? entry.value.get<std::string>() : entry.value.dump());
    return;
  }
  hasher.add_field(entry.part->name());
  hasher.add_field(entry.part->path());
  hasher.add_field(entry.part->commit());
}

}  // namespace

std::string OptionValue::text(
    const std::function<std::string(const pb::ModelPart&)>& part_text) const {
  if (part != nullptr) return part_text(*part);
  if (value.is_boolean()) return value.get<bool>() ? "True" : "False";
  return value.is_string() ? value.get<std::string>() : value.dump();
}

std::vector<OptionValue> option_values(const pb::ModelOptions& options) {
  std::vector<OptionValue> values;
  if (&options == &pb::ModelOptions::default_instance()) return values;  // The server's hot path.
  for (const ModelOption& option : kModelOptions) {
    if (is_set(option, options)) values.push_back(value_of(option, options));
  }
  return values;
}

std::vector<OptionValue> typed_option_values(const pb::ModelOptions& options) {
  static constexpr ModelOption kChanges{kProcessorArgs, "processor", ModelOption::Type::kText, ""};
  std::vector<OptionValue> values = option_values(options);
  if (options.processor().empty()) return values;
  std::erase_if(values, [](const OptionValue& entry) {
    return entry.option->type == ModelOption::Type::kProcessor;
  });
  if (Json args = processor_args(options); !args.empty())
    values.push_back({&kChanges, std::move(args)});
  return values;
}

void set_option(const ModelOption& option, const Json& value, pb::ModelOptions& options) {
  const auto* reflection = pb::ModelOptions::GetReflection();
  const auto* field = field_of(option);
  switch (option.type) {
    case ModelOption::Type::kText:
    case ModelOption::Type::kProcessor:
      return reflection->SetString(&options, field, value.get<std::string>());
    case ModelOption::Type::kNumber:
      return reflection->SetUInt32(&options, field, value.get<uint32_t>());
    case ModelOption::Type::kBool:
      return reflection->SetBool(&options, field, value.get<bool>());
    case ModelOption::Type::kSource:
      static_cast<pb::ModelPart*>(reflection->MutableMessage(&options, field))
          ->set_name(value.get<std::string>());
  }
}

pb::Feature feature_of(const ModelOption& option) {
  std::string name = std::string("FEATURE_") + option.field;
  for (char& letter : name) letter = static_cast<char>(std::toupper(letter));
  pb::Feature feature = pb::FEATURE_UNSPECIFIED;
  return pb::Feature_Parse(name, &feature) ? feature : pb::FEATURE_UNSPECIFIED;
}

bool has_options(const pb::ModelOptions& options) { return !option_values(options).empty(); }

// Job ids depend on this format. Fields 2 to 7 are always hashed, by position. A later field counts
// only if it is set, and from field 9 on with its name, so that a new option changes no digest.
std::string options_digest(const pb::ModelOptions& options) {
  constexpr int kLastPositional = 7, kFirstNamed = 9;
  if (!has_options(options)) return "";
  std::map<int, const ModelOption*> by_number;
  for (const ModelOption& option : kModelOptions) by_number[field_of(option)->number()] = &option;
  Hasher hasher;
  for (const auto& [number, option] : by_number) {
    OptionValue entry = value_of(*option, options);
    if (!is_set(*option, options)) {
      if (number > kLastPositional) continue;
      if (entry.value.is_boolean()) entry.value = "";
    }
    if (number >= kFirstNamed) hasher.add_field(option->field);
    hash_value(entry, hasher);
  }
  return to_hex(hasher.finish());
}

}  // namespace muster::wire
