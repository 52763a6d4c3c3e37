#include "results/item_scores.h"

#include <algorithm>
#include <cmath>
#include <string_view>
#include <utility>

#include "eval/documents_digest.h"
#include "eval/exact_match.h"
#include "eval/metric.h"
#include "eval/tasks/evaluate.h"
#include "wire/pages/item_requests.h"
#include "wire/results/document_count.h"
#include "wire/results/metric_traits.h"

namespace muster::results {
namespace {

// NAME_raw differs from NAME only in how the items' values are aggregated.
std::string sample_metric_name(const eval::Metric& metric) {
  constexpr std::string_view kRaw = "_raw";
  return metric.name.substr(0,
                            metric.name.size() - (metric.name.ends_with(kRaw) ? kRaw.size() : 0));
}

Json sample_metric_value(const eval::Metric& metric, const eval::Item& item, double value) {
  if (metric.aggregation == eval::Aggregation::kWordPerplexity) {
    return Json::array({value, item.words});
  }
  if (metric.aggregation == eval::Aggregation::kBytePerplexity ||
      metric.aggregation == eval::Aggregation::kBitsPerByte) {
    return Json::array({value, item.bytes});
  }
  return metric.measure == eval::Measure::kGreedy ? Json(static_cast<int>(value)) : Json(value);
}

}  // namespace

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

void DocumentMetrics::add(const eval::Item& item, const pb::ItemResult& answer) {
  is_complete_ = is_complete_ && std::cmp_equal(answer.responses_size(), item.requests.size());
  if (!is_complete_) return;
  if (has_stored_metrics(scoring_, task_)) {
    for (int i = 0; i < task_.metrics_size(); ++i) {
      if (const auto value = stored_value(task_.metrics(i), answer))
        stored_[static_cast<size_t>(i)].push_back(*value);
    }
  } else if (judged_.empty()) {
    const std::vector<double> values = item_values(scoring_, item, answer);
    for (size_t i = 0; i < values.size(); ++i) {
      const eval::Metric& metric = scoring_.metrics[i];
      judged_.push_back({sample_metric_name(metric), metric.filter.name,
                         sample_metric_value(metric, item, values[i])});
    }
  }
}

std::vector<DocumentMetrics::Value> DocumentMetrics::values() const {
  std::vector<Value> values = judged_;
  for (size_t i = 0; is_complete_ && i < stored_.size(); ++i) {
    const pb::Metric& metric = task_.metrics(static_cast<int>(i));
    if (stored_[i].empty() || metric.traits().is_of_scorer()) continue;
    const auto name = wire::split_metric_name(metric.name());
    values.push_back({name.metric, name.filter, Json(eval::mean(stored_[i]))});
  }
  return values;
}

Json DocumentMetrics::by_key() const {
  Json object = Json::object();
  for (Value& one : values())
    object.emplace(one.metric + (one.filter == "none" ? "" : "," + one.filter),
                   std::move(one.value));
  return object;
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
      const bool has_value = index < static_cast<uint32_t>(item.values_size());
      if (!has_value && !task.has_incomplete()) return fail(missing);
      // A failed item need not say which document it belongs to.
      const int64_t samples = task.has_incomplete() ? wire::items_per_document(task) : 0;
      if (documents.empty() || (samples > 0 ? next % samples == 0 : !item.continues_document()))
        documents.emplace_back();
      documents.back().push_back(has_value ? item.values(static_cast<int>(index)) : std::nan(""));
      ++next;
    }
  }
  if (documents.size() < count) return fail(missing);
  std::vector<double> means;
  for (size_t i = 0; i < count; ++i) means.push_back(eval::mean(documents[i]));
  return means;
}

}  // namespace muster::results
