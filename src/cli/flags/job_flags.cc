#include "cli/flags/job_flags.h"

#include "cli/flags/flag_checks.h"
#include "wire/runs/redundancy.h"

namespace muster::cli {

void add_job_flags(CLI::App& command, client::RunOptions& run) {
  constexpr const char* kGroup = "Job";
  command
      .add_option("--redundancy", run.redundancy,
                  "How many machines must agree on each item, from 1 to 5. With 'auto', a machine "
                  "that has agreed with others on 200 items in a row answers alone, and 1 in 20 of "
                  "its items is checked. With 'trusted', so does a machine that an operator "
                  "trusts, and only spare machines check it (default: the pool's, usually 2)")
      ->type_name("N|auto|trusted")
      ->check(CLI::IsMember(wire::redundancy_values()))
      ->group(kGroup);
  command
      .add_option("--quorum_wait", run.quorum_wait_seconds,
                  "How long a pool with too few machines waits before it accepts fewer votes "
                  "(default: 30, or no wait while 'muster up' has only ever had its own worker)")
      ->type_name("SECONDS")
      ->check(number_between(0.1, 86400))
      ->group(kGroup);
  command
      .add_option("--name", run.name,
                  "Name the run, for 'muster results', 'muster rm' and others. The jobs of a sweep "
                  "are named NAME/checkpoint-10 and so on")
      ->type_name("NAME")
      ->check(run_name_check())
      ->group(kGroup);
  command.add_option("--username", run.username, "The name to record as the job's submitter")
      ->type_name("NAME")
      ->check(line_of_text(kMostNameBytes))
      ->group(kGroup);
  command.add_flag("--force", run.force, "Run the job again even if it has already finished")
      ->group(kGroup);
  command
      .add_flag("--private", run.is_private,
                "Show the job only to you and the pool's operators. The machines that compute it "
                "still see the model and the requests")
      ->group(kGroup);
}

void add_share_flags(CLI::App& command, bool& share_weights, client::ShareOptions& options) {
  constexpr const char* kGroup = "Sharing";
  auto* share = command
                    .add_flag("--share_weights", share_weights,
                              "Send a local, gated or private model through the server to the "
                              "machines of this job. Their owners can copy it")
                    ->group(kGroup);
  command.add_option("--share_with", options.owners, "Use only the machines of these owners")
      ->type_name("OWNER")
      ->delimiter(',')
      ->check(line_of_text(kMostNameBytes))
      ->needs(share)
      ->group(kGroup);
}

}  // namespace muster::cli
