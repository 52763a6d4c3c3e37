#include "eval/generation_settings.h"

#include <algorithm>
#include <cmath>

namespace muster::eval {

bool GenerationSetting::accepts(const Json& value, const SettingRange& range) const {
  if (!value.is_number()) return false;
  const auto number = value.get<double>();
  return range.contains(number) && (!is_whole() || number == std::floor(number));
}

std::optional<double> GenerationSetting::get(const Generation& generation) const {
  return std::visit([&](auto field) -> std::optional<double> { return generation.*field; }, member);
}

bool GenerationSetting::has_effect(const Generation& generation) const {
  const bool is_applied = !is_for_sampling || generation.do_sample.value_or(true);
  return is_applied && get(generation).value_or(neutral) != neutral;
}

void GenerationSetting::set(double value, Generation& generation) const {
  if (is_whole()) {
    generation.*std::get<Whole>(member) = static_cast<uint32_t>(std::max(value, 0.0));
  } else {
    generation.*std::get<Real>(member) = value;
  }
}

void GenerationSetting::write(const Generation& generation, Json& object) const {
  if (const auto value = get(generation)) {
    object[name] = is_whole() ? Json(static_cast<uint32_t>(*value)) : Json(*value);
  }
}

Generation without_idle_extensions(Generation generation) {
  for (const GenerationSetting& setting : kGenerationSettings) {
    if (!setting.is_extension || setting.has_effect(generation)) continue;
    std::visit([&](auto field) { (generation.*field).reset(); }, setting.member);
  }
  return generation;
}

bool needs_long_generation(const Generation& generation) {
  return generation.max_tokens > kSegmentTokens || generation.thinks();
}

}  // namespace muster::eval
