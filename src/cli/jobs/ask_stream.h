#pragma once

#include <optional>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "client/pool_client.h"
#include "client/weights_sharing.h"
#include "wire/pb.h"

namespace muster::cli {

struct AskStream {
  Path file;               // "-" is standard input.
  pb::JobRequest request;  // From make_request(), without tasks.
  std::optional<client::ShareOptions> share;
  std::string name, strip_thinking;
  bool prefer_model_limit = false;
};

// Carries out `muster ask --stream` (docs/reference/ask.md). Call watch_for_interrupt() first. The
// outer error means that no job was opened. The inner status is that of the command.
Result<Status> stream_answers(client::PoolClient& pool, const AskStream& ask);

}  // namespace muster::cli
