#include "host/imports/sample_layouts.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "eval/files/shown_input.h"
#include "eval/generation_settings.h"
#include "eval/tasks/task.h"
#include "eval/text.h"

namespace muster::host {

std::optional<size_t> unpadded_responses(std::span<const size_t> counts) {
  const auto is_multiple = [&](size_t count) { return count % counts.front() == 0; };
  if (counts.empty() || !std::ranges::all_of(counts, is_multiple)) return std::nullopt;
  return counts.front();
}

std::string note_on_padding(size_t padded_documents) {
  if (padded_documents == 0) return "";
  return std::to_string(padded_documents) +
         (padded_documents == 1 ? " document has" : " documents have") +
         " more responses than the first; the extra ones are left out, because lm-eval adds them "
         "only to keep several processes in step";
}

Json messages_in_prompt(const Json& prompt) {
  // lm-eval wraps the text in a named tuple, which is written as a list.
  const Json& inner = prompt.is_array() && prompt.size() == 1 ? prompt.front() : prompt;
  const auto* text = inner.get_ptr<const std::string*>();
  if (text != nullptr && !text->starts_with("[{")) return nullptr;
  const Json listed = text != nullptr ? parse_json(*text, text->size()).value_or(Json()) : prompt;
  if (!listed.is_array()) return nullptr;
  Json messages;
  for (const Json& message : listed) {
    const Json &role = get_or_null(message, "role"), &content = get_or_null(message, "content");
    if (!role.is_string() || !content.is_string()) return nullptr;
    messages.push_back({{"role", role}, {"content", content}});
  }
  return messages;
}

std::string media_line(const Json& media) {
  if (media.empty()) return "";
  return "\n" +
         eval::files::media_label(media.dump(-1, ' ', false, Json::error_handler_t::replace));
}

uint32_t logged_token_limit(const Json& settings) {
  constexpr uint32_t kDefaultLimit = 256;
  const int64_t limit = get_int(settings, "max_gen_toks").value_or(0);
  return limit > 0 && limit <= eval::kMaxGeneratedTokens ? static_cast<uint32_t>(limit)
                                                         : kDefaultLimit;
}

std::vector<std::string> logged_filters(const std::string& task, const Json& results) {
  std::vector<std::string> names;
  const auto add = [&](std::string name) {
    if (std::ranges::count(names, name) == 0) names.push_back(std::move(name));
  };
  const Json& config = get_or_null(get_or_null(results, "configs"), task);
  for (const Json& filter : get_or_null(config, "filter_list"))
    add(get_string(filter, "name").value_or("none"));
  if (const auto known = eval::find_task(task); known && config.is_null()) {
    for (const eval::Metric& metric : (*known)->scoring.metrics) add(metric.filter.name);
  }
  return names;
}

bool is_name_of_merit(const std::string& name) {
  constexpr auto kWords = std::to_array<std::string_view>(
      {"acc",    "accuracy", "correct", "em",     "exact",     "match",     "pass",   "verify",
       "mc",     "f",        "fscore",  "mcc",    "mrr",       "precision", "recall", "bleu",
       "bleurt", "chrf",     "rouge",   "rougel", "rougelsum", "bertscore"});
  const std::string text = eval::lower(name);
  for (size_t begin = 0; begin < text.size();) {
    const size_t end =
        std::min(text.find_first_not_of("abcdefghijklmnopqrstuvwxyz", begin), text.size());
    if (std::ranges::count(kWords, std::string_view(text).substr(begin, end - begin)) > 0)
      return true;
    begin = end + 1;
  }
  return false;
}

}  // namespace muster::host
