#pragma once

#include <fstream>
#include <iterator>
#include <string>

#include "base/json.h"

namespace muster::eval {

// A JSON file in tests/data.
inline Json read_test_data(const std::string& name) {
  std::ifstream file(MUSTER_SOURCE_DIR "/tests/data/" + name);
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  return parse_json(text, text.size()).value();
}

}  // namespace muster::eval
