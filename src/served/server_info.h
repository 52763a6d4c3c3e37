#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/http.h"
#include "served/chat/chat_request.h"
#include "served/chat/endpoint.h"

namespace muster::served {

// What a server tells about itself and one model. Asking costs no tokens.
struct ServerInfo {
  Dialect dialect = Dialect::kOpenAi;
  std::string software;  // As in pb::ServedModel.
  // The server's digest of the model and the user's revision. Empty: neither identifies it.
  std::string version;
  int64_t context_tokens = 0;   // 0: unknown.
  bool ignores_images = false;  // The server says that the model reads none.
  bool ignores_tools = false;   // It says that its chat template leaves them out.
  std::vector<std::string> warnings;
};

// How to wait for a server that is still loading. Without `is_interrupted`, nothing waits.
struct ServerWait {
  std::function<bool()> is_interrupted{};
  std::function<void(const std::string&)> on_note{};
};

// kUnavailable: nothing answers. kNotFound: the server would answer with another model. kTryLater:
// it is still loading after the endpoint's timeout. If the endpoint has no model, the error lists
// the server's. A server that lists none is no error.
Result<ServerInfo> examine_server(const Endpoint& endpoint, const ServerWait& wait = {});

// Puts the endpoint's add_bos_token into its extra_body, if the server takes it with a plain
// prompt. Otherwise it returns a note.
std::string apply_add_bos_token(const ServerInfo& info, Endpoint& endpoint);

// What decides the answers, apart from the requests and their settings. Only hash it.
std::string model_identity(const Endpoint& endpoint, const ServerInfo& info);

// A request to the endpoint's server with its key and headers. It follows no redirect.
io::HttpRequest request_to(const Endpoint& endpoint, const std::string& url);

// The address of one of Ollama's own routes, such as "chat".
std::string ollama_url(const Endpoint& endpoint, const std::string& route);

}  // namespace muster::served
