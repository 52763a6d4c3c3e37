#include "wire/pages/item_requests.h"

#include <string>
#include <utility>
#include <vector>

#include "eval/generation_settings.h"

namespace muster::wire {
namespace {

using SettingFields = std::vector<
    std::pair<const eval::GenerationSetting*, const google::protobuf::FieldDescriptor*>>;

// A look-up by name for each request would take a tenth of the time of reading a page.
const SettingFields& fields_of_generation_settings() {
  static const SettingFields kFields = [] {
    SettingFields fields;
    for (const eval::GenerationSetting& setting : eval::kGenerationSettings)
      fields.emplace_back(&setting, pb::Generation::descriptor()->FindFieldByName(setting.name));
    return fields;
  }();
  return kFields;
}

}  // namespace

void pack_requests(const std::vector<eval::Request>& requests, PackedRequests& out) {
  const std::string* last = nullptr;
  for (const eval::Request& request : requests) {
    pb::Request& added = *out.Add();
    if (last == nullptr || *last != request.context) added.set_context(request.context);
    last = &request.context;
    added.set_continuation(request.continuation);
    added.set_kind(static_cast<pb::RequestKind>(request.kind));
    added.set_lists_tokens(request.lists_tokens);
    for (const eval::Image& image : request.images) *added.add_images() = to_message(image);
    if (request.kind == eval::Kind::kGenerate) {
      *added.mutable_generation() = to_message(request.generation);
    }
  }
}

std::vector<eval::Request> unpack_requests(const PackedRequests& packed) {
  std::vector<eval::Request> requests;
  std::string context;
  for (const pb::Request& request : packed) {
    if (request.has_context()) context = request.context();
    requests.push_back(
        {context, request.continuation(), static_cast<eval::Kind>(request.kind()),
         request.has_generation() ? from_message(request.generation()) : eval::Generation(),
         request.lists_tokens(), images_of(request)});
  }
  return requests;
}

pb::ImageRef to_message(const eval::Image& image) {
  pb::ImageRef ref;
  ref.set_digest(std::string(image.digest.view()));
  ref.set_size(image.size);
  return ref;
}

std::vector<eval::Image> images_of(const pb::Request& request) {
  std::vector<eval::Image> images;
  for (const pb::ImageRef& ref : request.images())
    images.push_back({Digest::from_bytes(ref.digest()).value_or(Digest()), ref.size()});
  return images;
}

pb::Generation to_message(const eval::Generation& generation) {
  pb::Generation out;
  out.mutable_until()->Add(generation.until.begin(), generation.until.end());
  out.set_max_tokens(generation.max_tokens);
  if (generation.do_sample) out.set_do_sample(*generation.do_sample);
  const auto* reflection = pb::Generation::GetReflection();
  for (const auto& [setting, field] : fields_of_generation_settings()) {
    const auto value = setting->get(generation);
    if (!value) continue;
    setting->is_whole() ? reflection->SetUInt32(&out, field, static_cast<uint32_t>(*value))
                        : reflection->SetDouble(&out, field, *value);
  }
  out.mutable_end_tokens()->Add(generation.end_tokens.begin(), generation.end_tokens.end());
  out.mutable_suppressed_tokens()->Add(generation.suppressed_tokens.begin(),
                                       generation.suppressed_tokens.end());
  out.set_think_end(generation.think_end);
  if (generation.think_end_id) out.set_think_end_id(*generation.think_end_id);
  out.set_think_start(generation.think_start);
  out.set_plain_tokens(generation.plain_tokens);
  out.set_seed(generation.seed);
  out.set_repeat(generation.repeat);
  return out;
}

eval::Generation from_message(const pb::Generation& generation) {
  eval::Generation out{
      .until = {generation.until().begin(), generation.until().end()},
      .max_tokens = generation.max_tokens(),
      .end_tokens = {generation.end_tokens().begin(), generation.end_tokens().end()},
      .seed = generation.seed(),
      .repeat = generation.repeat(),
      .suppressed_tokens = {generation.suppressed_tokens().begin(),
                            generation.suppressed_tokens().end()}};
  out.think_end = generation.think_end();
  if (generation.has_think_end_id()) out.think_end_id = generation.think_end_id();
  out.think_start = generation.think_start();
  out.plain_tokens = generation.plain_tokens();
  if (generation.has_do_sample()) out.do_sample = generation.do_sample();
  const auto* reflection = pb::Generation::GetReflection();
  for (const auto& [setting, field] : fields_of_generation_settings()) {
    if (!reflection->HasField(generation, field)) continue;
    setting->set(setting->is_whole() ? reflection->GetUInt32(generation, field)
                                     : reflection->GetDouble(generation, field),
                 out);
  }
  return out;
}

}  // namespace muster::wire
