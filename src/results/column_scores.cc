#include "results/column_scores.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/digest.h"
#include "base/name_key.h"
#include "base/printable.h"
#include "eval/files/column_path.h"
#include "eval/files/conversation.h"
#include "eval/files/messages.h"
#include "eval/files/table.h"
#include "eval/metric.h"
#include "eval/questions/question_key.h"
#include "eval/statistics/coverage.h"
#include "eval/statistics/normal_interval.h"
#include "eval/statistics/wilson_interval.h"
#include "eval/text.h"
#include "eval/values/lists.h"

namespace muster::results {
namespace {

namespace files = eval::files;

constexpr std::string_view kTagsSuffix = "[]";

// "1" for "1.0", and "0.5" for "0.50". Leading zeros stay, because they belong to a code.
std::string without_last_zeros(std::string text) {
  const size_t point = text.find_first_not_of("0123456789", text.starts_with('-') ? 1 : 0);
  if (point == 0 || point == text.npos || text[point] != '.' || point + 1 == text.size() ||
      text.find_first_not_of("0123456789", point + 1) != text.npos)
    return text;
  text.resize(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

// A cell without tags has the empty one.
std::vector<std::string> tags_in_cell(const Json& cell) {
  std::vector<std::string> tags;
  if (const Json list = eval::values::structure_in(cell); list.is_array()) {
    for (const Json& tag : list) tags.push_back(column_value_text(tag));
  } else if (const auto* text = cell.get_ptr<const std::string*>()) {
    for (size_t at = 0, end = 0; end != text->npos; at = end + 1) {
      end = text->find_first_of(",;|", at);
      tags.push_back(eval::strip(text->substr(at, end - at)));
    }
  } else {
    tags.push_back(column_value_text(cell));
  }
  std::erase(tags, "");
  if (tags.empty()) tags.emplace_back();
  return tags;
}

// Sorts one document after the other into the groups of a column.
class ColumnGrouper {
 public:
  explicit ColumnGrouper(std::string name) : typed_(std::move(name)) {}

  Status add(const Json& columns) {
    if (column_.values.empty()) MUSTER_TRY_STATUS(find_column(columns));
    const Json cell = files::part_of(get_or_null(columns, stored_), keys_);
    has_lists_ |= !has_tags_ && eval::values::structure_in(cell).is_array();
    std::vector<size_t>& groups = column_.values.emplace_back();
    for (const std::string& value :
         has_tags_ ? tags_in_cell(cell) : std::vector{column_value_text(cell)}) {
      const size_t group = group_of(value);
      if (group == kMaxColumnValues) return too_many_values();
      if (std::ranges::count(groups, group) == 0) groups.push_back(group);
    }
    return {};
  }

  Result<ColumnCells> finish() && {
    if (column_.values.empty()) MUSTER_TRY_STATUS(find_column(Json()));
    if (!keys_.empty() && column_.groups == std::vector<std::string>{""})
      return fail(Code::kNotFound, "no row has a value at " + files::quote(typed_));
    if (has_lists_) column_.notes.push_back("each whole list is one group; " + tags_advice());
    std::map<std::string, std::string> by_lower_case;
    for (const std::string& value : column_.groups) {
      const auto [other, is_new] = by_lower_case.emplace(eval::lower(composed(value)), value);
      if (is_new) continue;
      column_.notes.push_back(files::quote_all({other->second, value}) +
                              " differ only in letter case, and are separate groups");
      break;
    }
    if (!merged_.empty())
      column_.notes.push_back(files::quote_all(merged_) + " are equal numbers, and are one group");
    return std::move(column_);
  }

 private:
  Status find_column(const Json& columns) {
    std::vector<std::string> names;
    for (const auto& column : columns.items()) names.push_back(column.key());
    has_tags_ = typed_.ends_with(kTagsSuffix) && !columns.contains(typed_);
    const std::string name = typed_.substr(0, typed_.size() - (has_tags_ ? kTagsSuffix.size() : 0));
    auto path = files::find_column_path(names, name);
    if (!path) {
      return fail(Code::kNotFound,
                  "the run has no column " + files::quote(name) +
                      (names.empty() ? "" : "; it has " + files::quote_all(names)));
    }
    stored_ = names[path->column];
    keys_ = std::move(path->keys);
    column_.name = (keys_.empty() ? stored_ : name) + (has_tags_ ? "[]" : "");
    return {};
  }

  size_t group_of(const std::string& value) {
    const std::string key = without_last_zeros(composed(value));
    const auto [entry, is_new] = by_key_.emplace(key, column_.groups.size());
    if (is_new) column_.groups.push_back(value);
    std::string& shown = column_.groups[entry->second];
    // Versions such as 3.1 and 3.10 look like that too.
    if (shown != value && key.find('.') != key.npos && composed(shown) != composed(value))
      merged_ = {shown, value};
    if (value.size() < shown.size()) shown = value;
    return entry->second;
  }

  [[nodiscard]] std::string tags_advice() const {
    return "--group_by " + files::quote(column_.name + "[]") + " counts a row under each element";
  }

  [[nodiscard]] Status too_many_values() const {
    return fail(Code::kUnsupported,
                "the column " + files::quote(column_.name) + " has more than " +
                    std::to_string(kMaxColumnValues) + " different values; " +
                    (has_lists_ ? tags_advice() : "group by a column of categories"));
  }

  std::string typed_, stored_;
  std::vector<std::string> keys_, merged_;
  bool has_tags_ = false, has_lists_ = false;
  std::map<std::string, size_t> by_key_;
  ColumnCells column_;
};

std::tuple<bool, bool, double> order_of_value(const ValueScore& score) {
  const std::string& text = score.value;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_number =
      error == std::errc() && end == text.data() + text.size() && std::isfinite(number);
  return {text.empty(), !is_number, is_number ? number : 0};
}

void set_mean_score(const std::vector<double>& values, const std::vector<uint64_t>& keys,
                    bool are_shares, ValueScore& out) {
  const double mean = eval::mean(values), z = eval::kCoverage95.z;
  out.score = mean;
  const eval::QuestionNumbers questions = eval::number_questions(keys);
  const bool has_repeats = questions.count > 0 && questions.count < values.size();
  out.standard_error =
      has_repeats ? eval::question_stderr(values, questions) : eval::mean_stderr(values);
  if (has_repeats && questions.count == 1) return;
  if (are_shares) {
    const auto count = static_cast<int64_t>(has_repeats ? questions.count : values.size());
    out.interval = eval::wilson_interval(
        eval::MeanShare{mean, out.standard_error.value_or(0), count, std::ssize(values)}, z);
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

std::string value_label(const std::string& value) {
  constexpr size_t kMaxLabelBytes = 80;
  return value.empty() ? "(empty)" : printable(value, kMaxLabelBytes);
}

std::string group_key(const std::string& value) {
  constexpr size_t kHashDigits = 8;
  const std::string label = value_label(value);
  return label == value ? label : label + " #" + sha256(value).hex().substr(0, kHashDigits);
}

Result<ColumnCells> read_column(size_t documents, const std::function<Json(size_t)>& columns_of,
                                const std::string& name) {
  ColumnGrouper grouper(name);
  for (size_t i = 0; i < documents; ++i) MUSTER_TRY_STATUS(grouper.add(columns_of(i)));
  return std::move(grouper).finish();
}

Result<ColumnCells> read_column(const eval::ItemList& items, const std::string& name,
                                bool has_examples) {
  ColumnGrouper grouper(name);
  std::vector<uint64_t> questions;
  std::vector<double> words;
  std::optional<int64_t> previous;
  for (const eval::Item& item : items.unrepeated()) {
    if (std::exchange(previous, item.doc_id) == item.doc_id) continue;
    MUSTER_TRY_STATUS(grouper.add(item.columns));
    questions.push_back(eval::question_key(item, has_examples));
    if (!item.requests.empty() && item.requests.front().kind == eval::Kind::kRolling)
      words.push_back(static_cast<double>(item.words));
  }
  MUSTER_TRY(ColumnCells column, std::move(grouper).finish());
  column.words = std::move(words);
  column.questions = std::move(questions);
  return column;
}

std::vector<ValueScore> scores_by_value(const ColumnCells& column,
                                        const std::vector<double>& scores) {
  MUSTER_CHECK(scores.size() == column.values.size());
  const bool is_perplexity = column.words.size() == scores.size();
  const bool are_shares = std::ranges::none_of(scores, [](double x) { return x < 0 || x > 1; });
  struct Members {
    std::vector<double> scores, words;
    std::vector<uint64_t> questions;
  };
  std::map<std::string, Members> by_value;
  for (size_t i = 0; i < scores.size(); ++i) {
    for (size_t j = 0; j < column.values[i].size(); ++j) {
      Members& members = by_value[column.groups[column.values[i][j]]];
      members.scores.push_back(column.own_scores.empty() ? scores[i] : column.own_scores[i][j]);
      if (is_perplexity) members.words.push_back(column.words[i]);
      if (column.questions.size() == scores.size())
        members.questions.push_back(column.questions[i]);
    }
  }
  std::vector<ValueScore> all;
  for (const auto& [value, members] : by_value) {
    ValueScore& one = all.emplace_back(ValueScore{value, std::ssize(members.scores)});
    one.ungraded = std::ranges::count_if(members.scores, [](double x) { return std::isnan(x); });
    if (one.ungraded > 0) continue;
    if (is_perplexity) {
      set_perplexity_score(members.scores, members.words, one);
    } else {
      set_mean_score(members.scores, members.questions, are_shares, one);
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
