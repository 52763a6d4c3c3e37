#include "eval/pictures/prepared_file.h"

#include <optional>
#include <utility>

#include "eval/images/data_url.h"
#include "eval/images/image_file.h"
#include "eval/pictures/jpeg_file.h"
#include "eval/pictures/picture.h"
#include "eval/pictures/png_file.h"
#include "eval/pictures/webp_file.h"

namespace muster::eval {
namespace {

using FileChange = PreparedFile::Change;

constexpr int kBestJpegQuality = 95;

// Its metadata is gone before a decoder sees it, so the decoder checks exactly what is sent.
struct OpenedImage {
  std::string_view type;
  BareFile file;
  PixelSize size;
};

Result<OpenedImage> open_image(std::string_view file) {
  OpenedImage image{.type = image_type_of(file), .file = {}, .size = {}};
  if (file.size() > kMaxImageBytes) return fail(too_large_image());
  if (image.type == kPngType) {
    image.file = bare_png(file);
    MUSTER_TRY(image.size, size_of_png(image.file.bytes));
  } else if (image.type == kJpegType) {
    image.file = bare_jpeg(file);
    MUSTER_TRY(image.size, size_of_jpeg(image.file.bytes));
  } else if (image.type == kWebpType) {
    image.file.exif = exif_of_webp(file);
    MUSTER_TRY(image.size, size_of_webp(file));
  } else if (!image.type.empty()) {
    return fail(Code::kDataLoss,
                "its type is " + std::string(image.type) + "; convert it to PNG, JPEG or WebP");
  } else if (file.starts_with("version https://git-lfs")) {
    return fail(Code::kDataLoss, "it is only a pointer of Git LFS; run 'git lfs pull'");
  } else {
    return fail(Code::kDataLoss, file.empty() ? "it is empty" : "it is not PNG, JPEG or WebP");
  }
  if (image.size.pixels() <= kMaxImagePixels) return image;
  return fail(Code::kDataLoss, "it has " + std::to_string(image.size.width) + " x " +
                                   std::to_string(image.size.height) +
                                   " pixels, and the limit is 40 megapixels; scale it down");
}

Result<DecodedFile> decode_image(const OpenedImage& image, std::string_view file,
                                 bool needs_pixels) {
  if (image.type == kJpegType) return decode_jpeg(image.file.bytes, needs_pixels);
  return image.type == kPngType ? decode_png(image.file.bytes) : decode_webp(file);
}

// The best file that fits. Fewer pixels are the last resort, because they change a model's tokens.
Result<std::string> encode_with_loss(Picture picture, size_t max_bytes) {
  while (true) {
    for (const int quality : {kBestJpegQuality, 90, 80, 60, 40, 20}) {
      if (auto file = encode_jpeg(picture, {quality, /*has_coarse_colour=*/true}, max_bytes))
        return *std::move(file);
    }
    if (picture.size.pixels() == 1) return fail(Code::kDataLoss, "it has no room in its prompt");
    picture = halved(picture);
    if (auto file = encode_png(picture, max_bytes)) return *std::move(file);
  }
}

}  // namespace

Result<uint64_t> count_pixels(std::string_view file) {
  MUSTER_TRY(const OpenedImage image, open_image(file));
  return image.size.pixels();
}

Result<PreparedFile> prepare_file(std::string_view file, size_t max_bytes) {
  MUSTER_TRY(OpenedImage image, open_image(file));
  const int orientation = orientation_in(image.file.exif);
  const bool is_jpeg = image.type == kJpegType;
  MUSTER_TRY(DecodedFile decoded, decode_image(image, file, orientation != 1));
  const bool was_transparent = put_on_white(decoded.picture);
  if (!was_transparent && orientation == 1 && !decoded.is_unusual)
    return PreparedFile{std::move(image.file.bytes), FileChange::kOnlyMetadata};
  Picture picture = turned_upright(std::move(decoded.picture), orientation);
  std::optional<std::string> encoded =
      is_jpeg ? encode_jpeg(picture, {kBestJpegQuality, decoded.has_coarse_colour}, max_bytes)
              : encode_png(picture, max_bytes);
  if (encoded) return PreparedFile{*std::move(encoded), FileChange::kEncoded};
  MUSTER_TRY(std::string reduced, encode_with_loss(std::move(picture), max_bytes));
  return PreparedFile{std::move(reduced), FileChange::kReduced};
}

Result<std::string> thumbnail_of(std::string_view file) {
  constexpr size_t kMaxSide = 640;
  constexpr int kQuality = 70;
  MUSTER_TRY(const OpenedImage image, open_image(file));
  MUSTER_TRY(DecodedFile decoded, decode_image(image, file, /*needs_pixels=*/true));
  put_on_white(decoded.picture);
  Picture picture = turned_upright(std::move(decoded.picture), orientation_in(image.file.exif));
  while (std::max(picture.size.width, picture.size.height) > kMaxSide) picture = halved(picture);
  auto encoded = encode_jpeg(picture, {kQuality, /*has_coarse_colour=*/true}, kMaxImageBytes);
  if (!encoded) return fail(too_large_image());
  return *std::move(encoded);
}

Status check_has_no_photo(std::string_view text) {
  for (const std::string& file : image_files_in(text)) {
    const std::string_view type = image_type_of(file);
    const std::string exif = type == kWebpType  ? exif_of_webp(file)
                             : type == kPngType ? bare_png(file).exif
                                                : bare_jpeg(file).exif;
    if (exif.empty()) continue;
    return fail(Code::kDataLoss,
                "its text has an image in base64, which would be sent as text with its EXIF data; "
                "move the image to a column for --image_column, or remove it");
  }
  return {};
}

std::string without_metadata(std::string_view file) {
  return (image_type_of(file) == kPngType ? bare_png(file) : bare_jpeg(file)).bytes;
}

}  // namespace muster::eval
