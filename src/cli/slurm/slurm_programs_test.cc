#include "cli/slurm/slurm_programs.h"

#include <gtest/gtest.h>

#include "cli/flags/arguments.h"
#include "cli/slurm/batch_script.h"
#include "cli/slurm/slurm_flags.h"

namespace muster::cli {
namespace {

TEST(SlurmOutput, SkipsLinesThatAreNoJobs) {
  const auto jobs = parse_squeue(
      "CLUSTER: a\n7|RUNNING|None\n\n|\n8|PENDING|ReqNodeNotAvail, "
      "UnavailableNodes:n1\n9|TIMEOUT|\n");
  ASSERT_EQ(jobs.size(), 3u);
  EXPECT_EQ(jobs[0].phase, BatchJob::Phase::kRunning);
  EXPECT_EQ(jobs[0].reason, "");
  EXPECT_EQ(jobs[1].reason, "ReqNodeNotAvail, UnavailableNodes:n1");
  EXPECT_TRUE(jobs[2].has_ended());
  EXPECT_EQ(parse_sbatch("Welcome\n42;cluster\n"), "42");
  EXPECT_FALSE(parse_sbatch("Welcome\n"));
}

TEST(SlurmOutput, ShowsRequestsThatCanNeverStart) {
  EXPECT_TRUE(parse_squeue("1|PENDING|QOSMaxGRESPerJob|a").at(0).is_hopeless);
  EXPECT_FALSE(parse_squeue("1|PENDING|QOSMaxGRESPerUser|a").at(0).is_hopeless);
  EXPECT_FALSE(parse_squeue("1|PENDING|PartitionTimeLimit|a,b").at(0).is_hopeless);
}

TEST(SlurmOutput, HasTimes) {
  EXPECT_EQ(parse_slurm_time("0:59"), std::chrono::seconds(59));
  EXPECT_EQ(parse_slurm_time("1-02:03:04"), std::chrono::seconds(93'784));
  for (const char* text : {"", "UNLIMITED", "5", "-1:00", "1:1:1:1:1", "99999999999:00"}) {
    EXPECT_FALSE(parse_slurm_time(text)) << text;
  }
}

TEST(SbatchArguments, ArriveAsTyped) {
  const std::vector<std::string> args = {
      "--cpus-per-task=2", "-C", "[a,b]", "", "--task", "a b", "--"};
  std::vector<std::string> words = {"run", "--slurm", "2", "--"};
  words.insert(words.end(), args.begin(), args.end());
  words = canonical_arguments(canonical_arguments(words));
  CLI::App app;
  SlurmFlags flags;
  add_slurm_flags(*app.add_subcommand("run"), flags, "");
  app.parse(std::vector<std::string>(words.rbegin(), words.rend()));
  EXPECT_EQ(flags.sbatch_args, args);
}

TEST(SbatchArguments, MustLeaveTheJobsVisible) {
  EXPECT_TRUE(check_sbatch_args({"-p", "gpu", "--wait-all-nodes=1", "--exclusive", "-A", "lab"}));
  for (const char* arg : {"--job-name=x", "--job", "-Jx", "--array", "-M", "--wait"}) {
    EXPECT_FALSE(check_sbatch_args({"-p", "gpu", arg})) << arg;
  }
}

TEST(BatchScript, KeepsTextAsText) {
  const std::string text = "a b'\"$(echo x)`echo y`\\;*\n#SBATCH -p x";
  const auto script = batch_script({{"printf", "<%s>", text, "--threads=1"}, text}, {text});
  const auto output = run_child({.arguments = {"sh", "-c", script}});
  ASSERT_TRUE(output);
  EXPECT_EQ(output->out, "<" + text + "><--threads=1><--state_dir=" + text + ">");
  EXPECT_EQ(output->err, "");
}

TEST(SlurmOutput, HasAdviceForJobsThatNeedAPerson) {
  const auto job = [](const std::string& reason) {
    return parse_squeue("1|PENDING|" + reason + "|a").at(0);
  };
  for (const char* reason : {"QOSMinGRES", "QOSMinMemory", "QOSMaxCpuPerNode", "QOSNotAllowed"})
    EXPECT_TRUE(job(reason).is_hopeless && !job(reason).advice.empty()) << reason;
  for (const char* reason : {"JobHeldAdmin", "JobHeldUser", "launch failed requeued held"})
    EXPECT_TRUE(!job(reason).is_hopeless && !job(reason).advice.empty()) << reason;
  for (const char* reason : {"Priority", "PartitionDown", "QOSMaxGRESPerUser", "None"})
    EXPECT_TRUE(!job(reason).is_hopeless && job(reason).advice.empty()) << reason;
}

TEST(SlurmOutput, ShowsRefusalsThatMayPass) {
  EXPECT_EQ(refusal_kind("Requested node configuration is not available"),
            SbatchRefusal::kNoNodeNow);
  EXPECT_EQ(refusal_kind("Required partition not available (inactive or drain)"),
            SbatchRefusal::kPartitionClosed);
  EXPECT_EQ(refusal_kind("invalid partition specified: gpu"), SbatchRefusal::kFinal);
}

TEST(SbatchArguments, ShowSeveralNodes) {
  using Args = std::vector<std::string>;
  for (const Args& args :
       {Args{"-N", "4"}, Args{"-N10"}, Args{"--nodes=1-4"}, Args{"--nodes", "2"}})
    EXPECT_TRUE(asks_for_several_nodes(args)) << args[0];
  for (const Args& args : {Args{"-n", "4"}, Args{"--nodelist=a"}, Args{"-N4", "--nodes=1"}})
    EXPECT_FALSE(asks_for_several_nodes(args)) << args[0];
}

}  // namespace
}  // namespace muster::cli
