#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "engine/model/prediction.h"

namespace muster::engine {

struct ModelLimits {
  int64_t vocabulary = 0, max_positions = 0;
  int64_t long_rope_after = 0;  // Longer sequences use LongRoPE's other frequencies. 0: none do.
  // The longest input. It is below max_positions if max_length exceeds a table of positions.
  int64_t max_input = INT64_MAX;
};

// A language model with a KV cache of the prefixes that it has computed. Scoring and generation
// know only this interface. Use an object from one thread at a time.
class Predictor {
 public:
  virtual ~Predictor() = default;

  [[nodiscard]] virtual ModelLimits limits() const = 0;
  // The default is 1. Cheap if the number does not change.
  virtual void set_threads(int threads) = 0;

  // For each sequence, one Prediction per output. Common prefixes are computed once, and cached
  // tokens only if they are outputs, so generation passes its whole sequence at each step.
  // Sequences that do not fit into the cache together are computed in turn. kFailed, with both
  // sizes, if a sequence alone exceeds the memory.
  virtual Result<std::vector<std::vector<Prediction>>> predict(std::span<const Sequence> sequences,
                                                               const Observer& observer) = 0;

  // How many tokens before the first output need not be computed again.
  [[nodiscard]] virtual int64_t cached_tokens(const Sequence& sequence) const = 0;
  // Call this after a prediction that is not finite: its values may have reached earlier tokens.
  virtual void clear_cache() = 0;
  // Whether the cache can grow to keep sequences with so many distinct tokens in all.
  [[nodiscard]] virtual bool cache_holds(int64_t sequences, int64_t tokens) const = 0;
  // Announces the texts of the next call. They then stay cached from call to call, if cache_holds()
  // says so. Scoring alone never makes the cache grow beyond what it needs to be fast.
  virtual void expect_texts(int64_t sequences, int64_t tokens) = 0;
  // How many distinct tokens the cache holds at its largest.
  [[nodiscard]] virtual int64_t cache_tokens() const = 0;
  // Lowers how many it keeps for scoring. It then reuses its memory, which is cheaper than new
  // pages.
  virtual void limit_cache(int64_t tokens) = 0;
  // How many texts to generate at once on the current threads, from 1 to 1,024. More would make a
  // step longer and a token hardly cheaper.
  [[nodiscard]] virtual int64_t efficient_texts() const = 0;
  // About how many new tokens a call needs to run at full speed on the current threads.
  [[nodiscard]] virtual int64_t efficient_batch_tokens() const = 0;
  // How many tokens went through the layers since loading.
  [[nodiscard]] virtual int64_t computed_tokens() const = 0;

  // Estimates how far two honest machines differ on this model when they compute in the job's
  // `dtype`, in nats per (1 + tokens); at least 1e-4. `probe` is two or more tokens of ordinary
  // text. Costs two forward passes over them, which may report their progress.
  [[nodiscard]] virtual Result<double> tolerance(std::span<const TokenId> probe,
                                                 std::string_view dtype,
                                                 const Observer& observer) = 0;
};

// The failure of a sequence whose KV cache alone exceeds the limit.
Error cache_limit_error(int64_t tokens, int64_t needed_bytes, int64_t limit_bytes);

// The root mean square difference between the targets' log-probabilities in two computations.
double typical_difference(std::span<const Prediction> a, std::span<const Prediction> b);

}  // namespace muster::engine
