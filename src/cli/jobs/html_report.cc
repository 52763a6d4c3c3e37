#include "cli/jobs/html_report.h"

#include <cstdio>
#include <map>
#include <set>
#include <utility>

#include "base/file.h"
#include "base/printable.h"
#include "cli/jobs/joined_runs.h"
#include "cli/jobs/sweep_ranking.h"
#include "cli/output/report_page.h"
#include "cli/output/run_note.h"
#include "cli/runs/pool_comparison.h"
#include "results/comparison/comparison_json.h"
#include "results/ranking/ranking_view.h"
#include "results/report/report_data.h"
#include "results/summary/summary_json.h"
#include "wire/model/model_label.h"

namespace muster::cli {
namespace {

Status write_html_report(const std::string& path, results::ReportSources sources) {
  std::fflush(stdout);
  MUSTER_TRY(const Json data, results::report_data(std::move(sources)));
  MUSTER_TRY(const std::string page, report_page(data));
  const Path file = expanded(path);
  std::error_code ignored;  // Writing the file reports it.
  if (file.has_parent_path()) std::filesystem::create_directories(file.parent_path(), ignored);
  MUSTER_TRY_STATUS(write_file_atomically(file, page, FileAccess::kUmask));
  for (const Json& note : data.at("left_out"))
    print_run_note("the report is not whole. " + note.get<std::string>());
  std::fprintf(stderr, "report written to %s\n", printable(file.string(), 4000).c_str());
  return {};
}

// The jobs of one side as one run, with only the tasks and groups in `names`.
results::RankedRun reported_side(std::span<const results::RunItems> parts,
                                 const std::set<std::string>& names) {
  std::vector<pb::JobRow> rows;
  for (const results::RunItems& part : parts) {
    // The finished tasks of an incomplete run are in its result.
    rows.push_back(part.row);
    rows.back().set_state(pb::JOB_STATE_DONE);
  }
  pb::JobRow row = joined_run(rows);
  for (const results::RunItems& part : parts) {
    if (part.row.state() != pb::JOB_STATE_DONE) row.set_state(part.row.state());
  }
  row.clear_submitters();
  row.add_submitters()->set_name(results::name_of_parts(parts));
  results::keep_named_tasks(names, *row.mutable_result());
  return {wire::model_label(row.model()), std::move(row)};
}

// A report is passed on, so it has only the models' short names.
Json reported_summary(std::span<const results::ModelResult> models,
                      const results::ExperimentSummary& summary) {
  Json json = results::summary_json(models, summary);
  for (Json& model : json["models"]) model["model"] = model["name"];
  return json;
}

}  // namespace

void add_html_flag(CLI::App& command, std::string& path) {
  command
      .add_option("--html", path,
                  "Also write a report with the scores, settings and answers, which opens in any "
                  "browser without muster")
      ->type_name("FILE")
      ->check([](const std::string& text) { return text.empty() ? "must name a file" : ""; });
}

Status write_results_report(const std::string& path, SweepReader& reader) {
  const results::ExperimentSummary summary = reader.summary();
  std::vector<std::string> labels;
  for (size_t job = 0; reader.jobs().size() > 1 && job < reader.jobs().size(); ++job)
    labels.push_back(summary.models[reader.model_of(job)].name);
  return write_html_report(
      path,
      {.runs = reader.runs(),
       .pair = [&](size_t a, size_t b) { return reader.compare(a, b); },
       .answers = [&](size_t run, const std::string& task) { return reader.answers(run, task); },
       .lead = reader.lead(),
       .summary = reported_summary(reader.models(), summary),
       .labels = labels});
}

Status write_comparison_report(const std::string& path,
                               std::span<const results::ModelResult> models,
                               const results::ExperimentSummary& summary,
                               const std::vector<results::TaskComparison>& comparisons,
                               wire::Lead lead, const std::string& gate) {
  std::set<std::string> names;
  for (const results::TaskComparison& one : comparisons) names.insert({one.task, one.task_of_b});
  const std::span<const results::RunItems> a = models[0].parts, b = models[1].parts;
  return write_html_report(path, {.runs = {reported_side(a, names), reported_side(b, names)},
                                  .pair = [&](size_t, size_t) { return comparisons; },
                                  .answers =
                                      [&](size_t run, const std::string& task) {
                                        return open_answers(run == 0 ? a : b, task);
                                      },
                                  .lead = lead,
                                  .comparisons = comparisons,
                                  .gate = gate,
                                  .summary = reported_summary(models, summary),
                                  .labels = {summary.models[0].name, summary.models[1].name}});
}

}  // namespace muster::cli
