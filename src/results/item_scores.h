#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/json.h"
#include "base/result.h"
#include "eval/item_list.h"
#include "eval/scoring.h"
#include "wire/pb.h"
#include "wire/results/item_cursor.h"

// Reads what a finished run stores about its items' scores.
namespace muster::results {

// Whether the task's result defines its metrics, because lm-eval scored it or it has repeats.
// Otherwise `scoring` does, and item_values() gives an item's values. muster's own metrics are
// never in `scoring`: stored_value() gives theirs.
bool has_stored_metrics(const eval::Scoring& scoring, const pb::TaskResult& task);

// None if the metric has no number for this item.
std::optional<double> stored_value(const pb::Metric& metric, const pb::ItemResult& item);

// What a filter extracts from `text`, which is the item's eval::answer_text(). None if the filter
// is lm-eval's and extracts nothing from any text, or if the item has not been scored.
std::optional<std::string> filter_answer(const eval::Scoring& scoring, const pb::TaskResult& task,
                                         const pb::ItemResult& item, const std::string& filter,
                                         const std::string& text);

// A settled item's value under each metric of `scoring`. Runs of release 1 stored none, so `asked`
// is judged again for them.
std::vector<double> item_values(const eval::Scoring& scoring, const eval::Item& asked,
                                const pb::ItemResult& item);

// One document's value under each of lm-eval's metrics, as its line in a samples file has them.
class DocumentMetrics {
 public:
  struct Value {
    std::string metric, filter;
    Json value;  // A number. For a perplexity, the log-likelihood and the text's length.
  };

  // Both arguments outlive the object.
  DocumentMetrics(const eval::Scoring& scoring, const pb::TaskResult& task)
      : scoring_(scoring), task_(task), stored_(static_cast<size_t>(task.metrics_size())) {}

  // Adds the document's next item. `answer` is as wire::ItemCursor gives it.
  void add(const eval::Item& item, const pb::ItemResult& answer);
  // Several samples give their mean, or nothing if one of them has no answer.
  [[nodiscard]] std::vector<Value> values() const;
  // The same as an object, with keys such as "acc" and "exact_match,strict-match".
  [[nodiscard]] Json by_key() const;

 private:
  const eval::Scoring& scoring_;
  const pb::TaskResult& task_;
  std::vector<std::vector<double>> stored_;  // By metric of the result, then by item.
  std::vector<Value> judged_;
  bool is_complete_ = true;
};

// TaskResult.documents_digest as it would be if the task had only `items`, its first ones.
Digest first_documents_digest(const pb::TaskResult& task, const eval::ItemList& items);

// For each of the first `count` documents, the mean of its items' values[index]. It holds one chunk
// at a time. Errors are those of `read`, or kDataLoss if a value is not stored.
Result<std::vector<double>> read_document_values(const wire::ChunkReader& read,
                                                 const pb::TaskResult& task, uint32_t index,
                                                 size_t count);

}  // namespace muster::results
