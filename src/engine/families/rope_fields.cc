#include "engine/families/rope_fields.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "engine/families/rope_frequencies.h"
#include "engine/families/standard_fields.h"
#include "engine/math/portable_math.h"

namespace muster::engine {
namespace {

constexpr double kMinPositive = 1e-30, kMaxTheta = 1e30;
// The largest frequency, 1 / kMinPositive, stays finite when it is divided by kMinFactor.
constexpr double kMinFactor = 1e-6, kMaxFactor = 1e6;
constexpr auto kMaxLength = static_cast<double>(size_limit::kPositions);
constexpr char kOriginalLength[] = "original_max_position_embeddings";

// Reads one RoPE from its own object, `rope`, and from the top-level fields of `config`.
class RopeReader {
 public:
  RopeReader(Config& config, Config rope, const RopeDefaults& defaults, bool is_by_layer_type)
      : config_(config),
        rope_(std::move(rope)),
        defaults_(defaults),
        is_by_layer_type_(is_by_layer_type) {}

  void add_to(DecoderSpec& spec) {
    refuse_nested_values();
    theta_ = number("rope_theta", defaults_.theta_key, defaults_.theta, kMinPositive, kMaxTheta);
    const char* type_key = rope_.key_of("rope_type", "type");
    const Json type = rope_.contains(type_key) ? rope_.value(type_key) : Json("default");
    dims_ = rotating_dims(spec.head_dim, type != "default");
    Rope rope = of_type(type, spec);
    const auto is_finite = [](float frequency) { return std::isfinite(frequency); };
    if (!std::all_of(rope.frequencies.begin(), rope.frequencies.end(), is_finite)) {
      rope_.refuse("rope_theta", theta_);
    }
    spec.ropes.push_back(std::move(rope));
  }

 private:
  [[nodiscard]] bool has_long_rope() const { return defaults_.long_rope_after != 0; }

  void refuse_nested_values() {
    for (const auto& [key, value] : rope_.json().items()) {
      const bool is_list = (has_long_rope() && (key == "short_factor" || key == "long_factor")) ||
                           (defaults_.is_multimodal && key == "mrope_section");
      if (value.is_structured() && !is_list) rope_.refuse(key, value);
    }
  }

  double number(const char* key, const char* outer_key, double otherwise, double min, double max) {
    if (rope_.contains(key) || outer_key == nullptr) return rope_.number(key, otherwise, min, max);
    return config_.number(outer_key, otherwise, min, max);
  }

  double number_or_null(const char* key, double otherwise, double min, double max) {
    return rope_.is_null(key) ? otherwise : rope_.number(key, otherwise, min, max);
  }

  int64_t rotating_dims(int64_t head_dim, bool is_scaled) {
    // A family that rotates whole heads ignores the share, but transformers' scalings do not.
    const bool is_whole = defaults_.share == 0;
    double share = is_whole ? 1 : defaults_.share;
    if (!is_whole || is_scaled) {
      share = number("partial_rotary_factor", defaults_.share_key, share, 0, 1);
    }
    if (is_whole && share != 1) config_.refuse(defaults_.share_key, share);
    const auto dims = static_cast<int64_t>(static_cast<double>(head_dim) * share);
    if (dims >= 2 && dims % 2 == 0) return dims;
    if (is_whole) config_.refuse("head_dim", head_dim);
    config_.refuse(defaults_.share_key, share);
    return 2;
  }

  double max_length() {
    return config_.number("max_position_embeddings", static_cast<double>(defaults_.positions),
                          kMinPositive, kMaxLength);
  }

  // Unlike the other fields, this one counts more at the top level than in the RoPE's object.
  double original_length() {
    Config& source = config_.contains(kOriginalLength) && !is_by_layer_type_ ? config_ : rope_;
    return source.number(kOriginalLength, max_length(), kMinPositive, kMaxLength);
  }

  double factor() { return rope_.required_number("factor", kMinFactor, kMaxFactor); }

  Rope of_type(const Json& type, DecoderSpec& spec) {
    if (type == "default") return {plain_frequencies(theta_, dims_)};
    if (has_long_rope()) {
      if (type == "longrope") return long_rope(spec);
    } else {
      if (type == "linear") return {linear_frequencies(theta_, dims_, factor())};
      if (type == "llama3") return llama3();
      if (type == "yarn") return yarn();
    }
    rope_.refuse("rope_type", type);
    return {};
  }

  Rope llama3() {
    const Llama3Scaling scaling{
        .factor = factor(),
        .low_frequency_factor = rope_.required_number("low_freq_factor", kMinPositive, kMaxFactor),
        .high_frequency_factor =
            rope_.required_number("high_freq_factor", kMinPositive, kMaxFactor),
        .original_positions = original_length()};
    if (scaling.high_frequency_factor <= scaling.low_frequency_factor) {
      rope_.refuse("high_freq_factor");
    }
    return {llama3_frequencies(theta_, dims_, scaling)};
  }

