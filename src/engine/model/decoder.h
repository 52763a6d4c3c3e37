#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "engine/families/decoder_spec.h"
#include "engine/model/predictor.h"
#include "engine/weights/checkpoint.h"

namespace muster::engine {

struct DecoderOptions {
  // The KV cache evicts its least recently used tokens to stay within this size.
  int64_t cache_bytes = int64_t{1} << 30;
  // It grows to this size, if that is larger, when the texts that are being generated need it.
  int64_t text_cache_bytes = 0;
  // A single sequence that needs more than either may use this much, and fails above it.
  int64_t max_cache_bytes = INT64_MAX;
  // One of instruction_sets() in kernels/kernels.h. Empty: MUSTER_INSTRUCTION_SET, or the fastest.
  std::string instruction_set;
  int64_t max_length = 0;  // Replaces the model's context length, unless it is 0.
};

// A language model on the CPU, with a KV cache of the prefixes that it has computed. A prediction
// depends only on the tokens up to its position: not on the other sequences of a call, the cache,
// the threads or the instruction set. (With LongRoPE it also depends on whether the sequence is
// longer than long_rope_after.) Use an object from one thread at a time.
class Decoder final : public Predictor {
 public:
  // Maps the weights without reading them. kUnsupported, kNotFound or kDataLoss name the file and
  // the field or tensor.
  static Result<Decoder> load(const Path& directory, const DecoderOptions& options = {});
  Decoder(Decoder&&) noexcept;
  Decoder& operator=(Decoder&&) noexcept;
  ~Decoder() override;

  [[nodiscard]] ModelLimits limits() const override;
  void set_threads(int threads) override;
  Result<std::vector<std::vector<Prediction>>> predict(std::span<const Sequence> sequences,
                                                       const Observer& observer = {}) override;
  [[nodiscard]] int64_t cached_tokens(const Sequence& sequence) const override;
  void clear_cache() override;
  [[nodiscard]] bool cache_holds(int64_t sequences, int64_t tokens) const override;
  void expect_texts(int64_t sequences, int64_t tokens) override;
  [[nodiscard]] int64_t cache_tokens() const override;
  void limit_cache(int64_t tokens) override;
  [[nodiscard]] int64_t efficient_texts() const override;
  [[nodiscard]] int64_t efficient_batch_tokens() const override;
  [[nodiscard]] int64_t computed_tokens() const override;
  // `dtype` is "float32", "float16" or "bfloat16".
  [[nodiscard]] Result<double> tolerance(std::span<const TokenId> probe, std::string_view dtype,
                                         const Observer& observer) override;

  // Of the names, types, shapes and bytes of the tensors. Reads those that are not in the user's
  // DigestCache, on all threads.
  [[nodiscard]] Digest digest();
  [[nodiscard]] const DecoderSpec& spec() const;
  [[nodiscard]] const Checkpoint& checkpoint() const;

 private:
  struct State;
  explicit Decoder(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

// The most that a Decoder uses besides its mapped weights and its KV cache.
inline constexpr int64_t kDecoderWorkingBytes = int64_t{256} << 20;

// The size of the KV cache for one sequence of so many tokens.
int64_t cache_bytes_for(const DecoderSpec& spec, int64_t tokens);

}  // namespace muster::engine
