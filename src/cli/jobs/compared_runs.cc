#include "cli/jobs/compared_runs.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/printable.h"
#include "cli/jobs/named_runs.h"
#include "cli/jobs/pool_comparison.h"
#include "cli/jobs/run_lookup.h"
#include "client/gradings.h"
#include "client/imports/imported_files.h"
#include "client/imports/samples_folder.h"
#include "client/rescoring.h"
#include "results/comparison/finished_tasks.h"
#include "results/comparison/rules_editions.h"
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
};

namespace {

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

void print_finder_note(const std::string& note) {
  std::fprintf(stderr, "muster: %s\n", printable(note, 2000).c_str());
}

// `name` is "run A" or "run B".
Status score_by_current_rules(const std::string& name, ComparedRun& run) {
  bool has_changed = false;
  for (RunItems& part : run) {
    const auto regrade = [&](const std::string& task) -> Result<pb::ItemScores> {
      MUSTER_TRY(results::AnswerSource source, open_answers({&part, 1}, task));
      return client::regrade_by_current_rules(std::move(source.answers), source.task, part.row);
    };
    MUSTER_TRY(const results::Regrading done, results::regrade_other_editions(part, regrade));
    has_changed |= done.has_changed;
    for (const auto& [task, error] : done.failures) {
      print_finder_note("warning: cannot score " + task + " of " + name +
                        " by the current rules: " + error.message);
    }
  }
  if (has_changed) {
    print_finder_note(
        "another edition of the rules scored " + name +
        ", so its answers were scored again for this comparison; the run is unchanged");
  }
  return {};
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
  return side;
}

Result<ComparedRunFinder::Side> ComparedRunFinder::find_in_files(const std::string& path,
                                                                 const Request& request) {
  MUSTER_TRY(client::ImportedRun imported,
             client::read_imported_run(path, {}, std::nullopt, print_finder_note));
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
    print_finder_note("warning: '" + text + "' names a run, which is used instead of the files " +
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
  print_finder_note("the pool has no run '" + text + "'; using the one kept on this machine");
  return kept;
}

Result<ComparedRuns> ComparedRunFinder::find(const Request& request) {
  MUSTER_TRY(Side a, find_side(request.a, request));
  MUSTER_TRY(Side b, find_side(request.b, request));
  const RunPair best = best_pair(a.candidates, b.candidates, request.task);
  for (const auto& [side, row] : {std::pair(&a, best.a), std::pair(&b, best.b)}) {
    if (side->parts.empty()) {
      const size_t count = side->candidates.size();
      print_finder_note("for '" + side->text + "', using job " + row->job() + ", " +
                        (count == 1 ? "its latest finished job"
                                    : "which of its " + std::to_string(count) +
                                          " finished jobs has most in common with the other run"));
      MUSTER_TRY(side->parts, fetch_compared_jobs(*side->pool, {{row->job(), row->run()}}));
    }
    if (!side->loss.empty()) {
      if (request.is_gate) return fail(Code::kFailed, side->loss);
      print_finder_note("warning: " + side->loss);
    }
    if (side->pool == nullptr || !request.grading) continue;
    // A grading covers only the jobs that generate text, so one part with it suffices.
    Status graded;
    bool has_grading = false;
    for (RunItems& part : side->parts) {
      const Status shown = client::show_grading(*side->pool, part.row, *request.grading);
      if (!shown && shown.error().code != Code::kNotFound) return fail(shown.error());
      if (!shown) graded = shown;
      has_grading |= shown.has_value();
    }
    if (!has_grading) return fail(graded.error());
  }
  ComparedRuns runs{std::move(a.parts), std::move(b.parts)};
  if (results::differ_in_rules_edition(runs.a, runs.b)) {
    MUSTER_TRY_STATUS(score_by_current_rules("run A", runs.a));
    MUSTER_TRY_STATUS(score_by_current_rules("run B", runs.b));
  }
  return runs;
}

std::string compared_run_label(const ComparedRun& run) {
  const pb::JobRow& row = run.front().row;
  return row.run() == 0 ? wire::own_run_name(row) : row.job() + "." + std::to_string(row.run());
}

}  // namespace muster::cli
