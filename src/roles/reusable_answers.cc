#include "roles/reusable_answers.h"

#include <cstring>

#include "base/check.h"

namespace muster::roles {
namespace {

// The bytes never leave the process, so their order is the machine's.
struct ReusableHeader {
  uint32_t item, bytes;
};

}  // namespace

std::string ReusableAnswers::encode(uint32_t item, const pb::ItemResult& result) {
  const ReusableHeader header{item, static_cast<uint32_t>(result.ByteSizeLong())};
  std::string encoded(reinterpret_cast<const char*>(&header), sizeof header);
  result.AppendToString(&encoded);
  return encoded;
}

ReusableAnswers::ReusableAnswers(const std::vector<ReusableAnswer>& answers) {
  std::string encoded;
  for (const auto& [item, result] : answers) encoded += encode(item, result);
  rest_ = SharedBytes(std::move(encoded));
}

std::optional<ReusableAnswer> ReusableAnswers::take() {
  if (empty()) return std::nullopt;
  const std::string_view rest = rest_.view();
  ReusableHeader header{};
  MUSTER_CHECK(rest.size() >= sizeof header);
  std::memcpy(&header, rest.data(), sizeof header);
  const size_t end = sizeof header + header.bytes;
  ReusableAnswer answer{.item = header.item};
  MUSTER_CHECK(end <= rest.size() && answer.result.ParseFromArray(rest.data() + sizeof header,
                                                                  static_cast<int>(header.bytes)));
  rest_ = end < rest.size() ? rest_.part(end, rest.size() - end) : SharedBytes();
  return answer;
}

}  // namespace muster::roles
