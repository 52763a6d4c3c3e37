#include "host/tasks/expected_thinking.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "eval/tasks/task_sets.h"
#include "eval/thinking.h"
#include "wire/task_options.h"
#include "wire/token_limit.h"

namespace muster::host {
namespace {

// The model writes no marker after a template that ends with one, or after a prefilled answer that
// leaves no thinking open. Some templates open the thinking even if it is turned off.
// python/muster/chat/prompt.py has the same rule.
bool awaits_thinking(const eval::Item& item, const std::string& marker, bool is_enabled) {
  std::string opening = marker;
  std::erase(opening, '/');
  if (!item.messages.empty() && get_or_null(item.messages.back(), "role") == "assistant") {
    const std::string answer = get_string(item.messages.back(), "content").value_or("");
    return answer.find(opening) != std::string::npos && answer.find(marker) == std::string::npos;
  }
  std::string_view prompt = item.requests.front().context;
  prompt = prompt.substr(0, prompt.find_last_not_of(" \n") + 1);
  return !prompt.ends_with(marker) && (is_enabled || prompt.ends_with(opening));
}

// The format in which a reply may think, if its prompt leaves that to the model.
eval::NamedThinking format_of_replies(const pb::JobRequest& request, const eval::TaskData& task) {
  eval::NamedThinking format = task.thinking.value_or(eval::NamedThinking());
  std::string marker = request.think_end_token();
  if (marker.empty()) marker = request.lm_eval().found_think_end();
  if (marker.empty() && format.end.empty() && wire::enables_thinking(request) == true)
    marker = "</think>";
  if (marker.empty()) return format;
  if (!eval::think_end_id_of(marker)) format.opening = eval::opening_for(marker);
  format.end = marker;
  return format;
}

// What one prompt shows.
struct Expectation {
  const eval::ThinkingFormat* open = nullptr;  // Every reply to it thinks, in this format.
  bool awaits = false;
};

void set_think_end(const std::string& marker, eval::Generation& asked) {
  asked.think_end_id = eval::think_end_id_of(marker);
  asked.think_end = asked.think_end_id ? "" : marker;
}

}  // namespace

void expect_thinking(const pb::JobRequest& request, eval::TaskData& task) {
  const bool is_typed = !request.think_end_token().empty();
  // The chat tasks have their marker and their limit already.
  const bool has_template = task.thinking && !eval::is_chat_task(task.task);
  if (!is_typed && !has_template) return;
  const eval::NamedThinking format = format_of_replies(request, task);
  const std::string text = eval::think_end_text_of(format.end);
  const bool has_thought = !request.lm_eval().found_think_end().empty();
  const bool is_enabled = wire::enables_thinking(request).value_or(true);
  std::vector<Expectation> expected;
  for (const eval::Item& item : task.items) {
    Expectation& own = expected.emplace_back();
    if (has_template) own.open = eval::format_before_answer(item.requests.front().context);
    own.awaits = own.open != nullptr || has_thought ||
                 (!text.empty() && awaits_thinking(item, text, is_enabled));
  }
  if (!is_typed && std::ranges::none_of(expected, &Expectation::awaits)) return;
  const bool may_raise = has_template && !wire::user_sets_token_limit(request, task);
  task.items = task.items.with_generation([=](size_t index, eval::Generation& asked) {
    const auto [open, awaits] = expected[index];
    if (!awaits) {
      if (is_typed) asked.unawaited_think_end = text;
      return;
    }
    set_think_end(open != nullptr && !is_typed ? open->end : format.end, asked);
    if (open == nullptr && format.opening.empty()) return;  // No text would show that it thinks.
    const bool raises = may_raise && asked.max_tokens < eval::kChatTaskTokens;
    if (open == nullptr && (raises || !is_typed)) {
      asked.think_start = format.opening;
      asked.plain_tokens = asked.max_tokens;
    }
    if (raises) asked.max_tokens = eval::kChatTaskTokens;
  });
}

}  // namespace muster::host
