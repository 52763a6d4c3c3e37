#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

// The pixels of an image, and what the readers of the three formats have in common.
namespace muster::eval {

struct PixelSize {
  size_t width = 0, height = 0;

  [[nodiscard]] uint64_t pixels() const { return uint64_t{width} * height; }
};

// Rows from the top, without padding. A pixel has a byte for each channel: grey, grey and alpha,
// RGB, or RGBA.
struct Picture {
  PixelSize size;
  size_t channels = 0;
  std::vector<uint8_t> samples;

  Picture() = default;
  Picture(PixelSize pixel_size, size_t channel_count)
      : size(pixel_size), channels(channel_count), samples(size.pixels() * channels) {}

  [[nodiscard]] size_t row_bytes() const { return size.width * channels; }
};

// A file with only the parts that a decoder needs, and the EXIF data that it had.
struct BareFile {
  std::string bytes;
  std::string exif;  // May be empty.
};

struct DecodedFile {
  Picture picture;  // Not turned yet. It may have an alpha channel.
  // The servers' decoders disagree on this kind of file, or some cannot read it.
  bool is_unusual = false;
  bool has_coarse_colour = false;  // It has fewer samples of colour than of brightness.
};

// The errors of all readers. Their messages begin with "it" and name no file.
Error cut_off_image();
Error damaged_image(std::string_view decoder_message);

// Blends the picture with white and removes its alpha channel. False if it was opaque.
bool put_on_white(Picture& picture);

// The tag Orientation, from 1 (upright) to 8. It is 1 if the data has no valid one.
int orientation_in(std::string_view exif);
Picture turned_upright(Picture picture, int orientation);

// Half as wide and high, rounded up.
Picture halved(const Picture& picture);

}  // namespace muster::eval
