#pragma once

#include <string_view>

#include "base/digest.h"
#include "base/json.h"
#include "base/result.h"
#include "engine/model/predictor.h"
#include "engine/tokenizer/text_codec.h"

namespace muster::engine {

// A model that the native engine or the llama engine has loaded.
class EngineModel {
 public:
  virtual ~EngineModel() = default;

  virtual Predictor& predictor() = 0;
  virtual TextCodec& codec() = 0;
  // Covers all that answers depend on: weights, tokenizer and configuration. May read all weights.
  virtual Result<Digest> digest() = 0;
  // The fields of the `ready` message that only the engine knows, including `numeric_class`.
  [[nodiscard]] virtual Result<Json> describe() const = 0;
  // Whether a sequence has ever outgrown the cache on the GPUs. Thread-safe.
  [[nodiscard]] virtual bool has_moved_cache_to_ram() const { return false; }
};

// Predictor::tolerance on a built-in text.
Result<double> model_tolerance(EngineModel& model, std::string_view dtype,
                               const Observer& observer);

}  // namespace muster::engine
