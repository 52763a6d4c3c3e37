// The output of squeue and sbatch (cli/slurm/slurm_programs.h). A job id has only digits, because
// it becomes an argument of scancel. A banner changes nothing, and a time is never negative.
#include "base/check.h"
#include "cli/slurm/slurm_programs.h"
#include "target.h"

namespace muster::fuzz::slurm_output_target {
namespace {

void check_id(const std::string& id) {
  MUSTER_CHECK(!id.empty() && id.find_first_not_of("0123456789") == std::string::npos);
}

}  // namespace

void run(std::string_view input) {
  const std::string output(input), with_banner = "Welcome | 2 nodes; 1 down\n" + output;
  const std::vector<cli::BatchJob> jobs = cli::parse_squeue(output);
  for (const cli::BatchJob& job : jobs) check_id(job.id);
  MUSTER_CHECK(cli::parse_squeue(with_banner).size() == jobs.size());
  const auto id = cli::parse_sbatch(output);
  if (id) check_id(*id);
  MUSTER_CHECK(cli::parse_sbatch(with_banner) == id);
  if (const auto time = cli::parse_slurm_time(output)) MUSTER_CHECK(time->count() >= 0);
}

std::vector<std::string> seeds() {
  return {"CLUSTER: a\n17|RUNNING|None|gpu\n18|PENDING|QOSMaxGRESPerJob|gpu\n",
          "19|PENDING|PartitionTimeLimit|a,b\n20_1|FAILED\n", "queued\n4294967295;cluster\n",
          "2-03:04:05", "59:59"};
}

std::vector<std::string> words() {
  return {"|", "\n", "\r\n", ";", ":", "-", "4294967296", "UNLIMITED", "COMPLETING", "PerJobLimit"};
}

const Registration kRegistration("slurm_output", {run, seeds, words});

}  // namespace muster::fuzz::slurm_output_target
