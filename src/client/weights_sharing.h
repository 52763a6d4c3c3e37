#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "client/pool_client.h"
#include "wire/pb.h"

namespace muster::client {

// Shows one line of progress or a warning.
using Say = std::function<void(const std::string&)>;

// A pinned model and where its parts are on this machine.
struct LocalModel {
  pb::ModelPin pin;
  Path model, tokenizer, adapter;  // The last two are empty unless the options name them.
};

// Pins the Hub repositories that a request names and downloads them with the user's own token.
// Parts that are directories are returned as they are. The program supplies this, because the
// client does not include io/. `proxy` is the value of --proxy.
using HubDownload = std::function<Result<LocalModel>(const pb::JobRequest& request,
                                                     const std::string& proxy, const Say& say)>;

struct ShareOptions {
  std::vector<std::string> owners;  // --share_with
  std::string proxy;                // --proxy
  HubDownload download;
  Say say;
  bool only_directories = false;  // The machines download a model that is wholly on the Hub.
  bool has_lenders = true;        // Other people may own the server or the machines.
  // If it is set, it may refuse the pinned model before anything is uploaded.
  std::function<Status(const pb::ModelPin&)> check{};

  [[nodiscard]] bool applies_to(const pb::JobRequest& request) const;
};

// Downloads the Hub repositories that a request names into this user's cache.
Result<LocalModel> obtain_model(const pb::JobRequest& request, const ShareOptions& options);

// Carries out --share_weights for a request from make_request(): downloads what is on the Hub,
// converts pickles, and uploads the files. Returns the request to submit.
//
// In that request every part is a directory that is pinned by its contents. The pool cannot verify
// that files came from the Hub, so a repository gets the path /hub/ORG/NAME and not the Hub's
// commit. The typed name and the revision are kept.
Result<pb::JobRequest> share_weights(PoolClient& pool, pb::JobRequest request,
                                     const ShareOptions& options);

}  // namespace muster::client
