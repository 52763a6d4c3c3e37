#pragma once

#include <filesystem>
#include <fstream>
#include <string_view>

namespace muster {

// Whether the path leads to a regular file that begins as a GGUF file does, whatever its name.
inline bool has_gguf_magic(const std::filesystem::path& path) {
  if (std::error_code error; !std::filesystem::is_regular_file(path, error)) return false;
  char start[4] = {};
  std::ifstream(path, std::ios::binary).read(start, sizeof start);
  return std::string_view(start, sizeof start) == "GGUF";
}

}  // namespace muster
