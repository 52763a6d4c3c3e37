#include "cli/jobs/joined_runs.h"

#include <algorithm>
#include <span>

#include "client/job_pages.h"
#include "client/template_files.h"
#include "wire/job_options.h"
#include "wire/model/model_needs.h"
#include "wire/model/processor.h"
#include "wire/results/full_run_time.h"
#include "wire/results/notes.h"
#include "wire/results/partial_result.h"
#include "wire/route.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

// A kept grading replaces the job's own muster_acc in `run`, but programs may read that key.
void append_default_scores(client::PoolClient& pool, const pb::JobRow& run, Json& file) {
  const auto has_kept_grading = [](const pb::TaskResult& task) {
    return !task.grading().id().empty();
  };
  if (std::ranges::none_of(run.result().tasks(), has_kept_grading)) return;
  const auto stored = pool.items(run.job(), run.run());
  if (!stored) {
    pool.on_news("warning: the results lack the default grading: " + stored.error().message);
    return;
  }
  const Json own = results::results_json(stored->row());
  for (const char* section : {"results", "groups"}) {
    if (!own.contains(section)) continue;
    for (const auto& task : own.at(section).items()) {
      Json& scores = file[section][task.key()];
      for (const auto& score : task.value().items()) {
        if (!scores.contains(score.key())) scores[score.key()] = score.value();
      }
    }
  }
}

}  // namespace

Status check_same_model(const std::vector<pb::JobRow>& runs) {
  const pb::ModelPin& first = runs.front().model();
  for (const pb::JobRow& run : runs) {
    const pb::ModelPin& model = run.model();
    if (model.commit() == first.commit() &&
        wire::options_digest(wire::without_processor(model.options())) ==
            wire::options_digest(wire::without_processor(first.options())))
      continue;
    return fail(Code::kFailed, "the model changed between the jobs " + runs.front().job() +
                                   " and " + run.job() + "; run the command again");
  }
  return {};
}

bool has_scores(const std::vector<pb::JobRow>& runs) {
  return std::ranges::any_of(runs, [](const pb::JobRow& run) {
    return run.state() == pb::JOB_STATE_DONE || !run.partial().tasks().empty();
  });
}

pb::JobRow joined_run(const std::vector<pb::JobRow>& runs) {
  pb::JobRow joined = runs.front();
  for (const pb::JobRow& run : std::span(runs).subspan(1)) {
    if (joined.state() == pb::JOB_STATE_DONE && run.state() != pb::JOB_STATE_DONE) {
      joined.set_state(run.state());
      joined.set_reason(run.reason());
      joined.mutable_partial()->Swap(joined.mutable_result());
      joined.clear_result();
    }
    pb::JobResult& result =
        joined.has_result() ? *joined.mutable_result() : *joined.mutable_partial();
    joined.mutable_request()->mutable_tasks()->MergeFrom(run.request().tasks());
    result.mutable_tasks()->MergeFrom(wire::scores_of(run).tasks());
    result.mutable_groups()->MergeFrom(wire::scores_of(run).groups());
    for (const std::string& name : wire::scores_of(run).numeric_classes()) {
      const auto& known = result.numeric_classes();
      if (std::count(known.begin(), known.end(), name) == 0) result.add_numeric_classes(name);
    }
    for (const pb::Note& note : wire::notes_of(wire::scores_of(run))) {
      if (result.note().find(note.text()) == std::string::npos) wire::add_notes({note}, result);
    }
    result.set_seconds(result.seconds() + wire::scores_of(run).seconds());
    joined.set_total_items(joined.total_items() + run.total_items());
    joined.set_settled_items(joined.settled_items() + run.settled_items());

    // A request omits the settings that its own tasks do not use.
    pb::JobRequest& request = *joined.mutable_request();
    const pb::JobRequest& other = run.request();
    if (!request.has_lm_eval() && other.has_lm_eval()) *request.mutable_lm_eval() = other.lm_eval();
    for (const wire::JobOption& option : wire::kJobOptions) {
      if (option.get(request).is_null()) option.set(option.get(other), request);
    }
    if (request.prompt_template().empty()) request.set_prompt_template(other.prompt_template());
    eval::NamedShots shots = wire::named_shots(request).value_or(eval::NamedShots());
    shots.merge(wire::named_shots(other).value_or(eval::NamedShots()));
    if (!shots.empty()) request.set_task_fewshot(Json(shots).dump());
    // Either run may be an old one, so the time between them does not count.
    const auto duration_ms = run.ended_at_ms() - run.accepted_at_ms();
    joined.set_ended_at_ms(std::max(joined.ended_at_ms(), joined.accepted_at_ms() + duration_ms));
  }
  if (runs.size() > 1 && joined.has_result() && joined.request().lm_eval().apply_chat_template())
    wire::set_notes(wire::without_text(wire::notes_of(joined.result()), wire::kPlainFileNote),
                    *joined.mutable_result());
  if (joined.has_result()) wire::join_full_runs(runs, *joined.mutable_result());
  return joined;
}

Json joined_results(client::PoolClient& pool, const std::vector<pb::JobRow>& runs,
                    const results::TypedNames& names) {
  Json configs = Json::object(), jobs = Json::array();
  bool has_upload = false;
  for (const pb::JobRow& run : runs) {
    Json own = client::read_task_configs(pool, run);
    client::add_own_chat_template(run, own);
    configs.update(own);
    const auto& tasks = run.request().tasks();
    has_upload |= wire::route_of(run).is_upload();
    jobs.push_back({{"job", run.job()},
                    {"run", run.run()},
                    {"uploaded", wire::route_of(run).is_upload()},
                    {"tasks", std::vector<std::string>(tasks.begin(), tasks.end())}});
  }
  Json json = results::results_json(joined_run(runs), names, configs);
  for (const pb::JobRow& run : runs) append_default_scores(pool, run, json);
  json["muster"]["uploaded"] = has_upload;
  if (runs.size() > 1) json["muster"]["jobs"] = std::move(jobs);
  return json;
}

}  // namespace muster::cli
