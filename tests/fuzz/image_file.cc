// The preparing of image files (eval/pictures/prepared_file.h). A prepared file is a PNG or JPEG
// file within its budget, and preparing it again changes nothing.
#include "eval/images/image_file.h"

#include "base/check.h"
#include "eval/images/data_url.h"
#include "eval/images/files_for_test.h"
#include "eval/pictures/jpeg_file.h"
#include "eval/pictures/png_file.h"
#include "eval/pictures/prepared_file.h"
#include "target.h"

namespace muster::fuzz::image_file_target {

using namespace std::string_literals;

// Mutations rarely keep a checksum right, so each line of the input also becomes a valid chunk.
std::string png_of_lines(std::string_view input) {
  std::string file = "\x89PNG\r\n\x1a\n";
  while (!input.empty()) {
    const std::string_view line = input.substr(0, input.find('\n'));
    if (line.size() >= 4) file += eval::png_chunk_for_test(std::string(line));
    input.remove_prefix(std::min(input.size(), line.size() + 1));
  }
  return file;
}

void check(std::string_view file) {
  constexpr uint64_t kMaxPixels = 10'000;  // Larger images only take longer.
  if (eval::count_pixels(file).value_or(UINT64_MAX) > kMaxPixels) return;
  const auto prepared = eval::prepare_file(file, file.size());
  if (!prepared) return;
  const std::string& bytes = prepared->bytes;
  const std::string_view type = eval::image_type_of(bytes);
  MUSTER_CHECK(bytes.size() <= file.size() && (type == eval::kPngType || type == eval::kJpegType));
  MUSTER_CHECK(eval::decode_inline_image(eval::to_data_url(bytes)) == bytes);
  MUSTER_CHECK(eval::prepare_file(bytes, bytes.size()).value().bytes == bytes);
}

void run(std::string_view input) {
  check(input);
  check(png_of_lines(input));
  (void)eval::is_inline_image(input);
  if (const auto decoded = eval::decode_inline_image(input)) check(*decoded);
}

std::vector<std::string> seeds() {
  const std::string exif = "MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0"s;
  const std::string webp = "UklGRhoAAABXRUJQVlA4TA0AAAAvAAAAEAcQERGIiP4HAA==";  // One clear pixel.
  const eval::Picture picture({3, 2}, 3);
  const std::string png = eval::encode_png(picture, 1000).value();
  const std::string jpeg = eval::encode_jpeg(picture, {90, true}, 1000).value();
  const std::string pixels = png.substr(37, png.size() - 53);
  return {png,
          jpeg,
          jpeg.substr(0, 2) + "\xff\xe1\0\x22"s + "Exif\0\0"s + exif + jpeg.substr(2),
          eval::decode_inline_image(webp).value() + std::string(100, '\0'),
          eval::to_data_url(png),
          png.substr(12, 17) + "\ntRNS\0\0\0\0\0\0\n"s + pixels + "\neXIf" + exif + "\nIEND"};
}

std::vector<std::string> words() {
  return {"IHDR",     "IDAT",     "IEND",     "PLTE",     "tRNS",     "eXIf",
          "\xff\xc2", "\xff\xc9", "\xff\xda", "\xff\xd9", "\xff\xe1", "\xff\xee",
          "Adobe",    ";base64,", "VP8X",     "EXIF"};
}

const Registration kRegistration("image_file", {run, seeds, words});

}  // namespace muster::fuzz::image_file_target
