#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/disk/spool.h"
#include "base/result.h"
#include "eval/images/image.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

// How the messages of pages.proto are stored: cut into parts, each compressed and named by its
// digest. Most messages have one part. The server stores and serves every part as a page.
namespace muster::wire {

constexpr size_t kMostPageItems = 256;
constexpr size_t kMostPageBytes = 512U << 10;  // Of one part, unpacked.
constexpr size_t kMaxPageParts = 65;           // Enough for an item of kMaxStoredItemBytes.

struct PackedPage {
  std::string digest;       // The SHA-256 of the unpacked bytes.
  std::string_view packed;  // Points into PackedJob::bytes. Empty for a part of an image.
  BlobReader pack{};        // Packs such a part when it is needed, because images are large.

  [[nodiscard]] Result<std::string> read() const { return pack ? pack() : std::string(packed); }
};

struct PackedJob {
  std::string manifest;  // The digest of the last page, which is the manifest.
  std::vector<PackedPage> pages;
  SharedBytes bytes;
};

// Collects a job's pages. Errors are those of Spool.
class PageWriter {
 public:
  // `message` is serialized and not empty. `items` becomes PageRef.items.
  Result<pb::PageRef> add(std::string_view message, int items);
  // Adds the image's parts. It reads only an image that has several. Those pages are for one
  // thread.
  Result<pb::StoredImage> add(const eval::Image& image);
  // Adds the manifest, which fits into one part. Call it once.
  Result<PackedJob> finish(const pb::Manifest& manifest);
  // The same without a manifest, for a page that is appended to an open job.
  Result<PackedJob> finish();

 private:
  Spool spool_;
  std::vector<PackedPage> pages_;
  std::vector<size_t> ends_;  // Of each page in the spool.
  // The image that was packed last, so that its file is not read again for each part.
  std::shared_ptr<std::pair<Digest, std::string>> last_image_ =
      std::make_shared<std::pair<Digest, std::string>>();
};

// Returns the packed bytes of the page with this digest.
using PageReader = std::function<Result<std::string>(const std::string& digest)>;

// The digests of a message's parts, in order.
std::vector<std::string> parts_of(const pb::PageRef& ref);
std::vector<std::string> parts_of(const pb::StoredImage& image);
// Including those of its images.
std::vector<std::string> parts_of(const pb::AppendedPage& page);

// Whether it has digests, and no more of them than the largest image.
bool is_valid_image(const pb::StoredImage& image);

// The unpacked bytes of one part. It never inflates more than kMostPageBytes. kDataLoss if the part
// is too large or not the one that its digest names.
Result<std::string> unpack_page(const std::string& digest, const std::string& packed);

// Joins and parses the parts. kDataLoss if they are malformed. Errors of the reader keep their
// code, so that a caller can retry.
Status read_parts(const pb::PageRef& ref, const PageReader& read, google::protobuf::Message& out);

// The same for a page of items, which must hold as many as `ref` lists. They are not yet checked.
Result<pb::Page> read_listed_page(const pb::PageRef& ref, const PageReader& read);

}  // namespace muster::wire
