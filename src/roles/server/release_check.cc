#include "roles/server/release_check.h"

#include <algorithm>
#include <cstdint>

#include "base/printable.h"
#include "base/probe.h"
#include "wire/model/capabilities.h"

namespace muster::roles::server {
namespace {

constexpr size_t kMostVersionBytes = 20;

// A machine that omits the safeguards of release 3 is treated as release 2, whatever it claims.
uint32_t effective_release(const pb::Hello& hello) {
  const auto has = [&](pb::Feature feature) {
    return wire::supports(hello.capabilities(), wire::needs_of(feature));
  };
  const bool has_safeguards =
      has(pb::FEATURE_LONG_GENERATION) && has(pb::FEATURE_ENCRYPTED_ANSWERS);
  return std::clamp<uint32_t>(hello.release(), 1, has_safeguards ? UINT32_MAX : 2);
}

}  // namespace

Status may_work_together(const pb::Hello& hello, const Release& own) {
  if (const uint32_t release = effective_release(hello); release < own.minimum) {
    return fail(Code::kUnsupported,
                "it runs release " + std::to_string(release) +
                    " of muster, and this pool requires release " + std::to_string(own.minimum) +
                    " or later (--min_release); upgrade it to muster " + own.version);
  }
  const uint64_t theirs = hello.release(), here = own.number;
  if (theirs <= here + 1) return {};
  MUSTER_PROBE("a machine of another age is refused");
  const std::string version = printable(hello.version(), kMostVersionBytes);
  return fail(Code::kUnsupported, "it runs muster " + version + " and the server runs " +
                                      own.version +
                                      ", which are more than one release apart: upgrade the server "
                                      "to the package or image of version " +
                                      version + "; see docs/pools/upgrading.md");
}

}  // namespace muster::roles::server
