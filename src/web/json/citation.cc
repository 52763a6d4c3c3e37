#include "web/json/citation.h"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <set>

#include "base/digest.h"
#include "results/run_settings.h"
#include "web/board/board.h"
#include "web/json/model_options.h"
#include "wire/results/document_count.h"
#include "wire/results/group_scores.h"
#include "wire/results/subset_score.h"
#include "wire/route.h"
#include "wire/task_options.h"

namespace muster::web {
namespace {

constexpr size_t kLongestName = 300, kDigestDigits = 16;

std::string formatted(const char* form, double value) {
  char text[32];
  std::snprintf(text, sizeof text, form, value);
  return text;
}

// 2026-11-28, UTC.
std::string day_of(int64_t ms) {
  const std::time_t seconds = ms / 1000;
  std::tm utc{};
  gmtime_r(&seconds, &utc);
  char text[32];
  std::strftime(text, sizeof text, "%Y-%m-%d", &utc);
  return text;
}

std::string scores_of(const pb::TaskResult& task) {
  std::string text;
  for (const pb::Metric& metric : task.metrics()) {
    text += (text.empty() ? "" : ", ") + metric.name() + " " + formatted("%.4f", metric.value());
    if (metric.has_stderr()) text += formatted(" +- %.4f", metric.stderr());
  }
  return text;
}

std::string digest_of(const pb::TaskResult& task, const std::vector<pb::TaskMarks>& marks) {
  for (const pb::TaskMarks& one : marks) {
    if (one.task() != task.task()) continue;
    return ", requests " + to_hex(one.task_digest()).substr(0, kDigestDigits);
  }
  return "";
}

// What distinguishes the task's prompts or generated text from those of a default run.
std::string settings_of(const pb::JobRow& run, const pb::TaskResult& task) {
  const Json settings = results::score_settings(run, task);
  std::string text = settings.empty() ? "" : ", " + results::describe_settings(settings);
  if (results::why_not_default(run.request(), task).empty()) return text;
  const eval::TaskOptions options = wire::task_options(run.request());
  text += ", few-shot seed " + std::to_string(options.fewshot_seed);
  if (task.output_type() != eval::to_string(eval::Output::kGenerate)) return text;
  return text + ", sampling seed " + std::to_string(options.sampling_seed);
}

std::string task_of(const pb::JobRow& run, const pb::TaskResult& task,
                    const std::vector<pb::TaskMarks>& marks) {
  const std::string about =
      task.task() + " (version " + task.version() + ", " + std::to_string(task.num_fewshot()) +
      "-shot" + settings_of(run, task) + ", n = " + std::to_string(wire::document_count(task)) +
      " of " + std::to_string(task.documents()) + (wire::is_subset(task) ? " at random" : "") +
      digest_of(task, marks) + ")";
  return about + ": " + scores_of(task);
}

// A group's score stands for those of its tasks.
std::string tasks_of(const pb::JobRow& run, const std::vector<pb::TaskMarks>& marks) {
  std::string text;
  for (const pb::TaskResult& task : wire::outermost_scores(run.result())) {
    text += (text.empty() ? "" : "; ") + task_of(run, task, marks);
  }
  return text;
}

std::string votes_of(const pb::JobRow& run) {
  const auto& tasks = run.result().tasks();
  uint32_t least = tasks.empty() ? 0 : tasks[0].least_votes();
  int64_t items = 0, below = 0;
  for (const pb::TaskResult& task : tasks) {
    least = std::min(least, task.least_votes());
    items += task.items();
    below += task.items_below();
  }
  std::string votes = std::to_string(least) + (least == 1 ? " vote" : " votes") + " per item";
  if (below == 0 || below == items) return votes;
  return "at least " + votes + " (" + std::to_string(tasks[0].wanted_votes()) + " on " +
         std::to_string(items - below) + " of " + std::to_string(items) + " items)";
}

std::string model_of(const pb::JobRow& run) {
  const pb::ModelPin& model = run.model();
  const std::string options = describe_options(model.options());
  std::string name = model.name().substr(0, kLongestName);
  if (model.has_served()) return name + " (served, and not checked by muster)";
  if (run.is_imported()) return name;  // Its commit may be a hash of its answers.
  return (model.path().empty() ? name + " (commit " : "./" + name + " (folder with digest ") +
         model.commit() + ", " + model.dtype() + (options.empty() ? "" : ", " + options) + ")";
}

std::string classes_of(const pb::JobRow& run) {
  std::string text;
  std::set<std::string> classes;
  for (const pb::TaskResult& task : run.result().tasks()) {
    classes.insert(task.numeric_classes().begin(), task.numeric_classes().end());
  }
  for (const std::string& name : classes) text += (text.empty() ? "" : ", ") + name;
  return text.empty() ? "" : ", numeric class " + text;
}

// It names no release, because this one need not have computed the run. The numeric class does.
std::string origin_of(const pb::JobRow& run, bool is_of_pool) {
  const wire::AnsweredBy source = wire::route_of(run).answered_by;
  if (source == wire::AnsweredBy::kImport)
    return "imported into muster from an earlier run's files";
  if (source == wire::AnsweredBy::kServer) return "collected and scored with muster";
  return (is_of_pool ? "computed by a muster pool of lent machines, " : "computed with muster, ") +
         votes_of(run) + classes_of(run);
}

// What BibTeX takes as text.
std::string escaped(const std::string& text) {
  std::string out;
  for (const char letter : text) {
    if (std::string_view("{}\\").find(letter) != std::string_view::npos) continue;
    if (std::string_view("&%$#_").find(letter) != std::string_view::npos) out += '\\';
    out += letter;
  }
  return out;
}

}  // namespace

Json citation_json(const pb::JobRow& run, const std::vector<pb::TaskMarks>& marks,
                   const std::optional<std::string>& site) {
  const std::string day = day_of(run.ended_at_ms()), number = std::to_string(run.run());
  const std::string url = site ? *site + "/jobs/" + run.job() + "/" + number : "";
  const std::string title = model_of(run) + " on " + tasks_of(run, marks);
  const std::string note = origin_of(run, site.has_value()) + ", " + day;
  const std::string bibtex = "@misc{muster-" + run.job().substr(0, 8) + "-" + number +
                             ",\n  title = {" + escaped(title) + "},\n  year = {" +
                             day.substr(0, 4) + "},\n  note = {" + escaped(note) + "}" +
                             (site ? ",\n  url = {" + url + "}" : "") + "\n}";
  return {{"text", title + "; " + note + "." + (site ? " " + url : "")}, {"bibtex", bibtex}};
}

}  // namespace muster::web
