#include "eval/pictures/png_file.h"

#include <png.h>

#include <algorithm>
#include <cstring>
#include <stdexcept>
#include <utility>
#include <vector>

namespace muster::eval {
namespace {

// libpng's handler of errors must not return. Unlike longjmp(), an exception runs destructors.
struct PngFailure : std::exception {
  explicit PngFailure(Error cause) : error(std::move(cause)) {}
  Error error;
};

[[noreturn]] void throw_png_failure(png_structp /*png*/, png_const_charp message) {
  throw PngFailure(damaged_image(message));
}

void ignore_png_warning(png_structp /*png*/, png_const_charp /*message*/) {}

class PngReader {
 public:
  explicit PngReader(std::string_view file) : rest_(file) {
    png_set_read_fn(png_, this, [](png_structp png, png_bytep out, size_t size) {
      std::string_view& rest = static_cast<PngReader*>(png_get_io_ptr(png))->rest_;
      if (size > rest.size()) throw PngFailure(cut_off_image());
      std::memcpy(out, rest.data(), size);
      rest.remove_prefix(size);
    });
    png_set_crc_action(png_, PNG_CRC_ERROR_QUIT, PNG_CRC_ERROR_QUIT);
  }
  ~PngReader() { png_destroy_read_struct(&png_, &info_, nullptr); }
  PngReader(const PngReader&) = delete;
  PngReader& operator=(const PngReader&) = delete;

  PixelSize read_size() {
    png_read_info(png_, info_);
    return {png_get_image_width(png_, info_), png_get_image_height(png_, info_)};
  }

  DecodedFile read() {
    const PixelSize size = read_size();
    // Pillow, and with it vLLM, turns nearly every grey of 16 bits white.
    const bool is_deep_grey = png_get_bit_depth(png_, info_) == 16 &&
                              (png_get_color_type(png_, info_) & PNG_COLOR_MASK_COLOR) == 0;
    png_set_expand(png_);
    png_set_strip_16(png_);
    png_set_interlace_handling(png_);
    png_read_update_info(png_, info_);
    Picture picture(size, png_get_channels(png_, info_));
    std::vector<png_bytep> rows(size.height);
    for (size_t y = 0; y < size.height; ++y) rows[y] = &picture.samples[y * picture.row_bytes()];
    png_read_image(png_, rows.data());
    png_read_end(png_, nullptr);
    return {.picture = std::move(picture), .is_unusual = is_deep_grey};
  }

 private:
  std::string_view rest_;
  png_structp png_ =
      png_create_read_struct(PNG_LIBPNG_VER_STRING, nullptr, throw_png_failure, ignore_png_warning);
  png_infop info_ = png_create_info_struct(png_);
};

class PngWriter {
 public:
  PngWriter() {
    const auto append = [](png_structp png, png_bytep bytes, size_t size) {
      static_cast<std::string*>(png_get_io_ptr(png))->append(bytes, bytes + size);
    };
    png_set_write_fn(png_, &file_, append, [](png_structp /*png*/) {});
  }
  ~PngWriter() { png_destroy_write_struct(&png_, &info_); }
  PngWriter(const PngWriter&) = delete;
  PngWriter& operator=(const PngWriter&) = delete;

  std::optional<std::string> write(const Picture& picture, size_t max_bytes) {
    png_set_IHDR(png_, info_, static_cast<png_uint_32>(picture.size.width),
                 static_cast<png_uint_32>(picture.size.height), 8,
                 picture.channels == 1 ? PNG_COLOR_TYPE_GRAY : PNG_COLOR_TYPE_RGB,
                 PNG_INTERLACE_NONE, PNG_COMPRESSION_TYPE_DEFAULT, PNG_FILTER_TYPE_DEFAULT);
    // The defaults take several times as long on a photo.
    png_set_compression_level(png_, 2);
    png_set_filter(png_, PNG_FILTER_TYPE_BASE, PNG_FILTER_SUB | PNG_FILTER_UP);
    png_write_info(png_, info_);
    for (size_t y = 0; y < picture.size.height; ++y) {
      png_write_row(png_, &picture.samples[y * picture.row_bytes()]);
      if (file_.size() > max_bytes) return std::nullopt;
    }
    png_write_end(png_, nullptr);
    return file_.size() <= max_bytes ? std::optional(std::move(file_)) : std::nullopt;
  }

 private:
  std::string file_;
  png_structp png_ = png_create_write_struct(PNG_LIBPNG_VER_STRING, nullptr, throw_png_failure,
                                             ignore_png_warning);
  png_infop info_ = png_create_info_struct(png_);
};

}  // namespace

BareFile bare_png(std::string_view file) {
  constexpr size_t kSignatureBytes = 8, kFramingBytes = 12;
  constexpr std::string_view kNeeded[] = {"IHDR", "PLTE", "tRNS", "IDAT", "IEND"};
  BareFile bare{.bytes = std::string(file.substr(0, kSignatureBytes)), .exif = {}};
  for (std::string_view rest = file.substr(bare.bytes.size()); rest.size() >= kFramingBytes;) {
    const size_t length = png_get_uint_32(reinterpret_cast<png_const_bytep>(rest.data()));
    const std::string_view chunk = rest.substr(0, kFramingBytes + length), type = rest.substr(4, 4);
    if (std::ranges::count(kNeeded, type) > 0) bare.bytes += chunk;
    if (type == "eXIf" && bare.exif.empty()) bare.exif = chunk.substr(8, length);
    if (type == "IEND") break;
    rest.remove_prefix(chunk.size());
  }
  return bare;
}

Result<PixelSize> size_of_png(std::string_view bare) {
  try {
    return PngReader(bare).read_size();
  } catch (const PngFailure& failure) {
    return fail(failure.error);
  }
}

Result<DecodedFile> decode_png(std::string_view bare) {
  try {
    return PngReader(bare).read();
  } catch (const PngFailure& failure) {
    return fail(failure.error);
  }
}

std::optional<std::string> encode_png(const Picture& picture, size_t max_bytes) {
  try {
    return PngWriter().write(picture, max_bytes);
  } catch (const PngFailure&) {
    return std::nullopt;
  }
}

}  // namespace muster::eval
