#include "cli/commands/ask_command.h"

#include <algorithm>
#include <cstdio>
#include <memory>

#include "base/digest.h"
#include "base/printable.h"
#include "cli/flags/job_flags.h"
#include "cli/flags/lm_eval_flags.h"
#include "cli/flags/model_args.h"
#include "cli/flags/server_address.h"
#include "cli/jobs/arithmetic.h"
#include "cli/jobs/ask_input.h"
#include "cli/jobs/ask_stream.h"
#include "cli/jobs/interrupt.h"
#include "cli/jobs/sweep.h"
#include "cli/local/kept_runs.h"
#include "cli/local/local_run.h"
#include "cli/output/ask_output.h"
#include "client/ended_run.h"
#include "client/job_pages.h"
#include "client/local_tasks.h"
#include "client/score_report.h"
#include "muster/v1/pages.pb.h"
#include "wire/job_state.h"
#include "wire/pages/asked_items.h"
#include "wire/results/report.h"
#include "wire/score_limits.h"

namespace muster::cli {
namespace {

struct AskOptions {
  std::string file = "-", strip_thinking;
  client::RunOptions run;
  LmEvalFlags model;
  ServerAddress server;
  client::ShareOptions share;
  bool json = false, share_weights = false, prefer_model_limit = false, partial = false;
  bool stream = false, images = false;
};

struct ReportOptions {
  std::string job, file = "-";
  uint32_t run = 0;
  ServerAddress server;
};

Error in_input_file(const Error& error, const std::string& file) {
  if (error.code != Code::kDataLoss) return error;  // Errors of the disk name the file themselves.
  return error.in(file == "-" ? "standard input" : file);
}

Result<wire::AskedItems> read_asked_file(const std::string& file, Hasher& input) {
  AskInput reader;
  const Status read = read_input_pieces(expanded(file), [&](std::string_view piece) {
    input.add(piece);
    return reader.add(piece);
  });
  auto asked = read.and_then([&] { return reader.finish(); });
  if (!asked) return fail(in_input_file(asked.error(), file));
  return asked;
}

Status print_answers(client::PoolClient& pool, const pb::JobRow& row, const wire::AskedItems& asked,
                     const std::string& strip_thinking) {
  MUSTER_TRY(const auto run, client::EndedRun::open(pool, row));
  for (size_t index = 0; index < asked.tasks.size(); ++index) {
    const eval::TaskData& task = asked.tasks[index];
    wire::ItemCursor answers = run.answers(task.task);
    for (size_t number = 0; number < task.items.size(); ++number) {
      const eval::Item item = task.items.read(number, eval::Detail::kRequests);
      MUSTER_TRY(const pb::ItemResult* result, answers.at(number, item.requests.size()));
      print_ask_event(
          answer_event(asked.positions[index][number], task.task, item, *result, strip_thinking));
      if (std::fflush(stdout) != 0) return {};  // run_program() reports it.
    }
  }
  return {};
}

Status print_outcome(client::PoolClient& pool, const pb::JobRow& row, const wire::AskedItems& asked,
                     const AskOptions& options) {
  const bool is_done = row.state() == pb::JOB_STATE_DONE;
  if (is_done || options.partial) {
    MUSTER_TRY_STATUS(print_answers(pool, row, asked, options.strip_thinking));
  } else if (row.settled_items() > 0 && !options.json) {
    pool.on_news("some items have answers; add --partial to print them even if others fail");
  }
  if (options.json) print_ask_event(is_done ? done_event(row) : done_line(row));
  return {};
}

Result<client::RunOptions> resolve_ask_options(const AskOptions& options) {
  client::RunOptions run = options.run;
  MUSTER_TRY(const auto notes, apply_lm_eval_flags(options.model, run));
  for (const std::string& note : notes) {
    std::fprintf(stderr, "muster: %s\n", printable(note).c_str());
  }
  return run;
}

bool has_generation(const eval::TaskData& task) {
  return std::ranges::any_of(task.items, [](const eval::Item& item) {
    return item.requests.front().kind == eval::Kind::kGenerate;
  });
}

Result<pb::JobRequest> make_ask_request(const AskOptions& options, bool generates,
                                        bool has_images) {
  MUSTER_TRY(client::RunOptions run, resolve_ask_options(options));
  const bool thinks = !std::exchange(*run.options.mutable_think_end_token(), "").empty();
  if (generates) {
    if (thinks)
      return fail(Code::kUnsupported,
                  "--model_args: put think_end_token into each request instead");
    MUSTER_TRY_STATUS(check_generation_args(options.model.model_args));
  }
  if (!has_images) run.model_options.clear_processor();
  MUSTER_TRY(pb::JobRequest request, client::make_request(run));
  if (has_images)
    MUSTER_TRY_STATUS(client::add_processor({.proxy = options.server.proxy}, "", request));
  return request;
}

std::optional<client::ShareOptions> share_options_of(const AskOptions& options) {
  return share_options(options.share_weights, options.share, options.server.proxy);
}

Status ask_pool(const AskOptions& options, const wire::AskedItems& asked) {
  MUSTER_TRY(const auto server, options.server.access_of_person());
  MUSTER_TRY(pb::JobRequest request,
             make_ask_request(options, std::ranges::any_of(asked.tasks, has_generation),
                              options.images || asked.has_images));
  client::PoolClient pool(server);
  MUSTER_TRY_STATUS(choose_arithmetic(pool, request));
  const auto share = share_options_of(options);
  MUSTER_TRY(request, client::upload_job_data(pool, std::move(request), asked.tasks, share));
  if (options.prefer_model_limit) request.clear_keeps_token_limit();
  Sweep sweep(pool, {.json = options.json, .detaches_silently = options.json},
              {SweepJob{.run_name = options.run.name}});
  MUSTER_TRY_STATUS(sweep.submit(sweep.jobs().front(), request));
  MUSTER_TRY_STATUS(sweep.wait());
  const pb::JobRow& row = sweep.jobs().front().row;
  if (wire::is_over(row.state())) MUSTER_TRY_STATUS(print_outcome(pool, row, asked, options));
  return sweep.exit_status();
}

// An open job is never resumed, so a temporary pool is finished however the stream ends.
Status stream_to_chosen_pool(const CLI::App& command, AskOptions& options) {
  Status streamed;
  const auto stream = [&]() -> Status {
    MUSTER_TRY(const auto server, options.server.access_of_person());
    MUSTER_TRY(pb::JobRequest request,
               make_ask_request(options, /*generates=*/true, options.images));
    client::PoolClient pool(server);
    MUSTER_TRY_STATUS(choose_arithmetic(pool, request));
    MUSTER_TRY(streamed, stream_answers(pool, {.file = expanded(options.file),
                                               .request = std::move(request),
                                               .share = share_options_of(options),
                                               .name = options.run.name,
                                               .strip_thinking = options.strip_thinking,
                                               .prefer_model_limit = options.prefer_model_limit}));
    return {};
  };
  MUSTER_TRY_STATUS(submit_to_chosen_pool(
      command, {options.server, options.run, options.model, options.share_weights}, "", stream));
  return streamed;
}

Status read_and_ask(const CLI::App& command, AskOptions& options) {
  watch_for_interrupt();
  // A wrong flag is reported before the input is read, which may be a terminal.
  client::RunOptions checked;
  MUSTER_TRY_STATUS(apply_lm_eval_flags(options.model, checked));
  if (options.stream) return stream_to_chosen_pool(command, options);
  Hasher input;
  MUSTER_TRY(const wire::AskedItems asked, read_asked_file(options.file, input));
  return submit_to_chosen_pool(command,
                               {options.server, options.run, options.model, options.share_weights},
                               input.finish(), [&] { return ask_pool(options, asked); });
}

Result<std::string> read_report_file(const std::string& file) {
  std::string text;
  MUSTER_TRY_STATUS(read_input_pieces(expanded(file), [&](std::string_view piece) -> Status {
    text += piece;
    if (text.size() <= wire::kMaxScoresBytes) return {};
    return fail(Code::kDataLoss,
                "the report is longer than " + std::to_string(wire::kMaxScoresBytes) + " bytes");
  }));
  return text;
}

Status report_metrics(const ReportOptions& options) {
  MUSTER_TRY(const auto source, RunSource::open(options.server));
  auto text = read_report_file(options.file);
  if (!text) return fail(in_input_file(text.error(), options.file));
  client::PoolClient pool(source.access());
  if (const auto json = parse_json(*text, text->size()); json && json->contains("tasks")) {
    auto scores = host::read_score_report(*json);
    if (!scores) return fail(in_input_file(scores.error(), options.file));
    return client::report_scores(pool, options.job, options.run, *std::move(scores));
  }
  if (const auto valid = wire::parse_report(*text); !valid)
    return fail(in_input_file(valid.error(), options.file));
  pb::PutReport report;
  report.set_job(options.job);
  report.set_run(options.run);
  report.set_report(*text);
  return pool.put_report(report);
}

void add_ask_command(CLI::App& app, Commands& commands, client::HubDownload download) {
  auto options = std::make_shared<AskOptions>();
  options->share.download = std::move(download);
  auto* command = app.add_subcommand(
      "ask", "Send requests as JSON lines to the pool and print the model's answers");
  command->add_option("file", options->file, "The items, one per line (default: standard input)")
      ->type_name("FILE");
  add_model_flags(*command, options->model);
  command
      ->add_flag("--json", options->json,
                 "Print JSON lines of the types accepted, progress and done beside the answers")
      ->group("Output");
  command
      ->add_option(
          "--strip_thinking", options->strip_thinking,
          "Remove the text up to this marker from the answers to requests without think_end_token")
      ->type_name("MARKER")
      ->group("Output");
  command
      ->add_flag("--partial", options->partial,
                 "If the job fails or is cancelled, still print the answers that it has")
      ->group("Output");
  command
      ->add_flag("--stream", options->stream,
                 "Send each line as soon as it is read, and print each answer as soon as it is "
                 "settled. Implies --json")
      ->group("Output");
  command
      ->add_flag("--images", options->images,
                 "Load the model so that it reads images. Only --stream needs this flag")
      ->group("Model");
  add_job_flags(*command, options->run);
  add_share_flags(*command, options->share_weights, options->share);
  add_server_flags(*command, options->server);
  add_local_flag(*command);
  command
      ->add_option_function<std::string>(
          "--device",
          [options](const std::string& name) { options->model.others["--device"] = name; },
          "With --local, where to compute: auto, cpu, cuda or cuda:N")
      ->group("Job");
  command
      ->add_flag("--prefer_model_limit", options->prefer_model_limit,
                 "Let the model's max_new_tokens replace each request's max_tokens, as in lm-eval")
      ->group("Job");
  command->footer("Example:\n  muster ask --llm_name EleutherAI/pythia-14m items.jsonl");
  commands["ask"] = [options, command] { return read_and_ask(*command, *options); };
}

void add_report_command(CLI::App& app, Commands& commands) {
  auto options = std::make_shared<ReportOptions>();
  auto* command =
      app.add_subcommand("report", "Attach your own metrics to a finished job from 'muster ask'");
  command->add_option("job", options->job, "The job's id, or a prefix of it")->required();
  command->add_option("file", options->file, "The metrics as JSON (default: standard input)")
      ->type_name("FILE");
  command->add_option("--run", options->run, "The run of the job (default: the latest)")
      ->type_name("N")
      ->check(CLI::Range(1, 1'000'000'000));
  add_run_source_flags(*command, options->server);
  command->footer("Example:\n  muster report 3f2a9c1e metrics.json");
  commands["report"] = [options] { return report_metrics(*options); };
}

}  // namespace

void add_ask_commands(CLI::App& app, Commands& commands, client::HubDownload download) {
  add_ask_command(app, commands, std::move(download));
  add_report_command(app, commands);
}

}  // namespace muster::cli
