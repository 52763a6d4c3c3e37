#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace muster::eval {

constexpr size_t kMaxPythonPatternBytes = 1024;

// A regular expression with the syntax and meaning of Python's `re`, run by Oniguruma. Patterns
// come from users, so backtracking is limited. Copies share one compiled form, and any thread may
// use it.
class PythonPattern {
 public:
  // kDataLoss, with the reason, if the pattern is invalid or too long. Each thread remembers the
  // patterns that it compiled last, so a repeated call is cheap.
  static Result<PythonPattern> compile(const std::string& pattern);

  // Views into the text. A group that did not take part is empty.
  struct Match {
    std::string_view whole;
    std::vector<std::string_view> groups;
  };
  // The matches of re.finditer(). kUnsupported if the text is not UTF-8 or if it needs more than
  // about 2,000,000 backtracking steps.
  [[nodiscard]] Result<std::vector<Match>> find_all(std::string_view text) const;

  // re.sub(pattern, "", text). It fails like find_all().
  [[nodiscard]] Result<std::string> erase_all(std::string_view text) const;

 private:
  struct Compiled;
  PythonPattern() = default;
  std::shared_ptr<const Compiled> compiled_;
};

}  // namespace muster::eval
