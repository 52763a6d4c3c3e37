#include "engine/families/family.h"

#include "base/check.h"

namespace muster::engine {

std::span<const Family* const> all_families() {
  static constexpr const Family* kAll[] = {
      &kGemma2,  &kGemma3,  &kGemma3Text, &kGpt2,     &kGptNeox, &kLlama,
      &kMistral, &kMixtral, &kOlmo2,      &kOlmo3,    &kPhi3,    &kQwen2,
      &kQwen3,   &kQwen35,  &kQwen35Text, &kQwen3Moe, &kSmolLm3};
  return kAll;
}

const Family* find_family(std::string_view model_type) {
  for (const Family* family : all_families()) {
    if (family->model_type == model_type) return family;
  }
  return nullptr;
}

const Family& family_of(const DecoderSpec& spec) {
  const Family* family = find_family(spec.family);
  MUSTER_CHECK(family != nullptr);
  return *family;
}

}  // namespace muster::engine
