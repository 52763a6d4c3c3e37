#include "wire/pages/page_upload.h"

#include <algorithm>
#include <set>
#include <span>
#include <string>

namespace muster::wire {

Status upload_pages(
    const PackedJob& job,
    const std::function<Result<pb::MissingPagesReply>(const pb::MissingPages&)>& missing,
    const std::function<Result<pb::PutPageReply>(const pb::PutPage&)>& put) {
  constexpr size_t kPagesPerQuestion = 64;
  for (std::span rest(job.pages); !rest.empty();) {
    const auto pages = rest.first(std::min(kPagesPerQuestion, rest.size()));
    rest = rest.subspan(pages.size());
    pb::MissingPages asked;
    for (const PackedPage& page : pages) asked.add_digests(page.digest);
    MUSTER_TRY(const pb::MissingPagesReply reply, missing(asked));
    std::set<std::string> lacking(reply.digests().begin(), reply.digests().end());
    for (const PackedPage& page : pages) {
      if (lacking.erase(page.digest) == 0) continue;
      pb::PutPage message;
      message.set_digest(page.digest);
      MUSTER_TRY(*message.mutable_packed(), page.read());
      MUSTER_TRY_STATUS(put(message));
    }
  }
  return {};
}

}  // namespace muster::wire
