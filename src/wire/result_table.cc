#include "wire/result_table.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <map>

#include "base/printable.h"
#include "wire/checker_note.h"
#include "wire/metric_traits.h"
#include "wire/result_outline.h"

namespace muster::wire {
namespace {

using TableRows = std::vector<std::vector<std::string>>;

constexpr size_t kLongestClass = 200, kLongestNote = 500, kLongestTaskNote = 1000;
constexpr size_t kMaxRepeatedNotes = 3;

std::string fixed4(double value) {
  if (!std::isfinite(value)) return "not finite";
  char text[32];
  std::snprintf(text, sizeof text, std::abs(value) < 1e15 ? "%.4f" : "%.4e", value);
  return text;
}

// A number as Python prints a float that may be whole: 0.0 as "0" in a table.
std::string version_cell(const std::string& version) {
  return version.ends_with(".0") ? version.substr(0, version.size() - 2) : version;
}

std::string metric_label(const std::string& name) {
  return name.ends_with("_raw") ? name.substr(0, name.size() - 4) + " (raw)" : name;
}

// A group in the form of a task: the counts of its tasks added up, and their largest tolerance.
pb::TaskResult entry_as_task(const OutlineEntry& entry) {
  if (entry.group == nullptr) return *entry.tasks.front();
  pb::TaskResult sum;
  sum.set_task(entry.group->group());
  sum.set_alias(entry.group->alias());
  sum.set_version(entry.group->version());
  *sum.mutable_metrics() = entry.group->metrics();
  for (const pb::TaskResult* task : entry.tasks) {
    const bool is_first = task == entry.tasks.front();
    sum.set_items(sum.items() + task->items());
    sum.set_items_below(sum.items_below() + task->items_below());
    sum.set_ties(sum.ties() + task->ties());
    sum.set_reused(sum.reused() + task->reused());
    sum.set_tolerance(std::max(sum.tolerance(), task->tolerance()));
    sum.set_wanted_votes(task->wanted_votes());
    if (is_first || task->least_votes() < sum.least_votes())
      sum.set_least_votes(task->least_votes());
    sum.mutable_numeric_classes()->MergeFrom(task->numeric_classes());
  }
  return sum;
}

// "2" when every item has the votes it wants; else how many have fewer.
std::string votes_cell(const pb::TaskResult& task) {
  if (task.items_below() == 0) return std::to_string(task.wanted_votes());
  if (task.wanted_votes() == 2 && task.least_votes() == 1 && task.items_below() == task.items())
    return "1 (not cross-checked)";
  return std::to_string(task.least_votes()) + " (" + std::to_string(task.items_below()) + " of " +
         std::to_string(task.items()) + " items below " + std::to_string(task.wanted_votes()) + ")";
}

// Numeric classes by letters, since their names are 50 characters long.
class ClassLetters {
 public:
  std::string cell(const pb::TaskResult& task) {
    std::string text;
    const auto& names = task.numeric_classes();
    for (auto name = names.begin(); name != names.end(); ++name) {
      if (std::find(names.begin(), name, *name) != name) continue;
      text += (text.empty() ? "" : ", ") + letter_of(*name);
    }
    return text;
  }
  [[nodiscard]] std::vector<std::string> legend() const {
    std::vector<std::string> lines;
    for (size_t i = 0; i < names_.size(); ++i) {
      lines.push_back("class " + letter(i) + ": " + printable(names_[i], kLongestClass));
    }
    return lines;
  }

 private:
  // A to Z, then by number.
  static std::string letter(size_t i) {
    return i < 26 ? std::string(1, static_cast<char>('A' + i)) : std::to_string(i + 1);
  }
  std::string letter_of(const std::string& name) {
    auto found = std::find(names_.begin(), names_.end(), name);
    if (found == names_.end()) found = names_.insert(names_.end(), name);
    return letter(static_cast<size_t>(found - names_.begin()));
  }

