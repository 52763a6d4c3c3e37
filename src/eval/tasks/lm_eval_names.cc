#include "eval/tasks/lm_eval_names.h"

#include <algorithm>

#include "base/lower_case.h"

namespace muster::eval {

std::string loose_spelling(std::string_view text) {
  std::string loose = lower(text);
  std::erase_if(loose, [](char c) { return c == '-' || c == '_' || c == '*' || c == ' '; });
  return loose;
}

std::vector<LmEvalName> search_lm_eval_names(std::string_view word) {
  // Each line is "KIND NAME".
  static constexpr char kLines[] =
#include <lm_eval_names.inc>
      ;
  const std::string wanted = loose_spelling(word);
  std::vector<LmEvalName> found;
  for (std::string_view rest(kLines, sizeof kLines - 1); !rest.empty();) {
    const size_t space = rest.find(' '), end = rest.find('\n');
    const std::string_view name = rest.substr(space + 1, end - space - 1);
    if (loose_spelling(name).find(wanted) != std::string::npos)
      found.push_back({name, rest.substr(0, space)});
    rest.remove_prefix(end + 1);
  }
  std::ranges::stable_sort(found, {}, [](const LmEvalName& one) { return one.name.size(); });
  return found;
}

}  // namespace muster::eval
