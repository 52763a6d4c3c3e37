#include "message_changes.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "one_of.h"

namespace muster::fuzz {
namespace {

constexpr size_t kMostBefore = 5;  // Bytes by which a target chooses what it does.
constexpr size_t kMostRepeatedBytes = 4096;
constexpr uint64_t kVarint = 0, kFixed64 = 1, kLength = 2, kFixed32 = 5;  // A tag's last 3 bits.

struct Field {
  uint64_t tag;
  std::string_view value, whole;  // The value is without its length.
};

std::optional<uint64_t> take_varint(std::string_view& bytes) {
  uint64_t value = 0;
  for (int shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(bytes[0]);
    bytes.remove_prefix(1);
    value |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return value;
  }
  return {};
}

std::string varint(uint64_t value) {
  std::string bytes;
  for (; value >= 0x80; value >>= 7) bytes += static_cast<char>(value | 0x80);
  return bytes + static_cast<char>(value);
}

std::optional<uint64_t> take_size(uint64_t type, std::string_view& bytes) {
  if (type == kLength) return take_varint(bytes);
  if (type == kFixed64 || type == kFixed32) return type == kFixed64 ? 8 : 4;
  std::string_view after = bytes;
  if (type != kVarint || !take_varint(after)) return {};
  return bytes.size() - after.size();
}

// None, unless all of the bytes are fields.
std::vector<Field> fields_of(std::string_view bytes) {
  std::vector<Field> fields;
  while (!bytes.empty()) {
    const std::string_view from = bytes;
    const uint64_t tag = take_varint(bytes).value_or(0);
    const auto size = take_size(tag & 7, bytes);
    if (tag < 8 || !size || *size > bytes.size()) return {};
    fields.push_back(
        {tag, bytes.substr(0, *size), from.substr(0, from.size() - bytes.size() + *size)});
    bytes.remove_prefix(*size);
  }
  return fields;
}

std::string written(uint64_t tag, std::string_view value) {
  return (varint(tag) + ((tag & 7) == kLength ? varint(value.size()) : "")).append(value);
}

// At or beside a power of two below 2^bits, or a hundred: where bounds lie.
uint64_t edge(uint64_t bits, Rng& rng) {
  const uint64_t round =
      rng.below(4) == 0 ? 100 * (1 + rng.below(10)) : uint64_t{1} << rng.below(bits);
  return round + rng.below(3) - 1;
}

std::string other_value(const Field& field, Rng& rng) {
  if ((field.tag & 7) == kVarint) return varint(edge(64, rng));
  if ((field.tag & 7) != kLength) return std::string(field.value.size(), '\xff');  // Not a number.
  const std::string text(edge(12, rng), 'w');  // Which begins no field.
  return rng.below(2) == 0 ? text : text + "\xf0\x9f\x98\x80";
}

std::string changed(const std::vector<Field>& fields, Rng& rng);

std::string changed(const Field& field, Rng& rng) {
  if ((field.tag & 7) == kLength && rng.below(4) != 0) {
    const std::vector<Field> inner = fields_of(field.value);
    if (!inner.empty()) return written(field.tag, changed(inner, rng));
  }
  std::string bytes;
  switch (rng.below(4)) {
    case 0:
      return bytes;
    case 1:
      for (uint64_t times = edge(9, rng); times > 0 && bytes.size() < kMostRepeatedBytes; --times) {
        bytes += field.whole;
      }
      return bytes;
    case 2:
      return written((1 + rng.below(24)) << 3 | (field.tag & 7), field.value).append(field.whole);
    default:
      return written(field.tag, other_value(field, rng));
  }
}

std::string changed(const std::vector<Field>& fields, Rng& rng) {
  const Field& chosen = one_of(fields, rng);
  std::string bytes;
  for (const Field& field : fields) {
    &field == &chosen ? bytes.append(changed(field, rng)) : bytes.append(field.whole);
  }
  return bytes;
}

}  // namespace

bool change_message(std::string& input, Rng& rng) {
  for (size_t before = 0; before <= std::min(kMostBefore, input.size()); ++before) {
    const std::vector<Field> fields = fields_of(std::string_view(input).substr(before));
    if (fields.empty()) continue;
    input = input.substr(0, before) + changed(fields, rng);
    return true;
  }
  return false;
}

}  // namespace muster::fuzz
