#include "cli/jobs/ask_input.h"

#include "wire/job_limits.h"

namespace muster::cli {

Status AskInput::add(std::string_view piece) {
  constexpr size_t kParsedAtOnceBytes = 1u << 20, kMaxHeldBytes = 256U << 20;
  const bool is_start = input_bytes_ < kParsedAtOnceBytes;
  input_bytes_ += piece.size();
  held_bytes_ += held_.emplace_back(piece).size();
  for (size_t end = piece.find('\n'); end != piece.npos; end = piece.find('\n')) {
    line_ += piece.substr(0, end);
    piece.remove_prefix(end + 1);
    MUSTER_TRY_STATUS(count_line());
  }
  line_ += piece;
  const bool is_too_long = line_.size() > wire::AskedItemsReader::kMaxLineBytes;
  return parse_until_held(is_start || is_too_long ? 0 : kMaxHeldBytes);
}

Result<wire::AskedItems> AskInput::finish() {
  MUSTER_TRY_STATUS(count_line());
  MUSTER_TRY_STATUS(parse_until_held(0));
  return reader_.finish();
}

Status AskInput::count_line() {
  ++lines_;
  items_ += line_.find('{') != std::string::npos ? 1 : 0;
  line_.clear();
  if (items_ <= wire::kMaxJobItems) return {};
  return fail(Code::kDataLoss, "line " + std::to_string(lines_) + ": up to here, the job has " +
                                   std::to_string(items_) + " items; the limit is " +
                                   std::to_string(wire::kMaxJobItems) +
                                   "; split it into several jobs");
}

Status AskInput::parse_until_held(size_t max_bytes) {
  for (; held_bytes_ > max_bytes; held_.pop_front()) {
    MUSTER_TRY_STATUS(reader_.add(held_.front()));
    held_bytes_ -= held_.front().size();
  }
  return {};
}

}  // namespace muster::cli
