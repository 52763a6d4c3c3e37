#include "wire/model/capabilities.h"

#include <algorithm>
#include <sstream>

#include "compat/pins.h"
#include "eval/model_family.h"
#include "wire/model/generation_needs.h"
#include "wire/model/model_needs.h"
#include "wire/model/option_values.h"
#include "wire/route.h"
#include "wire/task_options.h"
#include "wire/wide_job.h"

namespace muster::wire {
namespace {

void require(pb::Feature feature, bool is_needed, Needs& needs) {
  if (is_needed) needs.features.set(feature);
}

void require_options(const pb::ModelOptions& options, const std::string& dtype, Needs& needs) {
  require(dtype == kPackedDtype ? pb::FEATURE_PACKED : pb::FEATURE_16_BIT,
          !dtype.empty() && dtype != "float32", needs);
  for (const OptionValue& entry : option_values(options))
    needs.features.set(feature_of(*entry.option));
}

void require_for_tasks(const pb::JobRequest& request, Needs& needs) {
  require(pb::FEATURE_WIDE_JOBS, is_wide(request), needs);
  require(pb::FEATURE_OPEN_JOBS, request.is_open(), needs);
  require(pb::FEATURE_TRUSTED_ALONE, request.trusted_alone(), needs);
  require(pb::FEATURE_SUBSETS, request.has_subset(), needs);
  require(pb::FEATURE_PAGES, needs_pages(request), needs);
  for (const int feature : request.features()) {
    require(pb::FEATURE_MANIFEST_SECTIONS, feature == pb::FEATURE_MANIFEST_SECTIONS, needs);
    require(pb::FEATURE_NO_TARGETS, feature == pb::FEATURE_NO_TARGETS, needs);
    require(pb::FEATURE_TARGET_KINDS, feature == pb::FEATURE_TARGET_KINDS, needs);
    require(pb::FEATURE_TOKEN_LISTS, feature == pb::FEATURE_TOKEN_LISTS, needs);
  }
  require(pb::FEATURE_DOCUMENT_SCORES, route_of(request).uses_lm_eval || request.repeats() > 1,
          needs);
  require(pb::FEATURE_LM_EVAL, route_of(request).needs_lm_eval(), needs);
  require(pb::FEATURE_CHAT_TASKS, has_chat_task(request), needs);
  require(pb::FEATURE_TEMPLATE_FILES, !request.lm_eval().template_files().empty(), needs);
  require(pb::FEATURE_SCORERS, !request.scorer().empty(), needs);
  require(pb::FEATURE_ROUNDED_TARGETS, request.scorer() == "rounded", needs);
  require(pb::FEATURE_TARGET_KINDS, request.scorer() == "chrf", needs);
  require(pb::FEATURE_TASK_OPTIONS,
          !request.task_fewshot().empty() || !request.lm_eval().metadata().empty(), needs);
}

bool is_one_word(std::string_view name) {
  return !name.empty() && name.substr(0, name.find('@')).find('/') == std::string_view::npos;
}

bool is_native_feature(int feature) {
  for (const ModelOption& option : kModelOptions) {
    if (feature_of(option) == feature) return option.is_native;
  }
  return feature != pb::FEATURE_ANY_CHECKPOINT && feature != pb::FEATURE_PICKLE;
}

bool has_engine_feature(const EngineSpec& engine, int feature) {
  if (feature >= pb::FEATURE_PAGES) return false;
  if (feature == pb::FEATURE_PACKED) return engine.runs_packed;
  if (engine.is_native()) return is_native_feature(feature);
  if (feature == pb::FEATURE_PROCESSOR) return !engine.runs_packed && !engine.is_for_generation;
  if (engine.runs_packed) {
    return feature != pb::FEATURE_PICKLE && feature != pb::FEATURE_ADAPTER &&
           feature != pb::FEATURE_TOKENIZER && feature != pb::FEATURE_TENSOR_PARALLEL_SIZE;
  }
  return !engine.is_for_generation ||
         (feature != pb::FEATURE_PICKLE && feature != pb::FEATURE_ADAPTER &&
          feature != pb::FEATURE_GGUF_FILE && feature != pb::FEATURE_TOKEN_LISTS);
}

}  // namespace

Needs needs_of(pb::Feature feature) {
  Needs needs;
  needs.features.set(feature);
  return needs;
}

Needs needs_of(const pb::ModelPin& model) {
  Needs needs{.family = model.family()};
  for (const int feature : model.features())
    needs.features.set(pb::Feature_IsValid(feature) ? static_cast<size_t>(feature) : 0);
  require_options(model.options(), model.dtype(), needs);
  require(pb::FEATURE_GENERATION, compat::may_generate(model), needs);
  require(pb::FEATURE_ANY_CHECKPOINT, !compat::native_obstacle(model).empty(), needs);
  require(pb::FEATURE_PICKLE, model.has_pickle(), needs);
  require(pb::FEATURE_LARGE_MODELS, model.parameters() > kMaxFloat32Parameters, needs);
  require(pb::FEATURE_ONE_WORD_NAMES, model.path().empty() && is_one_word(model.name()), needs);
  require(pb::FEATURE_SHARED_WEIGHTS, model.has_shared(), needs);
  require(pb::FEATURE_SHARED_GGUF, model.has_shared() && !model.options().gguf_file().empty(),
          needs);
  require(pb::FEATURE_SUPPRESSED_TOKENS, !model.generation().suppressed_tokens().empty(), needs);
  return needs;
}

Needs needs_of(const pb::JobRequest& request) {
  Needs needs = needs_of(request.directory_pin());
  if (!has_kind(request, pb::REQUEST_KIND_GENERATE))
    needs.features.reset(pb::FEATURE_SUPPRESSED_TOKENS);
  require(pb::FEATURE_LONG_GENERATION, needs_long_generation(request), needs);
  require_options(request.options(), request.options().dtype(), needs);
  require(pb::FEATURE_ONE_WORD_NAMES, !request.has_directory_pin() && is_one_word(request.model()),
          needs);
  require_for_tasks(request, needs);
  return needs;
}

Needs needs_of(const pb::JobRow& job) {
  Needs needs = needs_of(job.model());
  require_for_tasks(job.request(), needs);
  return needs;
}

void add_need(pb::Feature feature, pb::ModelPin& model) {
  if (!needs_of(model).features[feature]) model.add_features(feature);
}

Needs unmet(const pb::Capabilities& capabilities, Needs needs) {
  for (const int feature : capabilities.features()) {
    if (feature > 0 && feature < pb::Feature_ARRAYSIZE)
      needs.features.reset(static_cast<size_t>(feature));
  }
  const auto& families = capabilities.families();
  if (families.empty() || std::count(families.begin(), families.end(), needs.family) > 0)
    needs.family.clear();
  return needs;
}

bool supports(const pb::Capabilities& capabilities, const Needs& needs) {
  const Needs missing = unmet(capabilities, needs);
  return missing.features.none() && missing.family.empty();
}

bool suits_every_release(const Needs& needs) {
  return supports(compat::capabilities_of_release(1), needs);
}

const pb::Capabilities& own_capabilities() {
  static const pb::Capabilities all = [] {
    pb::Capabilities capabilities;
    for (int feature = 1; feature < pb::Feature_ARRAYSIZE; ++feature) {
      if (pb::Feature_IsValid(feature))
        capabilities.add_features(static_cast<pb::Feature>(feature));
    }
    return capabilities;
  }();
  return all;
}

pb::Engine offer_of(const EngineSpec& engine) {
  pb::Engine offer;
  offer.set_name(engine.name);
  offer.set_maps_files(engine.maps_files);
  offer.set_working_bytes(engine.working_bytes);
  std::istringstream methods(engine.packed_methods);
  for (std::string method; methods >> method;) offer.add_packed_methods(method);
  pb::Capabilities& capabilities = *offer.mutable_capabilities();
  for (const int feature : own_capabilities().features()) {
    if (!has_engine_feature(engine, feature)) continue;
    capabilities.add_features(static_cast<pb::Feature>(feature));
  }
  if (!engine.is_native()) return offer;
  for (const std::string_view family : eval::native_families())
    capabilities.add_families(std::string(family));
  return offer;
}

pb::Engine& add_offer(const EngineSpec& engine, pb::Abilities& abilities) {
  return engine.runs_packed ? *abilities.add_packed_offers() : *abilities.add_offers();
}

pb::Engine& add_engine(const EngineSpec& engine, pb::Abilities& abilities) {
  abilities.add_engines(engine.name);
  pb::Engine& offer = add_offer(engine, abilities) = offer_of(engine);
  offer.set_on_gpu(engine.uses_gpus && abilities.gpu_memory_bytes() > 0);
  offer.set_memory_bytes(offer.on_gpu() ? abilities.gpu_memory_bytes() : abilities.memory_bytes());
  if (!offer.on_gpu()) return offer;
  offer.add_card_free_bytes(offer.memory_bytes());
  offer.set_host_memory_bytes(abilities.memory_bytes());
  return offer;
}

}  // namespace muster::wire
