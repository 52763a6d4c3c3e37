#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/file.h"
#include "base/result.h"
#include "engine/llama/library.h"
#include "engine/llama/memory_budget.h"

namespace muster::engine::llama {

// The parts of a file that is named like x-00001-of-00003.gguf, or else the file alone. Reads none
// of them. kNotFound names a missing one.
Result<std::vector<Path>> find_parts(const Path& file);

// A language model's GGUF file, and the facts that libllama's model does not tell.
struct GgufFile {
  std::vector<Path> parts;
  std::string architecture;
  std::string note;  // Why the scores may be wrong; usually empty.
  WeightSizes sizes;
  int64_t long_rope_after = 0;  // As in ModelLimits.
  bool names_begin_token = false, names_end_token = false;
  // By id. libllama changes the types of some tokens, such as "</s>" and gpt-oss's "<|channel|>".
  std::vector<bool> is_special;

  // kDataLoss for a damaged file, and kUnsupported for one that does not continue texts.
  static Result<GgufFile> read(std::vector<Path> parts);

  // Checks the tensors against the architecture without reading them. An error is the file's fault.
  [[nodiscard]] Result<Owned<llama_model>> load_without_weights() const;
  // An error may be the machine's fault or the file's.
  [[nodiscard]] Result<Owned<llama_model>> load(const std::vector<Card>& cards,
                                                const MemoryBudget& budget) const;
  // As docs/internals/engine-protocol.md defines it.
  [[nodiscard]] Result<Digest> digest() const;
};

}  // namespace muster::engine::llama
