#include "cli/experiments/recorded_command.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <tuple>
#include <vector>

namespace muster::cli {
namespace {

RecordedCommand record_of(const std::vector<std::string>& words) {
  CLI::App run("", "run");
  std::vector<std::string> models, tasks, vary;
  std::string text;
  run.add_option("--llm_name", models);
  run.add_option("-t,--tasks", tasks)->delimiter(',');
  run.add_option("--vary", vary)->allow_extra_args(false);
  for (const char* flag : {"--name", "--proxy", "--output_path", "--wandb_args"})
    run.add_option(flag, text);
  run.add_flag("--json");
  run.parse(std::vector(words.rbegin(), words.rend()));
  return recorded_command(run);
}

TEST(RecordedCommand, IsWhatAShellTakes) {
  EXPECT_EQ(record_of({"--llm_name", "a", "b c", "-t", "x,y", "--vary", "k=1", "--json", "--vary",
                       "k=2", "--proxy", "http://ada:pw@proxy", "--wandb_args", "k=v"})
                .text,
            "muster run --llm_name a 'b c' --tasks x,y --vary k=1 --vary k=2 --json "
            "--wandb_args ...");
}

TEST(RecordedCommand, OnlyWhatIsRunDecidesTheKey) {
  const std::string key = record_of({"--llm_name", "a", "--name", "x"}).key;
  EXPECT_EQ(record_of({"--name=x", "--json", "--output_path", "o", "--llm_name", "a"}).key, key);
  EXPECT_NE(record_of({"--llm_name", "a", "--name", "y"}).key, key);
  EXPECT_NE(record_of({"--llm_name", "b", "--name", "x"}).key, key);
}

TEST(RecordedCommand, TheCheckpointsOfASeriesShareAKey) {
  ::setenv("MUSTER_SERIES", "/runs/a", 1);
  const RecordedCommand first = record_of({"--llm_name", "step-1"});
  ::setenv("MUSTER_SERIES_CONTINUES", "1", 1);
  const RecordedCommand second = record_of({"--llm_name", "step-2"});
  ::setenv("MUSTER_SERIES", "/runs/b", 1);
  const RecordedCommand other = record_of({"--llm_name", "step-2"});
  ::unsetenv("MUSTER_SERIES");
  ::unsetenv("MUSTER_SERIES_CONTINUES");
  EXPECT_EQ(first.key, second.key);
  EXPECT_NE(first.key, other.key);
  EXPECT_FALSE(first.continues);
  EXPECT_TRUE(second.continues);
}

TEST(RecordedCommand, HasNoCredentials) {
  const std::string letters(34, 'Q');
  const std::vector<std::tuple<std::string, std::string, std::string>> cases{
      {"--model_args", "pretrained=m,token=s3cret,dtype=auto", "pretrained=m,token=...,dtype=auto"},
      {"--model_args", "API-Key = 's3,cret',a=b", "API-Key =...,a=b"},
      {"--model_args", R"({"use_auth_token": "s3\"cret", "a": 1})",
       R"({"use_auth_token":..., "a": 1})"},
      {"--judge_args", R"(headers={"X":"s3cret","Y":"s"},a=b)", "headers=...,a=b"},
      {"--model_args", R"(extra_body={"a":{"password":"s3cret"}})",
       R"(extra_body={"a":{"password":...}})"},
      {"--metadata", R"({"a":"{\"secret\":\"s3cret\"}"})", R"({"a":"{\"secret\":...)"},
      {"--vary", "gen_kwargs=api_key=s3cret", "gen_kwargs=api_key=..."},
      {"--model_args", "base_url=https://ada:s3/c@ret@host/v1?key=s3cret,a=b",
       "base_url=https://...@host/v1?...,a=b"},
      {"--scorer", "judge:https://s3cret@host", "judge:https://...@host"},
      {"--prompt", "Use hf_" + letters + " or sk-proj-" + letters, "Use hf_... or sk-..."},
      {"--name", "muster_" + letters + letters, "muster_..."},
      {"--sbatch_arg", "--export=X=s3cret", "..."}};
  for (const auto& [flag, value, kept] : cases) EXPECT_EQ(without_credentials(flag, value), kept);
  ::setenv("LAB_API_KEY", "an unusual s3cret", 1);
  EXPECT_EQ(without_credentials("--metadata", "x=an unusual s3cret"), "x=...");
  ::unsetenv("LAB_API_KEY");
}

TEST(RecordedCommand, KeepsOrdinarySettings) {
  for (const char* value :
       {"think_end_token=</think>,add_bos_token=True,api_key_env=LAB_KEY,max_tokens=4",
        "base_url=http://localhost:8000/v1,model=lab/m@main",
        "pretrained=hf_checkpoints-of-the-second-run/task-of-twenty-letters"})
    EXPECT_EQ(without_credentials("--model_args", value), value);
  EXPECT_EQ(without_credentials("--prompt", "Answer key: {answer}"), "Answer key: {answer}");
}

}  // namespace
}  // namespace muster::cli
