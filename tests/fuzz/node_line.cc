// A line from a borrowed node or from ssh (cli/cluster/node_messages.h). A message survives its own
// encoding, a report has only printable texts, and an accepted host means nothing to a shell.
#include "base/check.h"
#include "cli/cluster/node_fitness.h"
#include "cli/ssh/ssh_pipes.h"
#include "target.h"
#include "wire/model/capabilities.h"

namespace muster::fuzz::node_line_target {

void run(std::string_view input) {
  const std::string line(input.substr(0, input.find('\n')));
  if (cli::check_ssh_host(line))
    MUSTER_CHECK(line[0] != '-' && line.find_first_of(" \t;&|$`'\"\\<>(){}%*?") == line.npos);
  (void)cli::SshPipes({"gpu1"}, {"127.0.0.1", 7}, std::nullopt).read_own_line(0, line);
  const auto message = cli::parse_node_line(line);
  if (!message) return;
  const std::string encoded = cli::node_line(*message);
  const auto again = cli::parse_node_line(encoded.substr(1, encoded.size() - 2));
  MUSTER_CHECK(again && again->kind == message->kind && again->text == message->text);
  const auto report = parse_json(message->text, 1 << 16).and_then(cli::NodeReport::from_json);
  if (!report) return;
  const std::vector<cli::NodeState> nodes = {{.name = "gpu1", .report = *report}};
  MUSTER_CHECK(cli::describe_nodes(nodes).find_first_of("\n\x1b") == std::string::npos);
  const cli::NodeFitness fitness = cli::fitness_for(nodes, pb::ModelPin());
  MUSTER_CHECK(fitness.has_able_node == fitness.refusals.empty());
  (void)cli::encode_node_states(nodes);
}

std::vector<std::string> seeds() {
  cli::NodeReport report{"CPU", "native", {}, "install torch", ""};
  wire::add_engine(kNativeEngine, report.abilities);
  return {"muster-node report " + report.to_json().dump(), "muster-node weights 1 2",
          "Allocated port 40 for remote forward to 127.0.0.1:7", "ssh://me@[::1]:22"};
}

std::vector<std::string> words() {
  return {"muster-node ", "refused", "Permission denied (", "@-", "\\u001b", "ssh://"};
}

const Registration kRegistration("node_line", {run, seeds, words});

}  // namespace muster::fuzz::node_line_target
