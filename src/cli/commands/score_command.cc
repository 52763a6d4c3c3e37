// `muster score`: scores stored or given responses again, without generating.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/file.h"
#include "base/printable.h"
#include "cli/commands/command.h"
#include "cli/commands/results_command.h"
#include "cli/experiments/experiment_recorder.h"
#include "cli/flags/benchmark_flags.h"
#include "cli/flags/scorer_flag.h"
#include "cli/flags/server_address.h"
#include "cli/flags/verdict_flags.h"
#include "cli/jobs/chosen_scorer.h"
#include "cli/jobs/grouped_scores.h"
#include "cli/jobs/interrupt.h"
#include "cli/jobs/scored_choices.h"
#include "cli/local/kept_runs.h"
#include "cli/local/local_run.h"
#include "cli/output/invocation.h"
#include "cli/output/score_output.h"
#include "cli/output/terminal.h"
#include "cli/runs/found_runs.h"
#include "cli/runs/run_lookup.h"
#include "cli/summary/scored_screen.h"
#include "client/gradings.h"
#include "client/model_shorthand.h"
#include "client/rescoring.h"
#include "client/scored_responses.h"
#include "results/score_notes.h"
#include "results/summary/model_result.h"
#include "wire/job_state.h"
#include "wire/model/model_label.h"
#include "wire/results/grades.h"
#include "wire/results/judge_check.h"
#include "wire/results/leading_metric.h"
#include "wire/runs/run_name.h"
#include "wire/runs/unfinished_run.h"

namespace muster::cli {
namespace {

constexpr const char *kAllMisses = "misses", *kDisagreements = "disagreements";

struct ScoreOptions {
  ServerAddress server;
  std::vector<std::string> sources, group_by;
  std::set<std::string> jobs;  // The sources that are no files.
  ScorerFlags scorer;
  client::ResponseFormat format;
  std::string task, show, label_column, name;
  RecordedCommand command;
  client::KeepImportedRun keep;
  bool json = false, rows = false;
};

std::vector<std::string> names_to_show() {
  std::vector<std::string> names{kAllMisses};
  for (const pb::Miss miss : wire::kMisses) names.emplace_back(wire::miss_name(miss));
  names.emplace_back(wire::miss_name(pb::MISS_NONE));
  names.emplace_back(wire::miss_name(pb::MISS_NOT_GRADED));
  names.emplace_back(kDisagreements);
  return names;
}

bool is_shown(const ScoreOptions& options, const client::ScoredResponses& scored, size_t text) {
  const pb::Grade& grade = scored.grades[text];
  if (options.show == kDisagreements) {
    return !scored.labels.empty() && scored.labels[text] &&
           (*scored.labels[text] != wire::is_right(grade) || grade.miss() == pb::MISS_NOT_GRADED);
  }
  if (options.show.empty()) return options.json;
  return options.show == kAllMisses ? !wire::is_right(grade)
                                    : options.show == wire::miss_name(grade.miss());
}

// Scores come from a file if that exists, and otherwise from a run. A folder or a GGUF file is a
// model, unless --name imports it. A missing out.jsonl is taken for a file unless a run has the
// name.
bool names_job(const ScoreOptions& options, const std::string& source) {
  std::error_code error;
  if (std::filesystem::exists(expanded(source), error)) {
    return options.name.empty() &&
           (client::is_gguf_file(source) || !client::has_importable_answers(source));
  }
  if (wire::looks_like_job_id(source)) return parse_run_name(source).has_value();
  const std::string extension = Path(source).extension().string();
  const bool is_file_name =
      extension.size() > 1 &&
      extension.find_first_not_of("abcdefghijklmnopqrstuvwxyz", 1) == std::string::npos;
  if (!is_file_name && wire::check_run_name(source)) return true;
  if (!options.name.empty() || !(options.server.names_pool() || has_kept_runs())) return false;
  const auto runs = RunSource::open(options.server);
  if (!runs) return false;
  client::PoolClient pool(runs->access());
  PoolRunStore store(pool);
  const auto found = look_up(store, source);
  return found && found->kind != FoundRuns::Kind::kNothing;
}

// Prints the texts as they are scored, and collects the tables that follow them.
class ScorePrinter {
 public:
  explicit ScorePrinter(const ScoreOptions& options) : options_(options) {}

  // Returns the task's title, which differs from the earlier ones.
  std::string take(const client::ScoredResponses& scored) {
    const std::string plain = scored.set.name + (scored.model.empty() ? "" : " of " + scored.model);
    std::string title = plain;
    for (int number = 2; !titles_.insert(title).second; ++number)
      title = plain + " (" + std::to_string(number) + ")";
    for (size_t i = 0; i < scored.grades.size(); ++i) {
      if (is_shown(options_, scored, i)) print_text(scored, i);
    }
    for (const std::string& note : options_.json ? scored.notes : std::vector<std::string>())
      std::fprintf(stderr, "muster: %s\n", printable(scored.set.name + ": " + note, 1000).c_str());
    summary_.add(scored);
    screen_.add_task(title, scored);
    return title;
  }

