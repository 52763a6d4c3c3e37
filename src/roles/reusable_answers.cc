#include "roles/reusable_answers.h"

#include <cstring>

#include "base/check.h"

namespace muster::roles {
namespace {

// The bytes never leave the process, so their order is the machine's.
struct ReusableHeader {
  uint32_t item, bytes, first_votes, responses;
};

ReusableHeader reusable_header(std::string_view encoded) {
  ReusableHeader header{};
  MUSTER_CHECK(encoded.size() >= sizeof header);
  std::memcpy(&header, encoded.data(), sizeof header);
  MUSTER_CHECK(encoded.size() >= sizeof header + header.bytes);
  return header;
}

}  // namespace

std::string ReusableAnswers::encode(uint32_t item, const pb::ItemResult& result) {
  const ReusableHeader header{
      item, static_cast<uint32_t>(result.ByteSizeLong()),
      static_cast<uint32_t>(result.first_votes_size() + result.open_votes_size()),
      static_cast<uint32_t>(result.responses_size())};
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
  const SharedBytes next = take_batch(1).rest_;
  const ReusableHeader header = reusable_header(next.view());
  ReusableAnswer answer{.item = header.item};
  MUSTER_CHECK(answer.result.ParseFromArray(next.view().data() + sizeof header,
                                            static_cast<int>(header.bytes)));
  return answer;
}

ReusableAnswers ReusableAnswers::take_batch(size_t bytes) {
  const std::string_view rest = rest_.view();
  size_t end = 0;
  while (end < bytes && end < rest.size()) {
    end += sizeof(ReusableHeader) + reusable_header(rest.substr(end)).bytes;
  }
  ReusableAnswers batch(rest_.part(0, end));
  rest_ = end < rest.size() ? rest_.part(end, rest.size() - end) : SharedBytes();
  return batch;
}

std::map<uint32_t, ReusableAnswers> ReusableAnswers::with_first_votes(bool only_open) const {
  std::map<uint32_t, ReusableAnswers> found;
  for (ReusableAnswers rest = *this; !rest.empty();) {
    ReusableAnswers next = rest.take_batch(1);
    const ReusableHeader header = reusable_header(next.rest_.view());
    if (header.first_votes > 0 && !(only_open && header.responses > 0))
      found[header.item] = std::move(next);
  }
  return found;
}

}  // namespace muster::roles
