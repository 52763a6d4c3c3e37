#include "engine/llama/llama_predictor.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/cause.h"
#include "engine/cores/progress_ticker.h"
#include "engine/llama/logits.h"
#include "engine/llama/prefix_tree.h"
#include "engine/scoring/encoder.h"

namespace muster::engine::llama {
namespace {

constexpr int64_t kMaxCacheTokens = 1 << 20;
constexpr int64_t kMaxLogitBytes = 100'000'000;  // Of one batch. libllama holds them twice.

CacheShape shape_of(const std::unique_ptr<Context>& context) {
  return context ? CacheShape{context->settings().tokens, context->settings().slots} : CacheShape();
}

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
  MUSTER_TRY(const CacheCosts costs, made->measure_cache());
  made->plan_.emplace(
      costs,
      CachePlan::Bounds{.bytes = budget.cache_bytes,
                        .max_bytes = budget.max_cache_bytes,
                        .max_tokens = made->masks_whole_cache_ ? kMaxMaskedTokens : kMaxCacheTokens,
                        .takes_all_bytes = budget.gpu_layers > 0},
      limits);
  // If the cards are too full, the caller can still use fewer layers.
  if (const auto shape = made->plan_->shape_for({1, 1}, {}); shape && budget.gpu_layers > 0) {
    MUSTER_TRY(made->context_, Context::create(model, made->settings_for(*shape)));
  }
  return made;
}

// The saved state of a sequence tells the sizes for any architecture. The graph tells which kind of
// attention libllama has chosen for the model and the devices. Only the flash kernel can skip the
// cells of other texts, and only if it gets a list of cells.
Result<CacheCosts> LlamaPredictor::measure_cache() {
  int64_t scored_heads = 0;
  const auto on_operation = [&](const ggml_tensor& node) {
    constexpr int kMask = 1, kCellList = 5;
    const bool has_scores = node.op == GGML_OP_SOFT_MAX && node.src[kMask] != nullptr;
    if (has_scores) scored_heads = std::max(scored_heads, node.ne[2]);
    if (has_scores || (node.op == GGML_OP_FLASH_ATTN_EXT && node.src[kCellList] == nullptr))
      masks_whole_cache_ = true;
  };
  MUSTER_TRY(const auto context,
             Context::create(model_, {.slots = 2,
                                      .batch_tokens = 4,
                                      .has_float32_cache = settings_.has_float32_cache,
                                      .on_operation = on_operation}));
  const Slot shorter = context->acquire({}), longer = context->acquire({});
  const Context::Row rows[] = {{shorter, 0, false}, {longer, 0, false}, {longer, 0, true}};
  MUSTER_TRY_STATUS(context->compute(rows, 1));
  if (context->logits(2) == nullptr) return fail(Code::kUnsupported, "the model gives no logits");
  const int64_t token_bytes = context->state_bytes(longer) - context->state_bytes(shorter);
  CacheCosts costs{.window = LLAMA(llama_model_n_swa)(model_),
                   .slot_bytes = std::max<int64_t>(0, context->state_bytes(shorter) - token_bytes),
                   .scored_heads = scored_heads};
  if (costs.window > 0) {
    costs.window_token_bytes =
        context->partial_state_bytes(longer) - context->partial_state_bytes(shorter);
  }
  costs.token_bytes = std::max<int64_t>(1, token_bytes - costs.window_token_bytes);
  return costs;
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
      if (added == 0) continue;
      if (!cache_holds(distinct + 1, tokens + added)) break;
      ++distinct;
      tokens += added;
    }
    MUSTER_TRY_STATUS(reserve({tokens, distinct}, rest.front()->may_grow, observer));
    Status done = run(*context_, rest.first(count), call);
    // Slots may have held separate copies of a prefix. The group fits into the emptied cache.
    if (!done && done.error().code == Code::kTryLater) {
      crowded_tokens_ = context_->settings().tokens;
      done = run(*context_, rest.first(count), call);
    }
    MUSTER_TRY_STATUS(done);
    rest = rest.subspan(count);
  }
  return std::move(call.predictions);
}

