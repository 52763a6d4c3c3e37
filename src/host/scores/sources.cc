#include "host/scores/sources.h"
#include "eval/files/shown_input.h"

#include <cstdint>
#include <optional>
#include <utility>

namespace muster::host {

ResponseSet::Source source_of(const eval::Item& item, Json columns, eval::Preamble preamble) {
  const eval::ItemQuestion question = eval::question_of(item, preamble);
  if (item.doc.is_object()) {
    // A file's document has the whole prompt under "context", which may be a column's name.
    const bool hides_context = question.row() != nullptr && !question.row_input();
    if (!columns.is_object()) columns = Json::object();
    for (const auto& field : item.doc.items()) {
      if (!hides_context || field.key() != "context")
        columns.emplace(field.key(), Json(field.value()));
    }
  }
  if (item.requests.empty()) return {question.messages(), std::move(columns)};
  const eval::Request& request = item.requests.front();
  return {question.messages(), std::move(columns), eval::files::has_media_label(request.context),
          request.images};
}

std::vector<ResponseSet::Source> sources_of(const eval::TaskData& task) {
  const std::string shared = task.num_fewshot > 0 ? eval::shared_instructions(task.items) : "";
  std::vector<ResponseSet::Source> sources;
  std::optional<int64_t> last;
  for (const eval::Item& item : task.items) {
    if (std::exchange(last, item.doc_id) != item.doc_id)
      sources.push_back(source_of(item, item.columns, {task.num_fewshot, shared}));
  }
  return sources;
}

}  // namespace muster::host
