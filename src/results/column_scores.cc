#include "results/column_scores.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <set>
#include <tuple>

#include "base/check.h"
#include "eval/files/messages.h"
#include "eval/files/table.h"
#include "eval/metric.h"
#include "eval/statistics/coverage.h"
#include "eval/statistics/normal_interval.h"
#include "eval/statistics/wilson_interval.h"
#include "eval/text.h"

namespace muster::results {
namespace {

Result<std::string> stored_column_name(const Json& columns, const std::string& name) {
  if (columns.contains(name)) return name;
  const std::string key = eval::files::column_key(name);
  std::vector<std::string> names;
  for (const auto& column : columns.items()) {
    if (!key.empty() && eval::files::column_key(column.key()) == key) return column.key();
    names.push_back(column.key());
  }
  return fail(Code::kNotFound,
              "the run has no column " + eval::files::quote(name) +
                  (names.empty() ? "" : "; it has " + eval::files::quote_all(names)));
}

std::tuple<bool, bool, double> order_of_value(const ValueScore& score) {
  const std::string& text = score.value;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_number =
      error == std::errc() && end == text.data() + text.size() && std::isfinite(number);
  return {text.empty(), !is_number, is_number ? number : 0};
}

void set_mean_score(const std::vector<double>& values, bool are_shares, ValueScore& out) {
  const double mean = eval::mean(values), z = eval::kCoverage95.z;
  out.score = mean;
  out.standard_error = eval::mean_stderr(values);
  if (are_shares) {
    out.interval = eval::wilson_interval(
        eval::MeanShare{mean, out.standard_error.value_or(0), std::ssize(values)}, z);
  } else if (out.standard_error && std::isfinite(*out.standard_error)) {
    out.interval = eval::normal_interval(mean, *out.standard_error, z);
  }
}

// The nats per word are a ratio of two means, whose standard error follows from the delta method.
void set_perplexity_score(std::vector<double> nats, const std::vector<double>& words,
                          ValueScore& out) {
  const double mean_words = eval::mean(words), ratio = eval::mean(nats) / mean_words;
  out.score = std::exp(-ratio);
  for (size_t i = 0; i < nats.size(); ++i) nats[i] = (nats[i] - ratio * words[i]) / mean_words;
  const auto error = eval::mean_stderr(nats);
  if (!error || !std::isfinite(*error)) return;
  const eval::Interval logarithm = eval::normal_interval(-ratio, *error, eval::kCoverage95.z);
  out.standard_error = *out.score * *error;
  out.interval = eval::Interval{std::exp(logarithm.low), std::exp(logarithm.high)};
}

}  // namespace

std::string column_value_text(const Json& cell) {
  if (const auto text = eval::files::cell_text(cell)) return eval::strip(*text);
  return cell.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Result<ColumnCells> read_column(const eval::ItemList& items, const std::string& name) {
  ColumnCells column;
  MUSTER_TRY(column.name, stored_column_name(items.empty() ? Json() : items.front().columns, name));
  std::set<std::string> distinct;
  std::optional<int64_t> previous;
  for (const eval::Item& item : items.unrepeated()) {
    if (previous == item.doc_id) continue;
    previous = item.doc_id;
    column.values.push_back(column_value_text(get_or_null(item.columns, column.name)));
    if (!item.requests.empty() && item.requests.front().kind == eval::Kind::kRolling)
      column.words.push_back(static_cast<double>(item.words));
    distinct.insert(column.values.back());
    if (distinct.size() <= kMaxColumnValues) continue;
    return fail(Code::kUnsupported, "the column " + eval::files::quote(column.name) +
                                        " has more than " + std::to_string(kMaxColumnValues) +
                                        " different values; group by a column of categories");
  }
  return column;
}

std::vector<ValueScore> scores_by_value(const ColumnCells& column,
                                        const std::vector<double>& scores) {
  MUSTER_CHECK(scores.size() == column.values.size());
  const bool is_perplexity = column.words.size() == scores.size();
  const bool are_shares = std::ranges::none_of(scores, [](double x) { return x < 0 || x > 1; });
  struct Members {
    std::vector<double> scores, words;
  };
  std::map<std::string, Members> by_value;
  for (size_t i = 0; i < scores.size(); ++i) {
    Members& members = by_value[column.values[i]];
    members.scores.push_back(scores[i]);
    if (is_perplexity) members.words.push_back(column.words[i]);
  }
  std::vector<ValueScore> all;
  for (const auto& [value, members] : by_value) {
    ValueScore& one = all.emplace_back(ValueScore{value, std::ssize(members.scores)});
    one.ungraded = std::ranges::count_if(members.scores, [](double x) { return std::isnan(x); });
    if (one.ungraded > 0) continue;
    if (is_perplexity) {
      set_perplexity_score(members.scores, members.words, one);
    } else {
      set_mean_score(members.scores, are_shares, one);
    }
  }
  std::ranges::stable_sort(all, {}, &order_of_value);
  return all;
}

Json value_score_json(const ValueScore& score) {
  const auto finite = [](std::optional<double> x) {
    return x && std::isfinite(*x) ? Json(*x) : Json();
  };
  return {{"value", score.value},
          {"n", score.documents},
          {"ungraded", score.ungraded},
          {"score", finite(score.score)},
          {"stderr", finite(score.standard_error)},
          {"low", score.interval ? finite(score.interval->low) : Json()},
          {"high", score.interval ? finite(score.interval->high) : Json()}};
}

}  // namespace muster::results
