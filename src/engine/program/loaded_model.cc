#include "engine/program/loaded_model.h"

#include <cstdio>
#include <utility>

#include "base/engines.h"
#include "base/model_options.h"
#include "base/printable.h"
#include "engine/cores/usable_memory.h"
#include "engine/model/self_check.h"
#include "engine/program/memory_plan.h"
#include "engine/program/model_notes.h"

namespace muster::engine {
namespace {

// Refuses what only the transformers engine can load, so that no option is silently ignored.
Status check_load(const Json& message) {
  if (get_string(message, "device") == "cuda") {
    return fail(Code::kFailed, std::string("--device cuda needs the transformers engine; ") +
                                   kInstallTransformersEngine);
  }
  for (const ModelOption& option : kModelOptions) {
    if (option.is_native || !message.contains(option.name)) continue;
    return fail(Code::kUnsupported, std::string("the native engine has no option ") + option.name);
  }
  return {};
}

}  // namespace

Result<LoadedModel> load_model(const Path& directory, const CacheBounds& bounds,
                               const LoadOptions& given) {
  const MemoryPlan plan = plan_memory(fixed_memory_bytes(directory), usable_memory(), bounds);
  MUSTER_TRY(const DecoderSpec spec, read_decoder_spec(directory));
  if (auto fits = check_fit(plan, spec); !fits) return fail(fits.error().in(directory.string()));
  DecoderOptions options;
  options.cache_bytes = plan.cache;
  options.text_cache_bytes = plan.text_cache;
  options.max_cache_bytes = plan.max_cache;
  options.max_length = given.max_length;
  MUSTER_TRY(auto decoder, Decoder::load(directory, options));
  MUSTER_TRY(auto tokenizer, Tokenizer::load(directory, given.tokenizer, given.add_bos_token));
  MUSTER_TRY(std::string note, model_notes(spec, decoder.checkpoint(), tokenizer));
  if (!note.empty()) {
    std::fprintf(stderr, "muster-engine: note: %s\n", printable(note, 1000).c_str());
  }
  return LoadedModel{std::move(decoder), std::move(tokenizer), plan.fixed + plan.cache,
                     std::move(note)};
}

Result<std::unique_ptr<EngineModel>> load_for_worker(const Json& message,
                                                     const CacheBounds& bounds) {
  MUSTER_TRY_STATUS(check_load(message));
  MUSTER_TRY(const auto directory, get_string(message, "model"));
  LoadOptions given{.tokenizer = get_string(message, "tokenizer").value_or("")};
  if (message.contains("max_length")) {
    MUSTER_TRY(given.max_length, get_int(message, "max_length"));
  }
  if (message.contains("add_bos_token")) {
    MUSTER_TRY(given.add_bos_token, get_bool(message, "add_bos_token"));
  }
  MUSTER_TRY(LoadedModel loaded, load_model(directory, bounds, given));
  return std::make_unique<LoadedModel>(std::move(loaded));
}

Result<Digest> LoadedModel::digest() {
  Hasher both;
  both.add_field(decoder.digest().view());
  both.add_field(tokenizer.digest().view());
  return both.finish_sha256();
}

Result<Json> LoadedModel::describe() const {
  MUSTER_TRY(const SelfCheck check, run_self_check());
  return Json{{"engine", "native"},
              {"device", "cpu"},
              {"dtype", "float32"},
              {"numeric_class", check.numeric_class},
              {"instruction_set", check.instruction_set},
              {"parameters", decoder.spec().parameters()},
              {"memory_bytes", memory_bytes},
              {"note", note}};
}

}  // namespace muster::engine
