#include "client/label_agreement.h"

#include <algorithm>
#include <array>
#include <cstdio>

#include "base/printable.h"
#include "eval/files/shown_input.h"
#include "eval/files/table.h"
#include "eval/statistics/wilson_interval.h"
#include "wire/results/grades.h"

namespace muster::client {
namespace {

Result<std::optional<bool>> label_in_cell(const Json& cell) {
  const std::string text = cell.is_string() ? cell.get<std::string>() : cell.dump();
  const std::optional<bool> verdict = eval::files::verdict_in_cell(cell);
  if (verdict || cell.is_null() || eval::files::is_blank(text)) return verdict;
  return fail(
      Code::kDataLoss,
      "'" + printable(text, 40) + "' is not a label; write true or false, or leave the cell empty");
}

// The name as the file spells it. Empty if it has no such column.
std::string find_label_column(const ResponseFile& file, const std::string& name) {
  if (file.columns.empty() || !file.columns.front().is_object()) return "";
  if (file.columns.front().contains(name)) return name;
  for (const auto& cell : file.columns.front().items()) {
    if (eval::files::column_key(cell.key()) == eval::files::column_key(name)) return cell.key();
  }
  return "";
}

Result<Labels> read_label_column(const ResponseFile& file, const std::string& name) {
  const std::string column = find_label_column(file, name);
  if (column.empty())
    return fail(Code::kDataLoss, "it has no column '" + printable(name) + "' for --label_column");
  Labels labels{.column = column};
  for (size_t i = 0; i < file.set.texts.size(); ++i) {
    const auto label = label_in_cell(get_or_null(file.columns[file.set.texts[i].problem], column));
    if (!label) return fail(label.error().in(file.set.place(i) + ", column " + printable(column)));
    labels.values.push_back(*label);
  }
  return labels;
}

std::string agreement_percent(double share) {
  std::array<char, 16> text{};
  (void)std::snprintf(text.data(), text.size(), "%.1f%%", 100 * share);
  return text.data();
}

}  // namespace

Result<Labels> read_labels(const ResponseFile& file, const std::string& column) {
  if (!column.empty()) return read_label_column(file, column);
  // The columns of a samples file describe its questions, not its responses.
  if (file.set.unit == "document") return Labels();
  for (const char* usual : {"correct", "label"}) {
    if (find_label_column(file, usual).empty()) continue;
    auto labels = read_label_column(file, usual);
    if (labels) return labels;
    return Labels{.note = "no agreement is computed: " + labels.error().message};
  }
  return Labels();
}

std::string agreement_in_words(const Labels& labels, const std::vector<pb::Grade>& grades) {
  int64_t total = 0, right = 0, accepted = 0, rejected = 0, ungraded = 0;
  for (size_t i = 0; i < labels.values.size(); ++i) {
    if (!labels.values[i]) continue;
    const bool label = *labels.values[i];
    ++total;
    if (label) ++right;
    if (grades[i].miss() == pb::MISS_NOT_GRADED) {
      ++ungraded;
    } else if (wire::is_right(grades[i]) != label) {
      ++(label ? rejected : accepted);
    }
  }
  if (total == 0) return labels.note;
  const auto percent = [&](int64_t count) {
    return agreement_percent(static_cast<double>(count) / static_cast<double>(total));
  };
  const int64_t agreed = total - accepted - rejected - ungraded;
  const auto interval = eval::wilson_interval(agreed, total, 1.96);
  return "the scorer agrees with the column " + labels.column + " on " + std::to_string(agreed) +
         " of " + std::to_string(total) + " texts (" + percent(agreed) + ", 95% interval " +
         agreement_percent(interval.low) + " to " + agreement_percent(interval.high) +
         "): " + std::to_string(accepted) + " wrongly accepted, " + std::to_string(rejected) +
         " wrongly rejected" +
         (ungraded > 0 ? ", " + std::to_string(ungraded) + " not graded" : "") +
         ". A constant verdict would agree on " + percent(std::max(right, total - right));
}

}  // namespace muster::client
