#include "eval/pictures/jpeg_file.h"

// libjpeg's headers need these first, in this order.
// clang-format off
#include <cstdio>
#include <jpeglib.h>
#include <jerror.h>
// clang-format on

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

namespace muster::eval {
namespace {

using namespace std::string_view_literals;

// libjpeg's handler of errors must not return. Unlike longjmp(), an exception runs destructors.
struct JpegFailure : std::exception {
  explicit JpegFailure(Error cause) : error(std::move(cause)) {}
  Error error;
};

[[noreturn]] void throw_jpeg_failure(j_common_ptr jpeg) {
  if (jpeg->err->msg_code == JWRN_JPEG_EOF) throw JpegFailure(cut_off_image());
  std::array<char, JMSG_LENGTH_MAX> message{};
  jpeg->err->format_message(jpeg, message.data());
  throw JpegFailure(damaged_image(message.data()));
}

// After these warnings the decoder invents pixels, and each decoder invents others. The remaining
// ones are about flaws that many cameras' files have.
void fail_on_lost_pixels(j_common_ptr jpeg, int /*level*/) {
  constexpr int kLosses[] = {JWRN_JPEG_EOF, JWRN_HIT_MARKER, JWRN_HUFF_BAD_CODE, JWRN_MUST_RESYNC};
  if (std::ranges::count(kLosses, jpeg->err->msg_code) > 0) throw_jpeg_failure(jpeg);
}

jpeg_error_mgr* throwing_errors(jpeg_error_mgr& errors) {
  jpeg_std_error(&errors);
  errors.error_exit = throw_jpeg_failure;
  errors.emit_message = fail_on_lost_pixels;
  return &errors;
}

// Each scan is a pass over all pixels, and takes only a few bytes. Encoders write about ten.
void limit_jpeg_scans(j_common_ptr jpeg) {
  constexpr int kMaxScans = 64;
  if (reinterpret_cast<j_decompress_ptr>(jpeg)->input_scan_number > kMaxScans)
    throw JpegFailure(damaged_image("it has more than 64 scans"));
}

// Adobe's files store the inks inverted, and all decoders assume that.
void convert_inks_to_rgb(Picture& picture) {
  std::vector<uint8_t>& samples = picture.samples;
  size_t out = 0;
  for (size_t in = 0; in < samples.size(); in += 4) {
    for (size_t ink = 0; ink < 3; ++ink)
      samples[out++] = static_cast<uint8_t>((samples[in + ink] * samples[in + 3] + 127) / 255);
  }
  samples.resize(out);
  picture.channels = 3;
}

class JpegReader {
 public:
  JpegReader() {
    jpeg_.err = throwing_errors(errors_);
    jpeg_create_decompress(&jpeg_);
    progress_.progress_monitor = limit_jpeg_scans;
    jpeg_.progress = &progress_;
  }
  ~JpegReader() { jpeg_destroy_decompress(&jpeg_); }
  JpegReader(const JpegReader&) = delete;
  JpegReader& operator=(const JpegReader&) = delete;

  PixelSize read_size(std::string_view file) {
    jpeg_mem_src(&jpeg_, reinterpret_cast<const unsigned char*>(file.data()), file.size());
    jpeg_read_header(&jpeg_, TRUE);
    return {jpeg_.image_width, jpeg_.image_height};
  }

  DecodedFile read(std::string_view file, bool needs_pixels) {
    read_size(file);
    // llama-server and Ollama read no arithmetic coding.
    DecodedFile decoded{.picture = {},
                        .is_unusual = jpeg_.arith_code != 0,
                        .has_coarse_colour = jpeg_.max_h_samp_factor * jpeg_.max_v_samp_factor > 1};
    if (!needs_pixels && !decoded.is_unusual) jpeg_.scale_denom = DCTSIZE;
    jpeg_start_decompress(&jpeg_);
    const bool has_inks = jpeg_.out_color_space == JCS_CMYK;
    if (!has_inks && jpeg_.output_components != 1 && jpeg_.output_components != 3)
      throw JpegFailure(damaged_image("its colour space is unknown"));
    Picture& picture = decoded.picture = Picture({jpeg_.output_width, jpeg_.output_height},
                                                 static_cast<size_t>(jpeg_.output_components));
    while (jpeg_.output_scanline < jpeg_.output_height) {
      JSAMPROW row = &picture.samples[jpeg_.output_scanline * picture.row_bytes()];
      jpeg_read_scanlines(&jpeg_, &row, 1);
    }
    jpeg_finish_decompress(&jpeg_);
    if (has_inks) convert_inks_to_rgb(picture);
    return decoded;
  }

 private:
  jpeg_error_mgr errors_{};
  jpeg_progress_mgr progress_{};
  jpeg_decompress_struct jpeg_{};
};

class JpegWriter {
 public:
  JpegWriter() {
    jpeg_.err = throwing_errors(errors_);
    jpeg_create_compress(&jpeg_);
  }
  ~JpegWriter() { jpeg_destroy_compress(&jpeg_); }
  JpegWriter(const JpegWriter&) = delete;
  JpegWriter& operator=(const JpegWriter&) = delete;

