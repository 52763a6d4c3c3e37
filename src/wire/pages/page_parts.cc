#include "wire/pages/page_parts.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/digest.h"
#include "wire/pages/compression.h"

namespace muster::wire {
namespace {

// Higher levels take twice as long, and packing is on the path of every job.
constexpr int kPageCompressionLevel = 3;

// An upper bound on the values that parsing would allocate; two bytes can stand for a whole
// message. No message of pages.proto contains itself, so the recursion is shallow.
size_t count_page_values(std::string_view bytes, const google::protobuf::Descriptor& type) {
  using Format = google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const uint8_t*>(bytes.data()),
                                               static_cast<int>(bytes.size()));
  size_t values = 0;
  while (const uint32_t tag = input.ReadTag()) {
    ++values;
    const Format::WireType form = Format::GetTagWireType(tag);
    if (form != Format::WIRETYPE_LENGTH_DELIMITED) {
      if (form != Format::WIRETYPE_START_GROUP && Format::SkipField(&input, tag)) continue;
      return bytes.size();
    }
    int size = 0;
    if (!input.ReadVarintSizeAsInt(&size) || !input.Skip(size)) return bytes.size();
    const std::string_view value = bytes.substr(input.CurrentPosition() - size, size);
    const auto* field = type.FindFieldByNumber(Format::GetTagFieldNumber(tag));
    if (field == nullptr) continue;
    if (field->is_packable()) values += value.size();
    if (field->message_type() != nullptr)
      values += count_page_values(value, *field->message_type());
  }
  return values;
}

}  // namespace

Result<pb::PageRef> PageWriter::add(std::string_view message, int items) {
  pb::PageRef ref;
  ref.set_items(static_cast<uint32_t>(items));
  for (size_t at = 0; at < message.size(); at += kMostPageBytes) {
    const std::string_view part = message.substr(at, kMostPageBytes);
    MUSTER_TRY_STATUS(spool_.append(compress(part, kPageCompressionLevel)));
    ends_.push_back(spool_.size());
    pages_.push_back({.digest = std::string(sha256(part).view())});
    *(at == 0 ? ref.mutable_digest() : ref.add_more_parts()) = pages_.back().digest;
  }
  return ref;
}

Result<pb::StoredImage> PageWriter::add(const eval::Image& image) {
  const auto part_at = [image, last = last_image_](size_t at) -> Result<std::string_view> {
    if (last->first != image.digest) {
      MUSTER_TRY(last->second, image.read());
      last->first = image.digest;
    }
    return std::string_view(last->second).substr(at, kMostPageBytes);
  };
  pb::StoredImage stored;
  stored.set_digest(std::string(image.digest.view()));
  if (image.original) stored.set_original(std::string(image.original->view()));
  for (size_t at = 0; at < image.size; at += kMostPageBytes) {
    PackedPage page{.digest = stored.digest(), .packed = {}};
    if (image.size > kMostPageBytes) {
      MUSTER_TRY(const std::string_view part, part_at(at));
      page.digest = *stored.add_parts() = sha256(part).view();
    }
    page.pack = [part_at, at]() -> Result<std::string> {
      MUSTER_TRY(const std::string_view part, part_at(at));
      return compress(part, /*level=*/0);  // PNG and JPEG are compressed already.
    };
    ends_.push_back(spool_.size());
    pages_.push_back(std::move(page));
  }
  return stored;
}

Result<PackedJob> PageWriter::finish(const pb::Manifest& manifest) {
  MUSTER_TRY(const pb::PageRef root, add(manifest.SerializeAsString(), 0));
  MUSTER_TRY(PackedJob job, finish());
  job.manifest = root.digest();
  return job;
}

Result<PackedJob> PageWriter::finish() {
  PackedJob job{.pages = std::move(pages_)};
  MUSTER_TRY(job.bytes, spool_.finish());
  for (size_t i = 0, start = 0; i < ends_.size(); start = ends_[i++]) {
    job.pages[i].packed = job.bytes.view().substr(start, ends_[i] - start);
  }
  return job;
}

std::vector<std::string> parts_of(const pb::PageRef& ref) {
  std::vector<std::string> digests = {ref.digest()};
  digests.insert(digests.end(), ref.more_parts().begin(), ref.more_parts().end());
  return digests;
}

std::vector<std::string> parts_of(const pb::StoredImage& image) {
  if (image.parts().empty()) return {image.digest()};
  return {image.parts().begin(), image.parts().end()};
}

std::vector<std::string> parts_of(const pb::AppendedPage& page) {
  std::vector<std::string> digests = {page.digest()};
  digests.insert(digests.end(), page.more_parts().begin(), page.more_parts().end());
  for (const pb::StoredImage& image : page.images())
    std::ranges::move(parts_of(image), std::back_inserter(digests));
  return digests;
}

bool is_valid_image(const pb::StoredImage& image) {
  const auto is_digest = [](const std::string& part) {
    return Digest::from_bytes(part).has_value();
  };
  return is_digest(image.digest()) && (image.original().empty() || is_digest(image.original())) &&
         std::ranges::all_of(parts_of(image), is_digest) &&
         std::cmp_less_equal(image.parts_size(), eval::kMaxImageBytes / kMostPageBytes);
}

Result<std::string> unpack_page(const std::string& digest, const std::string& packed) {
  auto bytes = decompress(packed, kMostPageBytes);
  if (bytes && sha256(*bytes).view() == digest) return bytes;
  const std::string why = bytes ? "its SHA-256 is different" : bytes.error().message;
  return fail(Code::kDataLoss, "page " + to_hex(digest) + ": " + why);
}

Status read_parts(const pb::PageRef& ref, const PageReader& read, google::protobuf::Message& out) {
  const Error malformed{Code::kDataLoss, "page " + to_hex(ref.digest()) + " is malformed"};
  const std::vector<std::string> parts = parts_of(ref);
  if (parts.size() > kMaxPageParts) return fail(malformed);
  std::string bytes;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (bytes.size() != i * kMostPageBytes) return fail(malformed);  // Only the last may be short.
    MUSTER_TRY(const std::string packed, read(parts[i]));
    MUSTER_TRY(const std::string part, unpack_page(parts[i], packed));
    bytes += part;
  }
  // Splitting a page raises its size limit, but not its limit on the number of values.
  if (parts.size() > 1 && count_page_values(bytes, *out.GetDescriptor()) > kMostPageBytes) {
    return fail(malformed);
  }
  // Padding, such as unknown or repeated fields, would cost time that JobSize does not count.
  const bool is_parsed = out.ParseFromString(bytes);
  out.DiscardUnknownFields();
  if (is_parsed && bytes.size() <= 2 * out.ByteSizeLong()) return {};
  return fail(malformed);
}

Result<pb::Page> read_listed_page(const pb::PageRef& ref, const PageReader& read) {
  pb::Page page;
  MUSTER_TRY_STATUS(read_parts(ref, read, page));
  if (std::cmp_equal(page.items_size(), ref.items())) return page;
  return fail(Code::kDataLoss,
              "page " + to_hex(ref.digest()) + " does not hold what the manifest lists");
}

}  // namespace muster::wire
