#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/digest.h"
#include "base/file.h"
#include "base/result.h"
#include "engine/model/decoder.h"
#include "engine/program/engine_model.h"
#include "engine/program/load_options.h"
#include "engine/program/memory_plan.h"
#include "engine/tokenizer/tokenizer.h"

namespace muster::engine {

// A model of the native engine.
struct LoadedModel final : EngineModel {
  LoadedModel(Decoder decoder, Tokenizer tokenizer, int64_t memory_bytes, std::string note)
      : decoder(std::move(decoder)),
        tokenizer(std::move(tokenizer)),
        memory_bytes(memory_bytes),
        note(std::move(note)) {}

  Predictor& predictor() override { return decoder; }
  TextCodec& codec() override { return tokenizer; }
  Result<Digest> digest() override;
  [[nodiscard]] Result<Json> describe() const override;

  Decoder decoder;
  Tokenizer tokenizer;
  int64_t memory_bytes = 0;  // With the KV cache that scoring fills.
  std::string note;          // What a user who compares scores should know; may be empty.
};

// Maps the weights and reads the tokenizer. Refuses a model that does not fit into memory.
// A note is also printed on stderr.
Result<LoadedModel> load_model(const Path& directory, const CacheBounds& bounds = {},
                               const LoadOptions& given = {});

// The same as a ModelLoader (serve.h).
Result<std::unique_ptr<EngineModel>> load_for_worker(const Json& message,
                                                     const CacheBounds& bounds);

}  // namespace muster::engine