  std::string write(const Picture& picture, JpegSettings settings, size_t max_bytes) {
    // libjpeg calls a buffer full when its last byte is written.
    std::string file(max_bytes + 1, '\0');
    output_ = {.next_output_byte = reinterpret_cast<JOCTET*>(file.data()),
               .free_in_buffer = file.size(),
               .init_destination = [](j_compress_ptr /*jpeg*/) {},
               .empty_output_buffer = [](j_compress_ptr /*jpeg*/) -> boolean {
                 throw JpegFailure({Code::kUnsupported, "the file is too large"});
               },
               .term_destination = [](j_compress_ptr /*jpeg*/) {}};
    jpeg_.dest = &output_;
    jpeg_.image_width = static_cast<JDIMENSION>(picture.size.width);
    jpeg_.image_height = static_cast<JDIMENSION>(picture.size.height);
    jpeg_.input_components = static_cast<int>(picture.channels);
    jpeg_.in_color_space = picture.channels == 1 ? JCS_GRAYSCALE : JCS_RGB;
    jpeg_set_defaults(&jpeg_);
    jpeg_set_quality(&jpeg_, settings.quality, TRUE);
    if (!settings.has_coarse_colour)
      jpeg_.comp_info[0].h_samp_factor = jpeg_.comp_info[0].v_samp_factor = 1;
    jpeg_start_compress(&jpeg_, TRUE);
    while (jpeg_.next_scanline < jpeg_.image_height) {
      auto* row = const_cast<JSAMPROW>(&picture.samples[jpeg_.next_scanline * picture.row_bytes()]);
      jpeg_write_scanlines(&jpeg_, &row, 1);
    }
    jpeg_finish_compress(&jpeg_);
    return file.substr(0, file.size() - output_.free_in_buffer);
  }

 private:
  jpeg_error_mgr errors_{};
  jpeg_destination_mgr output_{};
  jpeg_compress_struct jpeg_{};
};

// The position of the next marker with a meaning, or the size. Inside a scan, FF is also followed
// by 00, by a restart marker or by more padding.
size_t find_jpeg_marker(std::string_view file, size_t from) {
  for (size_t at = file.find('\xff', from); at < file.size() - 1; at = file.find('\xff', at + 1)) {
    const auto code = static_cast<unsigned char>(file[at + 1]);
    if (code > 0x01 && code != 0xff && (code < 0xd0 || code > 0xd8)) return at;
  }
  return file.size();
}

}  // namespace

BareFile bare_jpeg(std::string_view file) {
  constexpr unsigned char kFirstOfPicture = 0xc0, kEnd = 0xd9, kScan = 0xda;
  constexpr size_t kAdobeBytes = 12, kPlainJfifBytes = 14;
  BareFile bare{.bytes = std::string(file.substr(0, 2)), .exif = {}};
  const auto byte_at = [&](size_t at) -> size_t {
    return at < file.size() ? static_cast<unsigned char>(file[at]) : 0;
  };
  for (size_t at = find_jpeg_marker(file, 2); at < file.size();) {
    const size_t code = byte_at(at + 1);
    const size_t length = code == kEnd ? 0 : byte_at(at + 2) << 8 | byte_at(at + 3);
    const std::string_view segment = file.substr(at, 2 + length);
    const std::string_view data = segment.substr(std::min<size_t>(4, segment.size()));
    const size_t next = find_jpeg_marker(file, at + segment.size());
    // The two segments of applications tell the colour space. A longer JFIF has a thumbnail.
    if (code >= kFirstOfPicture && code < JPEG_APP0) {
      bare.bytes += code == kScan ? file.substr(at, next - at) : segment;
    } else if (code == JPEG_APP0 && data.starts_with("JFIF\0"sv) &&
               data.size() == kPlainJfifBytes) {
      bare.bytes += segment;
    } else if (code == JPEG_APP0 + 14 && data.starts_with("Adobe") && data.size() >= kAdobeBytes) {
      bare.bytes.append("\xff\xee\0\x0e"sv).append(data.substr(0, kAdobeBytes));
    } else if (code == JPEG_APP0 + 1 && data.starts_with("Exif\0\0"sv) && bare.exif.empty()) {
      bare.exif = data;
    }
    at = code == kEnd ? file.size() : next;
  }
  return bare;
}

Result<PixelSize> size_of_jpeg(std::string_view bare) {
  try {
    return JpegReader().read_size(bare);
  } catch (const JpegFailure& failure) {
    return fail(failure.error);
  }
}

Result<DecodedFile> decode_jpeg(std::string_view bare, bool needs_pixels) {
  try {
    return JpegReader().read(bare, needs_pixels);
  } catch (const JpegFailure& failure) {
    return fail(failure.error);
  }
}

std::optional<std::string> encode_jpeg(const Picture& picture, JpegSettings settings,
                                       size_t max_bytes) {
  try {
    return JpegWriter().write(picture, settings, max_bytes);
  } catch (const JpegFailure&) {
    return std::nullopt;
  }
}

}  // namespace muster::eval
