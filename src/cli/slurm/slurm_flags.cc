#include "cli/slurm/slurm_flags.h"

#include <unistd.h>

#include <array>
#include <string_view>

#include "cli/flags/flag_checks.h"

namespace muster::cli {
namespace {

struct ReservedOption {
  std::string_view name, letter, why;
};
constexpr ReservedOption kReservedOptions[] = {
    {"--array", "-a", "--slurm sets the number of workers"},
    {"--clusters", "-M", "set SLURM_CLUSTERS instead, which squeue and scancel also read"},
    {"--error", "-e", "the workers' logs go to the state directory"},
    {"--output", "-o", "the workers' logs go to the state directory"},
    {"--job-name", "-J", "muster finds its workers by their job name"},
    {"--quiet", "-Q", "muster reads the job id that sbatch prints"},
    {"--test-only", "", "muster tests the request itself"},
    {"--wait", "-W", "muster waits for the workers itself"},
    {"--wrap", "", "muster writes the batch script"},
};

// sbatch also accepts an abbreviation, and a value attached to a letter.
bool names_option(std::string_view arg, const ReservedOption& option) {
  if (!option.letter.empty() && arg.starts_with(option.letter)) return true;
  const std::string_view name = arg.substr(0, arg.find('='));
  return name.size() > 2 && option.name.starts_with(name);
}

}  // namespace

Address SlurmFlags::own_address() const {
  if (!address.empty()) return parse_address(address).value_or(Address());
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return {name.data(), 0};
}

CLI::Option* add_slurm_flags(CLI::App& command, SlurmFlags& flags, const std::string& description) {
  auto* slurm = command.add_option("--slurm", flags.workers, description)
                    ->type_name("N")
                    ->check(CLI::Range(1, kMaxClusterWorkers))
                    ->group(kClusterGroup);
  command
      .add_option("--slurm_address", flags.address,
                  "Where compute nodes reach the server (default: the server's address, or this "
                  "machine's host name if the server is local)")
      ->type_name("ADDRESS")
      ->check(host_with_port())
      ->needs(slurm)
      ->group(kClusterGroup);
  command
      .add_option("--sbatch_arg", flags.sbatch_args,
                  "One argument for sbatch. Everything after -- is also passed to sbatch")
      ->type_name("ARG")
      ->allow_extra_args(false)
      ->needs(slurm)
      ->group(kClusterGroup);
  return slurm;
}

Status check_sbatch_args(const std::vector<std::string>& args) {
  for (const std::string& arg : args) {
    for (const ReservedOption& option : kReservedOptions) {
      if (!names_option(arg, option)) continue;
      return fail(Code::kInvalidArgument,
                  "remove '" + arg + "' from sbatch's arguments: " + std::string(option.why));
    }
  }
  return {};
}

bool asks_for_several_nodes(const std::vector<std::string>& args) {
  std::string_view nodes = "1";
  for (size_t i = 0; i < args.size(); ++i) {
    const std::string_view arg = args[i];
    if ((arg == "-N" || arg == "--nodes") && i + 1 < args.size()) {
      nodes = args[i + 1];
    } else if (arg.starts_with("--nodes=")) {
      nodes = arg.substr(arg.find('=') + 1);
    } else if (arg.starts_with("-N")) {
      nodes = arg.substr(2);
    }
  }
  return nodes != "1" && nodes != "1-1";
}

}  // namespace muster::cli