// Samples of one prompt are still one sequence at their first step, and scoring should not evict
// the texts that run beside it.
Status LlamaPredictor::reserve(CacheShape need, bool are_texts, const Observer& observer) {
  const CacheShape with_texts =
      are_texts
          ? CacheShape{std::max(need.tokens, texts_.tokens), std::max(need.slots, texts_.slots)}
          : CacheShape{need.tokens + texts_.tokens, need.slots + texts_.slots};
  if (plan_->holds(with_texts)) need = with_texts;
  if (need.tokens <= crowded_tokens_ && plan_->holds({crowded_tokens_ + 1, need.slots}))
    need.tokens = crowded_tokens_ + 1;
  const bool can_return_to_gpu = context_ && !context_->settings().has_cache_on_gpu &&
                                 plan_->holds(need) &&
                                 plan_->costs().bytes(shape_of(context_)) > budget_.cache_bytes;
  const auto shape = plan_->shape_for(need, can_return_to_gpu ? CacheShape() : shape_of(context_),
                                      are_texts && context_ ? context_->total_length() : 0);
  if (!shape) {
    Error error =
        cache_limit_error(need.tokens, plan_->bytes_alone(need.tokens), budget_.max_cache_bytes);
    if (budget_.may_get_more_cards) error.cause = Cause::kCacheTooSmall;
    return fail(error);
  }
  if (*shape == shape_of(context_)) return {};
  const ProgressTicker ticker(observer.progress);  // libllama clears gigabytes in silence.
  return replace_context(*shape, need);
}

Context::Settings LlamaPredictor::settings_for(const CacheShape& shape) const {
  Context::Settings settings = settings_;
  settings.tokens = shape.tokens;
  settings.slots = shape.slots;
  const CacheCosts& costs = plan_->costs();
  settings.keeps_only_windows = costs.keeps_only_windows(shape);
  // A card would need a transfer for each cell and layer, and a recurrent model cannot be cut.
  if (budget_.gpu_layers == 0 && !masks_whole_cache_ && !is_recurrent(model_)) {
    settings.max_gathered_tokens =
        (budget_.ram_room - costs.bytes(shape)) / (costs.token_bytes + costs.window_token_bytes);
  }
  return settings;
}

// A context cannot grow. Its contents move to the next one through RAM if there is room for that,
// and are otherwise computed again. LongRoPE's keys are valid only on their own side of the limit.
Status LlamaPredictor::replace_context(const CacheShape& shape, const CacheShape& need) {
  Context::Settings settings = settings_for(shape);
  const CacheShape before = shape_of(context_);
  const auto is_long = [&](const CacheShape& one) {
    return limits_.long_rope_after > 0 && one.tokens > limits_.long_rope_after;
  };
  const int64_t larger = std::max(plan_->costs().bytes(before), plan_->costs().bytes(shape));
  const bool is_on_cards = budget_.has_all_layers_on_cards && larger <= budget_.cache_bytes;
  Context::Contents contents;
  if (context_ && is_long(before) == is_long(shape))
    contents = context_->save(settings, budget_.ram_room - (is_on_cards ? 0 : larger));
  context_.reset();
  auto made = Context::create(model_, settings);
  // Another program has taken memory of the cards since the load. The rest may hold what is needed.
  if (!made && plan_->holds(need) && plan_->grow_on_demand()) {
    contents = {};
    return replace_context(plan_->shape_for(need, {}).value_or(shape), need);
  }
  if (!made && budget_.may_get_more_cards)
    return fail(made.error().code, made.error().message, Cause::kCacheTooSmall);
  if (!made && budget_.gpu_layers > 0 && plan_->costs().bytes(shape) <= budget_.ram_room) {
    if (std::cmp_greater(contents.bytes, budget_.ram_room - larger)) contents = {};
    settings.has_cache_on_gpu = false;
    made = Context::create(model_, settings);
    if (made) has_moved_to_ram_ = true;
  }
  MUSTER_TRY(context_, std::move(made));
  context_->restore(std::move(contents));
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

int64_t LlamaPredictor::cached_tokens(const Sequence& sequence) const {
  if (!context_) return 0;
  return static_cast<int64_t>(context_->find(sequence.tokens.first(sequence.first_output)).usable);
}

void LlamaPredictor::clear_cache() {
  if (context_) context_->clear();
}

bool LlamaPredictor::cache_holds(int64_t sequences, int64_t tokens) const {
  return plan_->holds({tokens, sequences});
}

int64_t LlamaPredictor::efficient_texts() const {
  constexpr int64_t kTextsOnCpu = 32, kShortTextTokens = 128;
  int64_t texts = budget_.gpu_layers > 0 ? kMaxSlots : kTextsOnCpu;
  while (texts > 1 && !cache_holds(texts, texts * kShortTextTokens)) --texts;
  return texts;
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
