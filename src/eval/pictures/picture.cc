#include "eval/pictures/picture.h"

#include <libexif/exif-data.h>

#include <algorithm>
#include <memory>

#include "base/printable.h"

namespace muster::eval {

Error cut_off_image() { return {Code::kDataLoss, "it is cut off; copy or download it again"}; }

Error damaged_image(std::string_view decoder_message) {
  return {Code::kDataLoss,
          "it is damaged (" + printable(decoder_message, 200) + "); save it again"};
}

bool put_on_white(Picture& picture) {
  constexpr unsigned kFull = 255;
  if (picture.channels % 2 == 1) return false;
  const size_t colours = picture.channels - 1;
  std::vector<uint8_t>& samples = picture.samples;
  bool has_changed = false;
  size_t out = 0;
  for (size_t in = 0; in < samples.size(); in += picture.channels) {
    const unsigned alpha = samples[in + colours];
    has_changed |= alpha != kFull;
    for (size_t colour = 0; colour < colours; ++colour) {
      const unsigned blend = samples[in + colour] * alpha + kFull * (kFull - alpha);
      samples[out++] = static_cast<uint8_t>((blend + kFull / 2) / kFull);
    }
  }
  samples.resize(out);
  picture.channels = colours;
  return has_changed;
}

int orientation_in(std::string_view exif) {
  // libexif expects the header of a JPEG segment, which PNG and WebP usually omit.
  constexpr std::string_view kHeader("Exif\0\0", 6);
  if (exif.empty()) return 1;
  const std::string segment = std::string(exif.starts_with(kHeader) ? "" : kHeader).append(exif);
  const std::unique_ptr<ExifData, void (*)(ExifData*)> data(exif_data_new(), exif_data_unref);
  exif_data_unset_option(data.get(), EXIF_DATA_OPTION_FOLLOW_SPECIFICATION);
  exif_data_load_data(data.get(), reinterpret_cast<const unsigned char*>(segment.data()),
                      static_cast<unsigned>(segment.size()));
  const ExifEntry* tag = exif_content_get_entry(data->ifd[EXIF_IFD_0], EXIF_TAG_ORIENTATION);
  if (tag == nullptr || tag->components == 0) return 1;
  const ExifByteOrder order = exif_data_get_byte_order(data.get());
  const ExifLong value = tag->format == EXIF_FORMAT_SHORT  ? exif_get_short(tag->data, order)
                         : tag->format == EXIF_FORMAT_LONG ? exif_get_long(tag->data, order)
                                                           : 1;
  return value >= 1 && value <= 8 ? static_cast<int>(value) : 1;
}

Picture turned_upright(Picture picture, int orientation) {
  constexpr size_t kStripeWidth = 64;  // The source's rows of one stripe stay in the cache.
  if (orientation == 1) return picture;
  const bool is_sideways = orientation >= 5;
  const bool flips_x = orientation == 2 || orientation == 3 || orientation >= 7;
  const bool flips_y = orientation == 3 || orientation == 4 || orientation == 6 || orientation == 7;
  const auto [width, height] = picture.size;
  Picture out(is_sideways ? PixelSize{height, width} : picture.size, picture.channels);
  for (size_t left = 0; left < out.size.width; left += kStripeWidth) {
    for (size_t y = 0; y < out.size.height; ++y) {
      for (size_t x = left; x < std::min(left + kStripeWidth, out.size.width); ++x) {
        const size_t column = is_sideways ? y : x, row = is_sideways ? x : y;
        const size_t from =
            (flips_y ? height - 1 - row : row) * width + (flips_x ? width - 1 - column : column);
        const size_t to = y * out.size.width + x;
        for (size_t channel = 0; channel < out.channels; ++channel)
          out.samples[to * out.channels + channel] = picture.samples[from * out.channels + channel];
      }
    }
  }
  return out;
}

Picture halved(const Picture& picture) {
  const auto [width, height] = picture.size;
  Picture out({(width + 1) / 2, (height + 1) / 2}, picture.channels);
  auto next = out.samples.begin();
  for (size_t y = 0; y < height; y += 2) {
    for (size_t x = 0; x < width; x += 2) {
      for (size_t channel = 0; channel < out.channels; ++channel) {
        unsigned sum = 2;
        for (const size_t row : {y, std::min(y + 1, picture.size.height - 1)}) {
          for (const size_t column : {x, std::min(x + 1, picture.size.width - 1)})
            sum += picture.samples[row * picture.row_bytes() + column * out.channels + channel];
        }
        *next++ = static_cast<uint8_t>(sum / 4);
      }
    }
  }
  return out;
}

}  // namespace muster::eval
