#include "wire/job_options.h"

#include "base/check.h"
#include "eval/scoring.h"

namespace muster::wire {
namespace {

using OptionField = google::protobuf::FieldDescriptor;

const OptionField* job_field(const JobOption& option) {
  const OptionField* field = pb::LmEvalOptions::descriptor()->FindFieldByName(option.field);
  if (field == nullptr) field = pb::JobRequest::descriptor()->FindFieldByName(option.field);
  MUSTER_CHECK(field != nullptr);
  return field;
}

bool is_of_request(const OptionField* field) {
  return field->containing_type() == pb::JobRequest::descriptor();
}

bool counts_as_set(JobOption::Type type, const Json& value) {
  switch (type) {
    case JobOption::Type::kSwitch:
      return value == true;
    case JobOption::Type::kText:
      return value.is_number() || (value.is_string() && value != "");
    case JobOption::Type::kObject:
      return value.is_object() && !value.empty();
    case JobOption::Type::kCount:
      return value.is_number_integer() && value > 1;
    case JobOption::Type::kNumber:
      return value.is_number();
  }
  return false;
}

Json read_job_field(const google::protobuf::Message& message, const OptionField* field) {
  const auto& reflection = *message.GetReflection();
  if (!reflection.HasField(message, field)) return nullptr;
  switch (field->cpp_type()) {
    case OptionField::CPPTYPE_BOOL:
      return reflection.GetBool(message, field);
    case OptionField::CPPTYPE_INT32:
      return reflection.GetInt32(message, field);
    case OptionField::CPPTYPE_UINT32:
      return reflection.GetUInt32(message, field);
    case OptionField::CPPTYPE_UINT64:
      return reflection.GetUInt64(message, field);
    case OptionField::CPPTYPE_DOUBLE:
      return reflection.GetDouble(message, field);
    default:
      return reflection.GetString(message, field);
  }
}

void write_job_field(const Json& value, const OptionField* field,
                     google::protobuf::Message* message) {
  const auto& reflection = *message->GetReflection();
  if (value.is_null()) return reflection.ClearField(message, field);
  switch (field->cpp_type()) {
    case OptionField::CPPTYPE_BOOL:
      return reflection.SetBool(message, field, value.get<bool>());
    case OptionField::CPPTYPE_INT32:
      return reflection.SetInt32(message, field, value.get<int32_t>());
    case OptionField::CPPTYPE_UINT32:
      return reflection.SetUInt32(message, field, value.get<uint32_t>());
    case OptionField::CPPTYPE_UINT64:
      return reflection.SetUInt64(message, field, value.get<uint64_t>());
    case OptionField::CPPTYPE_DOUBLE:
      return reflection.SetDouble(message, field, value.get<double>());
    default:
      return reflection.SetString(message, field, plain_text(value));
  }
}

}  // namespace

std::string JobOption::qualified_field() const {
  return std::string(job_field(*this)->containing_type()->name()) + "." + field;
}

Json JobOption::get(const pb::JobRequest& request) const {
  const OptionField* stored = job_field(*this);
  Json value = is_of_request(stored) ? read_job_field(request, stored)
                                     : read_job_field(request.lm_eval(), stored);
  if (type == Type::kObject && value.is_string()) {
    const auto text = value.get<std::string>();
    value = parse_json(text, text.size()).value_or(nullptr);
  }
  return counts_as_set(type, value) ? value : Json();
}

void JobOption::set(const Json& value, pb::JobRequest& request) const {
  const OptionField* stored = job_field(*this);
  const Json kept = counts_as_set(type, value) ? value : Json();
  if (is_of_request(stored)) return write_job_field(kept, stored, &request);
  // Even an empty pb::LmEvalOptions would change the job's route.
  if (kept != get(request)) write_job_field(kept, stored, request.mutable_lm_eval());
}

bool JobOption::applies_to(const pb::TaskResult& task) const {
  if (scope != Scope::kGeneration) return scope == Scope::kAllTasks || task.num_fewshot() != 0;
  const auto output = eval::to_output(task.output_type());
  return output == eval::Output::kGenerate || output == eval::Output::kUnscored;
}

std::string plain_text(const Json& value) {
  // nlohmann::json sorts the keys of an object.
  return value.is_string() ? value.get<std::string>() : nlohmann::json(value).dump();
}

}  // namespace muster::wire
