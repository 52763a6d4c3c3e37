#pragma once

#include <string>

#include "cli/lm_eval_flags.h"
#include "cli/server_address.h"
#include "client/job_request.h"

namespace muster::cli {

// The `lm_eval --model muster ...` command that does what these flags of `muster run` ask for,
// quoted for a POSIX shell. It omits a Hub token and the flags that have no effect.
std::string plugin_command(const LmEvalFlags& flags, const client::RunOptions& run,
                           const ServerAddress& server);

// The error, followed by that command as the remedy.
Error with_plugin_advice(Error error, const std::string& command);

}  // namespace muster::cli
