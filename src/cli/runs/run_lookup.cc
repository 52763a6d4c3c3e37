#include "cli/runs/run_lookup.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <map>
#include <set>
#include <tuple>

#include "base/digest.h"
#include "base/file.h"
#include "base/hex.h"
#include "client/model_shorthand.h"
#include "eval/gguf_name.h"
#include "eval/model_name.h"
#include "results/comparison/comparison_words.h"
#include "results/results_file.h"
#include "results/run_settings.h"
#include "results/summary/model_result.h"
#include "wire/job_state.h"
#include "wire/model/model_label.h"
#include "wire/model/model_needs.h"
#include "wire/model/processor.h"
#include "wire/results/document_count.h"
#include "wire/results/group_scores.h"
#include "wire/results/thinking_notes.h"
#include "wire/route.h"
#include "wire/runs/unfinished_run.h"

namespace muster::cli {
namespace {

using wire::checkpoint_path;
using JobRows = std::vector<pb::JobRow>;

bool is_hub_model(const pb::JobRow& row, const std::string& text) {
  constexpr size_t kMinCommitDigits = 7;
  if (row.model().has_served() && row.model().name() == text) return true;
  const auto asked = eval::parse_model_name(text);
  if (!asked) return false;
  const pb::ModelPin& model = row.model();
  const bool has_name =
      model.path().empty() ? model.name() == asked->name : model.path() == "/hub/" + asked->name;
  if (!has_name || text.find('@') == std::string::npos) return has_name;
  return results::typed_names(row).revision == asked->revision ||
         (asked->revision.size() >= kMinCommitDigits &&
          model.commit().starts_with(asked->revision));
}

// Also accepts the forms that `muster jobs` prints: "./a/b" and ".../a/b".
bool has_path_ending(const pb::JobRow& row, std::string text) {
  if (row.model().path().empty()) return false;
  if (row.model().typed_name() == text || wire::public_model_name(row.model()) == text) return true;
  while (text.ends_with('/')) text.pop_back();
  if (text.starts_with("./")) text.erase(0, 2);
  const auto fits = [&](const std::string& path) {
    return path == text || path.ends_with("/" + text);
  };
  return fits(row.model().path()) || fits(checkpoint_path(row.model().path()));
}

// The server sends another user's path only as a digest.
std::string path_digest_of(const pb::ModelPin& model) {
  return model.path_digest().empty() ? std::string(sha256(checkpoint_path(model.path())).view())
                                     : model.path_digest();
}

JobRows rows_of_folder_or_repository(const pb::JobList& jobs, const std::string& text) {
  std::error_code error;
  const Path directory = std::filesystem::canonical(expanded(text), error);
  const bool is_here = !error && std::filesystem::is_directory(directory, error);
  JobRows rows;
  for (const pb::JobRow& row : jobs.rows()) {
    const bool fits =
        is_here ? path_digest_of(row.model()) == sha256(checkpoint_path(directory.string())).view()
                : is_hub_model(row, text) || has_path_ending(row, text);
    if (fits) rows.push_back(row);
  }
  if (!rows.empty()) return rows;
  // An adapter's job is pinned to its base model.
  for (const pb::JobRow& row : jobs.rows()) {
    if (!row.model().options().has_adapter()) continue;
    const pb::ModelPart& adapter = row.model().options().adapter();
    const bool fits = is_here
                          ? checkpoint_path(adapter.path()) == checkpoint_path(directory.string())
                          : adapter.name() == text;
    if (fits) rows.push_back(row);
  }
  // As for a model, only the latest files of an adapter count.
  const pb::ModelPart latest =
      rows.empty() ? pb::ModelPart() : rows.front().model().options().adapter();
  std::erase_if(rows, [&](const pb::JobRow& row) {
    const pb::ModelPart& adapter = row.model().options().adapter();
    return adapter.path() == latest.path() && adapter.revision() == latest.revision() &&
           adapter.commit() != latest.commit();
  });
  return rows;
}

// A GGUF file, or a tag, selects among the runs of its folder or repository.
JobRows rows_named(const pb::JobList& jobs, const std::string& text) {
  JobRows rows = rows_of_folder_or_repository(jobs, text);
  eval::TaggedModel named = client::split_hub_tag(text);
  if (const Path file = text;
      named.gguf_file.empty() && (text.ends_with(".gguf") || client::is_gguf_file(text)))
    named = {file.has_parent_path() ? file.parent_path().string() : ".", file.filename().string()};
  if (!rows.empty() || named.gguf_file.empty()) return rows;
  const std::string wanted = eval::gguf_parts(named.gguf_file).front();
  rows = rows_of_folder_or_repository(jobs, named.model);
  std::erase_if(rows, [&](const pb::JobRow& row) {
    const std::string& file = row.model().options().gguf_file();
    return eval::is_gguf_tag(wanted) ? !eval::find_gguf_file({file}, wanted) : file != wanted;
  });
  return rows;
}

// Removes the rows that are not `preferred` if another row with the same path is.
template <typename Predicate>
void prefer_rows(JobRows& rows, const Predicate& preferred) {
  std::set<std::string> paths;
  for (const pb::JobRow& row : rows) {
    if (preferred(row)) paths.insert(path_digest_of(row.model()));
  }
  std::erase_if(rows, [&](const pb::JobRow& row) {
    return !preferred(row) && paths.contains(path_digest_of(row.model()));
  });
}

// A folder that was overwritten, or a branch that moved, is still the same model.
std::string model_identity(const pb::JobRow& row) {
  const pb::ModelPin& model = row.model();
  return path_digest_of(model) + "\n" + model.name() + "\n" + results::typed_names(row).revision +
         "\n" + model.dtype() + "\n" +
         wire::without_processor(model.options()).SerializeAsString() + model.served().url();
}

Status check_one_model(const JobRows& rows, const std::string& text) {
  constexpr size_t kMaxListed = 8;
  std::set<std::string> models;
  std::string listed;
  for (const pb::JobRow& row : rows) {
    if (!models.insert(model_identity(row)).second || models.size() > kMaxListed) continue;
    listed.append(listed.empty() ? "" : ", ").append(wire::model_label(row.model()));
    if (!row.model().dtype().empty()) listed.append(" in ").append(row.model().dtype());
    listed.append(" (job ").append(row.job()).append(")");
  }
  if (models.size() == 1) return {};
  return fail(Code::kInvalidArgument, "'" + text + "' fits " + std::to_string(models.size()) +
                                          " models: " + listed +
                                          (models.size() > kMaxListed ? " and more" : "") +
                                          "; give the revision, more of the path, or a job id");
}

// `rows` are those among `jobs` that `text` fits.
Result<JobRows> latest_finished_runs(const pb::JobList& jobs, JobRows rows,
                                     const std::string& text) {
  if (rows.empty()) {
    return fail(Code::kNotFound, "no job, experiment or model is called '" + text + "'" +
                                     (jobs.left_out() == 0 ? "; 'muster jobs' lists them"
                                                           : " among the latest " +
                                                                 std::to_string(jobs.rows_size()) +
                                                                 " jobs; give the job's id"));
  }
  prefer_rows(rows, [](const auto& row) { return results::typed_names(row).revision == "main"; });
  const pb::JobRow latest = rows.front();
  std::erase_if(rows, [](const auto& row) { return row.state() != pb::JOB_STATE_DONE; });
  if (rows.empty()) {
    return fail(Code::kFailed, "'" + text + "' has no finished job; the state of its latest, " +
                                   latest.job() + ", is " + std::string(wire::state_word(latest)));
  }
  prefer_rows(rows, [](const auto& row) {
    return !wire::has_options(wire::without_processor(row.model().options()));
  });
  prefer_rows(rows, [](const auto& row) { return row.request().options().dtype().empty(); });
  prefer_rows(rows, std::not_fn(wire::lacked_room_to_think));
  MUSTER_TRY_STATUS(check_one_model(rows, text));
  const std::string commit = rows.front().model().commit();
  std::erase_if(rows, [&](const auto& row) { return row.model().commit() != commit; });
  return rows;
}

struct ScoredTask {
  int64_t documents = 0;
  int32_t shots = 0;
  std::string settings, prompts;

