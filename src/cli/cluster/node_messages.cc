#include "cli/cluster/node_messages.h"

#include <algorithm>
#include <array>

#include "base/digest.h"
#include "base/printable.h"

namespace muster::cli {
namespace {

constexpr std::string_view kNodeLinePrefix = "muster-node ";
// In the order of NodeSays.
constexpr std::array<std::string_view, 13> kNodeWords = {
    "pending", "name", "server", "flag",  "cause",   "send",   "ready",
    "alive",   "exit", "report", "stage", "weights", "refused"};

}  // namespace

std::string node_line(const NodeMessage& message) {
  std::string text = message.text;
  std::ranges::replace(text, '\n', ' ');
  return "\n" + std::string(kNodeLinePrefix) +
         std::string(kNodeWords.at(static_cast<size_t>(message.kind))) + " " + text + "\n";
}

std::optional<NodeMessage> parse_node_line(std::string_view line) {
  if (!line.starts_with(kNodeLinePrefix)) return std::nullopt;
  line.remove_prefix(kNodeLinePrefix.size());
  const std::string_view word = line.substr(0, line.find(' '));
  const auto* const found = std::ranges::find(kNodeWords, word);
  if (found == kNodeWords.end()) return std::nullopt;
  return NodeMessage{static_cast<NodeSays>(found - kNodeWords.begin()),
                     std::string(line.substr(std::min(line.size(), word.size() + 1)))};
}

Json NodeReport::to_json() const {
  return {{"device", device},
          {"engines", engines},
          {"abilities", to_hex(abilities.SerializeAsString())},
          {"engine_remedy", engine_remedy},
          {"images_remedy", images_remedy}};
}

Result<NodeReport> NodeReport::from_json(const Json& json) {
  constexpr size_t kMaxTextBytes = 2000;
  const auto text = [&](const char* key) {
    return printable(get_string(json, key).value_or(""), kMaxTextBytes);
  };
  NodeReport report{
      text("device"), text("engines"), {}, text("engine_remedy"), text("images_remedy")};
  MUSTER_TRY(const std::string bytes, get_string(json, "abilities").and_then(from_hex));
  if (!report.abilities.ParseFromString(bytes)) return fail(Code::kDataLoss, "invalid abilities");
  return report;
}

std::string encode_node_states(const std::vector<NodeState>& states) {
  Json list = Json::array();
  for (const NodeState& state : states) {
    list.push_back({{"name", state.name},
                    {"is_starting", state.is_starting},
                    {"report", state.report ? state.report->to_json() : Json()},
                    {"received_bytes", state.received_bytes},
                    {"weight_bytes", state.weight_bytes}});
  }
  return list.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::vector<NodeState> read_node_states(const Path& fleet) {
  constexpr size_t kMaxBytes = size_t{64} << 20;
  const std::string text = read_file(fleet / kNodeStatesFile, kMaxBytes).value_or("");
  std::vector<NodeState> states;
  for (const Json& entry : parse_json(text, kMaxBytes).value_or(Json::array())) {
    const auto count = [&](const char* key) {
      return static_cast<uint64_t>(get_int(entry, key).value_or(0));
    };
    NodeState state{.name = get_string(entry, "name").value_or(""),
                    .is_starting = get_bool(entry, "is_starting").value_or(false),
                    .received_bytes = count("received_bytes"),
                    .weight_bytes = count("weight_bytes")};
    if (auto report = NodeReport::from_json(get_or_null(entry, "report"))) state.report = *report;
    states.push_back(std::move(state));
  }
  return states;
}

}  // namespace muster::cli
