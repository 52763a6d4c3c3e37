#include "host/tasks/sampled_tasks.h"

#include "eval/generation_kwargs.h"
#include "eval/repeats.h"
#include "eval/thinking.h"
#include "wire/pages/page_item.h"
#include "wire/task_options.h"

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

eval::ItemList with_thinking_end(const eval::ItemList& items, const std::string& marker,
                                 bool is_enabled) {
  const std::optional<uint32_t> id = eval::think_end_id_of(marker);
  const std::string text = eval::think_end_text_of(marker);
  std::vector<bool> awaits;
  for (const eval::Item& item : items) awaits.push_back(awaits_thinking(item, text, is_enabled));
  return items.with_generation([awaits, text, id](size_t index, eval::Generation& asked) {
    if (!awaits[index]) {
      asked.unawaited_think_end = text;
    } else if (id) {
      asked.think_end_id = id;
    } else {
      asked.think_end = text;
    }
  });
}

Status check_can_think(const eval::TaskData& task) {
  for (size_t i = 0; i < task.items.size(); ++i) {
    const eval::Item item = task.items.read(i, eval::Detail::kScoring);
    if (item.requests.front().kind != eval::Kind::kLoglikelihood) continue;
    return fail(Code::kUnsupported,
                "enable_thinking=True works only for tasks that generate text; run " + task.task +
                    " without it");
  }
  return {};
}

}  // namespace

Status apply_thinking_and_repeats(const pb::JobRequest& request,
                                  std::vector<eval::TaskData>& tasks) {
  const std::optional<bool> thinks = wire::enables_thinking(request);
  const std::string& marker = request.think_end_token();
  size_t items = 0;
  for (eval::TaskData& task : tasks) {
    if (thinks.value_or(false)) MUSTER_TRY_STATUS(check_can_think(task));
    if (!marker.empty()) task.items = with_thinking_end(task.items, marker, thinks.value_or(true));
    MUSTER_TRY_STATUS(eval::add_samples(request.repeats(), task));
    items += task.items.size();
  }
  // A subset is taken later, and packing its pages counts what is left.
  return request.has_subset() ? Status() : wire::check_item_count(items);
}

void raise_chat_token_limit(int64_t context_length, eval::TaskData& file) {
  constexpr int64_t kChatTokens = 1024, kAddedSpecialTokens = 8;
  if (file.scoring.output != eval::Output::kGenerate ||
      !eval::token_limit_keys(get_or_null(file.config, "generation_kwargs")).empty())
    return;
  // A token has at least one byte.
  const auto fits = [&](const eval::Item& item) {
    return std::ssize(item.requests.front().context) + kAddedSpecialTokens + kChatTokens <=
           context_length;
  };
  if (!std::ranges::all_of(file.items.edit(), fits)) return;
  for (eval::Item& item : file.items.edit())
    item.requests.front().generation.max_tokens = kChatTokens;
  file.config["generation_kwargs"]["max_gen_toks"] = kChatTokens;
}

}  // namespace muster::host
