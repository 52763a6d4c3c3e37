#include "wire/pages/stored_images.h"

#include <utility>

#include "wire/job_limits.h"
#include "wire/pages/manifest.h"
#include "wire/pages/pages.h"

namespace muster::wire {
namespace {

const std::string& name_of(const pb::StoredImage& image) {
  return image.original().empty() ? image.digest() : image.original();
}

Result<std::string> read_stored_image(const pb::StoredImage& image, const PageReader& read) {
  const Error malformed{Code::kDataLoss, "the image " + to_hex(image.digest()) + " is malformed"};
  if (!is_valid_image(image)) return fail(malformed);
  std::string bytes;
  for (const std::string& digest : parts_of(image)) {
    MUSTER_TRY(const std::string packed, read(digest));
    MUSTER_TRY(const std::string part, unpack_page(digest, packed));
    bytes += part;
  }
  if (image.parts().empty() || sha256(bytes).view() == image.digest()) return bytes;
  return fail(malformed);
}

}  // namespace

Status check_total_image_bytes(size_t bytes) {
  if (bytes <= kMaxJobBytes) return {};
  return fail(Code::kUnsupported,
              "up to here, the job's images exceed 16 GiB; use --limit, or split the file");
}

Result<std::string> read_run_image(const pb::JobRow& run, const Digest& digest,
                                   const PageReader& read, TextAccess access) {
  const Error unknown{Code::kNotFound, "the run has no such image"};
  if (manifest_of(run).empty() || access == TextAccess::kNone) return fail(unknown);
  for (const pb::AppendedPage& page : run.appended()) {
    for (const pb::StoredImage& image : page.images()) {
      if (name_of(image) == digest.view()) return read_stored_image(image, read);
    }
  }
  MUSTER_TRY(const pb::Manifest manifest, read_manifest(manifest_of(run), read));
  for (const pb::ManifestTask& task : manifest.tasks()) {
    if (!may_read(access, task.gated())) continue;
    for (const pb::StoredImage& image : task.images()) {
      if (name_of(image) == digest.view()) return read_stored_image(image, read);
    }
  }
  return fail(unknown);
}

eval::ItemList attach_images(const eval::ItemList& items,
                             std::shared_ptr<const eval::ImageMap> images) {
  if (images->empty()) return items;
  const eval::ItemList stored = items.unrepeated();
  const auto read = [stored, known = std::move(images)](size_t index, eval::Detail detail) {
    eval::Item item = stored.read(index, detail);
    for (eval::Image& image : item.requests.front().images) {
      if (const auto found = known->find(image.digest); found != known->end())
        image.reader = found->second.reader;
    }
    return item;
  };
  return eval::ItemList::on_demand(stored.size(), read).repeated(items.samples());
}

Status ImageDownloads::add(const google::protobuf::RepeatedPtrField<pb::StoredImage>& listed,
                           const PageReader& read) {
  for (const pb::StoredImage& stored : listed) {
    MUSTER_TRY(const Digest digest, Digest::from_bytes(stored.digest()));
    if (images_.contains(digest)) continue;
    MUSTER_TRY(const std::string bytes, read_stored_image(stored, read));
    MUSTER_TRY_STATUS(check_total_image_bytes(bytes_ + bytes.size()));
    MUSTER_TRY(BlobReader reader, file_.add(bytes));
    bytes_ += bytes.size();
    images_[digest] = {digest, static_cast<uint32_t>(bytes.size()),
                       std::make_shared<const BlobReader>(std::move(reader))};
  }
  return {};
}

Result<ImageDownloads> download_run_images(const pb::JobRow& run, const PageGetter& get) {
  ImageDownloads images;
  if (manifest_of(run).empty()) return images;
  ReadAhead pages(run, get);
  MUSTER_TRY(const pb::Manifest manifest, read_manifest(manifest_of(run), pages.reader()));
  for (const pb::ManifestTask& task : manifest.tasks()) pages.expect(task.images());
  for (const pb::AppendedPage& page : run.appended()) pages.expect(page.images());
  for (const pb::ManifestTask& task : manifest.tasks())
    MUSTER_TRY_STATUS(images.add(task.images(), pages.reader()));
  for (const pb::AppendedPage& page : run.appended())
    MUSTER_TRY_STATUS(images.add(page.images(), pages.reader()));
  return images;
}

// The sizes that an item states decide how many items share a grant, so they must be true.
Result<eval::ItemList> ImageDownloads::attach_to(const eval::ItemList& items) const {
  auto used = std::make_shared<eval::ImageMap>();
  for (size_t index = 0; index < items.size(); index += items.samples()) {
    const eval::Item item = items.read(index, eval::Detail::kScoring);
    for (const eval::Image& image : item.requests.front().images) {
      const auto found = images_.find(image.digest);
      if (found == images_.end() || found->second.size != image.size)
        return fail(Code::kDataLoss, "the job's pages lack the image " + image.digest.hex());
      used->insert(*found);
    }
  }
  return attach_images(items, std::move(used));
}

}  // namespace muster::wire
