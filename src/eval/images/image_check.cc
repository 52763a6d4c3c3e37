#include "eval/images/image_check.h"

#include <zlib.h>

#include <algorithm>
#include <string>

namespace muster::eval {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kPngSignature = "\x89PNG\r\n\x1a\n";

struct ImageSignature {
  size_t at;
  std::string_view bytes, type;
};
constexpr ImageSignature kImageSignatures[] = {
    {0, kPngSignature, "image/png"}, {0, "\xff\xd8\xff", "image/jpeg"},
    {0, "GIF87a", "image/gif"},      {0, "GIF89a", "image/gif"},
    {8, "WEBPVP8", "image/webp"},    {0, "II*\0"sv, "image/tiff"},
    {0, "MM\0*"sv, "image/tiff"},    {4, "ftypavif", "image/avif"},
    {4, "ftypheic", "image/heic"}};

struct PixelSize {
  uint64_t width = 0, height = 0;
};

uint32_t big_endian_number(std::string_view bytes) {
  uint32_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

tl::unexpected<Error> cut_image() {
  return fail(Code::kDataLoss, "it is cut off; copy or download it again");
}

tl::unexpected<Error> damaged_image(const char* what) {
  return fail(Code::kDataLoss, std::string("it is damaged (") + what + "); save it again");
}

Result<PixelSize> check_png(std::string_view bytes) {
  constexpr size_t kFramingBytes = 12, kHeaderBytes = 13;
  PixelSize size;
  bool has_pixels = false;
  for (std::string_view rest = bytes.substr(kPngSignature.size());;) {
    if (rest.size() < kFramingBytes) return cut_image();
    const size_t length = big_endian_number(rest.substr(0, 4));
    if (length > rest.size() - kFramingBytes) return cut_image();
    const std::string_view chunk = rest.substr(4, 4 + length), type = chunk.substr(0, 4);
    const uLong sum = crc32_z(0, reinterpret_cast<const Bytef*>(chunk.data()), chunk.size());
    if (sum != big_endian_number(rest.substr(8 + length, 4)))
      return damaged_image("a checksum is wrong");
    const bool is_first = rest.size() == bytes.size() - kPngSignature.size();
    if (is_first != (type == "IHDR") || (is_first && length != kHeaderBytes))
      return damaged_image("its header is invalid");
    if (is_first)
      size = {big_endian_number(chunk.substr(4, 4)), big_endian_number(chunk.substr(8, 4))};
    has_pixels |= type == "IDAT";
    if (type == "IEND") return has_pixels ? size : PixelSize();
    rest.remove_prefix(kFramingBytes + length);
  }
}

// The other codes from C0 to CF begin tables, or are reserved.
bool is_jpeg_frame(unsigned char code) {
  return code >= 0xc0 && code <= 0xcf && code != 0xc4 && code != 0xc8 && code != 0xcc;
}

// Inside a scan, FF is followed by 00, by a restart marker or by more padding. Like decoders, this
// skips stray bytes between segments too. Anything may follow the end, such as a phone's video.
Result<PixelSize> check_jpeg(std::string_view bytes) {
  constexpr unsigned char kEnd = 0xd9, kScan = 0xda;
  PixelSize size;
  bool has_frame = false, has_scan = false;
  for (size_t at = bytes.find('\xff', 2); at < bytes.size() - 1; at = bytes.find('\xff', at)) {
    const auto code = static_cast<unsigned char>(bytes[++at]);
    if (code == kEnd) return has_scan ? size : PixelSize();
    if (code <= 0x01 || code == 0xff || (code >= 0xd0 && code <= 0xd8)) continue;
    const size_t length = big_endian_number(bytes.substr(++at, 2));
    if (bytes.size() - at < std::max<size_t>(length, 2)) return cut_image();
    if (length < (is_jpeg_frame(code) ? 8U : 2U)) return damaged_image("a segment is too short");
    if (is_jpeg_frame(code) ? has_frame : code == kScan && !has_frame)
      return damaged_image("its header is invalid");
    if (is_jpeg_frame(code)) {
      size = {big_endian_number(bytes.substr(at + 5, 2)),
              big_endian_number(bytes.substr(at + 3, 2))};
    }
    has_frame |= is_jpeg_frame(code);
    has_scan |= code == kScan;
    at += length;
  }
  return cut_image();
}

}  // namespace

std::string_view image_type_of(std::string_view bytes) {
  for (const ImageSignature& signature : kImageSignatures) {
    if (bytes.substr(std::min(signature.at, bytes.size())).starts_with(signature.bytes))
      return signature.type;
  }
  return {};
}

Result<Image> check_image(std::string_view bytes) {
  const std::string_view type = image_type_of(bytes);
  if (bytes.size() > kMaxImageBytes)
    return fail(Code::kDataLoss, "it is larger than 8 MiB; scale it down");
  if (bytes.starts_with("version https://git-lfs"))
    return fail(Code::kDataLoss, "it is only a pointer of Git LFS; run 'git lfs pull'");
  if (type.empty())
    return fail(Code::kDataLoss, bytes.empty() ? "it is empty" : "it is neither PNG nor JPEG");
  if (type != "image/png" && type != "image/jpeg") {
    return fail(Code::kDataLoss,
                "its type is " + std::string(type) + "; convert it to PNG or JPEG");
  }
  MUSTER_TRY(const PixelSize size, type == "image/png" ? check_png(bytes) : check_jpeg(bytes));
  if (size.width == 0 || size.height == 0) return damaged_image("it has no pixels");
  if (size.width * size.height > kMaxImagePixels) {
    return fail(Code::kDataLoss, "it has " + std::to_string(size.width) + " x " +
                                     std::to_string(size.height) +
                                     " pixels, and the limit is 40 megapixels; scale it down");
  }
  return Image{.digest = sha256(bytes), .size = static_cast<uint32_t>(bytes.size())};
}

}  // namespace muster::eval
