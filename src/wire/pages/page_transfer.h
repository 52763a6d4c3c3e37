#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "muster/v1/pages.pb.h"
#include "wire/pages/pages.h"

// Sends and reads a job's pages, several per call, so that a slow link costs few round trips. The
// functions that are passed in make the calls of pages.proto. Their first error ends the work.
namespace muster::wire {

// The limits of one call of Missing, Put or Get. A single page always fits. Several have about the
// size of the largest one, so a call needs no faster link and no more of the server's memory.
constexpr int kMaxPagesPerCall = 512;
constexpr size_t kMaxPageBytesPerCall = kMostPageBytes;

using PageFinder = std::function<Result<pb::MissingPagesReply>(const pb::MissingPages&)>;
using PagePutter = std::function<Result<pb::PutPageReply>(const pb::PutPage&)>;
using PageGetter = std::function<Result<pb::GetPageReply>(const pb::GetPage&)>;

// Sends all of them, in order.
Status put_pages(std::span<const PackedPage> pages, const PagePutter& put);

// Sends the pages that the server lacks, the manifest last. The removal of another run may delete
// some meanwhile, so it then asks again, until none is missing.
Status upload_pages(const PackedJob& job, const PageFinder& missing, const PagePutter& put);

// Reads the pages of a run. With an expected page, it also asks for those that are expected next.
class ReadAhead {
 public:
  ReadAhead(const pb::JobRow& run, PageGetter get)
      : job_(run.job()), run_(run.run()), get_(std::move(get)) {}

  // Appends the parts of these messages, which parts_of() takes.
  template <typename Refs>
  void expect(const Refs& refs) {
    for (const auto& ref : refs) {
      for (std::string& digest : parts_of(ref)) {
        if (positions_.emplace(digest, expected_.size()).second)
          expected_.push_back(std::move(digest));
      }
    }
  }

  Result<std::string> read(const std::string& digest);
  // It refers to this object.
  PageReader reader() { return std::bind_front(&ReadAhead::read, this); }

 private:
  std::string job_;
  uint32_t run_;
  PageGetter get_;
  std::vector<std::string> expected_;
  std::map<std::string, size_t> positions_;  // In `expected_`, of those that are not fetched yet.
  std::map<std::string, std::string> fetched_;  // Those that are not read yet.
};

}  // namespace muster::wire
