#include "results/item_scores.h"

#include <algorithm>
#include <cmath>

#include "eval/documents_digest.h"
#include "eval/exact_match.h"
#include "eval/metric.h"
#include "eval/tasks/evaluate.h"
#include "wire/pages/item_requests.h"

namespace muster::results {

bool has_stored_metrics(const eval::Scoring& scoring, const pb::TaskResult& task) {
  return scoring.metrics.empty() || task.repeats() > 1;
}

std::optional<double> stored_value(const pb::Metric& metric, const pb::ItemResult& item) {
  const uint32_t index = metric.traits().value_index();
  if (!metric.traits().has_value_index() || index >= static_cast<uint32_t>(item.values_size()))
    return std::nullopt;
  const double value = item.values(static_cast<int>(index));
  return std::isnan(value) ? std::nullopt : std::optional(value);
}

std::optional<std::string> filter_answer(const eval::Scoring& scoring, const pb::TaskResult& task,
                                         const pb::ItemResult& item, const std::string& filter,
                                         const std::string& text) {
  for (const eval::Metric& metric : scoring.metrics) {
    if (metric.filter.name == filter) return eval::filtered(metric.filter, text);
  }
  for (int i = 0; i < std::min(task.filters_size(), item.answers_size()); ++i) {
    if (task.filters(i) == filter)
      return item.answers(i).empty() ? eval::kNoFilterMatch : item.answers(i);
  }
  return std::nullopt;
}

std::vector<double> item_values(const eval::Scoring& scoring, const eval::Item& asked,
                                const pb::ItemResult& item) {
  if (const auto count = std::ssize(scoring.metrics); item.values_size() >= count)
    return {item.values().begin(), item.values().begin() + count};
  return eval::judge(scoring, asked, wire::to_responses(item.responses())).values;
}

Digest first_documents_digest(const pb::TaskResult& task, const eval::ItemList& items) {
  std::vector<Digest> documents;
  const auto id = [&](size_t i) { return items.read(i, eval::Detail::kScoring).doc_id; };
  for (size_t i = 0; i < items.size(); ++i) {
    if (task.evaluated_documents() > 0 && i > 0 && id(i - 1) == id(i)) continue;
    documents.push_back(eval::document_digest(items[i]));
  }
  return eval::frozen_digest(documents);
}

Result<std::vector<double>> read_document_values(const wire::ChunkReader& read,
                                                 const pb::TaskResult& task, uint32_t index,
                                                 size_t count) {
  const Error missing{Code::kDataLoss, "an item of " + task.task() + " has no stored value"};
  std::vector<std::vector<double>> documents;
  // A document is complete only when the next one has begun.
  for (uint32_t next = 0; next < task.items() && documents.size() <= count;) {
    MUSTER_TRY(const pb::ItemChunk chunk, read(next));
    if (chunk.first() != next || chunk.results().empty()) return fail(missing);
    for (const pb::ItemResult& item : chunk.results()) {
      if (index >= static_cast<uint32_t>(item.values_size())) return fail(missing);
      if (documents.empty() || !item.continues_document()) documents.emplace_back();
      documents.back().push_back(item.values(static_cast<int>(index)));
      ++next;
    }
  }
  if (documents.size() < count) return fail(missing);
  std::vector<double> means;
  for (size_t i = 0; i < count; ++i) means.push_back(eval::mean(documents[i]));
  return means;
}

}  // namespace muster::results
