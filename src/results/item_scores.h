#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/digest.h"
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

// TaskResult.documents_digest as it would be if the task had only `items`, its first ones.
Digest first_documents_digest(const pb::TaskResult& task, const eval::ItemList& items);

// For each of the first `count` documents, the mean of its items' values[index]. It holds one chunk
// at a time. Errors are those of `read`, or kDataLoss if a value is not stored.
Result<std::vector<double>> read_document_values(const wire::ChunkReader& read,
                                                 const pb::TaskResult& task, uint32_t index,
                                                 size_t count);

}  // namespace muster::results
