#include <cstdlib>

#include "apps/commands/commands.h"
#include "sim/campaign.h"
#include "sim/detection.h"
#include "sim/large_job.h"
#include "sim/liars.h"
#include "sim/scaling.h"
#include "sim/world/plan.h"

namespace muster::apps {

void add_sim_command(CLI::App& app, cli::Commands& commands) {
  auto options = std::make_shared<sim::CampaignOptions>();
  auto* command = app.add_subcommand("sim", "Simulate pools under faults, one pool for each seed");
  command->add_option("--seed", options->seed, "The first seed")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  command->add_option("--count", options->count, "The number of seeds")
      ->check(CLI::Range(1, 1'000'000'000))
      ->capture_default_str();
  command->add_flag("--trace", options->trace, "Print every event");
  command->add_flag("--stats", options->stats, "Print each seed's scenario and duration");
  command->add_flag("--probes", options->probes, "Print how often each rare code path was reached");
  command->add_flag("--digest", options->digest,
                    "Print one digest of all runs, to compare two versions");
  command->add_flag("--until_failure", options->until_failure, "Stop at the first failure");
  command
      ->add_option("--only", options->only, "Use only this fault, scenario or attack in every seed")
      ->type_name("NAME")
      ->check([](const std::string& name) {
        return sim::is_kind(name) ? ""
                                  : "'" + name +
                                        "' is not a fault, scenario or attack; "
                                        "plan.cc and acts.cc in src/sim/world list them";
      });
  auto liars = std::make_shared<uint64_t>(0);
  command
      ->add_option(
          "--liars", *liars,
          "Instead, count wrong answers in pools with dishonest machines, over N items each")
      ->check(CLI::Range(1, 1'000'000'000));
  auto detection = std::make_shared<sim::DetectionOptions>();
  auto* nodes =
      command
          ->add_option("--nodes", detection->nodes,
                       "Instead, measure how quickly a server with N nodes detects lost ones")
          ->check(CLI::Range(1, 1'000'000));
  command
      ->add_option("--jobs", detection->jobs_over,
                   "With --nodes, add N finished jobs and 50 running ones, and print the cost of a "
                   "heartbeat and the memory used")
      ->check(CLI::Range(0, 10'000'000))
      ->needs(nodes);
  auto items = std::make_shared<int>(0);
  command
      ->add_option("--items", *items,
                   "Instead, run one job of N items of 3 kB and report the data in flight to the "
                   "storage nodes")
      ->check(CLI::Range(1, 1'000'000));
  auto machines = std::make_shared<int>(0);
  command
      ->add_option("--scale", *machines,
                   "Instead, measure the efficiency of one job on N machines of mixed speed")
      ->check(CLI::Range(8, 4000));
  command->footer("Example:\n  muster sim --seed 1 --count 1000");
  commands["sim"] = [options, liars, detection, items, machines]() -> Status {
    detection->seed = options->seed;
    const int code = *liars > 0             ? sim::print_liars(*liars, options->seed)
                     : detection->nodes > 0 ? sim::print_detection(*detection)
                     : *machines > 0        ? sim::print_scaling(*machines, options->seed)
                     : *items > 0           ? sim::print_large_job(*items, options->seed)
                                            : sim::run_campaign(*options);
    if (code != 0) std::exit(code);  // 1 wrong, 3 stuck: these are the simulator's own.
    return {};
  };
}

}  // namespace muster::apps
