#include "web/comparison/summary_route.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "results/summary/model_entries.h"
#include "results/summary/model_pairs.h"
#include "results/summary/summary_json.h"
#include "web/api/find_run.h"
#include "web/experiments/listed_runs.h"
#include "web/http/json_reply.h"
#include "web/items/stored_parts.h"
#include "web/items/stored_task.h"
#include "wire/model/hidden_paths.h"
#include "wire/model/model_label.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/runs/submitters.h"

namespace muster::web {
namespace {

constexpr size_t kMaxSummarizedRuns = 64, kMaxLocalSummarizedRuns = 1000;
constexpr size_t kMaxExperimentsOfRun = 8, kMaxTasksWithColumns = 16;

// Reads models as one request's sender may see them. The arguments must outlive it.
class SummarizedModels {
 public:
  using Done = tl::expected<void, Problem>;

  SummarizedModels(const ApiSources& sources, const Request& request, wire::JobViewer viewer,
                   VerdictChoice verdict)
      : sources_(sources),
        request_(request),
        viewer_(std::move(viewer)),
        verdict_(std::move(verdict)) {}

  Done add_experiment(const std::string& id) {
    MUSTER_ANSWER_DONE(sources_.accounts.somebody(request_));
    MUSTER_ANSWER(auto found, sources_.archive.experiments({.viewer = viewer_, .id = id}, 1));
    const bool is_own = !found.empty();
    if (!is_own) {
      MUSTER_ANSWER(found, as_colleagues_see_it(id));
    }
    for (pb::Experiment& experiment : found) {
      is_complete_ = keep_readable_entries(
          experiment, is_local() ? kMaxLocalSummarizedRuns : kMaxSummarizedRuns);
      for (const pb::ExperimentEntry& entry : experiment.entries()) {
        MUSTER_ANSWER_DONE(add_entry(entry, is_own));
      }
    }
    if (models_.empty())
      return problem(ProblemKind::kNotFound, "No such experiment has a score that you may see.");
    return {};
  }

  // Each run stands for its model, with the other tasks of the caller's command.
  Done add_models_of_runs(const std::array<std::string, 2>& names) {
    std::array<std::vector<results::ModelEntry>, 2> entries;
    for (size_t side = 0; side < names.size(); ++side) {
      MUSTER_ANSWER(const JobNow job, find_run(sources_, names[side], viewer_));
      MUSTER_ANSWER(entries[side], entries_of_run(job.row));
    }
    auto [a, b] = results::matching_entries(std::move(entries[0]), std::move(entries[1]));
    const bool is_one_command = !a.experiment.empty() && a.experiment == b.experiment;
    for (pb::ExperimentEntry* entry : {&a.entry, &b.entry}) {
      if (!is_one_command) entry->clear_variant();
      if (!is_one_command && !entry->name().empty()) entry->set_model(entry->name());
      MUSTER_ANSWER_DONE(add_entry(*entry, /*with_gradings=*/true));
    }
    return {};
  }

  // On a pool, all pairs share the limits of one comparison. In the viewer, each has its own.
  Json summary(RegradedRuns& regraded, const std::optional<std::string>& group_by) {
    const auto may_read = [access = access_](const pb::TaskResult& task) {
      return wire::may_read(access, task.gated());
    };
    results::CompareSources compared;
    const auto regrade = [&](results::RunItems& run) -> Result<results::Regrading> {
      // A pool regrades only two models, so that a request stays short.
      if (verdict_.lead != wire::Lead::kScorer || (!is_local() && models_.size() > 2))
        return results::Regrading();
      return regraded.regrade(sources_.archive, run, may_read);
    };
    const auto compare = [&](const results::ModelResult& a, const results::ModelResult& b,
                             const results::SideNames& names) {
      if (!compared.values || is_local())
        compared = verdict_sources(sources_.archive, "", may_read);
      compared.names = names;
      compared.lead = verdict_.lead;
      compared.insight = [](const std::string&) { return results::Insight::kBits; };
      return results::PairedTasks(results::compare_runs(a.parts, b.parts, compared));
    };
    const auto read_columns = [&](const results::ModelResult& model,
                                  const std::vector<std::string>& names) {
      return read_stored_columns(sources_.archive, model, names, verdict_.lead, may_read);
    };
    const auto columns = read_columns(
        models_.front(), group_by ? std::vector{*group_by} : std::vector<std::string>());
    const auto read_parts = [&](const results::ModelResult& model) {
      return read_columns(model, {});
    };
    auto whole =
        results::pair_and_summarize(models_, {regrade, compare, read_parts}, verdict_.lead,
                                    (columns || !group_by ? columns : read_parts(models_.front()))
                                        .value_or(results::TaskColumns()));
    if (!columns) whole.warnings.push_back(printable(columns.error().message, 1000));
    Json json = results::summary_json(models_, whole, !is_local());
    if (const auto names = column_names(may_read); !names.empty()) json["columns"] = names;
    json["is_complete"] = is_complete_;
    return json;
  }

 private:
  [[nodiscard]] bool is_local() const { return sources_.accounts.policy().is_local(); }

  // Those of the first model. Without them, a page only lacks the choice.
  [[nodiscard]] std::set<std::string> column_names(
      const std::function<bool(const pb::TaskResult&)>& may_read) const {
    std::set<std::string> names;
    size_t tasks = 0;
    for (const results::RunItems& part : models_.front().parts) {
      if (!wire::route_of(part.row).is_upload()) continue;
      for (const pb::TaskResult& task : part.row.result().tasks()) {
        if (!may_read(task) || ++tasks > kMaxTasksWithColumns) continue;
        if (const auto own = read_column_names(sources_.archive, part.row, task))
          names.insert(own->begin(), own->end());
      }
    }
    return names;
  }

