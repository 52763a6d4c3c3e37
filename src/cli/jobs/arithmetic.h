#pragma once

#include "base/result.h"
#include "client/pool_client.h"
#include "wire/pb.h"

namespace muster::cli {

// Gives a request from client::make_request() the dtype "packed" if its model is a GGUF file, it
// names no dtype, and the llama engine is available and supports its options. Fails if it names
// that dtype and cannot have it.
//
// A process asks the pool only once, so all GGUF files of a command get the same arithmetic even if
// workers come and go. If the engine is not available, it prints one note. Not thread-safe.
Status choose_arithmetic(client::PoolClient& pool, pb::JobRequest& request);

}  // namespace muster::cli
