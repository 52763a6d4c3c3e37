// Walks the fields of the messages, so that a new one cannot be left out of a table or of the job
// id.
#include <gtest/gtest.h>

#include <set>

#include "eval/generation_settings.h"
#include "roles/server/state/job_row.h"
#include "wire/job_options.h"
#include "wire/model/model_needs.h"
#include "wire/pages/item_requests.h"

namespace muster::roles::server {
namespace {

using Field = google::protobuf::FieldDescriptor;

// Variants 0 and 1 differ from each other and from the absent field.
void set_variant(const Field* field, uint32_t variant, google::protobuf::Message& message) {
  const auto* reflection = message.GetReflection();
  const std::string text = std::to_string(variant);
  switch (field->cpp_type()) {
    case Field::CPPTYPE_STRING:
      return field->is_repeated() ? reflection->AddString(&message, field, text)
                                  : reflection->SetString(&message, field, text);
    case Field::CPPTYPE_UINT32:
      return field->is_repeated() ? reflection->AddUInt32(&message, field, variant)
                                  : reflection->SetUInt32(&message, field, variant + 1);
    case Field::CPPTYPE_UINT64:
      return reflection->SetUInt64(&message, field, variant + 1);
    case Field::CPPTYPE_DOUBLE:
      return reflection->SetDouble(&message, field, variant + 0.5);
    case Field::CPPTYPE_BOOL:
      return reflection->SetBool(&message, field, variant == 1);
    default:
      dynamic_cast<pb::ModelPart&>(*reflection->MutableMessage(&message, field)).set_commit(text);
  }
}

TEST(JobIdFields, EveryModelOptionChangesTheIdAndTheLoadAndIsANeed) {
  pb::JobRequest request;
  request.add_tasks("tinyMMLU");
  std::set<std::string> ids = {*job_id(request, {})}, keys = {wire::model_key({})};
  const std::set<std::string> of_every_engine = {"dtype", "max_length", "add_bos_token"};
  const auto* type = pb::ModelOptions::descriptor();
  for (int i = 0; i < type->field_count(); ++i) {
    SCOPED_TRACE(type->field(i)->name());
    for (const uint32_t variant : {0u, 1u}) {
      pb::ModelPin pin;
      set_variant(type->field(i), variant, *pin.mutable_options());
      pin.set_dtype(pin.options().dtype());
      EXPECT_TRUE(ids.insert(*job_id(request, pin)).second);
      EXPECT_TRUE(keys.insert(wire::model_key(pin)).second);
      EXPECT_EQ(wire::needs_of(pin).features.count(),
                1 - of_every_engine.count(type->field(i)->name()));
    }
  }
}

TEST(JobIdFields, EveryFieldOfAGenerationCrossesTheWireAndChangesTheRequestsDigest) {
  const auto digest = [](const pb::Generation& message) {
    return eval::request_digest({{"a", "", eval::Kind::kGenerate, wire::from_message(message)}})
        .hex();
  };
  std::set<std::string> digests = {digest({})};
  const auto* type = pb::Generation::descriptor();
  for (int i = 0; i < type->field_count(); ++i) {
    SCOPED_TRACE(type->field(i)->name());
    for (const uint32_t variant : {0u, 1u}) {
      pb::Generation message;
      set_variant(type->field(i), variant, message);
      EXPECT_EQ(wire::to_message(wire::from_message(message)).SerializeAsString(),
                message.SerializeAsString());
      EXPECT_TRUE(digests.insert(digest(message)).second);
    }
  }
}

TEST(JobIdFields, EveryGenerationSettingChangesTheId) {
  const auto id = [](const Json& kwargs) {
    pb::JobRequest request;
    request.add_tasks("gsm8k");
    request.set_gen_kwargs(kwargs.dump());
    return job_id(request, {}).value();
  };
  const Json plain{{"do_sample", true}, {"temperature", 0.7}};
  std::set<std::string> ids = {id(plain)};
  for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
    Json kwargs = plain;
    kwargs[setting.name] = setting.is_whole() ? 7 : 0.25;
    EXPECT_TRUE(ids.insert(id(kwargs)).second) << setting.name;
  }
}

TEST(JobIdFields, EverySettingOfAChatRunChangesTheId) {
  pb::JobRequest request;
  request.add_tasks("gsm8k");
  request.add_kinds(pb::REQUEST_KIND_GENERATE);
  std::set<std::string> ids = {job_id(request, {}).value()};
  const auto* type = request.mutable_lm_eval()->GetDescriptor();
  EXPECT_TRUE(ids.insert(job_id(request, {}).value()).second);
  for (int i = 0; i < type->field_count(); ++i) {
    set_variant(type->field(i), 1, *request.mutable_lm_eval());
    EXPECT_TRUE(ids.insert(job_id(request, {}).value()).second) << type->field(i)->name();
  }
}

TEST(JobIdFields, EveryJobOptionChangesTheId) {
  const Json examples = Json::parse(R"([true, "x", {"a": 1}, 2, 7])");  // By JobOption::Type.
  pb::JobRequest request;
  request.add_kinds(pb::REQUEST_KIND_GENERATE);
  request.mutable_lm_eval()->add_selection("gsm8k");
  std::set<std::string> ids = {job_id(request, {}).value()};
  for (const wire::JobOption& option : wire::kJobOptions) {
    option.set(examples[static_cast<size_t>(option.type)], request);
    EXPECT_TRUE(ids.insert(job_id(request, {}).value()).second) << option.field;
  }
}

TEST(JobIdFields, TheOptionsDigestKeepsItsReleasedFormat) {
  const auto digest = [](const std::vector<std::string>& fields) {
    Hasher hasher;
    for (const std::string& field : fields) hasher.add_field(field);
    return to_hex(hasher.finish());
  };
  pb::ModelOptions options;
  options.set_subfolder("s");
  EXPECT_EQ(wire::options_digest(options), digest({"s", "", "0", "", "", "", "", "", "", ""}));
  options.set_gguf_file("g");
  options.set_max_length(9);
  options.set_add_bos_token(false);
  options.mutable_tokenizer()->set_name("t");
  options.mutable_adapter()->set_path("p");
  options.mutable_adapter()->set_commit("c");
  options.set_prefix_token_id(0);
  EXPECT_EQ(wire::options_digest(options),
            digest({"s", "g", "9", "false", "t", "", "", "", "p", "c", "0"}));
}

}  // namespace
}  // namespace muster::roles::server