  // Only the finished runs that the viewer can find anyway, and none of the owner's words. Without
  // a command, an experiment's id follows from its name alone, so a reply would confirm a guess.
  [[nodiscard]] Result<std::vector<pb::Experiment>> as_colleagues_see_it(
      const std::string& id) const {
    MUSTER_TRY(auto found, sources_.archive.experiments(
                               {.viewer = wire::JobViewer::all_seeing(), .id = id}, 1));
    std::vector<pb::Experiment> seen(1);
    if (found.empty() || found.front().command().empty()) return seen;
    keep_readable_entries(found.front(), 2 * kMaxSummarizedRuns);
    for (const pb::ExperimentEntry& entry : found.front().entries()) {
      pb::ExperimentEntry visible;
      for (const pb::ExperimentRun& run : entry.runs()) {
        MUSTER_TRY(const auto row, find_listed_run(sources_.archive, run, viewer_));
        if (row && row->state() == pb::JOB_STATE_DONE) *visible.add_runs() = run;
      }
      if (!visible.runs().empty()) *seen.front().add_entries() = std::move(visible);
    }
    return seen;
  }

  // A run that is in none of the caller's experiments is an entry by itself.
  [[nodiscard]] Result<std::vector<results::ModelEntry>> entries_of_run(
      const pb::JobRow& row) const {
    const io::ExperimentFilter filter{
        .viewer = viewer_, .only_own = true, .job = row.job(), .run = row.run()};
    // A read-only store of an earlier release has no experiments.
    const auto found = sources_.archive.experiments(filter, kMaxExperimentsOfRun);
    if (!found && !is_local()) return fail(found.error());
    auto entries = results::entries_with_run(found.value_or(std::vector<pb::Experiment>()), row);
    std::erase_if(entries, [](const results::ModelEntry& one) {
      return std::cmp_greater(2 * one.entry.runs_size(), kMaxSummarizedRuns);
    });
    if (!entries.empty()) return entries;
    pb::ExperimentEntry& alone = entries.emplace_back().entry;
    alone.set_name(wire::run_name(viewer_, row));
    alone.add_runs()->set_job(row.job());
    alone.mutable_runs(0)->set_run(row.run());
    return entries;
  }

  // Without a model's name, the entry gets the label of its first run.
  Done add_entry(const pb::ExperimentEntry& entry, bool with_gradings) {
    results::ModelResult model{entry.model(), {}, results::entry_variant(entry)};
    for (const pb::ExperimentRun& listed : entry.runs()) {
      results::RunItems& part = model.parts.emplace_back();
      MUSTER_ANSWER(auto row, find_listed_run(sources_.archive, listed, viewer_));
      if (!row) continue;
      part.row = *std::move(row);
      MUSTER_ANSWER_DONE(read_part(with_gradings, part));
      if (model.name.empty()) model.name = wire::model_label(part.row.model());
    }
    models_.push_back(std::move(model));
    return {};
  }

  Done read_part(bool with_gradings, results::RunItems& part) {
    if (part.row.state() == pb::JOB_STATE_DONE) {
      MUSTER_ANSWER(const auto reader, reader_of(sources_, request_, part.row));
      MUSTER_ANSWER(const wire::TextAccess access, text_access_of(sources_, reader, part.row));
      access_ = std::min(access_, access);
      MUSTER_ANSWER(part.tasks, sources_.archive.marks(part.row.job(), part.row.run()));
      if (with_gradings) {
        MUSTER_ANSWER_DONE(apply_verdict(sources_.archive, verdict_, viewer_, part.row));
      }
    } else {
      part.row.clear_partial();  // Those scores have an audience of their own.
    }
    wire::mark_readable_options(viewer_, part.row);
    if (!wire::may_see_paths(viewer_, part.row)) wire::hide_paths(part.row);
    return {};
  }

  const ApiSources& sources_;
  const Request& request_;
  wire::JobViewer viewer_;
  VerdictChoice verdict_;
  std::vector<results::ModelResult> models_;
  wire::TextAccess access_ = wire::TextAccess::kAll;  // To all of their runs.
  bool is_complete_ = true;
};

}  // namespace

Answer get_summary(const ApiSources& sources, RegradedRuns& regraded, const Request& request) {
  Parameters parameters(request, {"experiment", "a", "b", "verdict", "group_by"});
  const auto group_by = parameters.text("group_by", kMostText);
  const auto id = parameters.text("experiment", kMostText);
  const auto a = parameters.text("a", kMostText), b = parameters.text("b", kMostText);
  if (id ? a || b || !is_id(*id) : !a || !b)
    parameters.refuse("experiment", "Give either an experiment's id, or the runs a and b.");
  const VerdictChoice verdict = or_leading(read_verdict_of_list(parameters));
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const wire::JobViewer viewer, job_viewer(sources, request));
  SummarizedModels models(sources, request, viewer, verdict);
  MUSTER_ANSWER_DONE(id ? models.add_experiment(*id) : models.add_models_of_runs({*a, *b}));
  Reply reply = json_reply(models.summary(regraded, group_by));
  make_private(reply);
  return reply;
}

}  // namespace muster::web
