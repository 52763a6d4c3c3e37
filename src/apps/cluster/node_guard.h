#pragma once

namespace muster::apps {

// `muster node-guard`, which cli/cluster/node_script.sh starts on a borrowed node. Returns the exit
// code.
//
// It reads its orders from stdin, writes the key into a private folder, and runs the worker there.
// When stdin closes or falls silent, or the worker ends, it kills all that the worker has started
// and deletes the folder. It has a session of its own, so that no signal to the shell's group
// reaches it. It first deletes the folders of guards that were killed, or lost power.
int guard_node();

}  // namespace muster::apps
