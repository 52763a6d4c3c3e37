#pragma once

#include <functional>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "io/hub/hub_cache.h"
#include "io/hub/hub_client.h"
#include "io/hub/hub_pinner.h"
#include "io/hub/hub_settings.h"
#include "io/model_source.h"

namespace muster::io {

// Models, tokenizers and adapters on the Hugging Face Hub, kept in the Hub's own cache layout.
//
// Only the files of host/model/model_layout.h and HubListing::extras are fetched. The size and the
// hash of each are checked, also if it was in the cache before. Names, revisions, commits and
// subfolders are checked before they become part of a path, regardless of their source. Only pin()
// is thread-safe.
class Hub final : public ModelSource {
 public:
  explicit Hub(const HubSettings& settings)
      : settings_(settings),
        client_(settings),
        cache_(settings.cache, settings.no_links),
        pinner_(client_, cache_, settings_) {}

  // Pins the model of a request, and the tokenizer and the adapter if they are on the Hub. For a
  // request with a directory_pin, returns that pin with those parts pinned. While the Hub is
  // unavailable, a commit that was pinned before or is in the cache can still be pinned.
  // HubSettings::on_outage decides about a branch or a tag.
  //
  // kUnsupported or kDataLoss: there is no such model, or it cannot work on any machine.
  // kPermission: it is gated, or the token was rejected. kTryLater: the Hub is unavailable or
  // rate-limited. kInterrupted soon after `stopped`, which several threads may call, is true.
  Result<pb::ModelPin> pin(const pb::JobRequest& request, const std::function<bool()>& stopped) {
    return pinner_.pin(request, stopped);
  }

  // What pin() learns of one repository, with the same errors.
  Result<HubPinner::Found> describe(const eval::ModelName& asked, const host::FileChoice& choice) {
    return pinner_.describe(asked, choice);
  }

  [[nodiscard]] std::string only_gguf_model(const eval::ModelName& asked,
                                            const std::string& folder) const {
    return pinner_.only_gguf_model(asked, folder);
  }

  // The snapshot folder, without the subfolder, fetched where needed. Waits out rate limits, and
  // records the requested branch or tag under refs/. While the Hub is unavailable, a snapshot that
  // was once found complete is used as it is.
  Result<Path> obtain(const pb::ModelPin& model, const Fetch& fetch) override;
  Result<Path> obtain_part(const pb::ModelPin& model, Part part, const Fetch& fetch) override;

 private:
  // The files to obtain.
  struct Wanted {
    HubCommit at;
    std::string revision;
    host::FileChoice choice;
  };

  Result<Path> obtain_snapshot(const Wanted& wanted, const Fetch& fetch);
  Status check_offline(const Wanted& wanted, const Fetch& fetch);
  bool is_complete(const Wanted& wanted, const Fetch& fetch);
  Status download_all(const Wanted& wanted, const HubListing& listing, const Fetch& fetch);
  void download_extras(const Wanted& wanted, const HubListing& listing, const HubCall& call);
  void record_revision(const Wanted& wanted, const HubCall& call) const;

  const HubSettings settings_;
  HubClient client_;
  HubCache cache_;
  HubPinner pinner_;
};

}  // namespace muster::io
