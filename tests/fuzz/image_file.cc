// The checks of PNG and JPEG files (eval/images/image_check.h). An accepted file has one of those
// two types and survives base64, and no file passes as a beginning of itself that lacks its end.
#include "base/check.h"
#include "eval/images/data_url.h"
#include "eval/images/files_for_test.h"
#include "eval/images/image_check.h"
#include "target.h"

namespace muster::fuzz::image_file_target {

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
  const auto image = eval::check_image(file);
  if (!image) return;
  const std::string_view type = eval::image_type_of(file);
  MUSTER_CHECK(image->size == file.size() && (type == "image/png" || type == "image/jpeg"));
  MUSTER_CHECK(eval::decode_inline_image(eval::to_data_url(file)) == file);
  const size_t end = file.find(type == "image/png" ? "IEND" : "\xff\xd9");
  MUSTER_CHECK(end != std::string_view::npos && !eval::check_image(file.substr(0, end + 1)));
}

void run(std::string_view input) {
  check(input);
  check(png_of_lines(input));
  (void)eval::is_inline_image(input);
  if (const auto decoded = eval::decode_inline_image(input)) check(*decoded);
}

std::vector<std::string> seeds() {
  const std::string png = eval::png_for_test(3, 2);
  return {png, eval::jpeg_for_test(3, 2), eval::to_data_url(png), eval::to_base64(png),
          png.substr(12, 17) + "\nIDATpixels\nIEND"};
}

std::vector<std::string> words() {
  return {"IHDR", "IDAT", "IEND", "\xff\xc2", "\xff\xda", "\xff\xd9", "\xff\xe1", ";base64,", "="};
}

const Registration kRegistration("image_file", {run, seeds, words});

}  // namespace muster::fuzz::image_file_target
