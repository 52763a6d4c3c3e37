#include "host/tasks/sampled_tasks.h"

#include <charconv>

#include "eval/repeats.h"
#include "wire/pages/page_item.h"
#include "wire/task_options.h"

namespace muster::host {
namespace {

// Stands for a marker that is given as a token id.
constexpr char kUsualThinkingEnd[] = "</think>";

// The model writes no marker after a template that ends with one, or after a prefilled answer that
// leaves no thinking open. Some templates open the thinking even if it is turned off.
// python/lm_eval_muster/chat.py has the same rule.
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

void set_thinking_end(const std::string& marker, bool is_enabled, eval::Item& item) {
  if (item.requests.front().kind != eval::Kind::kGenerate) return;
  uint32_t id = 0;
  const char* end = marker.data() + marker.size();
  const auto read = std::from_chars(marker.data(), end, id);
  const bool is_id = read.ec == std::errc() && read.ptr == end;
  if (!awaits_thinking(item, is_id ? kUsualThinkingEnd : marker, is_enabled)) return;
  eval::Generation& generation = item.requests.front().generation;
  if (is_id) {
    generation.think_end_id = id;
  } else {
    generation.think_end = marker;
  }
}

// Checks the limits of a job's pages before the samples take memory.
Status check_sampled_size(uint32_t repeats, const std::vector<eval::TaskData>& tasks) {
  wire::JobSize size;
  for (const eval::TaskData& task : tasks) {
    const uint32_t samples = eval::samples_per_document(task, repeats);
    for (const eval::Item& item : task.items) {
      const pb::PageItem packed = wire::to_page_item(item);
      Status fits;
      for (uint32_t i = 0; i < samples && fits; ++i) fits = size.add(packed);
      if (!fits)
        return fail(Code::kUnsupported, task.task + ": " + fits.error().message +
                                            "; use --limit, fewer tasks or fewer --repeats");
    }
  }
  return {};
}

}  // namespace

Status apply_thinking_and_repeats(const pb::JobRequest& request,
                                  std::vector<eval::TaskData>& tasks) {
  const std::optional<bool> thinks = wire::enables_thinking(request);
  const std::string& marker = request.think_end_token();
  if (request.repeats() > 1) MUSTER_TRY_STATUS(check_sampled_size(request.repeats(), tasks));
  for (eval::TaskData& task : tasks) {
    for (eval::Item& item : task.items) {
      if (thinks.value_or(false) && item.requests.front().kind == eval::Kind::kLoglikelihood) {
        return fail(Code::kUnsupported,
                    "enable_thinking=True works only for tasks that generate text; run " +
                        task.task + " without it");
      }
      if (!marker.empty()) set_thinking_end(marker, thinks.value_or(true), item);
    }
    MUSTER_TRY_STATUS(eval::add_samples(request.repeats(), task));
  }
  return {};
}

}  // namespace muster::host