  std::vector<std::string> names_;
};

// In lm-eval's order: by name, then by filter.
std::map<std::string, const pb::Metric*> sorted_metrics(const pb::TaskResult& task) {
  std::map<std::string, const pb::Metric*> sorted;
  for (const pb::Metric& metric : task.metrics()) sorted[metric.name()] = &metric;
  return sorted;
}

// A row per metric. A task without metrics has one row with its number of items.
TableRows entry_rows(const OutlineEntry& entry, ClassLetters& letters) {
  const pb::TaskResult task = entry_as_task(entry);
  const auto fewshot = common_fewshot(entry);
  const std::string shots = fewshot ? std::to_string(*fewshot) : "", votes = votes_cell(task);
  const std::string classes = letters.cell(task);
  TableRows rows;
  for (const auto& [key, metric] : sorted_metrics(task)) {
    const MetricName name = split_metric_name(key);
    rows.push_back({"", "", name.filter, shots, metric_label(name.metric),
                    metric->traits().lower_is_better() ? "↓" : "↑", fixed4(metric->value()), "±",
                    metric->has_stderr() ? fixed4(metric->stderr()) : "N/A", votes, classes});
  }
  if (rows.empty()) {
    const std::string items =
        std::to_string(task.items()) + (task.items() == 1 ? " item" : " items");
    rows.push_back({"", "", "", "", "(" + items + ")", "", "", "", "", votes, classes});
  }
  const std::string indent = entry.depth == 0 ? "" : std::string(entry.depth, ' ') + "- ";
  rows.front()[0] = indent + (task.alias().empty() ? task.task() : task.alias());
  rows.front()[1] = version_cell(task.version());
  return rows;
}

std::vector<std::string> table_head(const char* first) {
  return {first,   "Version", "Filter", "n-shot", "Metric", "",
          "Value", "",        "Stderr", "votes",  "class"};
}

std::string of_items(int64_t count, const pb::TaskResult& task) {
  return std::to_string(count) + " of " + std::to_string(task.items()) + " items";
}

std::string tolerance_line(const pb::TaskResult& task, bool is_group) {
  char tolerance[32];
  std::snprintf(tolerance, sizeof tolerance, "%.2g", task.tolerance());
  std::string line = printable(task.task()) + ": tolerance " + (is_group ? "up to " : "") +
                     tolerance + " x (1 + tokens) nats";
  if (!task.output_type().empty() && task.output_type() != "multiple_choice") return line;
  return line + "; " + of_items(task.ties(), task) + " have their two best choices within it";
}

// A group that aggregates its tasks stands for all of them.
void add_count_lines(const std::vector<OutlineEntry>& outline, std::vector<std::string>& lines) {
  size_t covered_below = SIZE_MAX;
  for (const OutlineEntry& entry : outline) {
    if (entry.depth > covered_below) continue;
    const bool is_group = entry.group != nullptr,
               aggregates = is_group && !entry.group->metrics().empty();
    covered_below = aggregates ? entry.depth : SIZE_MAX;
    if (is_group && !aggregates) continue;
    const pb::TaskResult task = entry_as_task(entry);
    if (task.tolerance() > 0) lines.push_back(tolerance_line(task, is_group));
    if (task.reused() == 0) continue;
    lines.push_back(printable(task.task())
                        .append(": ")
                        .append(of_items(task.reused(), task))
                        .append(" were reused from earlier jobs"));
  }
}

// A task's note ends with the job's note, which is shown once.
std::string own_note(const pb::TaskResult& task, const std::string& job_note) {
  std::string note = task.note();
  const std::string shared =
      note.find(job_note) != std::string::npos ? job_note : without_checker_note(job_note);
  if (const size_t at = note.rfind(shared); at != std::string::npos) note.erase(at, shared.size());
  if (note.ends_with("; ")) note.resize(note.size() - 2);
  return note.starts_with("; ") ? note.substr(2) : note;
}

// Empty unless the job asked for a 16-bit type and a machine gave values in float32.
std::string float32_line(const pb::JobResult& result) {
  const std::string& dtype = result.model().dtype();
  if (dtype != "bfloat16" && dtype != "float16") return "";
  size_t classes = 0, in_float32 = 0;
  for (const pb::TaskResult& task : result.tasks()) {
    for (const std::string& name : task.numeric_classes()) {
      ++classes;
      if (name.find("-float32-") != std::string::npos) ++in_float32;
    }
  }
  if (in_float32 == 0) return "";
  return "The job's dtype is " + dtype + ", but " + (in_float32 < classes ? "some of " : "") +
         "its values were computed in float32.";
}

// A note that many tasks share is shown once.
void add_task_notes(const pb::JobResult& result, std::vector<std::string>& lines) {
  std::map<std::string, size_t> unshown;
  for (const pb::TaskResult& task : result.tasks()) ++unshown[own_note(task, result.note())];
  for (const pb::TaskResult& task : result.tasks()) {
    const std::string note = own_note(task, result.note());
    size_t& count = unshown[note];
    if (note.empty() || count == 0) continue;
    std::string line = task.task();
    if (count > kMaxRepeatedNotes) {
      line.append(" and ").append(std::to_string(count - 1)).append(" other tasks");
      count = 0;
    }
    lines.push_back(printable(line.append(": ").append(note), kLongestTaskNote));
  }
}

std::vector<std::string> notes_below(const pb::JobResult& result,
                                     const std::vector<OutlineEntry>& outline) {
  std::vector<std::string> lines;
  if (!result.note().empty()) lines.push_back(printable(result.note(), kLongestNote));
  add_count_lines(outline, lines);
  add_task_notes(result, lines);
  if (std::any_of(result.tasks().begin(), result.tasks().end(), is_unscored)) {
    lines.emplace_back(
        "The pool answered the uploaded requests; their client computes the metrics.");
  }
  if (std::string line = float32_line(result); !line.empty()) lines.push_back(std::move(line));
  return lines;
}

}  // namespace

ResultTable result_table(const pb::JobResult& result) {
  const std::vector<OutlineEntry> outline = result_outline(result);
  ResultTable table{.rows = {table_head("Tasks")}, .legend = notes_below(result, outline)};
  ClassLetters letters;
  for (const OutlineEntry& entry : outline) {
    const TableRows rows = entry_rows(entry, letters);
    table.rows.insert(table.rows.end(), rows.begin(), rows.end());
    if (entry.group == nullptr || entry.group->metrics().empty()) continue;
    if (table.group_rows.empty()) table.group_rows.push_back(table_head("Groups"));
    table.group_rows.insert(table.group_rows.end(), rows.begin(), rows.end());
  }
  for (std::string& line : letters.legend()) table.legend.push_back(std::move(line));
  return table;
}

std::string to_words(const pb::Metric& metric) {
  const MetricName name = split_metric_name(metric.name());
  const std::string filter = name.filter == "none" ? "" : " (" + name.filter + ")";
  return metric_label(name.metric) + filter + " " + fixed4(metric.value());
}

}  // namespace muster::wire
