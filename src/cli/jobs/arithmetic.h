#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "client/pool_client.h"
#include "wire/pb.h"

namespace muster::cli {

// Returns the one GGUF model of a request's repository, or an empty string.
using GgufFinder = std::function<std::string(const pb::JobRequest&)>;
void set_gguf_finder(GgufFinder finder);

// Gives a request from client::make_request() the dtype "packed" if its model is a GGUF file, it
// names no dtype, and the llama engine is available and supports its options. Fails if it names
// that dtype and cannot have it. A repository with "GGUF" in its name first gets the file that the
// finder returns, if the request names none. Other models cause no look-up.
//
// A process asks the pool only once, so all GGUF files of a command get the same arithmetic even if
// workers come and go. If the engine is not available, it prints one note. Not thread-safe.
Status choose_arithmetic(client::PoolClient& pool, pb::JobRequest& request);

}  // namespace muster::cli
