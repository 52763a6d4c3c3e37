#include "eval/files/prompt.h"

#include "eval/files/messages.h"
#include "eval/text.h"

namespace muster::eval::files {

Result<std::vector<PromptPart>> parse_prompt(std::string_view prompt) {
  std::vector<PromptPart> parts(1);
  while (!prompt.empty()) {
    const char first = prompt.front();
    const bool is_escape = prompt.starts_with("{{") || prompt.starts_with("}}");
    if (is_escape || (first != '{' && first != '}')) {
      parts.back().text += first;
      prompt.remove_prefix(is_escape ? 2 : 1);
      continue;
    }
    const size_t close = prompt.find_first_of("{}", 1);
    if (first == '{' && close != std::string_view::npos && prompt[close] == '}') {
      parts.back().column = strip(prompt.substr(1, close - 1));
    }
    if (parts.back().column.empty()) {
      return bad_file("the prompt has a stray brace at " + quote(prompt) +
                      "; write a placeholder as {column}, and a literal brace twice");
    }
    parts.emplace_back();
    prompt.remove_prefix(close + 1);
  }
  return parts;
}

}  // namespace muster::eval::files
