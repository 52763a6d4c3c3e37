#include "engine/program/loaded_model.h"

#include <algorithm>
#include <cstdio>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "engine/cores/usable_memory.h"
#include "engine/program/memory_plan.h"
#include "engine/program/model_notes.h"

namespace muster::engine {
namespace {

constexpr int64_t kMaxProbeTokens = 160;
// Prose, numbers and a multiple-choice question, as benchmarks have them.
constexpr char kToleranceProbe[] =
    "The following are questions (with answers) about everyday science.\n\n"
    "A kettle holds 1.5 litres of water at 20 degrees. Why does it take longer to boil when it is "
    "full?\nA. More water needs more energy\nB. The lid is heavier\nC. Steam cools the element\n"
    "D. It does not\nAnswer: A\n\n"
    "Which planet has the shortest year?\nA. Mars\nB. Venus\nC. Mercury\nD. Neptune\nAnswer: C\n\n"
    "Repairing a bicycle: A woman turns the bicycle upside down and removes the rear wheel. She "
    "pulls the tube out of the tyre, holds it under water and watches for bubbles. Then she";

}  // namespace

Result<LoadedModel> load_model(const Path& directory, int64_t kv_cache,
                               const Path& other_tokenizer) {
  const MemoryPlan plan = plan_memory(fixed_memory_bytes(directory), usable_memory(), kv_cache);
  MUSTER_TRY(const DecoderSpec spec, read_decoder_spec(directory));
  if (auto fits = check_fit(plan, spec); !fits) return fail(fits.error().in(directory.string()));
  DecoderOptions options;
  options.cache_bytes = plan.cache;
  options.max_cache_bytes = plan.max_cache;
  MUSTER_TRY(auto decoder, Decoder::load(directory, options));
  MUSTER_TRY(auto tokenizer, Tokenizer::load(directory, other_tokenizer));
  MUSTER_TRY(std::string note, model_notes(spec, decoder.checkpoint(), tokenizer));
  if (!note.empty()) {
    std::fprintf(stderr, "muster-engine: note: %s\n", printable(note, 1000).c_str());
  }
  return LoadedModel{std::move(decoder), std::move(tokenizer), plan.fixed + plan.cache,
                     std::move(note)};
}

Digest model_digest(LoadedModel& model) {
  Hasher both;
  both.add_field(model.decoder.digest().view());
  both.add_field(model.tokenizer.digest().view());
  return both.finish_sha256();
}

double model_tolerance(LoadedModel& model, std::string_view dtype) {
  const DecoderSpec& spec = model.decoder.spec();
  std::vector<TokenId> probe =
      model.tokenizer.encode(kToleranceProbe, true).value_or(std::vector<TokenId>());
  std::erase_if(probe, [&](TokenId id) { return id >= spec.vocabulary; });
  const auto limit = static_cast<size_t>(std::min<int64_t>(spec.max_positions, kMaxProbeTokens));
  probe.resize(std::max<size_t>(2, std::min(probe.size(), limit)));
  return model.decoder.tolerance(probe, dtype);
}

}  // namespace muster::engine
