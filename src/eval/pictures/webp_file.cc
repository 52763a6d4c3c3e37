#include "eval/pictures/webp_file.h"

#include <webp/demux.h>

#include <algorithm>
#include <memory>
#include <utility>

namespace muster::eval {
namespace {

using WebpChunks = std::unique_ptr<WebPDemuxer, void (*)(WebPDemuxer*)>;

WebPData as_webp_data(std::string_view file) {
  return {reinterpret_cast<const uint8_t*>(file.data()), file.size()};
}

// The result points into the file.
Result<WebpChunks> find_webp_chunks(std::string_view file) {
  const WebPData data = as_webp_data(file);
  WebPDemuxState state = WEBP_DEMUX_PARSE_ERROR;
  WebpChunks chunks(WebPDemuxPartial(&data, &state), WebPDemuxDelete);
  if (state == WEBP_DEMUX_PARSE_ERROR) return fail(damaged_image("its header is invalid"));
  if (state != WEBP_DEMUX_DONE || chunks == nullptr) return fail(cut_off_image());
  return chunks;
}

}  // namespace

Result<PixelSize> size_of_webp(std::string_view file) {
  MUSTER_TRY(const WebpChunks chunks, find_webp_chunks(file));
  return PixelSize{WebPDemuxGetI(chunks.get(), WEBP_FF_CANVAS_WIDTH),
                   WebPDemuxGetI(chunks.get(), WEBP_FF_CANVAS_HEIGHT)};
}

std::string exif_of_webp(std::string_view file) {
  const auto chunks = find_webp_chunks(file);
  WebPChunkIterator found{};
  if (!chunks || WebPDemuxGetChunk(chunks->get(), "EXIF", 1, &found) == 0) return "";
  std::string exif(found.chunk.bytes, found.chunk.bytes + found.chunk.size);
  WebPDemuxReleaseChunkIterator(&found);
  return exif;
}

// The decoder of animations also reads still images.
Result<DecodedFile> decode_webp(std::string_view file) {
  MUSTER_TRY(const PixelSize size, size_of_webp(file));
  const WebPData data = as_webp_data(file);
  const std::unique_ptr<WebPAnimDecoder, void (*)(WebPAnimDecoder*)> decoder(
      WebPAnimDecoderNew(&data, nullptr), WebPAnimDecoderDelete);
  uint8_t* rgba = nullptr;
  int ends_at_ms = 0;
  if (decoder == nullptr || WebPAnimDecoderGetNext(decoder.get(), &rgba, &ends_at_ms) == 0)
    return fail(damaged_image("its pixels cannot be decoded"));
  Picture picture(size, 4);
  std::copy_n(rgba, picture.samples.size(), picture.samples.begin());
  return DecodedFile{.picture = std::move(picture),
                     .is_unusual = true};  // llama-server reads none.
}

}  // namespace muster::eval
