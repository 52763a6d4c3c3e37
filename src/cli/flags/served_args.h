#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/flags/lm_eval_flags.h"
#include "served/chat/endpoint.h"

// The arguments of a model behind a server (docs/reference/served.md#arguments).
namespace muster::cli {

// Whether this value of --model selects a server.
bool is_served_backend(const std::string& name);
// Whether the words of --judge_args name a server.
bool names_server(const std::vector<std::string>& words);

struct ServedArgs {
  served::Endpoint endpoint;        // Without the key and the template's arguments.
  std::vector<std::string> others;  // The words that the caller's own parser must read.
};

// Reads the words of --model_args or --judge_args. It refuses a key among them, and no error shows
// one. `backend` decides whether base_url has a default.
Result<ServedArgs> parse_served_args(const std::string& backend,
                                     const std::vector<std::string>& words);

// Sets the endpoint's key, and warns if it would leave the machine unencrypted. Without
// api_key_env=, only one server of a command gets OPENAI_API_KEY: the one that the key belongs to
// if that is known, and else the evaluated model's. `evaluated` is that model's address, if
// `endpoint` is a judge.
Status read_server_key(served::Endpoint& endpoint, const served::BaseUrl* evaluated);

// If the flags name a served model, this returns its endpoint, and rewrites them to the flags of a
// checkpoint, for a chat API with a template. In any case it refuses a key among `judge_args`.
Result<std::optional<served::Endpoint>> take_served_flags(
    LmEvalFlags& flags, const std::vector<std::string>& judge_args);

// Sets the endpoint's template arguments. `json` is an object, or empty.
Status set_template_args(const std::string& json, served::Endpoint& endpoint);

}  // namespace muster::cli
