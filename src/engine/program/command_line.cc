#include "engine/program/command_line.h"

#include <CLI/CLI.hpp>
#include <cstdio>

#include "base/engines.h"
#include "base/gpu/visible_cards.h"
#include "base/model_options.h"
#include "base/printable.h"

namespace muster::engine {
namespace {

void add_model_option_flags(CLI::App& app, CommandLine& command) {
  for (const ModelOption& option : kModelOptions) {
    const std::string flag = std::string("--") + option.name;
    if (flag == "--tokenizer") {
      app.add_option(flag, command.load.tokenizer, option.help);
    } else if (flag == "--max_length") {
      app.add_option(flag, command.load.max_length, option.help)
          ->check(CLI::Range(0, INT32_MAX).description(""));
    } else if (flag == "--add_bos_token") {
      app.add_option(flag, command.load.add_bos_token, option.help);
    } else {
      // The other engines parse these values themselves.
      const auto note_flag = [&command, name = option.name](const std::string& value) {
        command.options[name] = value;
      };
      app.add_option_function<std::string>(flag, note_flag, option.help)
          ->group("Not in the native engine");
    }
  }
}

void add_kv_cache_flag(CLI::App& app, CommandLine& command) {
  app.add_option("--kv_cache", command.kv_cache,
                 "Bound on the KV cache of the native and llama engines, such as 2GB (default: "
                 "half of the memory that the model leaves; one long input may use all)")
      ->transform(CLI::AsSizeValue(true).description(""))
      ->check(CLI::Range(int64_t{1}, int64_t{1} << 60).description(""))
      ->type_name("SIZE");
}

}  // namespace

CommandLine parse_command_line(int argc, char** argv) {
  using What = CommandLine::What;
  CLI::App app{"muster-engine: run a language model from a Hugging Face directory on this machine"};
  app.set_version_flag("--version", "muster-engine " MUSTER_VERSION);
  app.require_subcommand(1);
  app.footer(
      "Example:\n  muster-engine score --model models/pythia-14m --requests in.jsonl --output "
      "out.jsonl");
  CommandLine command;
  std::string device = "auto";

  auto* score = app.add_subcommand("score", "Compute log-likelihoods");
  score
      ->add_option("--requests", command.requests,
                   R"(JSON lines of {"context", "continuation"}, or {"text"} for a whole text)")
      ->required();
  auto* generate = app.add_subcommand("generate", "Generate text");
  generate
      ->add_option(
          "--requests", command.requests,
          R"(JSON lines of {"context", "until", "max_gen_toks", "do_sample", "top_p", ...})")
      ->required();
  auto* info = app.add_subcommand("info", "Describe a model as JSON");
  auto* encode = app.add_subcommand("encode", "Convert texts to token ids");
  encode->add_option("--texts", command.texts, "JSON lines with one string each")->required();
  auto* serve = app.add_subcommand("serve", "Serve a worker over an inherited socket");
  serve->group("");
  serve->add_option("--fd", command.fd)->required();
  auto* self_check = app.add_subcommand("self-check", "Print this machine's numeric class as JSON");
  self_check->group("");
  for (CLI::App* one : {score, generate, info}) add_kv_cache_flag(*one, command);
  for (CLI::App* one : {score, generate, encode}) {
    one->add_option("--output", command.output, "File for the results, as JSON lines")->required();
  }
  for (CLI::App* one : {score, generate, info, encode}) {
    one->add_option("--model", command.model, "Model directory or GGUF file")->required();
    add_model_option_flags(*one, command);
  }
  for (CLI::App* one : {score, generate, info, encode, serve}) {
    one->add_option("--engine", command.engine,
                    "Engine to use; auto takes transformers where the native engine cannot do it")
        ->check(CLI::IsMember(engine_choices()));
  }
  for (CLI::App* one : {score, generate}) {
    one->add_option("--device", device,
                    "Where to compute: auto, cpu, cuda or cuda:N; auto uses a GPU if there is one");
    one->add_option("--dtype", command.dtype,
                    "Type to compute in; auto is float32 up to 1 B parameters")
        ->check(CLI::IsMember({"auto", "float32", "bfloat16", "float16", "packed"}));
    one->add_option("--threads", command.threads, "Threads (default: a fair share of the cores)")
        ->check(CLI::Range(1, 1024));
    one->add_flag("--safetensors_only")->description("Refuse weights in pickle format");
    one->add_flag("--stats", command.prints_stats,
                  "Print on stderr how many tokens the native engine computed, as JSON");
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    command.exit_code = app.exit(error) == 0 ? 0 : 2;
    return command;
  }
  const Result<std::string> kind = select_device(device);
  if (!kind) {
    command.exit_code = report(fail(kind.error()));
    return command;
  }
  command.device = *to_device(*kind);
  command.what = *score        ? What::kScore
                 : *generate   ? What::kGenerate
                 : *info       ? What::kInfo
                 : *encode     ? What::kEncode
                 : *self_check ? What::kSelfCheck
                               : What::kServe;
  return command;
}

int report(const Status& status) {
  if (status) return 0;
  std::fprintf(stderr, "muster-engine: %s\n", printable(status.error().message, 4000).c_str());
  return exit_code(status.error().code);
}

}  // namespace muster::engine
