#include "host/model/generation_config.h"

#include <optional>

#include <algorithm>
#include "base/generation/foreign_settings.h"
#include "base/model_file.h"
#include "eval/generation_settings.h"
#include "wire/generation_limits.h"
#include "wire/pages/item_requests.h"

namespace muster::host {
namespace {

constexpr pb::ObstacleScope kAllText = pb::OBSTACLE_SCOPE_GENERATION;
constexpr pb::ObstacleScope kSampledText = pb::OBSTACLE_SCOPE_SAMPLING;

// Reads the settings of one file. Of those that cannot be applied, the first with the widest scope
// becomes the obstacle.
class GenerationReader {
 public:
  GenerationReader(const char* file, const Json& config, const Json& fallback)
      : file_(file), config_(config), fallback_(fallback) {}

  GenerationDefaults read() && {
    for (const ForeignSetting& foreign : kForeignSettings) {
      if (!foreign.has_effect(setting(foreign.name), /*samples=*/true)) continue;
      object("sets", foreign.name, foreign.is_for_sampling ? kSampledText : kAllText);
    }
    pb::Generation& generation = defaults_.generation = wire::to_message(read_numeric());
    if (const auto value = number("max_new_tokens", 1, eval::kLargestFinite)) {
      generation.set_max_tokens(
          static_cast<uint32_t>(std::min<double>(*value, wire::kMaxGeneratedTokens)));
    }
    read_do_sample();
    read_tokens("eos_token_id", wire::kMaxEndTokens, *generation.mutable_end_tokens());
    read_tokens("suppress_tokens", wire::kMaxSuppressedTokens,
                *generation.mutable_suppressed_tokens());
    if (!generation.suppressed_tokens().empty()) {
      object("sets", "suppress_tokens", pb::OBSTACLE_SCOPE_NOTHING);
    }
    if (generation.has_min_p()) object("sets", "min_p", pb::OBSTACLE_SCOPE_NOTHING);
    return std::move(defaults_);
  }

 private:
  [[nodiscard]] const Json& setting(const char* name) const {
    const Json& value = get_or_null(config_, name);
    return value.is_null() ? get_or_null(fallback_, name) : value;
  }

  void object(const char* problem, const char* name, pb::ObstacleScope scope) {
    if (!defaults_.obstacle.empty() && defaults_.scope <= scope) return;
    defaults_.scope = scope;
    defaults_.obstacle = std::string("its ") + file_ + " " + problem + " " + name;
  }
  void object_to_value(const char* name, pb::ObstacleScope scope = kAllText) {
    object("has an invalid", name, scope);
  }

  std::optional<double> number(const char* name, double low, double high,
                               pb::ObstacleScope scope = kAllText) {
    const Json& value = setting(name);
    if (value.is_number() && value.get<double>() >= low && value.get<double>() <= high) {
      return value.get<double>();
    }
    if (!value.is_null()) object_to_value(name, scope);
    return std::nullopt;
  }

  eval::Generation read_numeric() {
    eval::Generation generation;
    for (const eval::GenerationSetting& row : eval::kGenerationSettings) {
      if (!row.has_model_default) continue;
      const pb::ObstacleScope scope = row.is_for_sampling ? kSampledText : kAllText;
      const auto value = number(row.name, row.valid.low, row.valid.high, scope);
      if (!value) continue;
      row.set(*value, generation);
      if (!row.accepts(*value, row.valid)) object_to_value(row.name, scope);
    }
    return eval::without_idle_extensions(generation);
  }

  void read_do_sample() {
    const Json& value = setting("do_sample");
    if (value.is_boolean()) return defaults_.generation.set_do_sample(value.get<bool>());
    if (!value.is_null()) object_to_value("do_sample");
  }

  void read_tokens(const char* name, size_t max_count,
                   google::protobuf::RepeatedField<uint32_t>& tokens) {
    const Json& value = setting(name);
    if (value.is_object() || value.size() > max_count) {
      return object_to_value(name);
    }
    for (const Json& id : value) {  // A single number iterates as itself.
      if (!id.is_number_integer() || id.get<double>() >= wire::kTokenIdLimit) {
        return object_to_value(name);
      }
      // Some models write -1 for "none".
      if (id.get<double>() >= 0) tokens.Add(id.get<uint32_t>());
    }
  }

  const char* file_;
  const Json& config_;
  const Json& fallback_;
  GenerationDefaults defaults_;
};

}  // namespace

GenerationDefaults read_generation_config(const Json& config) {
  return GenerationReader(kGenerationConfig, config, config).read();
}

GenerationDefaults generation_of_model_config(const Json& config) {
  for (const char* part : {"decoder", "generator", "text_config"}) {
    const Json& inner = get_or_null(config, part);
    if (!inner.empty()) return GenerationReader(model_file::kConfig, config, inner).read();
  }
  return GenerationReader(model_file::kConfig, config, config).read();
}

}  // namespace muster::host
