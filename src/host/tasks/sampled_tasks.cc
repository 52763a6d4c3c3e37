#include "host/tasks/sampled_tasks.h"

#include "eval/generation_kwargs.h"
#include "eval/repeats.h"
#include "host/tasks/expected_thinking.h"
#include "wire/pages/page_item.h"
#include "wire/task_options.h"

namespace muster::host {
namespace {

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
  size_t items = 0;
  for (eval::TaskData& task : tasks) {
    if (wire::enables_thinking(request) == true) MUSTER_TRY_STATUS(check_can_think(task));
    expect_thinking(request, task);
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
