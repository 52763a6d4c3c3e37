#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace muster::eval::files {

struct DecodedText {
  std::string text;  // UTF-8 with \n line ends, and without a byte-order mark or a zero byte.
  bool assumed_windows_1252 = false;
  std::vector<bool> had_carriage_return;  // For each line end.
};

// Decodes a text file. A byte-order mark decides the encoding, and then `encoding`, which is a name
// that iconv knows. Without either, the file may be UTF-8, UTF-16 or Windows-1252.
//
// kDataLoss: the bytes are invalid in their encoding (with line and column), look like another
// encoding, or are a workbook or an archive (with advice).
Result<DecodedText> decode_text(std::string_view bytes, const std::string& encoding);

}  // namespace muster::eval::files
