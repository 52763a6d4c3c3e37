#include "engine/llama/llama_predictor.h"

#include <cmath>
#include <utility>

#include "engine/llama/logits.h"
#include "engine/llama/prefix_tree.h"
#include "engine/scoring/encoder.h"

namespace muster::engine::llama {
namespace {

constexpr int64_t kMaxSlots = 128, kSpareSlots = 2;  // The spare ones keep common prefixes.
constexpr int64_t kCacheUnit = 256;  // libllama rounds a cache up to a multiple of so many tokens.
constexpr int64_t kMaxCacheTokens = 65'536;      // The attention mask grows with them.
constexpr int64_t kMaxLogitBytes = 100'000'000;  // Of one batch. libllama holds them twice.

int64_t whole_units(int64_t tokens) { return (tokens + kCacheUnit - 1) / kCacheUnit * kCacheUnit; }

}  // namespace

Result<std::unique_ptr<LlamaPredictor>> LlamaPredictor::create(llama_model* model,
                                                               const ModelLimits& limits,
                                                               const MemoryBudget& budget) {
  auto made = std::make_unique<LlamaPredictor>();
  made->model_ = model;
  made->limits_ = limits;
  made->budget_ = budget;
  MUSTER_TRY(made->kernels_, choose_kernels(""));
  Context::Settings& settings = made->settings_;
  settings.has_float32_cache = LLAMA(llama_model_ftype)(model) == LLAMA_FTYPE_ALL_F32;
  settings.batch_outputs =
      std::clamp(kMaxLogitBytes / 4 / limits.vocabulary, kMaxSlots, settings.batch_tokens);
  MUSTER_TRY_STATUS(made->measure_cache());
  // Large recurrent states may exceed the budget, so that the choices of a question stay together.
  const int64_t least_slots =
      std::clamp(budget.max_cache_bytes / 2 / made->slot_bytes_, kSpareSlots + 1, kSpareSlots + 4);
  settings.slots = std::clamp(budget.cache_bytes / 2 / made->slot_bytes_, least_slots, kMaxSlots);
  int64_t tokens = std::max(budget.cache_bytes / 2, budget.cache_bytes - made->cache_bytes(0)) /
                   made->token_bytes_;
  tokens = std::min({tokens, kMaxCacheTokens, settings.slots * limits.max_positions});
  if (limits.long_rope_after > 0) tokens = std::min(tokens, limits.long_rope_after);
  settings.tokens = std::max(kCacheUnit, tokens / kCacheUnit * kCacheUnit);
  if (budget.gpu_layers > 0) {  // If the cards are too full, the caller can still use fewer layers.
    MUSTER_TRY(made->context_, Context::create(model, settings));
  }
  return made;
}

// The saved state of a sequence tells both sizes for any architecture.
Status LlamaPredictor::measure_cache() {
  MUSTER_TRY(const auto context,
             Context::create(model_, {.slots = 2,
                                      .batch_tokens = 4,
                                      .has_float32_cache = settings_.has_float32_cache}));
  const Slot shorter = context->acquire({}), longer = context->acquire({});
  const Context::Row rows[] = {{shorter, 0, false}, {longer, 0, false}, {longer, 0, true}};
  MUSTER_TRY_STATUS(context->compute(rows, 1));
  if (context->logits(2) == nullptr) return fail(Code::kUnsupported, "the model gives no logits");
  token_bytes_ = std::max<int64_t>(1, context->state_bytes(longer) - context->state_bytes(shorter));
  slot_bytes_ = std::max<int64_t>(1, context->state_bytes(shorter) - token_bytes_);
  return {};
}

Result<std::vector<std::vector<Prediction>>> LlamaPredictor::predict(
    std::span<const Sequence> sequences, const Observer& observer) {
  Call call{sequences, observer, {}};
  std::vector<const Sequence*> sorted;
  for (const Sequence& sequence : sequences) {
    call.predictions.emplace_back(sequence.tokens.size() - sequence.first_output);
    sorted.push_back(&sequence);
  }
  std::ranges::sort(sorted, std::ranges::lexicographical_compare, &Sequence::tokens);
  for (std::span<const Sequence* const> rest = sorted; !rest.empty();) {
    size_t count = 1;
    int64_t distinct = 1, tokens = std::ssize(rest.front()->tokens);
    for (; count < rest.size(); ++count) {
      const std::span<const TokenId> next = rest[count]->tokens;
      const auto added =
          static_cast<int64_t>(next.size() - common_prefix(rest[count - 1]->tokens, next));
      if (added > 0 && !cache_holds(++distinct, tokens + added)) break;
      tokens += added;
    }
    MUSTER_TRY_STATUS(reserve(tokens, rest.front()->may_grow));
    Status done = run(*context_, rest.first(count), call);
    // Slots may have held separate copies of a prefix. The group fits into the emptied cache.
    if (!done && done.error().code == Code::kTryLater)
      done = run(*context_, rest.first(count), call);
    MUSTER_TRY_STATUS(done);
    rest = rest.subspan(count);
  }
  return std::move(call.predictions);
}

// A context cannot grow, and a new one starts empty. Generation therefore gets the whole budget at
// once. libllama chooses LongRoPE's frequencies by the size of the context, so that size must be on
// the same side of the limit as the sequences.
Status LlamaPredictor::reserve(int64_t tokens, bool may_grow) {
  if (cache_bytes(tokens) > budget_.max_cache_bytes) {
    return fail(cache_limit_error(tokens, cache_bytes(tokens), budget_.max_cache_bytes));
  }
  const bool is_in_budget = tokens <= settings_.tokens;
  const int64_t least = may_grow ? std::max(tokens, settings_.tokens) : tokens;
  const int64_t most =
      tokens <= limits_.long_rope_after ? whole_units(limits_.long_rope_after) : INT64_MAX;
  if (context_) {
    const Context::Settings& now = context_->settings();
    const bool can_return_to_gpu =
        !now.has_cache_on_gpu && is_in_budget && now.tokens > settings_.tokens;
    if (now.tokens >= least && now.tokens <= most && !can_return_to_gpu) return {};
  }
  const int64_t affordable = (budget_.max_cache_bytes - cache_bytes(0)) / token_bytes_;
  Context::Settings settings = settings_;
  settings.tokens = whole_units(
      is_in_budget ? std::min(2 * least, settings_.tokens)
                   : std::min({tokens + tokens / 4, affordable, limits_.max_positions, most}));
  context_.reset();
  auto made = Context::create(model_, settings);
  settings.has_cache_on_gpu = false;
  if (!made && budget_.gpu_layers > 0) made = Context::create(model_, settings);
  MUSTER_TRY(context_, std::move(made));
  return {};
}

Status LlamaPredictor::run(Context& context, std::span<const Sequence* const> group, Call& call) {
  PrefixTree tree(context, group);
  for (auto batch = tree.next_batch(); !batch.rows.empty(); batch = tree.next_batch()) {
    if (Status done = context.compute(batch.rows, pool_.threads(), call.observer.progress); !done) {
      context.clear();
      return done;
    }
    computed_tokens_ += std::ssize(batch.rows);
    std::vector<std::span<const float>> logits;
    for (const auto& output : batch.outputs)
      logits.emplace_back(context.logits(output.row), limits_.vocabulary);
    pool_.for_each(std::ssize(logits), [&](int64_t i) {
      Prediction prediction = summarize_logits(*kernels_, logits[i]);
      for (const Sequence* sequence : batch.outputs[i].sequences) {
        const int64_t output = batch.outputs[i].position - sequence->first_output;
        if (output < 0) continue;
        const size_t index = sequence - call.sequences.data();
        prediction.target = sequence->targets.empty() ? 0 : logits[i][sequence->targets[output]];
        call.predictions[index][output] = prediction;
        if (sequence->wants_logits) call.observer.logits(index, output, prediction, logits[i]);
      }
    });
  }
  return {};
}

void LlamaPredictor::clear_cache() {
  if (context_) context_->clear();
}

bool LlamaPredictor::cache_holds(int64_t sequences, int64_t tokens) const {
  return sequences + kSpareSlots <= settings_.slots && tokens <= settings_.tokens;
}

int64_t LlamaPredictor::efficient_texts() const {
  constexpr int64_t kTextsOnCpu = 32, kShortTextTokens = 128;
  return std::min({budget_.gpu_layers > 0 ? kMaxSlots : kTextsOnCpu, settings_.slots - kSpareSlots,
                   settings_.tokens / kShortTextTokens});
}

// Scores the probe in one batch with a float32 cache, and in small batches with flash attention.
// docs/internals/llama-engine.md explains the constants.
Result<double> LlamaPredictor::tolerance(std::span<const TokenId> probe, std::string_view,
                                         const Observer& observer) {
  constexpr double kSafetyFactor = 6, kMinTolerance = 0.01;
  constexpr int64_t kSmallBatch = 7;  // GPUs use their kernels for generation, and CPUs both kinds.
  const Sequence sequence{.tokens = probe.first(probe.size() - 1), .targets = probe.subspan(1)};
  const Sequence* const group[] = {&sequence};
  const auto score = [&](int64_t batch, bool in_float32) -> Result<std::vector<Prediction>> {
    const Context::Settings settings{.tokens = whole_units(std::ssize(probe)),
                                     .batch_tokens = batch,
                                     .batch_outputs = settings_.batch_outputs,
                                     .has_float32_cache = in_float32};
    MUSTER_TRY(const auto context, Context::create(model_, settings));
    Call call{{&sequence, 1}, observer, {std::vector<Prediction>(sequence.tokens.size())}};
    MUSTER_TRY_STATUS(run(*context, group, call));
    return std::move(call.predictions.front());
  };
  context_.reset();
  MUSTER_TRY(const auto whole, score(settings_.batch_tokens, true));
  MUSTER_TRY(const auto pieces, score(kSmallBatch, false));
  const double tolerance = kSafetyFactor * typical_difference(whole, pieces);
  return std::isfinite(tolerance) ? std::max(kMinTolerance, tolerance) : kMinTolerance;
}

}  // namespace muster::engine::llama
