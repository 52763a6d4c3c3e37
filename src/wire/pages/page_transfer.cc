#include "wire/pages/page_transfer.h"

#include <algorithm>
#include <set>

namespace muster::wire {
namespace {

// Each page once.
Result<std::vector<PackedPage>> find_missing_pages(std::span<const PackedPage> pages,
                                                   const PageFinder& missing) {
  pb::MissingPages asked;
  for (const PackedPage& page : pages) asked.add_digests(page.digest);
  MUSTER_TRY(const pb::MissingPagesReply reply, missing(asked));
  std::set<std::string> digests(reply.digests().begin(), reply.digests().end());
  std::vector<PackedPage> lacking;
  for (const PackedPage& page : pages) {
    if (digests.erase(page.digest) > 0) lacking.push_back(page);
  }
  return lacking;
}

}  // namespace

Status put_pages(std::span<const PackedPage> pages, const PagePutter& put) {
  pb::PutPage call;
  size_t bytes = 0;
  for (const PackedPage& page : pages) {
    MUSTER_TRY(std::string packed, page.read());
    if (call.further_size() + 1 == kMaxPagesPerCall ||
        (bytes > 0 && bytes + packed.size() > kMaxPageBytesPerCall)) {
      MUSTER_TRY_STATUS(put(std::exchange(call, {})));
      bytes = 0;
    }
    bytes += packed.size();
    const auto fill = [&](auto& entry) {
      entry.set_digest(page.digest);
      entry.set_packed(std::move(packed));
    };
    call.digest().empty() ? fill(call) : fill(*call.add_further());
  }
  if (!pages.empty()) MUSTER_TRY_STATUS(put(call));
  return {};
}

Status upload_pages(const PackedJob& job, const PageFinder& missing, const PagePutter& put) {
  constexpr int kMaxRounds = 8;
  for (int round = 0; round < kMaxRounds; ++round) {
    bool has_sent = false;
    for (std::span rest(job.pages); !rest.empty();) {
      const auto pages = rest.first(std::min<size_t>(kMaxPagesPerCall, rest.size()));
      rest = rest.subspan(pages.size());
      MUSTER_TRY(const std::vector<PackedPage> lacking, find_missing_pages(pages, missing));
      MUSTER_TRY_STATUS(put_pages(lacking, put));
      has_sent |= !lacking.empty();
    }
    if (!has_sent) return {};
  }
  return fail(Code::kFailed, "the server keeps deleting the job's pages; submit it again");
}

Result<std::string> ReadAhead::read(const std::string& digest) {
  if (auto page = fetched_.extract(digest)) return std::move(page.mapped());
  pb::GetPage asked;
  asked.set_job(job_);
  asked.set_run(run_);
  asked.set_digest(digest);
  if (const auto position = positions_.extract(digest)) {
    const size_t end = std::min(expected_.size(), position.mapped() + kMaxPagesPerCall);
    for (size_t next = position.mapped() + 1; next < end; ++next) {
      if (positions_.contains(expected_[next])) asked.add_further(expected_[next]);
    }
  }
  MUSTER_TRY(pb::GetPageReply reply, get_(asked));
  for (int i = 0; i < std::min(asked.further_size(), reply.further_size()); ++i) {
    positions_.erase(asked.further(i));
    fetched_[asked.further(i)] = std::move(*reply.mutable_further(i));
  }
  return std::move(*reply.mutable_packed());
}

}  // namespace muster::wire
