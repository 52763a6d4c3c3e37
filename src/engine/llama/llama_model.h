#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "engine/llama/gguf_file.h"
#include "engine/llama/gguf_tokenizer.h"
#include "engine/llama/llama_predictor.h"
#include "engine/program/engine_model.h"

namespace muster::engine::llama {

// A GGUF file as the llama engine runs it.
class LlamaModel final : public EngineModel {
 public:
  // Opens the library and the devices, confines the process, and only then reads the file's header.
  // `options` are those of a `load` message. `input` stays readable too. Works once per process.
  static Result<std::unique_ptr<LlamaModel>> open(const Json& options, const Path& input = {});

  // One of these two must follow. Without weights, there is no predictor().
  Status load(const CacheBounds& bounds);
  Status load_without_weights();

  Predictor& predictor() override { return *predictor_; }
  GgufTokenizer& codec() override { return tokenizer_; }
  Result<Digest> digest() override { return file_.digest(); }
  [[nodiscard]] Result<Json> describe() const override;
  [[nodiscard]] bool has_moved_cache_to_ram() const override {
    return predictor_ && predictor_->has_moved_cache_to_ram();
  }

 private:
  [[nodiscard]] MachineMemory machine_memory() const;
  Status load_within(MemoryBudget budget);
  Status adopt(Result<Owned<llama_model>> model);

  Json options_;
  GgufFile file_;
  std::vector<Card> cards_;
  int64_t gpu_layers_ = 0, expert_layers_in_ram_ = 0;
  Owned<llama_model> model_;
  GgufTokenizer tokenizer_;
  ModelLimits limits_;
  std::unique_ptr<LlamaPredictor> predictor_;
};

}  // namespace muster::engine::llama
