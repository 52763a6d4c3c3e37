#include "cli/runs/compared_runs.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "cli/experiments/stored_experiments.h"
#include "cli/output/run_note.h"
#include "cli/output/terminal.h"
#include "cli/runs/named_runs.h"
#include "cli/runs/pool_comparison.h"
#include "cli/runs/run_lookup.h"
#include "client/gradings.h"
#include "client/imports/imported_files.h"
#include "client/imports/samples_folder.h"
#include "results/comparison/comparison_words.h"
#include "results/comparison/finished_tasks.h"
#include "results/summary/model_entries.h"
#include "wire/results/item_marks.h"
#include "wire/runs/experiment.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"

namespace muster::cli {

// A run, or the finished runs of a model, of which the other side selects one.
struct ComparedRunFinder::Side {
  std::string text;
  client::PoolClient* pool = nullptr;    // Null for files.
  ComparedRun parts{};                   // Empty for a model.
  std::vector<pb::JobRow> candidates{};  // At least one.
  std::string loss{};                    // As from missing_runs_note().
  bool is_model = false;
  Json variant{};
};

namespace {

using results::ModelEntry;
using results::RunItems;

constexpr std::string_view kLocalRunPrefix = "local:";

Result<RunItems> fetch_compared_job(client::PoolClient& pool, const RunName& name) {
  MUSTER_TRY(pb::ItemsReply reply, pool.items(name.job, name.run));
  RunItems run{.row = std::move(*reply.mutable_row()),
               .tasks = {reply.tasks().begin(), reply.tasks().end()}};
  results::keep_finished_tasks(run);
  if (!run.tasks.empty() || run.row.state() != pb::JOB_STATE_DONE)
    return readable_in_pool(pool, std::move(run));
  return fail(Code::kNotFound, "run " + run.row.job() + "." + std::to_string(run.row.run()) +
                                   " has no per-item results, because an earlier release of muster "
                                   "ran it; repeat it with 'muster run --force'");
}

// Empty if the text names no job. kInvalidArgument: it names several models or variants.
Result<std::vector<RunName>> compared_jobs_of(client::PoolClient& pool, const std::string& text,
                                              const NamedRuns& named) {
  const auto is_part = [&](const pb::ExperimentEntry& entry) {
    return wire::name_without_part(entry.name()) == text;
  };
  if (named.rows.size() > 1 && named.entries.size() > 1 &&
      !std::ranges::all_of(named.entries, is_part))
    MUSTER_TRY_STATUS(resolve_job(pool, text));
  std::vector<RunName> jobs;
  for (const pb::JobRow& row : named.rows) jobs.push_back({row.job(), row.run()});
  std::istringstream ids(jobs.empty() ? text : "");
  for (std::string id; std::getline(ids, id, ',');) {
    const auto job = parse_run_name(id);
    if (!may_be_job_id(id) || !job) return std::vector<RunName>();
    jobs.push_back(*job);
  }
  return jobs;
}

Result<ComparedRun> fetch_compared_jobs(client::PoolClient& pool,
                                        const std::vector<RunName>& jobs) {
  ComparedRun parts;
  std::set<std::string> tasks;
  for (const RunName& job : jobs) {
    MUSTER_TRY(parts.emplace_back(), fetch_compared_job(pool, job));
    for (const std::string& task : parts.back().row.request().tasks()) {
      if (tasks.insert(task).second) continue;
      return fail(Code::kInvalidArgument,
                  "two jobs of one side have the task " + task + "; give one job's id");
    }
  }
  return parts;
}

// The readers share the run's answers, which stay in memory.
Result<RunItems> readable_import(client::ImportedRun imported, const std::string& name,
                                 const std::optional<std::string>& grading) {
  RunItems run{.row = std::move(imported.row), .tasks = {}};
  run.row.add_submitters()->set_name(name);
  wire::Gradings gradings;
  if (imported.grading) gradings.push_back(*imported.grading);
  MUSTER_TRY(const pb::Grading* chosen,
             wire::choose_grading(gradings, grading.value_or(wire::kDefaultGrading)));
  if (chosen != nullptr) {
    wire::apply_grading(*chosen, run.row);
    run.scores = std::move(imported.grades);
  }
  for (const std::vector<pb::ItemChunk>& chunks : imported.chunks) {
    pb::TaskMarks& marks = run.tasks.emplace_back();
    marks.set_task(chunks.front().task());
    marks.set_task_digest(chunks.front().task_digest());
    for (const pb::ItemChunk& chunk : chunks) {
      for (const pb::ItemResult& item : chunk.results())
        marks.mutable_marks()->push_back(wire::to_mark(item.marks()));
    }
  }
  const auto held = std::make_shared<const client::ImportedRun>(std::move(imported));
  const auto index_of = [held](const pb::TaskResult& task) {
    return static_cast<size_t>(std::ranges::find(held->tasks, task.task(), &eval::TaskData::task) -
                               held->tasks.begin());
  };
  run.read_task = [held, index_of](const pb::JobRow&, const pb::TaskResult& task) {
    return Result<eval::TaskData>(held->tasks.at(index_of(task)));
  };
  run.read_chunk = [held, index_of](const pb::JobRow&, const pb::TaskResult& task, uint32_t item) {
    const std::vector<pb::ItemChunk>& chunks = held->chunks.at(index_of(task));
    return Result<pb::ItemChunk>(
        *std::prev(std::ranges::upper_bound(chunks, item, {}, &pb::ItemChunk::first)));
  };
  return run;
}

using ComparedSide = ComparedRunFinder::Side;

std::set<std::string> asked_tasks(const ComparedRun& parts) {
  std::set<std::string> tasks;
  for (const RunItems& part : parts)
    tasks.insert(part.row.request().tasks().begin(), part.row.request().tasks().end());
  return tasks;
}

// Adds the entry's other jobs to the model's selected one. A gate must fail on an unfinished job,
// whereas a plain comparison does without it.
Status add_further_jobs(const pb::ExperimentEntry& entry, bool is_gate, ComparedSide& side) {
  for (const std::string& loss : wire::missing_runs({entry}))
    print_run_note("warning: '" + side.text + "' lacks one of its jobs: " + loss);
  for (const pb::ExperimentRun& run : entry.runs()) {
    const pb::JobRow& selected = side.parts.front().row;
    if (!wire::is_present(run) || run.job() == selected.job()) continue;
    auto part = fetch_compared_job(*side.pool, {run.job(), run.run()});
    if (!part && part.error().code != Code::kNotFound) return fail(part.error());
    if (part && part->row.model().commit() == selected.model().commit() &&
        (is_gate || part->row.state() == pb::JOB_STATE_DONE)) {
      side.parts.push_back(*std::move(part));
    } else {
      print_run_note("warning: job " + run.job() + " of '" + side.text +
                     "' is left out, because it has no result for the same files");
    }
  }
  return {};
}

// The user did not ask for a further task by naming the model, so no gate fails for lack of it.
void drop_unshared_tasks(const std::set<std::string>& of_other, ComparedSide& side) {
  std::vector<std::string> dropped;
  for (RunItems& part : std::span(side.parts).subspan(1)) {
    auto& tasks = *part.row.mutable_request()->mutable_tasks();
    const auto end =
        std::stable_partition(tasks.begin(), tasks.end(),
                              [&](const std::string& task) { return of_other.contains(task); });
    dropped.insert(dropped.end(), end, tasks.end());
    tasks.erase(end, tasks.end());
  }
  std::erase_if(side.parts,
                [](const RunItems& part) { return part.row.request().tasks().empty(); });
  if (!dropped.empty())
    print_run_note("warning: only '" + side.text + "' has " + results::names_in_words(dropped) +
                   ", so that is not compared");
}

// The tasks that both sides have run, but not in the selected jobs.
std::vector<std::string> tasks_of_other_jobs(const ComparedSide& a, const ComparedSide& b) {
  std::set<std::string> of_a, common;
  for (const pb::JobRow& row : a.candidates)
    of_a.insert(row.request().tasks().begin(), row.request().tasks().end());
  for (const std::string& task : asked_tasks(a.parts)) of_a.erase(task);
  for (const pb::JobRow& row : b.candidates) {
    for (const std::string& task : row.request().tasks()) {
      if (of_a.contains(task)) common.insert(task);
    }
  }
  return {common.begin(), common.end()};
}

// Selects a model's job, and returns the entries that have it.
Result<std::vector<ModelEntry>> select_job(const pb::JobRow& row, ComparedSide& side) {
  if (!side.is_model) return std::vector<ModelEntry>();
  MUSTER_TRY(side.parts, fetch_compared_jobs(*side.pool, {{row.job(), row.run()}}));
  MUSTER_TRY(const auto experiments, experiments_with_run(*side.pool, row.job(), row.run()));
  return results::entries_with_run(experiments, row);
}

void report_selected_jobs(const ComparedSide& side) {
  const size_t count = side.candidates.size();
  print_run_note("for '" + side.text + "', using job " + side.parts.front().row.job() + ", " +
                 (count == 1 ? "its latest finished job"
                             : "which of its " + std::to_string(count) +
                                   " finished jobs has most in common with the other run") +
                 (side.parts.size() > 1 ? ", and the other tasks of its command" : ""));
}

Status select_jobs_of_models(const ComparedRunFinder::Request& request, ComparedSide& a,
                             ComparedSide& b) {
  const RunPair best = best_pair(a.candidates, b.candidates, request.task);
  MUSTER_TRY(auto entries_of_a, select_job(*best.a, a));
  MUSTER_TRY(auto entries_of_b, select_job(*best.b, b));
  if (request.task.empty()) {
    const auto [of_a, of_b] =
        results::matching_entries(std::move(entries_of_a), std::move(entries_of_b));
    MUSTER_TRY_STATUS(add_further_jobs(of_a.entry, request.is_gate, a));
    MUSTER_TRY_STATUS(add_further_jobs(of_b.entry, request.is_gate, b));
  }
  for (const auto& [side, other] : {std::pair(&a, &b), std::pair(&b, &a)}) {
    if (!side->is_model) continue;
    drop_unshared_tasks(asked_tasks(other->parts), *side);
    if (!shows_summary()) report_selected_jobs(*side);
  }
  if (const auto others = tasks_of_other_jobs(a, b); request.task.empty() && !others.empty())
    print_run_note("other jobs of both have " + results::names_in_words(others) +
                   "; --task compares one of those");
  return {};
}

// A grading covers only the jobs that generate text, so one part with it suffices.
Status show_side_grading(const std::string& grading, ComparedSide& side) {
  Status graded;
  bool has_grading = false;
  for (RunItems& part : side.parts) {
    const Status shown = client::show_grading(*side.pool, part.row, grading);
    if (!shown && shown.error().code != Code::kNotFound) return fail(shown.error());
    if (!shown) graded = shown;
    has_grading |= shown.has_value();
  }
  return has_grading ? Status() : graded;
}

}  // namespace

Result<client::PoolClient*> ComparedRunFinder::open_place(bool is_local) {
  std::optional<Place>& place = is_local ? local_ : remote_;
  if (!place) {
    ServerAddress address = server_;
    address.local = is_local;
    MUSTER_TRY(RunSource source, RunSource::open(address));
    auto pool = std::make_unique<client::PoolClient>(source.access());
    place.emplace(Place{std::move(source), std::move(pool)});
  }
  return place->pool.get();
}

// A job's id or name takes precedence over a model of the same name.
Result<ComparedRunFinder::Side> ComparedRunFinder::find_in_place(const std::string& text,
                                                                 bool is_local) {
  Side side{.text = text};
  MUSTER_TRY(side.pool, open_place(is_local));
  MUSTER_TRY(const NamedRuns named, find_named_runs(*side.pool, text));
  MUSTER_TRY(const std::vector<RunName> jobs, compared_jobs_of(*side.pool, text, named));
  std::optional<Error> as_job;
  if (!jobs.empty()) {
    auto parts = fetch_compared_jobs(*side.pool, jobs);
    if (parts) {
      side.parts = *std::move(parts);
      side.loss = missing_runs_note(text, named);
      for (size_t i = 0; i < named.rows.size(); ++i)
        show_under_name(wire::own_run_name(named.rows[i]), side.parts[i].row);
      for (const RunItems& part : side.parts) side.candidates.push_back(part.row);
      return side;
    }
    as_job = parts.error();
    if (as_job->code != Code::kNotFound) return fail(*as_job);
  } else if (const auto name = parse_run_name(text); may_be_job_id(text) && !name) {
    as_job = name.error();
  }
  MUSTER_TRY(pb::JobList listed, side.pool->list());
  // An imported run only repeats what its files say about the model.
  auto& all = *listed.mutable_rows();
  all.erase(std::remove_if(all.begin(), all.end(), std::mem_fn(&pb::JobRow::is_imported)),
            all.end());
  auto rows = find_model_runs(listed, text);
  if (!rows) return fail(as_job && rows.error().code == Code::kNotFound ? *as_job : rows.error());
  for (pb::JobRow& row : *rows) {
    if (!row.has_abridged()) continue;
    MUSTER_TRY(const auto whole, side.pool->items(row.job(), row.run()));
    row = whole.row();
  }
  side.candidates = *std::move(rows);
  side.is_model = true;
  return side;
}

Result<ComparedRunFinder::Side> ComparedRunFinder::find_in_files(const std::string& path,
                                                                 const Request& request) {
  MUSTER_TRY(client::ImportedRun imported,
             client::read_imported_run(path, {}, std::nullopt, print_run_note));
  if (request.is_gate && path == request.a)
    MUSTER_TRY_STATUS(client::check_latest_samples_cover_all(expanded(path)));
  Side side{.text = path};
  MUSTER_TRY(side.parts.emplace_back(),
             readable_import(std::move(imported), path, request.grading));
  side.candidates.push_back(side.parts.front().row);
  return side;
}

Result<ComparedRunFinder::Side> ComparedRunFinder::find_side(const std::string& text,
                                                             const Request& request) {
  if (text.starts_with(kLocalRunPrefix)) {
    // A run's own name may begin so too.
    Result<Side> kept = find_in_place(text.substr(kLocalRunPrefix.size()), /*is_local=*/true);
    if (kept || kept.error().code != Code::kNotFound) return kept;
  }
  const bool is_local = RunSource::is_local(server_);
  const bool is_path = client::has_importable_answers(text);
  // Files need no pool, as in a CI job that has none.
  if (is_path && !is_local && !server_.names_pool()) return find_in_files(text, request);
  Result<Side> side = find_in_place(text, is_local);
  if (side && is_path) {
    print_run_note("warning: '" + text + "' names a run, which is used instead of the files " +
                   "at that path; to compare those, write the whole path");
  }
  if (side) return side;
  // A file such as a.csv looks like a mistyped JOB.RUN.
  const bool names_no_run = side.error().code == Code::kNotFound ||
                            side.error().code == Code::kUnavailable ||
                            (may_be_job_id(text) && !parse_run_name(text));
  if (is_path && names_no_run) return find_in_files(text, request);
  if (side.error().code != Code::kNotFound) return side;
  if (std::error_code error; std::filesystem::is_directory(expanded(text), error)) {
    return fail(Code::kNotFound,
                side.error().message + "; a folder of answers needs the files of --log_samples");
  }
  if (is_local || !has_kept_runs()) return side;
  // A model's name would silently select a run in another place, so only names and ids count.
  Result<Side> kept = find_in_place(text, /*is_local=*/true);
  if (!kept || kept->parts.empty()) return side;
  print_run_note("the pool has no run '" + text + "'; using the one kept on this machine");
  return kept;
}

Result<std::vector<ComparedSide>> ComparedRunFinder::find_both_sides(const Request& request) {
  std::vector<Side> sides(2);
  MUSTER_TRY(sides[0], find_side(request.a, request));
  MUSTER_TRY(sides[1], find_side(request.b, request));
  MUSTER_TRY_STATUS(select_jobs_of_models(request, sides[0], sides[1]));
  return sides;
}

Result<std::vector<ComparedSide>> ComparedRunFinder::find_experiment(const std::string& name) {
  MUSTER_TRY(client::PoolClient * pool, open_place(RunSource::is_local(server_)));
  MUSTER_TRY(const NamedRuns named,
             name.empty() ? find_latest_runs(*pool) : find_named_runs(*pool, name));
  if (named.entries.size() < 2) {
    return fail(Code::kInvalidArgument,
                (name.empty() ? "your latest experiment has only one model"
                              : "'" + name + "' is no experiment with several models") +
                    "; name two runs or models");
  }
  std::vector<Side> sides;
  for (const pb::ExperimentEntry& entry : named.entries) {
    Side side{.text = entry.model(),
              .pool = pool,
              .loss = missing_runs_note(name, {{entry}, {}}),
              .variant = results::entry_variant(entry)};
    for (const pb::ExperimentRun& run : entry.runs()) {
      if (!wire::is_present(run)) continue;
      MUSTER_TRY(side.parts.emplace_back(), fetch_compared_job(*pool, {run.job(), run.run()}));
      show_under_name(run.name(), side.parts.back().row);
    }
    if (side.parts.empty()) return fail(Code::kFailed, side.loss);
    sides.push_back(std::move(side));
  }
  return sides;
}

Result<ComparedModels> ComparedRunFinder::find(const Request& request) {
  MUSTER_TRY(auto sides, request.b.empty() ? find_experiment(request.a) : find_both_sides(request));
  ComparedModels models;
  for (Side& side : sides) {
    if (!side.loss.empty()) {
      if (request.is_gate) return fail(Code::kFailed, side.loss);
      print_run_note("warning: " + side.loss);
    }
    if (side.pool != nullptr && request.grading)
      MUSTER_TRY_STATUS(show_side_grading(*request.grading, side));
    models.push_back({side.text, std::move(side.parts), side.variant});
  }
  MUSTER_TRY_STATUS(align_readable(models));
  return models;
}

std::string compared_run_label(const ComparedRun& run) {
  const pb::JobRow& row = run.front().row;
  return row.run() == 0 ? wire::own_run_name(row) : row.job() + "." + std::to_string(row.run());
}

}  // namespace muster::cli
