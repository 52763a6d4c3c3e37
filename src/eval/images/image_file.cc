#include "eval/images/image_file.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace muster::eval {
namespace {

using namespace std::string_view_literals;

struct ImageSignature {
  size_t at;
  std::string_view bytes, type;
};
constexpr ImageSignature kImageSignatures[] = {
    {0, "\x89PNG\r\n\x1a\n", kPngType}, {0, "\xff\xd8\xff", kJpegType},
    {0, "GIF87a", "image/gif"},         {0, "GIF89a", "image/gif"},
    {8, "WEBPVP8", kWebpType},          {0, "II*\0"sv, "image/tiff"},
    {0, "MM\0*"sv, "image/tiff"},       {4, "ftypavif", "image/avif"},
    {4, "ftypheic", "image/heic"}};

}  // namespace

std::string_view image_type_of(std::string_view bytes) {
  for (const ImageSignature& signature : kImageSignatures) {
    if (bytes.substr(std::min(signature.at, bytes.size())).starts_with(signature.bytes))
      return signature.type;
  }
  return {};
}

Image image_of(std::string_view bytes, BlobReader reader) {
  return {.digest = sha256(bytes),
          .size = static_cast<uint32_t>(bytes.size()),
          .reader = std::make_shared<const BlobReader>(std::move(reader))};
}

Image image_in_memory(std::string bytes) {
  const auto held = std::make_shared<const std::string>(std::move(bytes));
  return image_of(*held, [held] { return Result<std::string>(*held); });
}

Error too_large_image() { return {Code::kDataLoss, "it is larger than 8 MiB; scale it down"}; }

}  // namespace muster::eval
