#include "cli/output/local_wait.h"

#include <string_view>
#include <utility>

namespace muster::cli {

std::string local_wait_words(const std::string& reason) {
  constexpr std::pair<std::string_view, std::string_view> kBeginnings[] = {
      {"machines are ", ""},
      {"waiting for a coordinator", ""},
      {"no machine is free to compute", ""},
      {"choosing the reference class", ""},
      {"preparing the run on the storage nodes", "preparing the run"},
      {"reading the run's records from the storage nodes", "reading the saved answers"},
      {"waiting for the storage nodes to store the settled items", "saving the answers"},
      {"waiting for the server to store the item results", "saving the answers"},
      {"no storage node is responding", "the answers cannot be saved yet"},
      {"no storage node is available; start one with 'muster worker'",
       "the answers cannot be saved yet"}};
  for (const auto& [of_pool, local] : kBeginnings) {
    if (reason.starts_with(of_pool)) return std::string(local) + reason.substr(of_pool.size());
  }
  const size_t colon = reason.find(": ");
  return reason.starts_with("machine ") && colon != std::string::npos ? reason.substr(colon + 2)
                                                                      : reason;
}

}  // namespace muster::cli