  bool operator==(const ScoredTask&) const = default;
};

std::map<std::string, ScoredTask> scored_tasks(const pb::JobRow& row, const std::string& only) {
  std::map<std::string, ScoredTask> tasks;
  const auto add = [&](const pb::TaskResult& task) {
    if (!only.empty() && task.task() != only) return;
    // The requests that lm-eval builds differ between models.
    tasks[task.task()] = {
        wire::document_count(task), task.num_fewshot(),
        results::settings_id(results::score_settings(row, task)),
        wire::route_of(row).uses_lm_eval ? task.documents_digest() : task.task_digest()};
  };
  for (const pb::TaskResult& task : row.result().tasks()) add(task);
  for (const pb::TaskResult& group : wire::group_scores(row.result())) add(group);
  return tasks;
}

struct TaskOverlap {
  int64_t tasks = 0, equal_tasks = 0, items = 0;

  auto operator<=>(const TaskOverlap&) const = default;
};

TaskOverlap overlap_of(const std::map<std::string, ScoredTask>& a,
                       const std::map<std::string, ScoredTask>& b) {
  TaskOverlap overlap;
  for (const auto& [name, task] : a) {
    const auto other = b.find(name);
    if (other == b.end()) continue;
    ++overlap.tasks;
    if (task == other->second) ++overlap.equal_tasks;
    overlap.items += std::min(task.documents, other->second.documents);
  }
  return overlap;
}

}  // namespace

Result<RunName> parse_run_name(const std::string& text) {
  const size_t dot = text.find('.');
  RunName name{.job = text.substr(0, dot)};
  if (dot == std::string::npos) return name;
  const char *begin = text.data() + dot + 1, *end = text.data() + text.size();
  const auto [last, error] = std::from_chars(begin, end, name.run);
  if (error == std::errc() && last == end && name.run > 0) return name;
  return fail(Code::kInvalidArgument,
              "'" + text + "' is not a run; write JOB or JOB.RUN, such as 3fa9c2d1.2");
}

bool may_be_job_id(const std::string& text) {
  const std::string job = text.substr(0, text.find('.'));
  return !text.starts_with('.') && is_hex(job, job.size());
}

Result<std::vector<pb::JobRow>> find_model_runs(const pb::JobList& jobs, const std::string& text) {
  return latest_finished_runs(jobs, rows_named(jobs, text), text);
}

Result<std::vector<pb::JobRow>> find_short_model_runs(const pb::JobList& jobs,
                                                      const std::string& text) {
  std::set<std::string> whole_names;
  JobRows labelled;
  for (const pb::JobRow& row : jobs.rows()) {
    const std::string label = wire::model_label(row.model());
    const std::vector<results::ModelResult> alone{{label, {}}};
    if (text == label || text == results::short_names(alone).front()) labelled.push_back(row);
    const std::string name = row.model().path().empty()
                                 ? row.model().name()
                                 : wire::shared_hub_name(row.model(), row.model().path());
    if (const size_t slash = name.rfind('/'); slash != std::string::npos)
      whole_names.insert(name.substr(0, slash + 1) + text);
  }
  std::erase_if(whole_names,
                [&](const std::string& name) { return rows_named(jobs, name).empty(); });
  if (whole_names.empty()) return latest_finished_runs(jobs, std::move(labelled), text);
  if (whole_names.size() == 1) return find_model_runs(jobs, *whole_names.begin());
  return fail(Code::kInvalidArgument,
              "'" + text + "' fits " +
                  results::names_in_words({whole_names.begin(), whole_names.end()}) +
                  "; give one of those");
}

RunPair best_pair(const std::vector<pb::JobRow>& of_a, const std::vector<pb::JobRow>& of_b,
                  const std::string& task) {
  std::vector<std::map<std::string, ScoredTask>> tasks_of_b;
  for (const pb::JobRow& b : of_b) tasks_of_b.push_back(scored_tasks(b, task));
  RunPair best{&of_a.front(), &of_b.front()};
  TaskOverlap largest;
  for (const pb::JobRow& a : of_a) {
    const auto tasks_of_a = scored_tasks(a, task);
    for (size_t i = 0; i < of_b.size(); ++i) {
      const TaskOverlap overlap = overlap_of(tasks_of_a, tasks_of_b[i]);
      if (overlap <= largest) continue;
      largest = overlap;
      best = {&a, &of_b[i]};
    }
  }
  return best;
}

std::vector<RunPair> pairs_with_task(const std::vector<pb::JobRow>& of_a,
                                     const std::vector<pb::JobRow>& of_b, const std::string& task) {
  std::vector<std::map<std::string, ScoredTask>> tasks_of_b;
  for (const pb::JobRow& b : of_b) tasks_of_b.push_back(scored_tasks(b, task));
  std::multimap<TaskOverlap, RunPair, std::greater<>> by_overlap;  // Equal keys keep their order.
  for (const pb::JobRow& a : of_a) {
    const auto tasks_of_a = scored_tasks(a, task);
    for (size_t i = 0; i < of_b.size(); ++i) {
      if (const TaskOverlap overlap = overlap_of(tasks_of_a, tasks_of_b[i]); overlap.tasks > 0)
        by_overlap.emplace(overlap, RunPair{&a, &of_b[i]});
    }
  }
  std::vector<RunPair> pairs;
  for (const auto& entry : by_overlap) pairs.push_back(entry.second);
  return pairs;
}

}  // namespace muster::cli
