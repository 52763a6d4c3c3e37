#pragma once

#include <string>

#include "base/result.h"

namespace muster::apps {

// What a borrowed node's Python offers.
struct NodePython {
  std::string packages;                      // "torch 2.14.0, transformers 5.27.0"
  std::string engine_remedy, images_remedy;  // As in cli::NodeReport.
};

// Makes the engines of this process those of the shipped Python package, run by the interpreter
// `named`, or else by python3. It changes the environment, so call it before any thread starts.
// Fails if a named interpreter does not run. An installed muster keeps its own engines.
Result<NodePython> use_node_python(const std::string& named);

}  // namespace muster::apps
