#pragma once

#include <CLI/CLI.hpp>

#include "client/weights_sharing.h"
#include "io/hub/hub_settings.h"

namespace muster::apps {

// The client::HubDownload of `muster run --share_weights`. It uses the Hub settings, the token and
// the cache of this user's environment.
Result<client::LocalModel> download_from_hub(const pb::JobRequest& request,
                                             const std::string& proxy, const client::Say& say);

// The client::HubPin of `muster run`, with the same settings.
Result<pb::ModelPin> pin_on_hub(const pb::JobRequest& request, const std::string& proxy);

// Lets the commands of `app` find a repository's only GGUF model, with the same settings and the
// command's --proxy. `app` must outlive them.
void find_gguf_models_on_hub(const CLI::App& app);

// `rule` is a value of cli::hub_outage_rule(). Warnings go to stderr, each once.
void set_hub_outage_rule(const std::string& rule, io::HubSettings& settings);

}  // namespace muster::apps
