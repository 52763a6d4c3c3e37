#include "eval/questions/question_key.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <numeric>
#include <string>

#include "base/check.h"
#include "eval/questions/question.h"

namespace muster::eval {

uint64_t extended_key(uint64_t key, std::string_view text) {
  return key * 0x9E3779B97F4A7C15U + std::hash<std::string_view>()(text);
}

uint64_t question_key(const Item& item, bool has_examples) {
  const ItemQuestion question = question_of(item, {.examples = has_examples ? 1 : 0});
  // An imported sample has its images only in its document.
  uint64_t key = extended_key(extended_key(0, item.target), question.images());
  const auto is_blank = [](const Request& one) {
    return one.context.empty() && one.continuation.empty();
  };
  // Samples from which the prompts were removed may ask anything.
  if (std::ranges::all_of(item.requests, is_blank)) return key + static_cast<uint64_t>(item.doc_id);
  if (has_examples && !question.locates_examples() && !item.doc.empty()) {
    // Each row may have other examples, and nothing tells where they end.
    return extended_key(extended_key(key, question.instructions()),
                        item.doc.dump(-1, ' ', false, Json::error_handler_t::replace));
  }
  for (size_t i = 0; i < item.requests.size(); ++i) {
    const Request& request = item.requests[i];
    key = extended_key(key, has_examples ? question.own_context(i) : request.context);
    key = extended_key(key, request.continuation);
    for (const Image& image : request.images) key = extended_key(key, image.name().view());
  }
  return key;
}

QuestionNumbers number_questions(std::span<const uint64_t> keys) {
  QuestionNumbers numbers;
  std::map<uint64_t, size_t> known;
  for (const uint64_t key : keys)
    numbers.of_row.push_back(known.try_emplace(key, known.size()).first->second);
  numbers.count = known.size();
  return numbers;
}

std::optional<double> question_stderr(std::span<const double> values,
                                      const QuestionNumbers& questions) {
  MUSTER_CHECK(values.size() == questions.of_row.size());
  if (questions.count < 2) return std::nullopt;
  const auto rows = static_cast<double>(values.size());
  const auto count = static_cast<double>(questions.count);
  const double average = std::accumulate(values.begin(), values.end(), 0.0) / rows;
  std::vector<double> residuals(questions.count);
  for (size_t i = 0; i < values.size(); ++i) residuals[questions.of_row[i]] += values[i] - average;
  const double squares =
      std::inner_product(residuals.begin(), residuals.end(), residuals.begin(), 0.0);
  return std::sqrt(squares * count / (count - 1)) / rows;
}

}  // namespace muster::eval
