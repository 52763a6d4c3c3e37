// `muster serve`: its flags, and the pool for its endpoint. python/muster/serve has the rest.
#include "cli/commands/serve_command.h"

#include <unistd.h>

#include <cstdio>
#include <memory>
#include <utility>

#include "base/address.h"
#include "base/file.h"
#include "base/printable.h"
#include "cli/flags/arguments.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/job_flags.h"
#include "cli/local/cluster_run.h"
#include "cli/serve/endpoint_process.h"
#include "cli/serve/endpoint_settings.h"
#include "eval/generation_kwargs.h"
#include "wire/runs/experiment.h"

namespace muster::cli {
namespace {

struct ServeOptions {
  ServedModelFlags models;
  client::RunOptions run;
  ServerAddress server;
  client::ShareOptions share;
  ClusterRunFlags cluster;
  bool share_weights = false;
  std::string listen = "127.0.0.1";
  std::string api_key;
  std::vector<std::string> aliases, ignored_fields;
  bool replays = false, images = false;
  std::string harness;  // A JSON list; see canonical_arguments().
  // The flags that each `muster ask` gets as they were typed.
  std::vector<const CLI::Option*> job_flags, server_flags;
};

// Returns the flags that `declare` adds to the command.
template <typename Declare>
std::vector<const CLI::Option*> flags_declared_by(const CLI::App& command, Declare declare) {
  const auto before = static_cast<ptrdiff_t>(command.get_options().size());
  declare();
  const std::vector<const CLI::Option*> all = command.get_options();
  return {all.begin() + before, all.end()};
}

void append_typed_flags(const std::vector<const CLI::Option*>& flags,
                        std::vector<std::string>& words) {
  for (const CLI::Option* flag : flags) {
    for (const std::string& value : flag->results()) {
      if (!value.empty()) words.push_back(flag->get_name() + "=" + value);
    }
  }
}

std::vector<std::string> pool_flags_for_ask(const ServeOptions& options) {
  std::vector<std::string> words = flags_for_own_pool();
  if (words.empty()) {
    append_typed_flags(options.server_flags, words);
  } else if (!options.server.proxy.empty()) {
    words.push_back("--proxy=" + options.server.proxy);
  }
  append_typed_flags(options.job_flags, words);
  if (options.images) words.emplace_back("--images");
  return words;
}

Result<std::vector<std::string>> read_harness(const std::string& text) {
  std::vector<std::string> words;
  if (text.empty()) return words;
  const Json list = parse_json(text, text.size()).value_or(Json());
  for (const Json& word : list) {
    if (word.is_string()) words.push_back(word.get<std::string>());
  }
  if (!words.empty() && !words.front().empty() && !words.front().starts_with('-')) return words;
  return fail(Code::kInvalidArgument,
              "the harness's program must follow --; give sbatch's arguments with --sbatch_arg");
}

// Slurm's workers are offline, and read this user's Hub cache.
Status download_served_models(const ServeOptions& options, const std::vector<ServedModel>& models) {
  client::ShareOptions cache = options.share;
  cache.proxy = options.server.proxy;
  cache.say = [](const std::string& line) {
    std::fprintf(stderr, "%s\n", printable(line).c_str());
  };
  for (const ServedModel& model : models) {
    MUSTER_TRY(const pb::JobRequest request, client::make_request(model.run));
    MUSTER_TRY_STATUS(client::obtain_model(request, cache));
  }
  return {};
}

Result<Json> endpoint_settings(const ServeOptions& options,
                               const std::vector<ServedModel>& models) {
  MUSTER_TRY(const Address listen, parse_address(options.listen));
  const std::vector<std::string> pool_flags = pool_flags_for_ask(options);
  Json settings = {{"host", listen.host},
                   {"port", listen.port},
                   {"has_lenders", !runs_locally()},
                   {"aliases", options.aliases},
                   {"ignored_fields", options.ignored_fields},
                   {"replays", options.replays},
                   {"images", options.images},
                   {"ledger", (state_home() / "serve" / "samples.db").string()}};
  std::vector<std::string> typed;
  for (const ServedModel& model : models) typed.push_back(model.run.model);
  const std::vector<std::string> names = wire::sweep_run_names(options.run.name, typed, 1);
  for (size_t index = 0; index < models.size(); ++index) {
    Json own = models[index].settings;
    if (!names[index].empty()) own["ask_arguments"].push_back("--name=" + names[index]);
    for (const std::string& flag : pool_flags) own["ask_arguments"].push_back(flag);
    settings["models"].push_back(std::move(own));
  }
  return settings;
}

// Returns the harness's exit code.
Result<int> serve_models(const CLI::App& command, ServeOptions& options) {
  watch_signals_for_endpoint();
  MUSTER_TRY(const std::vector<std::string> harness, read_harness(options.harness));
  MUSTER_TRY(const std::vector<ServedModel> models, plan_served_models(options.models));
  MUSTER_TRY(const Path program, find_endpoint_program());
  const bool uses_slurm = options.cluster.slurm.workers > 0;
  if (options.cluster.workers() == 0 && command.count("--local") == 0 &&
      command.count("--device") > 0) {
    std::fprintf(stderr,
                 "muster: --device has no effect without --local, --ssh, --ray or --slurm\n");
  }
  int code = 0;
  const auto serve = [&]() -> Status {
    if (uses_slurm && !options.share_weights) {
      MUSTER_TRY_STATUS(download_served_models(options, models));
    }
    MUSTER_TRY(Json settings, endpoint_settings(options, models));
    MUSTER_TRY(code, run_endpoint(program, std::move(settings), options.api_key, harness));
    return {};
  };
  const LocalRunTarget target{.server = options.server,
                              .run = options.run,
                              .lm_eval = options.models.lm_eval,
                              .share_weights = options.share_weights,
                              .served_models = models.size()};
  MUSTER_TRY_STATUS(submit_to_cluster_or_chosen_pool(command, options.cluster, target, serve));
  return code;
}

void add_served_model_flags(CLI::App& command, ServedModelFlags& flags) {
  constexpr const char* kGroup = "Models";
  LmEvalFlags& typed = flags.lm_eval;
  add_model_list_flags(command, typed,
                       "The models: each ORG/NAME[:Q4_K_M][@REVISION] on the Hugging Face Hub, "
                       "a directory or a GGUF file. Requests choose one by this name");
  for (const char* name : {"--llm_name", "--model", "--model_args"}) {
    command.get_option(name)->group(kGroup);
  }
  command
      .add_option("--gen_kwargs", typed.gen_kwargs,
                  "The settings of requests that lack them, as KEY=VALUE pairs or a JSON object: " +
                      eval::applied_settings())
      ->type_name("ARGS")
      ->group(kGroup);
  command.add_option("--seed", flags.seed, "The seed of requests that have none")
      ->type_name("SEED")
      ->capture_default_str()
      ->group(kGroup);
  command
      .add_option("--response_template", flags.response_templates,
                  "How a model writes calls and reasoning: auto, the name of a format such as "
                  "qwen-json, mistral or glm, or a JSON file in transformers' format. Give one for "
                  "all models, or one for each (default: auto)")
      ->type_name("FORMAT")
      ->group(kGroup);
}

void add_endpoint_flags(CLI::App& command, ServeOptions& options) {
  constexpr const char* kGroup = "Endpoint";
  command
      .add_option("--listen", options.listen,
                  "The endpoint's address, as HOST[:PORT] (default: a free port of 127.0.0.1)")
      ->type_name("ADDRESS")
      ->check(host_with_port())
      ->group(kGroup);
  command
      .add_option(
          "--api_key", options.api_key,
          "The key that clients must send, or none on a loopback address. Other users can see a "
          "flag, so put a secret into the variable (default: MUSTER_API_KEY, or a random key)")
      ->type_name("KEY")
      ->group(kGroup);
  command
      .add_option("--alias", options.aliases,
                  "Further names that requests may use, each as NAME=MODEL, or as NAME if there is "
                  "one model")
      ->type_name("ALIAS")
      ->group(kGroup);
  command
      .add_option("--ignore_fields", options.ignored_fields,
                  "Fields to remove from every request, separated by commas")
      ->delimiter(',')
      ->type_name("FIELDS")
      ->group(kGroup);
  command
      .add_flag("--images", options.images,
                "Accept images in chat requests. The models then run on the transformers engine")
      ->group(kGroup);
  command
      .add_flag("--replay", options.replays,
                "Deliver the samples of earlier runs again, instead of new ones. Do not use it to "
                "resume an evaluation")
      ->group(kGroup);
}

}  // namespace

void add_serve_command(CLI::App& app, Commands& commands, client::HubDownload download) {
  auto options = std::make_shared<ServeOptions>();
  options->share.download = std::move(download);
  auto* command = app.add_subcommand(
      "serve", "Offer models through OpenAI's API, and run the harness that follows --");
  add_served_model_flags(*command, options->models);
  add_endpoint_flags(*command, *options);
  command->add_option(kHarnessFlag, options->harness)->group("");
  options->job_flags = flags_declared_by(*command, [&] {
    add_job_flags(*command, options->run);
    add_share_flags(*command, options->share_weights, options->share);
  });
  std::erase(options->job_flags, command->get_option("--name"));  // Each model has its own.
  options->server_flags =
      flags_declared_by(*command, [&] { add_server_flags(*command, options->server); });
  add_local_flag(*command);
  command
      ->add_option_function<std::string>(
          "--device",
          [options](const std::string& name) { options->models.lm_eval.others["--device"] = name; },
          "With --local, --ssh, --ray or --slurm, where to compute: auto, cpu, cuda or cuda:N")
      ->group("Job");
  add_cluster_run_flags(*command, options->cluster);
  command->get_option("--sbatch_arg")->description("One argument for sbatch");
  command->footer(
      "Example:\n  muster serve --llm_name Qwen/Qwen3-4B -- inspect eval task.py --model "
      "vllm/Qwen/Qwen3-4B");
  commands["serve"] = [options, command]() -> Status {
    MUSTER_TRY(const int code, serve_models(*command, *options));
    if (code == 0) return {};
    std::fflush(nullptr);
    ::_exit(code);  // A Status has only muster's own codes.
  };
}

}  // namespace muster::cli
