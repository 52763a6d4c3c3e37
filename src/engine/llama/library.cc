#include "engine/llama/library.h"

#include <dlfcn.h>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <stdexcept>
#include <utility>

#include "base/llama_library.h"
#include "engine/llama/confinement.h"

namespace muster::engine::llama {
namespace {

void* library_handle = nullptr;
std::mutex log_mutex;
std::string first_error;

void keep_error(ggml_log_level level, const char* text, void*) {
  static const bool is_verbose = std::getenv("MUSTER_LLAMA_LOG") != nullptr;
  if (is_verbose) std::fputs(text, stderr);
  const std::lock_guard lock(log_mutex);
  if (level == GGML_LOG_LEVEL_ERROR && first_error.empty()) first_error = text;
}

}  // namespace

Result<Path> open_library() {
  Path folder = find_llama_library();
  if (folder.empty()) return fail(Code::kFailed, "llama.cpp is missing; " + llama_library_advice());
  // By default, a thread spins for milliseconds while it waits for one that has lost its core.
  ::setenv("GOMP_SPINCOUNT", "3000", 0);
  ::setenv("GGML_NO_BACKTRACE", "1", 0);             // ggml would start a debugger.
  ::setenv("MESA_SHADER_CACHE_DISABLE", "true", 0);  // It would not outlast the engine.
  library_handle = ::dlopen((folder / "libllama.so").c_str(), RTLD_NOW);
  if (library_handle == nullptr) return fail(Code::kFailed, ::dlerror());
  find_symbol("llama_process");  // An older library fails here, before it reads a structure.
  LLAMA(llama_log_set)(keep_error, nullptr);
  if (LLAMA(ggml_backend_reg_count)() == 0) LLAMA(ggml_backend_load_all_from_path)(folder.c_str());
  if (LLAMA(ggml_backend_dev_by_type)(GGML_BACKEND_DEVICE_TYPE_CPU) == nullptr) {
    return fail(Code::kFailed, folder.string() + " has no backend for this processor");
  }
  LLAMA(llama_backend_init)();
  return folder;
}

void* find_symbol(const char* name) {
  if (void* address = ::dlsym(library_handle, name)) return address;
  throw std::runtime_error(std::string("this version of llama.cpp lacks ") + name + "; " +
                           llama_library_advice());
}

std::string take_error() {
  const std::lock_guard lock(log_mutex);
  std::string text = std::exchange(first_error, "");
  while (text.ends_with('\n')) text.pop_back();
  // It starts with the name of a function.
  if (const size_t colon = text.find(": "); colon < text.find(' ')) text.erase(0, colon + 2);
  return text.empty() ? "llama.cpp gave no reason" : text;
}

std::vector<Card> usable_cards() {
  const char* chosen = std::getenv("MUSTER_LLAMA_CARDS");
  const auto in_commas = [](const std::string& text) { return ',' + text + ','; };
  std::vector<Card> cards;
  const bool are_integrated =
      LLAMA(ggml_backend_dev_by_type)(GGML_BACKEND_DEVICE_TYPE_GPU) == nullptr;
  const auto type = are_integrated ? GGML_BACKEND_DEVICE_TYPE_IGPU : GGML_BACKEND_DEVICE_TYPE_GPU;
  ggml_backend_reg_t first_backend = nullptr;
  for (size_t index = 0, number = 0; index < LLAMA(ggml_backend_dev_count)(); ++index) {
    ggml_backend_dev_t device = LLAMA(ggml_backend_dev_get)(index);
    if (LLAMA(ggml_backend_dev_type)(device) != type) continue;
    // CUDA and Vulkan would list the same card.
    ggml_backend_reg_t backend = LLAMA(ggml_backend_dev_backend_reg)(device);
    if (first_backend == nullptr) first_backend = backend;
    if (backend != first_backend) continue;
    const std::string name = in_commas(std::to_string(number++));
    if (chosen != nullptr && in_commas(chosen).find(name) == std::string::npos) continue;
    size_t free = 0, total = 0;
    LLAMA(ggml_backend_dev_memory)(device, &free, &total);
    cards.push_back({device, static_cast<int64_t>(free), LLAMA(ggml_backend_reg_name)(backend),
                     are_integrated});
  }
  return cards;
}

std::string library_version() { return std::string("llama.cpp ") + LLAMA(llama_version)(); }

Json describe_cards() {
  Json report = {{"runtime", ""},
                 {"problem", ""},
                 {"cards", Json::array()},
                 {"backends", Json::array()},
                 {"confinement", available_confinement()}};
  if (const auto opened = open_library(); !opened) {
    report["problem"] = opened.error().message;
    return report;
  }
  report["runtime"] = library_version();
  for (size_t index = 0; index < LLAMA(ggml_backend_reg_count)(); ++index) {
    report["backends"].push_back(LLAMA(ggml_backend_reg_name)(LLAMA(ggml_backend_reg_get)(index)));
  }
  for (const Card& card : usable_cards()) {
    report["cards"].push_back({{"name", LLAMA(ggml_backend_dev_description)(card.device)},
                               {"free_bytes", card.free_bytes},
                               {"backend", card.backend},
                               {"is_integrated", card.is_integrated},
                               {"problem", ""}});
  }
  return report;
}

}  // namespace muster::engine::llama
