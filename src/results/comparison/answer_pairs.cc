#include "results/comparison/answer_pairs.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <map>
#include <string>
#include <utility>

namespace muster::results {
namespace {

bool passes_by_scores(const TaskComparison& comparison, size_t index, PairFilter filter) {
  if (filter == PairFilter::kAll || filter == PairFilter::kOtherText) return true;
  if (!comparison.result) return filter == PairFilter::kChanged;
  const double a = comparison.values_a[index], b = comparison.values_b[index];
  if (filter == PairFilter::kChanged) return a != b && !std::isnan(a - b);
  const bool is_reversed = comparison.lower_is_better && !comparison.by_loglikelihood;
  return (filter == PairFilter::kBetter) != is_reversed ? b > a : b < a;
}

// Gives some documents of a run in any order, but reads them in the stored one.
class DocumentQueue {
 public:
  DocumentQueue(AnswerSource source, std::string metric, std::vector<size_t> wanted)
      : source_(std::move(source)),
        metric_(std::move(metric)),
        starts_(document_starts(source_.task, source_.result)),
        wanted_(std::move(wanted)) {
    std::ranges::sort(wanted_);
  }

  // A document can be taken as often as it is wanted.
  Result<std::vector<AnswerRow>> take(size_t document) {
    for (; next_ < wanted_.size() && wanted_[next_] <= document; ++next_) {
      const size_t index = wanted_[next_];
      if (waiting_[index].takers++ > 0) continue;
      if (index + 1 >= starts_.size())
        return fail(Code::kDataLoss, "the job's pages lack some of its items");
      MUSTER_TRY(AnswerDocument read,
                 read_answer_document(source_, metric_, starts_[index], starts_[index + 1]));
      waiting_[index].samples = std::move(read.samples);
    }
    if (Waiting& found = waiting_.at(document); --found.takers > 0) return found.samples;
    return std::move(waiting_.extract(document).mapped().samples);
  }

 private:
  struct Waiting {
    std::vector<AnswerRow> samples;
    size_t takers = 0;
  };

  AnswerSource source_;
  std::string metric_;
  std::vector<size_t> starts_, wanted_;
  size_t next_ = 0;  // An index into `wanted_`.
  std::map<size_t, Waiting> waiting_;
};

Json answer_side_json(const AnswerPair::Side& side) {
  Json json{{"score", side.score ? Json(*side.score) : Json()}};
  for (const AnswerRow& sample : side.samples)
    json["responses"].push_back(sample.labelled_raw_response());
  for (const AnswerRow& sample : side.samples) json["response_texts"].push_back(sample.response);
  json["doc_id"] = side.samples.front().doc_id;
  return json;
}

}  // namespace

Status read_answer_pairs(const TaskComparison& comparison, AnswerSource a, AnswerSource b,
                         PairFilter filter, const std::function<void(const AnswerPair&)>& take) {
  std::vector<size_t> listed, in_a, in_b;
  for (size_t i = 0; i < comparison.pair_count(); ++i) {
    if (!passes_by_scores(comparison, i, filter)) continue;
    listed.push_back(i);
    in_a.push_back(comparison.pair(i).a);
    in_b.push_back(comparison.pair(i).b);
  }
  DocumentQueue of_a(std::move(a), comparison.metric, std::move(in_a));
  DocumentQueue of_b(std::move(b),
                     comparison.metric_of_b.empty() ? comparison.metric : comparison.metric_of_b,
                     std::move(in_b));
  for (const size_t i : listed) {
    AnswerPair pair;
    MUSTER_TRY(pair.a.samples, of_a.take(comparison.pair(i).a));
    MUSTER_TRY(pair.b.samples, of_b.take(comparison.pair(i).b));
    if (comparison.result) {
      pair.a.score = comparison.values_a[i];
      pair.b.score = comparison.values_b[i];
    }
    const bool needs_other_text =
        filter == PairFilter::kOtherText || (filter == PairFilter::kChanged && !comparison.result);
    const auto text = &AnswerRow::response;
    if (!needs_other_text || !std::ranges::equal(pair.a.samples, pair.b.samples, {}, text, text))
      take(pair);
  }
  return {};
}

bool has_shares(const TaskComparison& comparison) {
  return comparison.is_share ||
         (comparison.result && comparison.result->counts && !comparison.lower_is_better);
}

std::string outcome_text(const TaskComparison& comparison, const AnswerPair::Side& side) {
  if (!side.score) return "";
  const std::string credit = credit_text(*side.score, has_shares(comparison));
  return !credit.empty() ? credit : *side.score > 0 ? "right" : "wrong";
}

Json answer_pair_json(const AnswerPair& pair) {
  const AnswerRow& first = pair.a.samples.front();
  const auto or_null = [](const std::string& text) { return text.empty() ? Json() : Json(text); };
  return {{"doc_id", first.doc_id},
          {"question", first.prompt},
          {"target", or_null(first.labelled_raw_target)},
          {"question_text", first.question},
          {"target_text", or_null(first.target)},
          {"columns", first.columns.is_null() ? Json::object() : first.columns},
          {"a", answer_side_json(pair.a)},
          {"b", answer_side_json(pair.b)}};
}

}  // namespace muster::results
