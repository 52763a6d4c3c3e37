#include "io/database/packed_text.h"

#include <zlib.h>

#include "base/check.h"
#include "base/digest.h"

namespace muster::io {

std::string pack(const std::string& bytes) {
  uLongf size = compressBound(bytes.size());
  std::string packed(size, '\0');
  MUSTER_CHECK(compress(reinterpret_cast<Bytef*>(packed.data()), &size,
                        reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()) == Z_OK);
  packed.resize(size);
  return to_hex(packed);
}

Result<std::string> unpack(const std::string& text, size_t most) {
  const auto packed = from_hex(text);
  if (!packed) return fail(Code::kDataLoss, "the data is not hexadecimal");
  std::string bytes(most, '\0');
  uLongf size = bytes.size();
  const int outcome = uncompress(reinterpret_cast<Bytef*>(bytes.data()), &size,
                                 reinterpret_cast<const Bytef*>(packed->data()), packed->size());
  if (outcome == Z_BUF_ERROR) {
    return fail(Code::kDataLoss,
                "the data is truncated or longer than " + std::to_string(most) + " bytes");
  }
  if (outcome != Z_OK) return fail(Code::kDataLoss, "the data is corrupt");
  bytes.resize(size);
  return bytes;
}

}  // namespace muster::io
