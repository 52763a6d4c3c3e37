#include "host/scores/sources.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "eval/files/table.h"

namespace muster::host {
namespace {

// The document of a user's file has the whole prompt under "context", which may be a column's name.
Json with_fields_of(const Json& doc, Json columns) {
  if (!doc.is_object()) return columns;
  const bool is_of_file =
      doc.size() == doc.count("context") + doc.count("target") + doc.count("choices");
  if (!columns.is_object()) columns = Json::object();
  for (const auto& field : doc.items()) {
    if (!is_of_file || field.key() != "context") columns.emplace(field.key(), Json(field.value()));
  }
  return columns;
}

Json shown_message(const char* role, std::string_view content) {
  return {{"role", role}, {"content", std::string(content)}};
}

// Each example has at least two messages, so the document's own are never removed.
Json without_example_turns(Json messages, int32_t examples) {
  const auto first = std::find_if(messages.begin(), messages.end(), [](const Json& message) {
    return get_or_null(message, "role") != "system";
  });
  const int64_t count = int64_t{2} * std::max(examples, 0);
  if (messages.end() - first > count) messages.erase(first, first + count);
  return messages;
}

std::string_view prefix_of_item(const eval::Item& item) {
  return std::string_view(item.requests.front().context)
      .substr(0, static_cast<size_t>(std::max<int64_t>(item.examples_bytes, 0)));
}

// The instructions stand before the examples, and are the sentences that all prompts begin with.
std::string shared_instructions(const eval::ItemList& items) {
  std::optional<std::string> shared;
  for (const eval::Item& item : items) {
    const std::string_view prefix = prefix_of_item(item);
    if (!shared) shared = std::string(prefix);
    shared->erase(std::ranges::mismatch(*shared, prefix).in1, shared->end());
    if (shared->empty()) break;
  }
  const std::string text = shared.value_or("");
  return text.substr(0, text.find_last_of("\n.!?") + 1);
}

}  // namespace

ResponseSet::Source source_of_prompt(const std::string& prompt, const Json& doc, Json columns) {
  ResponseSet::Source source{.messages = Json::array(),
                             .columns = with_fields_of(doc, std::move(columns))};
  size_t begin = 0;
  for (const char* key : {"question", "Question", "problem", "Problem", "input", "context"}) {
    const std::string question = get_string(doc, key).value_or("");
    const size_t at = question.empty() ? std::string::npos : prompt.rfind(question);
    if (at == std::string::npos) continue;
    begin = at == 0 ? 0 : prompt.rfind('\n', at - 1) + 1;
    break;
  }
  const std::string_view text = prompt;
  if (!eval::files::is_blank(text.substr(0, begin)))
    source.messages.push_back(shown_message("context", text.substr(0, begin)));
  if (!text.empty()) source.messages.push_back(shown_message("user", text.substr(begin)));
  return source;
}

std::vector<ResponseSet::Source> sources_of(const eval::TaskData& task) {
  const std::string shared = task.num_fewshot > 0 ? shared_instructions(task.items) : "";
  std::vector<ResponseSet::Source> sources;
  std::optional<int64_t> last;
  for (const eval::Item& item : task.items) {
    if (std::exchange(last, item.doc_id) == item.doc_id) continue;
    if (item.messages.is_array() && !item.messages.empty()) {
      sources.push_back({without_example_turns(item.messages, task.num_fewshot),
                         with_fields_of(item.doc, item.columns)});
      continue;
    }
    const std::string_view prefix = prefix_of_item(item);
    sources.push_back(source_of_prompt(item.requests.front().context.substr(prefix.size()),
                                       item.doc, item.columns));
    const std::string_view instructions = task.num_fewshot > 0 ? std::string_view(shared) : prefix;
    if (eval::files::is_blank(instructions)) continue;
    Json& messages = sources.back().messages;
    messages.insert(messages.begin(), shown_message("system", instructions));
  }
  return sources;
}

}  // namespace muster::host
