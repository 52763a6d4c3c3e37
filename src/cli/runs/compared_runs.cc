#include "cli/runs/compared_runs.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <string_view>

#include "cli/output/run_note.h"
#include "cli/runs/pool_comparison.h"
#include "cli/runs/run_lookup.h"
#include "client/imports/imported_files.h"
#include "client/imports/samples_folder.h"
#include "wire/results/gradings.h"
#include "wire/results/item_marks.h"
#include "wire/runs/submitters.h"

namespace muster::cli {
namespace {

using results::RunItems;

constexpr std::string_view kLocalRunPrefix = "local:";

// The readers share the run's answers, which stay in memory.
Result<RunItems> readable_import(client::ImportedRun imported, const std::string& name,
                                 const std::string& grading) {
  RunItems run{.row = std::move(imported.row), .tasks = {}};
  run.row.add_submitters()->set_name(name);
  wire::Gradings gradings;
  if (imported.grading) gradings.push_back(*imported.grading);
  MUSTER_TRY(const pb::Grading* chosen, wire::choose_grading(gradings, grading));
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

}  // namespace

Result<RunStore*> ComparedRunFinder::open_place(bool is_local) {
  std::optional<Place>& place = is_local ? local_ : remote_;
  if (!place) {
    ServerAddress address = server_;
    address.local = is_local;
    MUSTER_TRY(RunSource source, RunSource::open(address));
    auto pool = std::make_unique<client::PoolClient>(source.access());
    auto store = std::make_unique<PoolRunStore>(*pool);
    place.emplace(Place{std::move(source), std::move(pool), std::move(store)});
  }
  return place->store.get();
}

Result<ComparedSide> ComparedRunFinder::find_in_place(const std::string& text, bool is_local,
                                                      bool& is_short) {
  MUSTER_TRY(RunStore * store, open_place(is_local));
  if (text.empty()) return fail(Code::kInvalidArgument, "the name of a run is empty");
  return find_compared_side(*store, text, is_short);
}

Result<ComparedSide> ComparedRunFinder::find_in_files(const std::string& path,
                                                      const Request& request) {
  MUSTER_TRY(client::ImportedRun imported,
             client::read_imported_run(path, {.group_by = request.group_by}, std::nullopt,
                                       print_run_note));
  if (request.sides.is_gate && path == request.a)
    MUSTER_TRY_STATUS(client::check_latest_samples_cover_all(expanded(path)));
  ComparedSide side{.text = path};
  MUSTER_TRY(side.parts.emplace_back(),
             readable_import(std::move(imported), path, request.sides.grading));
  side.candidates.push_back(side.parts.front().row);
  return side;
}

Result<ComparedSide> ComparedRunFinder::find_side(const std::string& text, const Request& request) {
  bool is_short = false;
  if (text.starts_with(kLocalRunPrefix)) {
    // A run's own name may begin so too.
    auto kept = find_in_place(text.substr(kLocalRunPrefix.size()), /*is_local=*/true, is_short);
    if (kept || kept.error().code != Code::kNotFound) return kept;
  }
  const bool is_local = RunSource::is_local(server_);
  const bool is_path = client::has_importable_answers(text);
  // Files need no pool, as in a CI job that has none.
  if (is_path && !is_local && !server_.names_pool()) return find_in_files(text, request);
  Result<ComparedSide> side = find_in_place(text, is_local, is_short);
  if (side && !is_short) {
    if (is_path)
      print_run_note("warning: '" + text + "' names a run, which is used instead of the files " +
                     "at that path; to compare those, write the whole path");
    return side;
  }
  const bool is_absent = is_short || side.error().code == Code::kNotFound;
  // A file such as a.csv looks like a mistyped JOB.RUN.
  if (is_path && (is_absent || side.error().code == Code::kUnavailable ||
                  (may_be_job_id(text) && !parse_run_name(text))))
    return find_in_files(text, request);
  if (!is_absent) return side;
  if (std::error_code error; !is_short && std::filesystem::is_directory(expanded(text), error)) {
    return fail(Code::kNotFound,
                side.error().message + "; a folder of answers needs the files of --log_samples");
  }
  if (is_local || !has_kept_runs()) return side;
  // A model's name would silently select a run in another place, so only names and ids count.
  auto kept = find_in_place(text, /*is_local=*/true, is_short);
  if (!kept || kept->is_model || is_short) return side;
  print_run_note("the pool has no run '" + text + "'; using the one kept on this machine");
  return kept;
}

Result<FoundModels> ComparedRunFinder::find_models(const Request& request) {
  if (request.b.empty()) {
    MUSTER_TRY(RunStore * store, open_place(RunSource::is_local(server_)));
    return models_of_experiment(*store, request.a, request.sides);
  }
  MUSTER_TRY(ComparedSide a, find_side(request.a, request));
  MUSTER_TRY(ComparedSide b, find_side(request.b, request));
  return models_of_sides(std::move(a), std::move(b), request.sides);
}

Result<FoundModels> ComparedRunFinder::find(const Request& request) {
  MUSTER_TRY(FoundModels found, find_models(request));
  MUSTER_TRY_STATUS(align_readable(found.models));
  return found;
}

std::string compared_run_label(const ComparedRun& run) {
  const pb::JobRow& row = run.front().row;
  return row.run() == 0 ? wire::own_run_name(row) : row.job() + "." + std::to_string(row.run());
}

}  // namespace muster::cli
