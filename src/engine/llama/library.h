#pragma once

#include <llama.h>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

namespace muster::engine::llama {

// Calls a function of libllama or ggml, as in LLAMA(llama_n_ctx)(context). Requires open_library().
#define LLAMA(function)                                                                          \
  ([] {                                                                                          \
    static const auto address = reinterpret_cast<decltype(&::function)>(find_symbol(#function)); \
    return address;                                                                              \
  }())

// Loads the library and its backends, and returns their folder.
Result<Path> open_library();

// Throws if the library lacks it.
void* find_symbol(const char* name);

// The first error that the library has logged since the last call. Later ones are its effects.
std::string take_error();

template <typename T>
struct Release {
  void (*function)(T*) = nullptr;
  void operator()(T* object) const { function(object); }
};
template <typename T>
using Owned = std::unique_ptr<T, Release<T>>;

struct Card {
  ggml_backend_dev_t device;
  int64_t free_bytes;
  std::string backend;  // "CUDA", "ROCm" or "Vulkan".
  bool is_integrated;   // It shares the machine's RAM.
};

// The GPUs with memory of their own, or without any the integrated ones, in ggml's order.
// MUSTER_LLAMA_CARDS selects among them.
std::vector<Card> usable_cards();

// "llama.cpp 1.0.0"
std::string library_version();

// What the command `cards` prints (docs/internals/engine-protocol.md).
Json describe_cards();

}  // namespace muster::engine::llama
