#include "eval/files/gzip.h"

#include <zlib.h>

#include <array>
#include <memory>

#include "base/check.h"
#include "eval/files/messages.h"

namespace muster::eval::files {

bool is_gzip(std::string_view bytes) { return bytes.starts_with("\x1F\x8B"); }

Result<std::string> gunzip(std::string_view packed, size_t max_bytes) {
  constexpr int kGzipWindowBits = 16 + MAX_WBITS;
  z_stream stream{};
  MUSTER_CHECK(inflateInit2(&stream, kGzipWindowBits) == Z_OK);
  const std::unique_ptr<z_stream, int (*)(z_stream*)> owner(&stream, inflateEnd);
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
  stream.avail_in = static_cast<uInt>(packed.size());
  std::string bytes;
  std::array<char, 65536> buffer{};
  while (true) {
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = static_cast<uInt>(buffer.size());
    const int outcome = inflate(&stream, Z_NO_FLUSH);
    if (outcome != Z_OK && outcome != Z_STREAM_END) {
      return bad_file("the gzip data is damaged or incomplete; copy or download the file again");
    }
    const size_t count = buffer.size() - stream.avail_out;
    if (count > max_bytes - bytes.size()) {
      return bad_file("unpacked, it has more than the " + std::to_string(max_bytes) +
                      " bytes that are allowed; split the file");
    }
    bytes.append(buffer.data(), count);
    if (outcome == Z_OK) continue;
    // gzip also ignores zero bytes after the last member.
    const std::string_view rest = packed.substr(packed.size() - stream.avail_in);
    if (rest.find_first_not_of('\0') == std::string_view::npos) return bytes;
    inflateReset(&stream);
  }
}

}  // namespace muster::eval::files
