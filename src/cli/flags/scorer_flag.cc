#include "cli/flags/scorer_flag.h"

#include <utility>

#include "cli/flags/benchmark_flags.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/job_flags.h"
#include "cli/flags/served_args.h"
#include "eval/answers/reading.h"
#include "wire/results/judge_check.h"

namespace muster::cli {

bool ScorerFlags::has_rules_first() const { return name.starts_with(wire::kRulesAndJudge); }

std::string ScorerFlags::judge() const {
  const bool has_judge = has_rules_first() || name.starts_with(wire::kOnlyJudge);
  return has_judge ? name.substr(name.find(':') + 1) : "";
}

bool ScorerFlags::needs_pool() const { return !judge().empty() && !names_server(judge_args); }

void add_scorer_flags(CLI::App& command, ScorerFlags& flags, const std::string& group) {
  command
      .add_option("--scorer", flags.name,
                  std::string("How muster_acc grades generated answers: ") +
                      eval::answers::kScorerList +
                      ", a model as judge:MODEL, the rules and then a model on their misses as "
                      "rules+judge:MODEL, or your "
                      "function as FILE.py:NAME (default: what fits the targets)")
      ->type_name("SCORER")
      ->group(group);
  auto* rubric =
      command
          .add_option_function<std::string>(
              "--rubric", [&flags](const std::string& text) { flags.rubric = text; },
              "What the judge requires of a response; {COLUMN} stands for the row's cell (default: "
              "that it agrees with the target)")
          ->type_name("TEXT")
          ->group(group);
  command
      .add_option_function<std::string>(
          "--rubric_file", [&flags](const std::string& path) { flags.rubric_file = path; },
          "Read the rubric from this file")
      ->type_name("FILE")
      ->excludes(rubric)
      ->group(group);
  command
      .add_option("--judge_args", flags.judge_args,
                  "The judge's settings, with the keys of --model_args and --gen_kwargs, such as "
                  "enable_thinking=True,max_gen_toks=8192. With base_url=URL, that server judges")
      ->type_name("ARGS")
      ->allow_extra_args(false)
      ->check(line_of_text(4 * kMostModelBytes))
      ->group(group);
  command
      .add_flag("--send_restricted_texts", flags.send_restricted_texts,
                "Let a served judge read gated data, a stored run's images and the texts of a run "
                "with --share_with, and "
                "let a pool's judge read a file's system messages, earlier turns and passages")
      ->group(group);
}

void add_regrading_flags(CLI::App& command, ScorerFlags& flags, client::HubDownload download) {
  constexpr const char* kGroup = "Grading";
  add_scorer_flags(command, flags, kGroup);
  command
      .add_option(
          "--grading", flags.kept,
          "Show this kept grading: its scorer, the beginning of that name, or 'default' for the "
          "job's own (default: that of the run command)")
      ->type_name("NAME")
      ->excludes("--scorer")
      ->group(kGroup);
  command
      .add_option("--device", flags.device,
                  "Where a judge on this machine computes: auto, cpu, cuda or cuda:N")
      ->group(kGroup);
  add_image_column_flag(command, flags.image_columns)
      ->description(
          "The columns of a file with the images for a judge with a rubric, or '' to judge a file "
          "or a run without images")
      ->group(kGroup);
  flags.share.download = std::move(download);
  add_share_flags(command, flags.share_weights, flags.share);
}

}  // namespace muster::cli
