#include "engine/model/decoder.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "engine/model/network.h"
#include "engine/model/tolerance.h"

namespace muster::engine {
namespace {

std::string type_and_shape(const TensorView& tensor) {
  std::string sizes;
  for (const int64_t size : tensor.shape) {
    sizes.append(sizes.empty() ? "" : ", ").append(std::to_string(size));
  }
  return tensor.type + "[" + sizes + "]";
}

}  // namespace

struct Decoder::State {
  DecoderOptions options;
  DecoderSpec spec;
  Checkpoint checkpoint;
  TensorsByName digested;
  DecoderWeights weights;
  const Kernels* kernels = nullptr;
  ThreadPool pool;
  std::optional<Network> network;
};

Decoder::Decoder(std::unique_ptr<State> state) : state_(std::move(state)) {}
Decoder::Decoder(Decoder&&) noexcept = default;
Decoder& Decoder::operator=(Decoder&&) noexcept = default;
Decoder::~Decoder() = default;

Result<Decoder> Decoder::load(const Path& directory, const DecoderOptions& options) {
  auto state = std::make_unique<State>();
  state->options = options;
  MUSTER_TRY(state->kernels, choose_kernels(options.instruction_set));
  MUSTER_TRY(state->spec, read_decoder_spec(directory));
  MUSTER_TRY(state->checkpoint, Checkpoint::open(directory));
  auto weights = read_weights(state->spec, state->checkpoint, state->digested);
  if (!weights) return fail(weights.error().in(directory.string()));
  state->weights = *std::move(weights);
  // Rotary embeddings extend to any length, but a table of positions does not.
  if (state->weights.positions.empty())
    state->spec.max_positions = std::max(state->spec.max_positions, options.max_length);
  state->network.emplace(state->spec, state->weights, *state->kernels, state->pool,
                         Network::Options{.cache_bytes = options.cache_bytes,
                                          .text_cache_bytes = options.text_cache_bytes});
  return Decoder(std::move(state));
}

ModelLimits Decoder::limits() const {
  const int64_t wanted = state_->options.max_length;
  return {.vocabulary = spec().vocabulary,
          .max_positions = wanted > 0 ? wanted : spec().max_positions,
          .long_rope_after = spec().long_rope_after,
          .max_input = spec().max_positions};
}

void Decoder::set_threads(int threads) { state_->pool.resize(threads); }

Result<std::vector<std::vector<Prediction>>> Decoder::predict(std::span<const Sequence> sequences,
                                                              const Observer& observer) {
  int64_t longest = 0;
  for (const Sequence& sequence : sequences)
    longest = std::max(longest, std::ssize(sequence.tokens));
  const int64_t needed = cache_bytes_for(state_->spec, longest);
  const int64_t limit = state_->options.max_cache_bytes;
  if (needed > limit) return fail(cache_limit_error(longest, needed, limit));
  return state_->network->predict(sequences, observer);
}

int64_t Decoder::cached_tokens(const Sequence& sequence) const {
  return state_->network->cache().resumable_tokens(sequence.tokens.first(sequence.first_output),
                                                   uses_long_rope(spec(), sequence));
}

void Decoder::clear_cache() { state_->network->cache().clear(); }

bool Decoder::cache_holds(int64_t sequences, int64_t tokens) const {
  return state_->network->cache().can_hold(sequences, tokens);
}

void Decoder::expect_texts(int64_t sequences, int64_t tokens) {
  state_->network->cache().grow(sequences, tokens);
}

int64_t Decoder::cache_tokens() const { return state_->network->cache().max_tokens(); }

void Decoder::limit_cache(int64_t tokens) { state_->network->cache().limit_tokens(tokens); }

int64_t Decoder::efficient_texts() const { return state_->network->efficient_texts(); }

int64_t Decoder::efficient_batch_tokens() const {
  return state_->network->efficient_batch_tokens();
}

int64_t Decoder::computed_tokens() const { return state_->network->computed_tokens(); }

Result<double> Decoder::tolerance(std::span<const TokenId> probe, std::string_view dtype,
                                  const Observer&) {
  return measure_tolerance(state_->spec, state_->weights, *state_->kernels, state_->pool, probe,
                           dtype);
}

Digest Decoder::digest() {
  const std::vector<std::pair<std::string, const TensorView*>> tensors(state_->digested.begin(),
                                                                       state_->digested.end());
  std::vector<Digest> digests(tensors.size());
  const auto remembered = state_->checkpoint.remembered_digests(DigestCache::of_user());
  state_->pool.for_each(std::ssize(tensors), [&](int64_t i) {
    const auto found = remembered.find(tensors[i].second);
    digests[i] = found != remembered.end() ? found->second : sha256(tensors[i].second->bytes);
  });
  Hasher all;
  for (size_t i = 0; i < tensors.size(); ++i) {
    all.add_field(tensors[i].first);
    all.add_field(type_and_shape(*tensors[i].second));
    all.add_field(digests[i].view());
  }
  return all.finish_sha256();
}

const DecoderSpec& Decoder::spec() const { return state_->spec; }
const Checkpoint& Decoder::checkpoint() const { return state_->checkpoint; }

int64_t cache_bytes_for(const DecoderSpec& spec, int64_t tokens) {
  return PrefixCache::bytes_for(CacheLayout(spec), tokens);
}

}  // namespace muster::engine
