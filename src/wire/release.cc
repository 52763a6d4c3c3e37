#include "wire/release.h"

#include <charconv>

namespace muster::wire {
namespace {

constexpr std::string_view kUserAgentPrefix = "muster-release/";

std::string version_of(uint32_t release) { return "0." + std::to_string(release); }

}  // namespace

Status check_release(uint32_t release, uint32_t oldest, uint32_t server) {
  if (release >= oldest && release <= server) return {};
  const std::string runs = "it runs muster " + version_of(release);
  if (release > server) {
    return fail(Code::kUnsupported,
                runs + ", and the server runs an earlier version; upgrade the server to " +
                    version_of(release) + " first");
  }
  return fail(Code::kUnsupported, runs + ", and this pool requires " + version_of(oldest) +
                                      (oldest < server ? " or later" : "") + "; upgrade it to " +
                                      version_of(server));
}

std::string user_agent() { return std::string(kUserAgentPrefix) + std::to_string(kRelease); }

std::optional<uint32_t> release_in_user_agent(std::string_view agent) {
  if (!agent.starts_with(kUserAgentPrefix)) return std::nullopt;
  uint32_t release = 0;
  std::from_chars(agent.data() + kUserAgentPrefix.size(), agent.data() + agent.size(), release);
  return release;
}

void add_release_9_fields(pb::PoolStatus& status) {
  // Every value that pb::Feature had in that release.
  constexpr int kFeatures[] = {1,   2,   3,   4,   5,   6,   7,   8,   9,   10,  11,  12,  13,  14,
                               15,  32,  33,  34,  35,  36,  37,  38,  39,  40,  64,  65,  66,  67,
                               68,  69,  70,  71,  72,  100, 120, 130, 170, 190, 191, 192, 200, 215,
                               220, 235, 270, 300, 301, 340, 707, 750, 751, 780, 790, 900, 910};
  status.mutable_capabilities()->mutable_features()->Add(std::begin(kFeatures),
                                                         std::end(kFeatures));
}

void add_release_9_fields(pb::JobList& list) { list.set_is_continued(true); }

void add_release_9_fields(pb::Grant& grant) { grant.set_reads_more_leases(true); }

}  // namespace muster::wire
