#pragma once

#include <string>
#include <vector>

#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

// Runs muster-serve, the Python program that answers HTTP requests and starts the harness.
namespace muster::cli {

// MUSTER_SERVE names the program. kUnsupported says what to install.
Result<Path> find_endpoint_program();

// From now on SIGINT, SIGTERM and SIGHUP stop the endpoint while it runs, and exit with code 130 at
// any other time. Call it before any thread starts, which would take the signal.
void watch_signals_for_endpoint();

// Returns the exit code when the program has ended, which is the harness's if there is one. It
// fails, usually without a message, if the program ends before it has served.
//
// The program also stops if this process dies, and then ends the harness and its jobs.
// `api_key` replaces MUSTER_API_KEY unless it is empty.
Result<int> run_endpoint(const Path& program, Json settings, const std::string& api_key,
                         const std::vector<std::string>& harness);

}  // namespace muster::cli
