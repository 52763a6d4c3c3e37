#include "host/scores/incomplete_scores.h"

#include <algorithm>
#include <numeric>

#include "host/scores/repeat_metrics.h"
#include "wire/bounds.h"
#include "wire/results/subset_score.h"

namespace muster::host {
namespace {

std::vector<int64_t> document_ids(const eval::TaskData& task) {
  std::vector<int64_t> ids;
  for (size_t i = 0; i < task.items.size(); ++i)
    ids.push_back(task.items.read(i, eval::Detail::kScoring).doc_id);
  return ids;
}

int64_t count_documents(const eval::TaskData& task) {
  std::vector<int64_t> ids = document_ids(task);
  return std::unique(ids.begin(), ids.end()) - ids.begin();
}

}  // namespace

AnsweredPart::AnsweredPart(const eval::TaskData& task,
                           const std::vector<roles::Responses>& responses)
    : task_(task),
      part_(task),
      indices_(responses.size()),
      failed_items_(std::ranges::count_if(responses, [](const auto& one) { return one.empty(); })) {
  std::iota(indices_.begin(), indices_.end(), size_t{0});
  if (!has_failures()) return;
  const std::vector<int64_t> ids = document_ids(task);
  std::set<int64_t> failed;
  for (const size_t i : indices_) {
    if (responses[i].empty()) failed.insert(ids[i]);
  }
  std::erase_if(indices_, [&](size_t i) { return failed.contains(ids[i]); });
  part_.items = task.items.select(indices_);
}

pb::TaskResult AnsweredPart::incomplete(pb::TaskResult result, const std::string& cause,
                                        const std::set<std::string>& accuracies) const {
  result.set_task(task_.task);
  result.set_items(std::ssize(task_.items));
  result.set_evaluated_documents(count_documents(task_));
  if (result.documents() == 0) result.set_documents(task_.documents);
  wire::describe_subset(task_, result);
  result.clear_documents_digest();
  result.clear_questions_digest();
  pb::IncompleteScore& score = *result.mutable_incomplete();
  score.set_failed_items(failed_items_);
  score.set_cause(wire::fit_text(cause, wire::kMaxTextBytes));
  score.mutable_metrics()->Swap(result.mutable_metrics());
  if (score.metrics().empty()) return result;
  score.set_documents(count_documents(part_));
  const auto known = static_cast<double>(score.documents());
  const auto all = static_cast<double>(result.evaluated_documents());
  for (const pb::Metric& metric : score.metrics()) {
    if (!accuracies.contains(metric.name())) continue;
    pb::MetricRange& range = *score.add_ranges();
    range.set_name(metric.name());
    range.set_low(metric.value() * known / all);
    range.set_high((metric.value() * known + (all - known)) / all);
  }
  return result;
}

pb::ItemScores AnsweredPart::for_all_items(const pb::ItemScores& scores) const {
  pb::ItemScores all;
  all.set_task(scores.task());
  const std::vector<int64_t> ids = document_ids(task_);
  for (size_t i = 0; i < ids.size(); ++i)
    all.add_items()->set_continues_document(i > 0 && ids[i - 1] == ids[i]);
  for (int i = 0; i < scores.items_size(); ++i)
    *all.mutable_items(static_cast<int>(indices_[static_cast<size_t>(i)])) = scores.items(i);
  return all;
}

std::set<std::string> accuracy_names(const pb::TaskResult& scored, uint32_t rounds) {
  std::set<std::string> names;
  for (const pb::Metric& metric : scored.metrics()) {
    if (!metric.traits().is_proportion() || metric.traits().lower_is_better()) continue;
    names.insert(metric.name());
    for (const std::string& key : repeat_metric_keys(metric.name(), rounds)) names.insert(key);
  }
  return names;
}

}  // namespace muster::host
