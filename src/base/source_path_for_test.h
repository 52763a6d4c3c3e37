#pragma once

#include <string>

namespace muster {

// The checkout's folder. CMake defines it in a file of its own, so that no other object holds the
// path and checkouts can share their compiled tests.
extern const char* const kSourceFolder;

// The absolute path of a file of the checkout, such as "tests/data/python.json".
inline std::string source_path(const std::string& relative) {
  return kSourceFolder + ("/" + relative);
}

}  // namespace muster