  Rope yarn() {
    if (theta_ <= 1) rope_.refuse("rope_theta", theta_);    // Its logarithm is a divisor.
    if (is_by_layer_type_) rope_.expect("truncate", true);  // transformers would not see false.
    const YarnScaling scaling{.factor = factor(),
                              .beta_fast = number_or_null("beta_fast", 32, kMinFactor, kMaxFactor),
                              .beta_slow = number_or_null("beta_slow", 1, kMinFactor, kMaxFactor),
                              .original_positions = original_length(),
                              .truncate = rope_.flag("truncate", true)};
    return {.frequencies = yarn_frequencies(theta_, dims_, scaling),
            .scale = scale_or(yarn_scale(scaling.factor))};
  }

  double yarn_scale(double stretch) {
    if (stretch <= 1) return 1;
    const auto scale = [&](double weight) { return 0.1 * weight * portable::log(stretch) + 1; };
    const double above = number_or_null("mscale", 0, 0, kMaxFactor);
    const double below = number_or_null("mscale_all_dim", 0, 0, kMaxFactor);
    return above != 0 && below != 0 ? scale(above) / scale(below) : scale(1);
  }

  float scale_or(double otherwise) {
    return static_cast<float>(number_or_null("attention_factor", otherwise, 0, kMaxFactor));
  }

  Rope long_rope(DecoderSpec& spec) {
    // The class always has the top-level field, so the one in the RoPE's object never counts.
    spec.long_rope_after =
        config_.whole(kOriginalLength, defaults_.long_rope_after, size_limit::kPositions, 2);
    const auto original = static_cast<double>(spec.long_rope_after);
    const double stretch =
        number_or_null("factor", max_length() / original, kMinFactor, kMaxFactor);
    const double scale =
        stretch <= 1 ? 1 : std::sqrt(1 + portable::log(stretch) / portable::log(original));
    return {.frequencies = long_rope_frequencies(theta_, factors("short_factor")),
            .long_frequencies = long_rope_frequencies(theta_, factors("long_factor")),
            .scale = scale_or(scale)};
  }

  std::vector<float> factors(const char* key) {
    const Json& list = rope_.value(key);
    const auto is_factor = [](const Json& value) {
      return value.is_number() && value >= kMinFactor && value <= kMaxFactor;
    };
    if (list.is_array() && std::ssize(list) == dims_ / 2 &&
        std::all_of(list.begin(), list.end(), is_factor)) {
      return list.get<std::vector<float>>();
    }
    rope_.refuse(key);
    return {};
  }

  Config& config_;
  Config rope_;
  const RopeDefaults& defaults_;
  bool is_by_layer_type_;
  double theta_ = 0;
  int64_t dims_ = 0;
};

// Whether the field is an object with contents. Anything else must be null or empty.
bool has_rope_object(Config& config, const char* key) {
  const Json& value = config.value(key);
  if (value.is_null() || (value.is_structured() && value.empty())) return false;
  if (!value.is_object()) config.refuse(key);
  return value.is_object();
}

}  // namespace

void read_rope(Config& config, const RopeDefaults& defaults, DecoderSpec& spec) {
  const char* key = has_rope_object(config, "rope_scaling") ? "rope_scaling" : "rope_parameters";
  const Json none = Json::object();
  const Json& object = has_rope_object(config, key) ? config.value(key) : none;
  RopeReader(config, config.part(key, object), defaults, false).add_to(spec);
  for (LayerSpec& layer : spec.layers) layer.rope = layer.mixer == Mixer::kAttention ? 0 : -1;
}

void read_ropes_by_layer_type(Config& config, const RopeDefaults& full, const RopeDefaults& sliding,
                              DecoderSpec& spec) {
  constexpr char kFull[] = "full_attention", kSliding[] = "sliding_attention";
  Config by_type = config.part("rope_parameters", config.value("rope_parameters"));
  if (has_rope_object(config, "rope_parameters")) {
    for (const auto& [key, value] : by_type.json().items()) {
      if (key != kFull && key != kSliding) by_type.refuse(key, value);
    }
  }
  const Json plain{{"rope_type", "default"}};
  Json full_object = has_rope_object(by_type, kFull) ? by_type.value(kFull) : plain;
  const Json& sliding_object = has_rope_object(by_type, kSliding) ? by_type.value(kSliding) : plain;
  // As in transformers, "rope_type": "default" survives a rope_scaling that only has "type".
  const bool is_scaled = has_rope_object(config, "rope_scaling");
  if (is_scaled) full_object.update(config.value("rope_scaling"));
  const Config full_rope =
      is_scaled ? config.part("rope_scaling", full_object) : by_type.part(kFull, full_object);
  RopeReader(config, full_rope, full, true).add_to(spec);
  RopeReader(config, by_type.part(kSliding, sliding_object), sliding, true).add_to(spec);
  for (LayerSpec& layer : spec.layers) layer.rope = layer.window == 0 ? 0 : 1;
}

}  // namespace muster::engine
