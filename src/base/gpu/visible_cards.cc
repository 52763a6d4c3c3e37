#include "base/gpu/visible_cards.h"

#include <charconv>
#include <cstdlib>
#include <sstream>
#include <string_view>

#include "base/printable.h"

namespace muster {
namespace {

constexpr const char* kCudaCards = "CUDA_VISIBLE_DEVICES";
constexpr const char* kHipCards = "HIP_VISIBLE_DEVICES";

// ROCm reads both variables and prefers its own.
const char* card_list_variable() {
  return std::getenv(kHipCards) != nullptr ? kHipCards : kCudaCards;
}

// Empty if the variable lists fewer cards.
std::string card_id(int card) {
  const char* visible = std::getenv(card_list_variable());
  if (visible == nullptr) return std::to_string(card);
  std::istringstream entries(visible);
  for (std::string entry; std::getline(entries, entry, ',');) {
    if (card-- == 0) return entry;
  }
  return "";
}

}  // namespace

std::string card_ids(const std::vector<int>& cards) {
  std::string ids;
  for (const int card : cards) ids.append(ids.empty() ? "" : ",").append(card_id(card));
  return ids;
}

CardVariables card_variables(const std::vector<int>& cards) {
  CardVariables variables;
  variables[kCudaCards] = variables[card_list_variable()] = card_ids(cards);
  return variables;
}

Result<DeviceChoice> parse_device(const std::string& device) {
  if (device == "auto" || device == "cpu" || device == "cuda") return DeviceChoice{device, {}};
  constexpr std::string_view kCardPrefix = "cuda:";
  const std::string flag = "--device " + printable(device, 40);
  const char* end = device.data() + device.size();
  int card = -1;
  if (!device.starts_with(kCardPrefix) ||
      std::from_chars(device.data() + kCardPrefix.size(), end, card).ptr != end || card < 0) {
    return fail(Code::kInvalidArgument, flag + " is not supported; use auto, cpu, cuda or cuda:N");
  }
  if (card_id(card).empty()) {
    return fail(Code::kInvalidArgument, flag + " is not among the GPUs in " + card_list_variable());
  }
  return DeviceChoice{"cuda", card_variables({card})};
}

Result<std::string> select_device(const std::string& device) {
  MUSTER_TRY(const DeviceChoice choice, parse_device(device));
  for (const auto& [name, value] : choice.variables) ::setenv(name.c_str(), value.c_str(), 1);
  // vLLM assumes nvidia-smi's order. A user's own numbers keep CUDA's default, fastest first.
  if (std::getenv(kCudaCards) == nullptr) ::setenv("CUDA_DEVICE_ORDER", "PCI_BUS_ID", 0);
  return choice.kind;
}

}  // namespace muster
