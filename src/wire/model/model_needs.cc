#include "wire/model/model_needs.h"

#include <algorithm>
#include <climits>
#include <map>

#include "base/byte_size.h"
#include "compat/pins.h"
#include "wire/model/processor.h"

namespace muster::wire {
namespace {

// A pin comes from a client, so its sizes are capped before any arithmetic.
constexpr uint64_t kMaxCountedSize = uint64_t{1} << 56;

std::string describe_need(const Needs& needs, const pb::ModelPin& model) {
  for (const OptionValue& entry : option_values(model.options())) {
    if (needs.features[feature_of(*entry.option)])
      return std::string("the job uses ") + entry.option->name + "=";
  }
  if (needs.features[pb::FEATURE_ANY_CHECKPOINT])
    return std::string(compat::native_obstacle(model));
  if (needs.features[pb::FEATURE_PICKLE]) return "the weights are in pickle format";
  if (needs.features[pb::FEATURE_TOKEN_LISTS]) return "the job measures the KL divergence";
  return needs.family.empty() ? "" : "its model type is " + needs.family;
}

// The remedy is another engine if this release's engine of that name would refuse the model too.
Status refuse_needs(const pb::Engine& engine, const Needs& needs, const pb::ModelPin& model) {
  static const auto current = [] {
    std::map<std::string, pb::Capabilities> by_name;
    for (const EngineSpec& spec : kEngines) by_name[spec.name] = offer_of(spec).capabilities();
    return by_name;
  }();
  const auto same = current.find(engine.name());
  const std::string why =
      same != current.end() ? describe_need(unmet(same->second, needs), model) : "";
  if (why.empty()) return fail(Code::kUnsupported, "runs an older release of muster; upgrade it");
  return fail(Code::kUnsupported, std::string("needs the ") + kFallbackEngine.name +
                                      " engine, because " + why + "; " +
                                      kFallbackEngine.install_advice);
}

bool reads_images(const pb::Engine& engine) {
  const auto& installed = engine.packages();
  return supports(engine.capabilities(), needs_of(pb::FEATURE_PROCESSOR)) &&
         std::ranges::all_of(kImagePackages, [&](const char* package) {
           return std::find(installed.begin(), installed.end(), package) != installed.end();
         });
}

bool packs_weights(const pb::Engine& engine, const pb::ModelPin& model) {
  const auto& methods = engine.packed_methods();
  return std::find(methods.begin(), methods.end(), model.quantization()) != methods.end();
}

Status check_packages(const pb::Engine& engine, const pb::ModelPin& model) {
  if (packs_weights(engine, model)) return {};
  if (model.quantization() == "modelopt") {  // No package lets transformers read it.
    return fail(Code::kUnsupported,
                "needs a current vllm engine and GPUs that hold the model, because its weights are "
                "quantized with ModelOpt");
  }
  std::string missing;
  const auto& installed = engine.packages();
  for (const std::string& package : model.packages()) {
    if (std::find(installed.begin(), installed.end(), package) != installed.end()) continue;
    missing.append(missing.empty() ? "" : " and ").append(package);
  }
  if (missing.empty()) return {};
  return fail(Code::kUnsupported,
              "lacks " + missing + ", which the quantized weights require; use pip in the " +
                  engine.name() +
                  " engine's "
                  "environment and restart the worker, or evaluate the unquantized model");
}

uint64_t capped_size(uint64_t bytes) { return std::min(bytes, kMaxCountedSize); }

// transformers maps a GGUF file and expands each tensor to float32 in RAM, even for a GPU or for a
// 16-bit dtype. The allocator may keep those copies, so this is an upper estimate. 0 for other
// models.
uint64_t expansion_memory(const pb::ModelPin& model, const pb::Engine& engine) {
  if (model.options().gguf_file().empty() || is_packed(model)) return 0;
  constexpr uint64_t kReaderBytes = 1'000'000'000;  // The parsed vocabulary, and temporary arrays.
  const uint64_t expanded = 4 * capped_size(model.parameters());
  return capped_size(model.bytes()) + expanded + expanded / 10 + kReaderBytes +
         capped_size(engine.working_bytes());
}

// `has` is 0 if it is unknown.
Status check_fits(uint64_t needed, uint64_t has, const std::string& what) {
  if (has == 0 || needed <= has) return {};
  return fail(Code::kUnsupported,
              "needs " + format_bytes(needed) + " of " + what + " and has " + format_bytes(has));
}

Status check_memory_suffices(const pb::Engine& engine, const pb::ModelPin& model) {
  const uint64_t needed = memory_needed(model, engine), has = capped_size(engine.memory_bytes());
  if (has == 0 && !engine.card_free_bytes().empty())
    return fail(Code::kUnsupported, "has no usable GPU");
  if (!engine.on_gpu()) return check_fits(needed, has, "memory");
  const uint64_t host = capped_size(engine.host_memory_bytes());
  if (is_packed(model) && needed > has) {  // The other layers stay in RAM.
    return check_fits(needed + capped_size(engine.working_bytes()), has + host,
                      "GPU memory and RAM together");
  }
  MUSTER_TRY_STATUS(check_fits(needed, has, "GPU memory"));
  return check_fits(expansion_memory(model, engine), host, "RAM to expand the GGUF file");
}

std::string missing_engine(const pb::Abilities& abilities, const pb::ModelPin& model) {
  if (is_packed(model))
    return std::string("needs the llama engine for dtype=packed; ") + kInstallLlamaEngine;
  return abilities.packed_offers().empty() ? "has no known engine"
                                           : "runs only GGUF files with dtype=packed";
}

}  // namespace

bool is_dtype(std::string_view dtype) {
  return dtype == "float32" || dtype == "bfloat16" || dtype == "float16";
}

Status check_can_pack(const pb::ModelOptions& options) {
  if (options.gguf_file().empty())
    return fail(Code::kUnsupported, "dtype=packed requires a GGUF file; remove dtype=");
  static const pb::Capabilities llama = offer_of(kLlamaEngine).capabilities();
  for (const OptionValue& entry : option_values(options)) {
    if (supports(llama, needs_of(feature_of(*entry.option)))) continue;
    return fail(Code::kUnsupported, std::string("dtype=packed does not support ") +
                                        entry.option->name + "=; remove one of them");
  }
  return {};
}

std::string resolve_dtype(std::string_view requested, uint64_t parameters,
                          std::string_view checkpoint_dtype) {
  if (!requested.empty()) return std::string(requested);
  if (parameters <= kMaxFloat32Parameters) return "float32";
  return std::string(is_dtype(checkpoint_dtype) ? checkpoint_dtype : "bfloat16");
}

std::string model_key(const pb::ModelPin& model) {
  std::string key = model.commit();
  if (!model.dtype().empty() && model.dtype() != "float32") key += "-" + model.dtype();
  if (has_options(model.options())) key += "-" + options_digest(model.options());
  return key;
}

std::string load_key(const pb::ModelPin& model) {
  return model_key(model) + (model.native_obstacle().empty() ? "" : "-obstacle");
}

uint64_t card_room(uint64_t free_bytes) {
  return std::clamp(free_bytes, kCardWorkingBytes, kMaxCountedSize) - kCardWorkingBytes;
}

uint64_t weight_memory(const pb::ModelPin& model, const pb::Engine& engine) {
  if (is_packed(model)) return capped_size(model.bytes());
  // A quantization package keeps the weights packed, except for one that unpacks them in the first
  // forward pass. The KV cache comes on top, and only the worker knows that size.
  const bool stays_packed = !model.packages().empty() && model.packages(0) != "compressed-tensors";
  const uint64_t weights =
      engine.maps_files() || stays_packed || packs_weights(engine, model)
          ? std::min(model.bytes(), kMaxCountedSize)
          : (model.dtype() == "float32" ? 4 : 2) * std::min(model.parameters(), kMaxCountedSize);
  return weights + weights / 10;
}

uint64_t memory_needed(const pb::ModelPin& model, const pb::Engine& engine) {
  uint64_t working =
      engine.card_free_bytes().empty() ? std::min(engine.working_bytes(), kMaxCountedSize) : 0;
  for (const uint64_t free_bytes : engine.card_free_bytes())
    working += std::min(free_bytes, kCardWorkingBytes);
  const uint64_t loaded = weight_memory(model, engine) + working;
  return engine.on_gpu() ? loaded : std::max(loaded, expansion_memory(model, engine));
}

const google::protobuf::RepeatedPtrField<pb::Engine>& offers_for(const pb::Abilities& abilities,
                                                                 const pb::ModelPin& model) {
  return is_packed(model) ? abilities.packed_offers() : abilities.offers();
}

Status can_run(const pb::Engine& engine, const pb::ModelPin& model) {
  const Needs needs = needs_of(model);
  if (needs.features[pb::FEATURE_PROCESSOR] && !reads_images(engine)) {
    return fail(Code::kUnsupported,
                std::string("lacks the extra that reads images; ") + kInstallImages);
  }
  if (!supports(engine.capabilities(), needs)) return refuse_needs(engine, needs, model);
  MUSTER_TRY_STATUS(check_packages(engine, model));
  return check_memory_suffices(engine, model);
}

Status can_run(const pb::Abilities& abilities, const pb::ModelPin& model) {
  const auto& offers = offers_for(abilities, model);
  Status able;
  if (offers.empty()) able = fail(Code::kUnsupported, missing_engine(abilities, model));
  for (const pb::Engine& engine : offers) {
    able = can_run(engine, model);
    if (able) break;
  }
  if (!able && !abilities.notice().empty()) able.error().message += " (" + abilities.notice() + ")";
  if (!able || !model.has_pickle() || !abilities.safetensors_only()) return able;
  return fail(Code::kUnsupported, "refuses weights in pickle format (--safetensors_only)");
}

int family_count(const pb::Abilities& abilities) {
  int most = 0;
  for (const pb::Engine& engine : abilities.offers()) {
    const int count = engine.capabilities().families_size();
    most = std::max(most, count == 0 ? INT_MAX : count);
  }
  return most;
}

}  // namespace muster::wire
