#include "wire/result_table.h"

#include <algorithm>
#include <cstdio>

#include "base/printable.h"

namespace muster::wire {
namespace {

constexpr size_t kLongestClass = 200, kLongestNote = 500;

std::string fixed4(double value) {
  char text[32];
  std::snprintf(text, sizeof text, "%.4f", value);
  return text;
}

// A number as Python prints a float that may be whole: 0.0 as "0" in a table.
std::string version_cell(const std::string& version) {
  return version.ends_with(".0") ? version.substr(0, version.size() - 2) : version;
}

std::string metric_label(const std::string& name) {
  return name == "acc_norm_raw" ? "acc_norm (raw)" : name;
}

// "2" when every item has the votes it wants; else how many have fewer.
std::string votes_cell(const pb::TaskResult& task) {
  if (task.items_below() == 0) return std::to_string(task.wanted_votes());
  return std::to_string(task.least_votes()) + " (" + std::to_string(task.items_below()) + " of " +
         std::to_string(task.items()) + " items below " + std::to_string(task.wanted_votes()) + ")";
}

// Numeric classes by letters, since their names are 50 characters long.
class ClassLetters {
 public:
  std::string cell(const pb::TaskResult& task) {
    std::string text;
    for (const std::string& name : task.numeric_classes()) {
      text += (text.empty() ? "" : ", ") + letter_of(name);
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

std::string tolerance_line(const pb::TaskResult& task) {
  char tolerance[32];
  std::snprintf(tolerance, sizeof tolerance, "%.2g", task.tolerance());
  return printable(task.task()) + ": tolerance " + tolerance + " x (1 + tokens) nats; " +
         std::to_string(task.ties()) + " of " + std::to_string(task.items()) +
         " items have their two best choices within it";
}

// A task's note ends with the job's note, which is shown once.
std::string own_note(const pb::TaskResult& task, const std::string& job_note) {
  std::string note = task.note();
  if (const size_t at = note.rfind(job_note); at != std::string::npos) {
    note.erase(at, job_note.size());
  }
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

std::vector<std::string> notes_below(const pb::JobResult& result) {
  std::vector<std::string> lines;
  if (!result.note().empty()) lines.push_back(printable(result.note(), kLongestNote));
  for (const pb::TaskResult& task : result.tasks()) {
    if (task.tolerance() > 0) lines.push_back(tolerance_line(task));
    const std::string note = own_note(task, result.note());
    if (!note.empty()) lines.push_back(printable(task.task() + ": " + note, kLongestNote));
  }
  if (std::string line = float32_line(result); !line.empty()) lines.push_back(std::move(line));
  return lines;
}

}  // namespace

ResultTable result_table(const pb::JobResult& result) {
  ResultTable table{.rows = {{"Tasks", "Version", "Filter", "n-shot", "Metric", "", "Value", "",
                              "Stderr", "votes", "class"}}};
  ClassLetters letters;
  for (const pb::TaskResult& task : result.tasks()) {
    const std::string classes = letters.cell(task);
    bool first = true;
    for (const pb::Metric& metric : task.metrics()) {
      table.rows.push_back({first ? task.task() : "", first ? version_cell(task.version()) : "",
                            "none", std::to_string(task.num_fewshot()), metric_label(metric.name()),
                            "↑", fixed4(metric.value()), "±",
                            metric.has_stderr() ? fixed4(metric.stderr()) : "N/A", votes_cell(task),
                            classes});
      first = false;
    }
  }
  table.legend = notes_below(result);
  for (std::string& line : letters.legend()) table.legend.push_back(std::move(line));
  return table;
}

std::string to_words(const pb::Metric& metric) {
  return metric_label(metric.name()) + " " + fixed4(metric.value());
}

}  // namespace muster::wire
