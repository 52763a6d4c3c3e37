#include "roles/server/release_check.h"

#include "base/printable.h"
#include "base/probe.h"

namespace muster::roles::server {
namespace {

constexpr size_t kMostVersionBytes = 20;

}  // namespace

Status may_work_together(const pb::Hello& hello, const Release& own) {
  const uint64_t theirs = hello.release(), here = own.number;
  if (theirs <= here + 1) return {};
  MUSTER_PROBE("a machine of another age is refused");
  const std::string version = printable(hello.version(), kMostVersionBytes);
  return fail(Code::kUnsupported, "it runs muster " + version + " and the server runs " +
                                      own.version +
                                      ", which are more than one release apart: upgrade the server "
                                      "to the package or image of version " +
                                      version + "; see docs/upgrading.md");
}

}  // namespace muster::roles::server
