#include "eval/multiple_choice.h"

namespace muster::eval {

Result<std::vector<std::string>> string_list(const Json& row, const char* key) {
  std::vector<std::string> strings;
  for (const Json& value : get_or_null(row, key)) {
    if (!value.is_string()) return fail(Code::kDataLoss, std::string(key) + " must be strings");
    strings.push_back(value.get<std::string>());
  }
  if (strings.empty())
    return fail(Code::kDataLoss, std::string(key) + " must be a list of strings");
  return strings;
}

}  // namespace muster::eval