  void add_columns(const results::TaskColumns& columns) {
    columns_.insert(columns_.end(), columns.begin(), columns.end());
  }

  void print_scores() const {
    const std::string text =
        shows_summary()
            ? screen_.text(columns_, !options_.show.empty())
            : summary_.text() + grouped_scores_text(results::task_columns_json(columns_));
    std::fputs(text.c_str(), stdout);
  }

 private:
  void print_text(const client::ScoredResponses& scored, size_t index) {
    if (shows_summary()) return screen_.add_text(scored, index);
    const std::string text =
        options_.json
            ? scored_text_json(scored, index).dump(-1, ' ', true, Json::error_handler_t::replace)
            : scored_text_paragraph(scored, index);
    std::printf("%s\n", text.c_str());
  }

  const ScoreOptions& options_;
  ScoreSummary summary_;
  ScoredScreen screen_;
  results::TaskColumns columns_;
  std::set<std::string> titles_;
};

// `short_name` is set if the command scores several runs. An empty one stands for the model's
// label.
Status score_job_texts(client::PoolClient& pool, const ScoreOptions& options, const RunName& name,
                       const ChosenScorer& scorer, const std::optional<std::string>& short_name,
                       ScorePrinter& printer) {
  MUSTER_TRY(pb::ItemsReply found, pool.items(name.job, name.run));
  pb::JobRow& row = *found.mutable_row();
  if (wire::is_snapshot(row)) pool.on_news("warning: job " + row.job() + " is " + row.reason());
  if (!wire::is_over(row.state())) {
    return fail(Code::kTryLater, "job " + row.job() + " is still running; " +
                                     quoted_command("results " + row.job() + " --wait") +
                                     " waits for it");
  }
  if (scorer.is_automatic())
    MUSTER_TRY_STATUS(client::show_grading(pool, row, options.scorer.kept));
  if (const std::string warning = wire::judge_warning(row.result(), options.task);
      options.rows && !warning.empty())
    pool.on_news(warning);
  if (options.rows) return print_answer_rows(pool, row, options.task);
  std::string model = short_name ? wire::model_label(row.model()) : "";
  if (short_name && !short_name->empty() && shows_summary()) model = *short_name;
  std::map<std::string, std::string> titles;  // By task.
  const auto take = [&](const client::ScoredResponses& scored) {
    if (model.empty()) {
      titles[scored.set.name] = printer.take(scored);
      return;
    }
    client::ScoredResponses named = scored;
    named.model = model;
    titles[scored.set.name] = printer.take(named);
  };
  bool has_any = false;
  client::RunGrading asked{.grading = scorer.on(pool, &row),
                           .rubric = scorer.rubric,
                           .shows_images = scorer.shows_images(),
                           .leads = !options.name.empty(),
                           .only = options.task};
  asked.on_task = [&](const client::GradedTask& task) -> Status {
    const client::ScoredResponses& scored = task.responses;
    if (task.applied.failure) return fail(task.applied.failure->in(scored.set.name));
    if (!scored.grades.empty()) take(scored);
    if (scored.grades.empty() && !scored.set.texts.empty())
      pool.on_news("no scorer suits " + scored.set.name + "; pass --scorer to score it");
    has_any |= !scored.grades.empty();
    return {};
  };
  MUSTER_TRY(const client::ScoredRun graded, client::grade_run(pool, row, asked));
  if (!has_any && scorer.is_automatic()) {
    MUSTER_TRY(has_any, read_scored_choices(pool, row, options.task, options.json, take));
  }
  if (has_any || !options.name.empty()) {
    MUSTER_TRY(auto columns, read_run_columns(pool, {graded.row}, graded.item_scores,
                                              options.group_by, wire::Lead::kScorer));
    std::erase_if(columns, [&](const auto& column) {
      return column.part != results::Part::kNone && !titles.contains(column.task);
    });
    for (results::TaskColumn& column : columns) {
      const std::string of = model.empty() ? "" : " of " + model + ", job " + row.job();
      column.task = shows_summary() ? titles[column.task] : column.task + of;
    }
    printer.add_columns(columns);
    return {};
  }
  if (options.task.empty() && std::ranges::any_of(row.result().tasks(), wire::is_ungraded)) {
    return fail(
        Code::kUnsupported,
        "the questions of job " + row.job() +
            " have no targets; pass --scorer judge:MODEL with --rubric, or --scorer FILE.py:NAME");
  }
  return fail(Code::kUnsupported,
              "job " + row.job() + " has no generated answers to score" +
                  (options.task.empty() ? "" : " in a task or group named " + options.task));
}

Status score_file_texts(const ScoreOptions& options, const std::string& path,
                        const ChosenScorer& scorer, ScorePrinter& printer) {
  const auto score = [&](const host::Grading& grading) -> Status {
    client::ResponseFormat format = options.format;
    scorer.add_column_use(format.use);
    format.takes_images = !scorer.rubric.empty();
    format.use.images = {options.scorer.image_columns, scorer.image_receivers()};
    format.shows_only_questions =
        scorer.judge && !runs_locally() && !options.scorer.send_restricted_texts;
    MUSTER_TRY(auto scored, client::score_file(path, grading, format, options.label_column));
    if (options.show == kDisagreements && scored.labels.empty())
      scored.notes.emplace_back(
          "it has no labels to disagree with; name their column with --label_column");
    const std::string title = printer.take(scored);
    MUSTER_TRY(const auto columns, read_scored_columns(scored, title, options.group_by));
    printer.add_columns(columns);
    return {};
  };
  if (!scorer.judge) return score(scorer.without_pool(nullptr));
  MUSTER_TRY(const auto access, options.server.access_of_person());
  client::PoolClient pool(access);
  return score(scorer.on(pool, nullptr));
}

Status score_jobs(const ScoreOptions& options, const std::string& text, const ChosenScorer& scorer,
                  ScorePrinter& printer) {
  const auto runs = RunSource::open(options.server);
  const std::string no_file = "there is no file '" + text + "', and ";
  const bool is_id = wire::looks_like_job_id(text);
  if (!runs)
    return is_id ? fail(runs.error()) : fail(Code::kNotFound, no_file + runs.error().message);
  client::PoolClient pool(runs->access());
  PoolRunStore store(pool);
  const auto resolved = resolve_jobs(store, {text});
  if (!resolved) {
    return resolved.error().code == Code::kNotFound
               ? fail(Code::kNotFound, no_file + resolved.error().message)
               : fail(resolved.error());
  }
  if (resolved->jobs.front().is_unknown && !is_id) {
    // A folder that is no model keeps the error of its reader.
    if (std::error_code error; std::filesystem::exists(expanded(text), error))
      return score_file_texts(options, text, scorer, printer);
    return fail(Code::kNotFound, no_file + "you have no run of that name");
  }
  std::vector<results::ModelResult> models;
  for (const ModelJobs& model : resolved->models) models.push_back({model.name, {}, model.variant});
  const std::vector<std::string> names = results::short_names(models);
  std::vector<std::optional<std::string>> short_names(resolved->jobs.size());
  for (size_t i = 0; i < models.size() && (short_names.size() > 1 || options.sources.size() > 1);
       ++i) {
    for (const size_t job : resolved->models[i].jobs)
      short_names[job] = models[i].name.empty() ? "" : names[i];
  }
  for (size_t i = 0; i < resolved->jobs.size(); ++i) {
    MUSTER_TRY(const RunName name, parse_run_name(resolved->jobs[i].job));
    MUSTER_TRY_STATUS(score_job_texts(pool, options, name, scorer, short_names[i], printer));
  }
  return {};
}

// A judge's pool serves the kept runs too, so `options.server` reaches the new run in any case.
Status import_and_score(const ScoreOptions& options, const ChosenScorer& scorer,
                        ScorePrinter& printer) {
  const auto print_note = [](const std::string& note) {
    std::fprintf(stderr, "muster: %s\n", printable(note, 2000).c_str());
  };
  client::ResponseFormat format = options.format;
  scorer.add_column_use(format.use);
  format.use.needs_no_targets = scorer.has_judge() || !scorer.grading.is_by_rules();
  MUSTER_TRY(const client::ImportedRun run,
             client::read_imported_run(options.sources.front(), std::move(format),
                                       scorer.grading.scorer, print_note));
  MUSTER_TRY(const pb::JobRow row, options.keep(run, options.name));
  for (const std::string& warning : results::job_warnings(run.row)) print_note(warning);
  print_note("kept as the imported run '" + options.name + "', job " + row.job() + "; " +
             "'muster view' shows it");
  ServerAddress server = options.server;
  server.local = !scorer.judge;
  MUSTER_TRY(const auto source, RunSource::open(server));
  client::PoolClient pool(source.access());
  ExperimentRecorder experiment(pool, options.command, options.name);
  experiment.plan(wire::model_label(row.model()), Json(), 0, options.name);
  experiment.record(0, row.job(), row.run());
  const bool is_own_grading = scorer.has_judge() || !scorer.grading.is_by_rules();
  if (run.grading && !is_own_grading)
    MUSTER_TRY_STATUS(client::keep_grading(pool, row, *run.grading, run.grades));
  // The run already has the verdicts of the rules that were asked for.
  return score_job_texts(pool, options, {row.job(), row.run()},
                         is_own_grading ? scorer : ChosenScorer(), std::nullopt, printer);
}

Status score_sources(const ScoreOptions& options, const ChosenScorer& scorer) {
  ScorePrinter printer(options);
  for (const std::string& source : options.sources) {
    MUSTER_TRY_STATUS(!options.name.empty() ? import_and_score(options, scorer, printer)
                      : options.jobs.contains(source)
                          ? score_jobs(options, source, scorer, printer)
                          : score_file_texts(options, source, scorer, printer));
  }
  if (!options.json && !options.rows) printer.print_scores();
  return {};
}

Status check_and_score(ScoreOptions options) {
  bool has_file = false;
  for (const std::string& source : options.sources) {
    const bool is_job = names_job(options, source);
    if (is_job) options.jobs.insert(source);
    has_file |= !is_job;
  }
  const bool has_job = !options.jobs.empty();
  if (!options.name.empty()) {
    MUSTER_TRY_STATUS(wire::check_run_name(options.name));
    if (has_job || options.sources.size() > 1) {
      return fail(Code::kInvalidArgument,
                  "--name keeps one existing file or folder as a run; 'muster rename' names a job");
    }
  }
  options.format.use.named = options.format.group_by = options.group_by;
  if (has_file && !options.task.empty())
    return fail(Code::kInvalidArgument, "--task applies only to a job; remove it");
  if (has_file && options.rows)
    return fail(Code::kInvalidArgument, "--rows applies only to a job; use --json for a file");
  if (has_file && !options.scorer.kept.empty())
    return fail(Code::kInvalidArgument, "--grading applies only to a job; remove it");
  if (has_job && (!options.label_column.empty() || options.show == kDisagreements))
    return fail(Code::kInvalidArgument,
                "only a file has labels; remove --label_column or --show disagreements");
  // A login or a variable is not enough to send a file's texts to lenders.
  const ServerAddress& server = options.server;
  const bool has_pool_flag = !server.ip.empty() || server.port > 0 || !server.token_file.empty();
  const bool is_local = has_file ? !has_pool_flag : RunSource::is_local(server);
  if (!options.scorer.judge().empty()) {
    if (has_job && options.scorer.needs_pool() && is_local != RunSource::is_local(server))
      return fail(
          Code::kInvalidArgument,
          "a file is judged on this machine, and a pool's run on the pool; score them separately");
    watch_for_interrupt();
  }
  return with_chosen_scorer(
      options.scorer, options.server, is_local,
      [&](const ChosenScorer& scorer) { return score_sources(options, scorer); });
}

}  // namespace

void add_score_command(CLI::App& app, Commands& commands, client::HubDownload download,
                       client::KeepImportedRun keep) {
  auto options = std::make_shared<ScoreOptions>();
  options->keep = std::move(keep);
  auto* command = app.add_subcommand(
      "score", "Score the generated answers of a job or a file, and list misses");
  command
      ->add_option(
          "source", options->sources,
          "Names of runs or models, job ids or JOB.RUN, samples files of muster or lm-eval, or "
          "benchmark files with a column of responses")
      ->required();
  add_regrading_flags(*command, options->scorer, std::move(download));
  command
      ->add_option("--label_column", options->label_column,
                   "Print how often the scorer agrees with this column of true and false (default: "
                   "correct or label)")
      ->type_name("COLUMN");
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
  command
      ->add_flag("--rows", options->rows,
                 "Print a JSON line for each stored answer of any task, with its question, target "
                 "and verdict, and score nothing again")
      ->excludes("--scorer")
      ->excludes("--show");
  auto* group_by = add_group_by_flag(*command, options->group_by);
  for (const char* other : {"--json", "--rows", "--task"}) group_by->excludes(other);
  add_verbose_flag(*command)->description(
      "Print the whole table and list, and how a judge's verdicts were computed");
  add_response_flags(*command, options->format);
  add_run_source_flags(*command, options->server);
  auto* name =
      command
          ->add_option("--name", options->name,
                       "Keep the file, or a folder from --log_samples, as a local run with "
                       "this name, to view, grade and compare")
          ->type_name("NAME");
  for (const char* other : {"--label_column", "--ip", "--port", "--token_file"})
    name->excludes(other);
  command->footer("Example:\n  muster score answers.csv --scorer number --show no_answer");
  commands["score"] = [options, command] {
    options->command = recorded_command(*command);
    return check_and_score(*options);
  };
}

}  // namespace muster::cli
