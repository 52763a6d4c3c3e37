#include "engine/model/self_check.h"

#include <vector>

#include "base/digest.h"
#include "engine/model/network.h"
#include "engine/model/synthetic_model.h"

namespace muster::engine {
namespace {

// Machines of one class are charged for any difference. So after a change of any answer's bits,
// also in tokenizing, scoring or sampling, give the class a new number along with the new digest.
constexpr char kExactClass[] = "exact-float32-1";
constexpr char kExactDigest[] = "9e342d8a955fa1a4";

template <typename Value>
void add_bits(Hasher& hasher, Value value) {
  hasher.add({reinterpret_cast<const char*>(&value), sizeof value});
}

void add_predictions(Hasher& hasher, uint64_t seed, const Kernels& kernels) {
  const SyntheticModel model(seed);
  Rng rng(seed);
  const std::vector<TokenId> tokens = model.random_tokens(rng, 71);
  const std::span<const TokenId> all(tokens);
  ThreadPool pool;
  Network network(model.spec(), model.weights(), kernels, pool, {});
  size_t first = 51;
  for (const size_t end : {64, 69, 70}) {  // Many rows and few rows have different kernels.
    const Sequence sequence{.tokens = all.first(end),
                            .first_output = static_cast<int64_t>(first),
                            .targets = all.subspan(first + 1, end - first)};
    const auto predictions = network.predict({&sequence, 1});
    for (const Prediction& prediction : predictions[0]) {
      add_bits(hasher, prediction.log_sum_exp);
      add_bits(hasher, prediction.second);
      add_bits(hasher, prediction.top_token);
      add_bits(hasher, prediction.target);
    }
    first = end;
  }
}

}  // namespace

Result<SelfCheck> run_self_check(const std::string& instruction_set) {
  MUSTER_TRY(const Kernels* kernels, choose_kernels(instruction_set));
  Hasher hasher;
  for (uint64_t seed = 0; seed < SyntheticModel::kStyles; ++seed) {
    add_predictions(hasher, seed, *kernels);
  }
  const std::string digest = hasher.finish_sha256().hex().substr(0, 16);
  const std::string name = kernels->name;
  return SelfCheck{name, digest == kExactDigest ? std::string(kExactClass)
                                                : "approximate-float32-" + name + "-" + digest};
}

}  // namespace muster::engine
