// Help, and what a mistyped command line is told.
#include "cli/commands/command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "base/suggestion.h"
#include "cli/commands/run_command.h"
#include "cli/output/help.h"

namespace muster::cli {
namespace {

using testing::HasSubstr;
using testing::Not;

struct Outcome {
  int code = 0;
  std::string out, err;
};

Outcome run_line(const std::string& line) {
  CLI::App app{"A test", "muster"};
  app.formatter(std::make_shared<HelpFormatter>());
  app.require_subcommand(1);
  Commands commands;
  add_token_commands(app, commands);
  add_machine_commands(app, commands);
  add_run_command(app, commands, {});
  app.get_subcommand("token")->group(kForOperators);
  app.get_subcommand("run")->group(kForResearchers);
  std::vector<std::string> words = CLI::detail::split(line, ' ');
  std::vector<char*> argv;
  argv.reserve(words.size());
  for (std::string& word : words) argv.push_back(word.data());
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  const int code = run_program(app, commands, static_cast<int>(argv.size()), argv.data());
  return {code, testing::internal::GetCapturedStdout(), testing::internal::GetCapturedStderr()};
}

TEST(Help, EveryWayOfAskingPrintsIt) {
  const std::string help = run_line("muster --help").out;
  EXPECT_THAT(help, testing::ContainsRegex("researchers:\n  run .*operators:\n  token "));
  EXPECT_EQ(run_line("muster help").out, help);
  EXPECT_EQ(run_line("muster help").code, 0);
  EXPECT_EQ(run_line("muster").out, run_line("muster -h").out);
  EXPECT_EQ(run_line("muster").code, 2);
  EXPECT_THAT(run_line("muster token").out, HasSubstr("Usage: muster token COMMAND"));
  EXPECT_THAT(run_line("muster help token revoke").out,
              HasSubstr("Usage: muster token revoke [OPTIONS] TOKEN\n"));
  EXPECT_THAT(run_line("muster token list -h").out, HasSubstr("Usage: muster token ls"));
  EXPECT_THAT(run_line("muster machine list -h").out, HasSubstr("Usage: muster machine ls"));
}

TEST(Help, TheShortOneFitsAScreenAndBeginsWithALocalExample) {
  const std::string help = run_line("muster run -h").out;
  EXPECT_LE(CLI::detail::split(help, '\n').size(), 40U);
  EXPECT_LT(help.find("Examples:\n  muster run --local"), help.find("Usage:"));
  EXPECT_THAT(help, HasSubstr("-t, --tasks TASK"));
  EXPECT_THAT(help, Not(HasSubstr("--quorum_wait")));
  EXPECT_THAT(run_line("muster run --help").out, HasSubstr("--quorum_wait"));
}

TEST(Help, ValuesHaveNames) {
  const std::string help = run_line("muster token create --help").out;
  for (const char* text :
       {"--ttl DURATION ", "(default: 24h)", "--uses N ", "--port PORT ", "--token_file FILE ",
        "--role worker|coordinator|researcher|operator\n", "MUSTER_ADDRESS"}) {
    EXPECT_THAT(help, HasSubstr(text));
  }
  EXPECT_THAT(help, Not(HasSubstr("TEXT")));
  for (const std::string& line : CLI::detail::split(run_line("muster help run").out, '\n')) {
    EXPECT_LE(line.size(), 100U) << line;
  }
}

TEST(Usage, AnErrorSaysWhatIsWrongAndWhatToTry) {
  const std::pair<const char*, const char*> cases[] = {
      {"muster rnu", "unknown command 'rnu'; did you mean 'muster run'?"},
      {"muster export", "unknown command 'export'; 'muster results NAME' exports with --table"},
      {"muster help rnu", "did you mean 'muster run'?"},
      {"muster token revok x", "did you mean 'muster token revoke'?"},
      {"muster frobnicate", "unknown command 'frobnicate'; see 'muster --help'"},
      {"muster run --limt=3", "unknown flag '--limt'; did you mean --limit?"},
      {"muster run --nonsense 3", "unknown flag '--nonsense'; see 'muster run --help'"},
      {"muster run --force lab/m", "unexpected argument 'lab/m'; did you mean --llm_name lab/m?"},
      {"muster run piqa --model gpt2", "did you mean --tasks piqa?"},
      {"muster run ifeval --llm_name gpt2", "did you mean --tasks ifeval?"},
      {"muster machine ls x", "unexpected argument 'x'; see 'muster machine ls --help'"},
      {"muster run --temperature 0.7", "did you mean --gen_kwargs do_sample=True,temperature=0.7?"},
      {"muster run --temperature=0", "did you mean --gen_kwargs temperature=0?"},
      {"muster run --max-tokens 9", "did you mean --gen_kwargs max_gen_toks=9?"},
      {"muster run --peft --force", "did you mean --model_args peft=VALUE?"},
      {"muster run --dataset piqa", "did you mean --tasks piqa?"},
      {"muster machine ls --temperature 1", "see 'muster machine ls --help'"},
      {"muster run --limit", "--limit needs a value; see 'muster run --help'"},
      {"muster token revoke", "token is required; see 'muster token revoke --help'"},
  };
  for (const auto& [line, message] : cases) {
    const Outcome outcome = run_line(line);
    EXPECT_EQ(outcome.code, 2) << line;
    EXPECT_THAT(outcome.err, HasSubstr(message)) << line;
  }
}

TEST(Suggestion, IsTheNearestNameOrNone) {
  const std::pair<const char*, const char*> cases[] = {
      {"rnu", "run"}, {"stauts", "status"}, {"coord", "coordinator"}, {"logut", "logout"},
      {"log", ""},    {"xyz", ""},          {"runs", "run"},          {"sttaus2", "status"}};
  for (const auto& [typed, meant] : cases) {
    EXPECT_EQ(suggest(typed, {"run", "status", "coordinator", "login", "logout"}), meant) << typed;
  }
}

}  // namespace
}  // namespace muster::cli
