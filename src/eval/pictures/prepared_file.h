#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

// Turns a user's image file into one that all models decode alike (docs/reference/images.md).
// Errors are kDataLoss. Their messages begin with "it" and name no file.
namespace muster::eval {

// Checks the file's format, its header and the limits on one image. It decodes no pixel.
Result<uint64_t> count_pixels(std::string_view file);

struct PreparedFile {
  enum class Change : uint8_t {
    kOnlyMetadata,  // It is without_metadata() of the file, which may be the file itself.
    kEncoded,       // A PNG file with the same pixels, or a turned JPEG file of high quality.
    kReduced,       // That would have been too large, so it has lost quality.
  };
  std::string bytes;
  Change change;
};

// An upright and opaque PNG or JPEG file without metadata. It has at most `max_bytes`, which is at
// least the file's size. Decoding takes up to 16 bytes of memory per pixel.
Result<PreparedFile> prepare_file(std::string_view file, size_t max_bytes);

// Fails if the text has an image with EXIF data in base64. A text is sent as it is, so that would
// leave with it. Other images may be a text's own subject, as in a page of HTML.
Status check_has_no_photo(std::string_view text);

// For a PNG or JPEG file.
std::string without_metadata(std::string_view file);

// A JPEG file of at most 640 pixels on a side, for a report. `file` has been prepared. Errors are
// those of prepare_file().
Result<std::string> thumbnail_of(std::string_view file);

}  // namespace muster::eval
