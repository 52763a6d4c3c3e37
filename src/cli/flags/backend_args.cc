#include "cli/flags/backend_args.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/flags/key_values.h"
#include "eval/generation_settings.h"

namespace muster::cli {

Status take_sampling_seed(LmEvalFlags& flags) {
  for (std::vector<std::string>* words : {&flags.model_args, &flags.gen_kwargs}) {
    const std::optional<KeyValue> given = take_key_value("seed", *words);
    if (!given || given->is_none()) continue;
    const std::optional<uint32_t> seed = given->as_whole_number();
    if (!seed)
      return fail(Code::kInvalidArgument, "seed must be a whole number from 0 to 4294967295");
    if (flags.sampling_seed.value_or(*seed) != *seed) {
      return fail(Code::kInvalidArgument,
                  fmt::format("--model_args has seed={} and --gen_kwargs has seed={}; remove one",
                              *flags.sampling_seed, *seed));
    }
    flags.sampling_seed = seed;
  }
  return {};
}

void take_generation_defaults(LmEvalFlags& flags) {
  if (flags.model == "vllm") {
    flags.model = "hf";
    // lm-eval 0.4.13 always gives vLLM its own SamplingParams, so generation_config.json is not
    // read. The temperature is the task's or the user's in any case.
    for (const eval::GenerationSetting& setting : eval::kGenerationSettings) {
      if (!setting.has_model_default || setting.name == std::string_view("temperature")) continue;
      flags.generation_defaults[setting.name] = static_cast<int>(setting.neutral);
    }
  }
  const std::optional<KeyValue> limit = take_key_value("max_gen_toks", flags.model_args);
  if (!limit || limit->is_none()) return;
  const std::optional<uint32_t> tokens = limit->as_whole_number();
  flags.generation_defaults["max_gen_toks"] = tokens ? Json(*tokens) : Json(limit->value);
}

}  // namespace muster::cli
