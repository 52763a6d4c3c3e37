#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "eval/model_name.h"
#include "host/model/model_summary.h"
#include "io/hub/hub_cache.h"
#include "io/hub/hub_client.h"
#include "wire/pb.h"

namespace muster::io {

// Resolves the Hub repositories of a request to commits and describes the model; see Hub::pin().
// It reads listings, config.json, generation_config.json and the headers of the weights, and
// stores only the listing that resolves a tag. Thread-safe.
class HubPinner {
 public:
  // A model, a tokenizer or an adapter at one commit.
  struct Found {
    std::string commit;
    host::ModelSummary summary;    // Of a tokenizer or an adapter: only `bytes` and `has_pickle`.
    bool counts_as_small = false;  // By the Hub's own count, or because the Hub was not asked.
    std::string tagged_file;       // The GGUF file that a tag selected, relative to the subfolder.
  };

  // The arguments outlive the object.
  HubPinner(const HubClient& client, const HubCache& cache, const HubSettings& settings)
      : client_(client), cache_(cache), settings_(settings) {}

  Result<pb::ModelPin> pin(const pb::JobRequest& request, const std::function<bool()>& stopped);
  // A summary that is found a second time lacks its gguf_header.
  Result<Found> describe(const eval::ModelName& asked, const host::FileChoice& choice);
  // The path below `folder` of its one GGUF model. Empty if it has none, several or other weights,
  // or if the repository's listing is unavailable.
  [[nodiscard]] std::string only_gguf_model(const eval::ModelName& asked,
                                            const std::string& folder) const;

 private:
  Result<pb::ModelPin> pin_model(const pb::JobRequest& request, const HubCall& call);
  Status pin_part(host::FileSet set, const std::string& default_revision, pb::ModelPin& pin,
                  const HubCall& call);
  Result<Found> find(const eval::ModelName& asked, const host::FileChoice& choice,
                     const HubCall& call);
  Result<Found> find_online(const eval::ModelName& asked, const HubRevision& revision,
                            host::FileChoice choice, const HubCall& call) const;
  Result<Found> find_unconfirmed(const eval::ModelName& asked, const host::FileChoice& choice,
                                 Error outage) const;
  [[nodiscard]] std::optional<Found> remembered(const HubCommit& at,
                                                const host::FileChoice& choice) const;
  [[nodiscard]] std::optional<std::string> cached_commit(const eval::ModelName& asked) const;
  [[nodiscard]] std::optional<Json> whole_listing(const eval::ModelName& asked) const;
  Result<Found> find_offline(const eval::ModelName& asked, const host::FileChoice& choice) const;
  Result<Found> find_in_cache(const HubCommit& at, host::FileChoice choice) const;

  const HubClient& client_;
  const HubCache& cache_;
  const HubSettings& settings_;
  mutable std::mutex mutex_;
  std::map<std::string, Found>
      remembered_;  // Bounded. It saves GGUF headers, and outlasts outages.
};

}  // namespace muster::io
