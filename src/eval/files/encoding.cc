#include "eval/files/encoding.h"

#include <iconv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <memory>

#include "base/printable.h"
#include "eval/files/messages.h"

namespace muster::eval::files {
namespace {

using namespace std::string_view_literals;

struct Signature {
  std::string_view bytes, meaning;
};

// The mark of UTF-32LE begins with that of UTF-16LE, so it comes first.
constexpr Signature kByteOrderMarks[] = {{"\xEF\xBB\xBF", "UTF-8"},
                                         {"\xFF\xFE\0\0"sv, "UTF-32LE"},
                                         {"\0\0\xFE\xFF"sv, "UTF-32BE"},
                                         {"\xFF\xFE", "UTF-16LE"},
                                         {"\xFE\xFF", "UTF-16BE"}};

constexpr Signature kBinaryFormats[] = {
    {"PK\x03\x04",
     "it is a ZIP archive, or a workbook other than .xlsx; unpack the archive, or save the sheet "
     "as "
     "'CSV UTF-8' or .xlsx"},
    {"\xD0\xCF\x11\xE0",
     "it is an old Excel workbook (.xls) or has a password; save the sheet as 'CSV UTF-8', or as "
     ".xlsx without a password"},
    {"PAR1\x15", "it is a Parquet file inside gzip; unpack it with gunzip"},
    {"\x1F\x8B", "it is compressed; unpack it with gunzip"},
    {"BZh91AY&SY", "it is compressed; unpack it with bunzip2"},
    {"\x28\xB5\x2F\xFD", "it is compressed; unpack it with unzstd"},
    {"\xFD\x37zXZ", "it is compressed; unpack it with unxz"},
    {"version https://git-lfs", "it is a Git LFS pointer; download the data with 'git lfs pull'"}};

constexpr const char* kEncodingAdvice =
    "; save the file as UTF-8, or name its encoding with --encoding, such as --encoding "
    "windows-1252";

std::string with_unix_line_ends(std::string text) {
  size_t kept = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\r' && text[i + 1] == '\n') continue;
    text[kept++] = text[i] == '\r' ? '\n' : text[i];
  }
  text.resize(kept);
  return text;
}

std::vector<bool> carriage_returns_in(const std::string& text) {
  std::vector<bool> by_line;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\r' && text[i] != '\n') continue;
    by_line.push_back(text[i] == '\r');
    if (text[i] == '\r' && text[i + 1] == '\n') ++i;
  }
  return by_line;
}

std::string position_after(std::string decoded) {
  const std::string text = with_unix_line_ends(std::move(decoded));
  return text_position(text, text.size());
}

Result<std::string> convert_to_utf8(std::string_view bytes, const std::string& encoding) {
  // iconv takes a slash as the start of options such as //IGNORE.
  iconv_t opened = iconv_open("UTF-8", encoding.substr(0, encoding.find('/')).c_str());
  if (reinterpret_cast<intptr_t>(opened) == -1) {
    return bad_file("the encoding " + quote(encoding) + " is unknown; 'iconv -l' lists the names");
  }
  const std::unique_ptr<void, int (*)(iconv_t)> converter(opened, iconv_close);
  std::string text;
  std::array<char, 16384> buffer{};
  char* input = const_cast<char*>(bytes.data());
  size_t input_left = bytes.size();
  // A last call without input flushes a character that the converter may hold back.
  for (bool is_flushed = false; !is_flushed;) {
    is_flushed = input_left == 0;
    char* output = buffer.data();
    size_t room = buffer.size();
    const size_t result = iconv(opened, is_flushed ? nullptr : &input, &input_left, &output, &room);
    const bool is_invalid = result == SIZE_MAX && errno != E2BIG;
    text.append(buffer.data(), output);
    if (is_invalid) {
      return bad_file(position_after(std::move(text))
                          .append(": invalid ")
                          .append(printable(encoding))
                          .append(kEncodingAdvice));
    }
  }
  return text;
}

// A file begins with column names, which are mostly ASCII: one byte of each pair is zero.
std::string unmarked_utf16(std::string_view bytes) {
  const std::string_view start = bytes.substr(0, 512);
  std::array<size_t, 2> zeros{};
  for (size_t i = 0; i < start.size(); ++i) zeros[i % 2] += start[i] == '\0' ? 1 : 0;
  constexpr size_t kMinZeros = 4;
  if (zeros[1] >= kMinZeros && zeros[1] > 4 * zeros[0]) return "UTF-16LE";
  if (zeros[0] >= kMinZeros && zeros[0] > 4 * zeros[1]) return "UTF-16BE";
  return "";
}

// Whether bytes that are not UTF-8 can be taken for Western text. Damaged UTF-8 has valid
// sequences elsewhere, and other scripts have long runs of bytes above 127.
bool looks_like_windows_1252(std::string_view bytes) {
  constexpr size_t kMaxRun = 4;
  size_t run = 0;
  for (size_t i = 0; i < bytes.size(); ++i) {
    const auto byte = static_cast<unsigned char>(bytes[i]);
    run = byte < 0x80 ? 0 : run + 1;
    if (run > kMaxRun) return false;
    // 0xDF is the German sharp s, which happens to be valid UTF-8 before a closing quotation mark.
    if (byte < 0xC2 || byte == 0xDF) continue;
    const size_t size = byte < 0xE0 ? 2 : byte < 0xF0 ? 3 : 4;
    if (is_utf8(bytes.substr(i, size))) return false;
  }
  return true;
}

Result<DecodedText> decode_characters(std::string_view bytes, std::string encoding) {
  for (const Signature& mark : kByteOrderMarks) {
    if (!bytes.starts_with(mark.bytes)) continue;
    bytes.remove_prefix(mark.bytes.size());
    encoding = mark.meaning;
    break;
  }
  if (encoding.empty()) encoding = unmarked_utf16(bytes);
  if (encoding.empty() && is_utf8(bytes)) return DecodedText{std::string(bytes)};
  const bool is_assumed = encoding.empty() && looks_like_windows_1252(bytes);
  if (encoding.empty()) encoding = is_assumed ? "Windows-1252" : "UTF-8";
  MUSTER_TRY(std::string text, convert_to_utf8(bytes, encoding));
  // glibc passes code points above U+10FFFF through.
  if (!is_utf8(text)) return bad_file(std::string("invalid Unicode") + kEncodingAdvice);
  return DecodedText{std::move(text), is_assumed};
}

}  // namespace

Result<DecodedText> decode_text(std::string_view bytes, const std::string& encoding) {
  for (const Signature& format : kBinaryFormats) {
    if (bytes.starts_with(format.bytes)) return bad_file(std::string(format.meaning));
  }
  MUSTER_TRY(DecodedText decoded, decode_characters(bytes, encoding));
  decoded.had_carriage_return = carriage_returns_in(decoded.text);
  decoded.text = with_unix_line_ends(std::move(decoded.text));
  if (decoded.text.ends_with('\x1A')) decoded.text.pop_back();  // DOS's end-of-file mark.
  if (const size_t zero = decoded.text.find('\0'); zero != std::string::npos) {
    return bad_file(text_position(decoded.text, zero) +
                    ": a zero byte; the file must be CSV, TSV, JSON Lines or Parquet");
  }
  return decoded;
}

}  // namespace muster::eval::files
