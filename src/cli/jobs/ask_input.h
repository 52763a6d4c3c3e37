#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

#include "base/result.h"
#include "wire/pages/asked_items.h"

namespace muster::cli {

// A wire::AskedItemsReader that refuses a job with too many items quickly. It counts them
// ahead of the parser, which is far slower, and holds up to 256 MiB of input back meanwhile. The
// first MiB is parsed at once, so that input in a wrong format fails at once.
class AskInput {
 public:
  Status add(std::string_view piece);
  Result<wire::AskedItems> finish();

 private:
  Status count_line();
  Status parse_until_held(size_t max_bytes);

  wire::AskedItemsReader reader_;
  std::deque<std::string> held_;
  std::string line_;
  size_t input_bytes_ = 0, held_bytes_ = 0, lines_ = 0, items_ = 0;
};

}  // namespace muster::cli
