#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"

// Selects GPUs through the environment. A card's number counts the visible cards, as in PyTorch.
namespace muster {

using CardVariables = std::map<std::string, std::string>;

// The cards as CUDA_VISIBLE_DEVICES lists them, such as "4,5".
std::string card_ids(const std::vector<int>& cards);

// The variables with which a child process sees only these cards.
CardVariables card_variables(const std::vector<int>& cards);

struct DeviceChoice {
  std::string kind;         // "auto", "cpu" or "cuda".
  CardVariables variables;  // Empty unless one card was named.
};

// Reads --device: auto, cpu, cuda or cuda:N. kInvalidArgument for anything else.
Result<DeviceChoice> parse_device(const std::string& device);

// Also hides the other cards from this process, and returns the kind. If the user has chosen no
// cards, they are numbered as in nvidia-smi. Call it before any thread starts.
Result<std::string> select_device(const std::string& device);

}  // namespace muster
