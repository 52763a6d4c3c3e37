#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

// Finds llama.cpp's shared libraries for the llama engine. It loads nothing and starts no Python.
namespace muster {

// The engine is compiled against the headers of this package. Other versions have other structures.
inline constexpr std::string_view kLlamaRequirement = "llama-cpp-python==0.3.38";

// What an illegal instruction in that engine means.
inline constexpr char kOtherProcessorAdvice[] =
    "llama.cpp was compiled for another processor; install it again on this machine, or with "
    "CMAKE_ARGS=-DGGML_NATIVE=OFF";

// The folder with libllama.so, or an empty path. MUSTER_LLAMA_LIBRARY names the folder, and an
// empty value disables the engine. Without it, the search order relative to this program is:
//
//   1. ../../deps/llama of a checkout, and ../lib/muster/llama of an image
//   2. the required package in a Python environment: that of this program, ../lib/muster/llama,
//      those on PATH, and ../lib/muster/transformers
std::filesystem::path find_llama_library();

// The end of a message about this machine's missing library: what is wrong, or how to install it.
std::string llama_library_advice();

struct LlamaLibrarySearch {
  std::filesystem::path folder;  // Empty if nothing usable was found.
  std::string problem;           // What was found instead, and what to do about it.
};

// Step 2 of that search. Each environment is given by its folder `bin`.
LlamaLibrarySearch find_llama_package(const std::vector<std::filesystem::path>& bin_folders);

}  // namespace muster
