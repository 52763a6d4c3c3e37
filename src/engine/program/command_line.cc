#include "engine/program/command_line.h"

#include <CLI/CLI.hpp>
#include <cstdio>

#include "base/printable.h"

namespace muster::engine {
namespace {

Status guarded(Status (*work)(const CommandLine&), const CommandLine& command) {
  try {
    return work(command);
  } catch (const std::bad_alloc&) {
    return fail(Code::kFailed, "out of memory");
  } catch (const std::exception& error) {  // LibTorch throws; this is where it is caught.
    return fail(Code::kFailed, error.what());
  }
}

}  // namespace

CommandLine parse_command_line(int argc, char** argv) {
  using What = CommandLine::What;
  CLI::App app{"muster-engine: scores text under a language model, from a Hugging Face directory"};
  app.set_version_flag("--version", "muster-engine " MUSTER_VERSION);
  app.require_subcommand(1);
  app.footer(
      "Example:\n  muster-engine score --model models/pythia-14m --requests in.jsonl --output "
      "out.jsonl");
  CommandLine command;
  std::string device = "auto", dtype = "auto";

  auto* score = app.add_subcommand("score", "log-likelihoods of JSON-lines requests");
  score
      ->add_option("--requests", command.requests,
                   "JSON lines with \"context\" and \"continuation\"")
      ->required();
  score->add_option("--output", command.output, "where the JSON lines of scores go")->required();
  auto* info = app.add_subcommand("info", "what a model is and needs, as JSON");
  auto* encode = app.add_subcommand("encode", "token ids of JSON-lines texts");
  encode->add_option("--texts", command.texts, "JSON lines, a string each")->required();
  encode->add_option("--output", command.output, "where the JSON lines of token ids go")
      ->required();
  for (CLI::App* one : {score, info, encode}) {
    one->add_option("--model", command.model, "directory with config.json and safetensors")
        ->required();
  }
  score->add_option("--device", device, "where to compute [auto: on a GPU that can]")
      ->check(CLI::IsMember({"auto", "cpu", "cuda"}));
  score->add_option("--dtype", dtype, "what to compute in")
      ->check(CLI::IsMember({"auto", "float32"}));
  score->add_option("--threads", command.threads, "threads [its share of the cores]")
      ->check(CLI::Range(1, 1024));
  auto* serve = app.add_subcommand("serve", "serve a worker over an inherited socket");
  serve->group("");
  serve->add_option("--fd", command.fd)->required();
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    command.exit_code = app.exit(error) == 0 ? 0 : 2;
    return command;
  }
  command.device = *to_device(device);
  command.what = *score    ? What::kScore
                 : *info   ? What::kInfo
                 : *encode ? What::kEncode
                           : What::kServe;
  return command;
}

int finish(Status (*work)(const CommandLine&), const CommandLine& command) {
  const Status status = guarded(work, command);
  if (status) return 0;
  std::fprintf(stderr, "muster-engine: %s\n", printable(status.error().message, 4000).c_str());
  return exit_code(status.error().code);
}

}  // namespace muster::engine
