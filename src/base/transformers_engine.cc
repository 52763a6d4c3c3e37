#include "base/transformers_engine.h"

#include <unistd.h>

#include <cstdlib>
#include <sstream>
#include <string>
#include <vector>

namespace muster {
namespace {

constexpr char kTransformersProgram[] = "muster-engine-transformers";

bool is_executable_file(const std::filesystem::path& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error) && ::access(path.c_str(), X_OK) == 0;
}

// The lm-eval plugin and muster's wheel create the program even without the extra that installs the
// packages that it needs. One of those installs gguf-dump.
bool lacks_its_packages(const std::filesystem::path& program) {
  std::error_code error;
  const auto folder = std::filesystem::canonical(program, error).parent_path();
  const bool is_from_pip = is_executable_file(folder / "lm_eval") ||
                           is_executable_file(folder / "../libexec/muster-parquet");
  return is_from_pip && !is_executable_file(folder / "gguf-dump");
}

}  // namespace

std::filesystem::path find_transformers_engine() {
  if (const char* named = std::getenv("MUSTER_TRANSFORMERS_ENGINE")) {
    return is_executable_file(named) ? named : "";
  }
  std::error_code error;
  const auto bin = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  std::vector<std::filesystem::path> folders = {
      bin, bin.parent_path() / "lib/muster/transformers/bin",
      bin.parent_path().parent_path() / "deps/transformers/bin"};
  const char* search_path = std::getenv("PATH");
  std::istringstream entries(search_path == nullptr ? "" : search_path);
  for (std::string entry; std::getline(entries, entry, ':');) {
    if (entry.starts_with('/')) folders.emplace_back(entry);
  }
  for (const auto& folder : folders) {
    auto program = folder / kTransformersProgram;
    if (is_executable_file(program) && !lacks_its_packages(program)) return program;
  }
  return {};
}

}  // namespace muster
