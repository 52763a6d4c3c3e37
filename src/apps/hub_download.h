#pragma once

#include "client/weights_sharing.h"

namespace muster::apps {

// The client::HubDownload of `muster run --share_weights`. It uses the Hub settings, the token and
// the cache of this user's environment.
Result<client::LocalModel> download_from_hub(const pb::JobRequest& request,
                                             const std::string& proxy, const client::Say& say);

}  // namespace muster::apps
