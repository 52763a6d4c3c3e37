// `muster score`: scores stored or given responses again, without generating.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/printable.h"
#include "cli/commands/command.h"
#include "cli/flags/scorer_flag.h"
#include "cli/flags/server_address.h"
#include "cli/jobs/named_runs.h"
#include "cli/jobs/run_lookup.h"
#include "cli/local/kept_runs.h"
#include "cli/output/score_output.h"
#include "client/rescoring.h"
#include "client/scored_responses.h"
#include "wire/job_state.h"
#include "wire/results/grades.h"
#include "wire/runs/run_name.h"

namespace muster::cli {
namespace {

constexpr const char* kAllMisses = "misses";

struct ScoreOptions {
  ServerAddress server;
  std::vector<std::string> sources;
  std::string scorer, task, show;
  bool json = false;
};

std::vector<std::string> names_to_show() {
  std::vector<std::string> names{kAllMisses};
  for (const pb::Miss miss : wire::kMisses) names.emplace_back(wire::miss_name(miss));
  names.emplace_back(wire::miss_name(pb::MISS_NONE));
  return names;
}

bool is_shown(const ScoreOptions& options, const pb::Grade& grade) {
  if (options.show.empty()) return options.json;
  return options.show == kAllMisses ? !wire::is_right(grade)
                                    : options.show == wire::miss_name(grade.miss());
}

void print_texts(const ScoreOptions& options, const client::ScoredResponses& scored) {
  for (size_t i = 0; i < scored.grades.size(); ++i) {
    if (!is_shown(options, scored.grades[i])) continue;
    const std::string text = options.json ? scored_text_json(scored, i).dump(
                                                -1, ' ', true, Json::error_handler_t::replace)
                                          : scored_text_paragraph(scored, i);
    std::printf("%s\n", text.c_str());
  }
  if (!options.json) return;
  for (const std::string& note : scored.notes)
    std::fprintf(stderr, "muster: %s\n", printable(scored.set.name + ": " + note, 1000).c_str());
}

// A file takes precedence over a job with the same name. So does a missing file such as out.jsonl.
bool names_job(const std::string& source) {
  std::error_code error;
  if (std::filesystem::exists(expanded(source), error)) return false;
  if (wire::looks_like_job_id(source)) return parse_run_name(source).has_value();
  const std::string extension = Path(source).extension().string();
  const bool is_file_name =
      extension.size() > 1 &&
      extension.find_first_not_of("abcdefghijklmnopqrstuvwxyz", 1) == std::string::npos;
  return !is_file_name && wire::check_run_name(source);
}

using TakeScores = std::function<void(const client::ScoredResponses&)>;

Status score_job_texts(client::PoolClient& pool, const ScoreOptions& options, const RunName& name,
                       const host::Grading& grading, const TakeScores& take) {
  MUSTER_TRY(const pb::ItemsReply found, pool.items(name.job, name.run));
  const pb::JobRow& row = found.row();
  if (wire::is_over(row.state())) return client::score_run(pool, row, options.task, grading, take);
  return fail(Code::kTryLater, "job " + row.job() + " is still running; 'muster results " +
                                   row.job() + " --wait' waits for it");
}

Status score_jobs(const ScoreOptions& options, const std::string& text,
                  const host::Grading& grading, const TakeScores& take) {
  const auto runs = RunSource::open(options.server);
  const std::string no_file = "there is no file '" + text + "', and ";
  const bool is_id = wire::looks_like_job_id(text);
  if (!runs)
    return is_id ? fail(runs.error()) : fail(Code::kNotFound, no_file + runs.error().message);
  client::PoolClient pool(runs->access());
  if (is_id) {
    MUSTER_TRY(const RunName name, parse_run_name(text));
    return score_job_texts(pool, options, name, grading, take);
  }
  const auto rows = find_named_jobs(pool, text);
  if (!rows) return fail(Code::kNotFound, no_file + rows.error().message);
  if (rows->empty()) return fail(Code::kNotFound, no_file + "you have no run of that name");
  for (const pb::JobRow& row : *rows)
    MUSTER_TRY_STATUS(score_job_texts(pool, options, {row.job(), row.run()}, grading, take));
  return {};
}

Status score_sources(const ScoreOptions& options) {
  MUSTER_TRY(const host::Grading grading, client::parse_scorer(options.scorer));
  ScoreSummary summary;
  const auto take = [&](const client::ScoredResponses& scored) {
    print_texts(options, scored);
    summary.add(scored);
  };
  if (!options.task.empty() && !std::ranges::all_of(options.sources, names_job))
    return fail(Code::kInvalidArgument, "--task applies only to a job; remove it");
  for (const std::string& source : options.sources) {
    MUSTER_TRY_STATUS(names_job(source) ? score_jobs(options, source, grading, take)
                                        : client::score_file(source, grading).map(take));
  }
  if (!options.json) std::printf("%s", summary.text().c_str());
  return {};
}

}  // namespace

void add_score_command(CLI::App& app, Commands& commands) {
  auto options = std::make_shared<ScoreOptions>();
  auto* command = app.add_subcommand(
      "score", "Score the generated answers of a job or a file, and list misses");
  command
      ->add_option("source", options->sources,
                   "Names of runs, job ids or JOB.RUN, samples files of muster or lm-eval, or "
                   "tables with the "
                   "columns response and target, and optionally question and choices")
      ->required();
  add_scorer_flag(*command, options->scorer);
  command->add_option("--task", options->task, "Score only this task or group of a job");
  const std::vector<std::string> names = names_to_show();
  command
      ->add_option("--show", options->show,
                   "List these texts, with the answer marked: " + CLI::detail::join(names, ", "))
      ->type_name("CAUSE")
      ->check(CLI::IsMember(names));
  command->add_flag(
      "--json", options->json,
      "Print a JSON line for each text instead of the summary, with the keys correct, "
      "answer and reason");
  add_run_source_flags(*command, options->server);
  command->footer("Example:\n  muster score answers.csv --scorer number --show no_answer");
  commands["score"] = [options] { return score_sources(*options); };
}

}  // namespace muster::cli
