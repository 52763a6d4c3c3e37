#pragma once

#include "client/weights_sharing.h"

namespace muster::apps {

// The client::HubDownload of `muster run --share_weights`. It uses the Hub settings, the token and
// the cache of this user's environment.
Result<client::LocalModel> download_from_hub(const pb::JobRequest& request,
                                             const std::string& proxy, const client::Say& say);

// The client::HubPin of `muster run`, with the same settings.
Result<pb::ModelPin> pin_on_hub(const pb::JobRequest& request, const std::string& proxy);

}  // namespace muster::apps
