#pragma once

#include <string>
#include <vector>

#include "base/rng.h"

namespace muster::fuzz {

// Changes of JSON that leave it JSON: a value for another one, a member less, one twice, one of a
// seed. Few changes of bytes do, so what reads the fields sees few of those. It works on the text,
// wherever in an input that is, and so can say what no tree can: a key twice, 1e999.
class JsonChanges {
 public:
  // Values and keys are borrowed from the seeds, and from the words that have a string in quotes.
  JsonChanges(const std::vector<std::string>& seeds, const std::vector<std::string>& words);

  // One change. False, and none: the input has no list or object with anything in it.
  bool change(std::string& input, Rng& rng) const;

 private:
  [[nodiscard]] std::string any_value(Rng& rng) const;
  [[nodiscard]] std::string any_member(Rng& rng) const;

  std::vector<std::string> keys_, values_, members_;  // As texts, each once; none is empty.
};

}  // namespace muster::fuzz
