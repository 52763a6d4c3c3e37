#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "io/http.h"

namespace muster::io {

// How the Hub is reached and where its cache is, from the environment as huggingface_hub reads it;
// a variable that is empty counts as not set.
struct HubSettings {
  std::string endpoint;  // HF_ENDPOINT, without slashes at its end.
  // HF_TOKEN, else HUGGING_FACE_HUB_TOKEN, else the file HF_TOKEN_PATH or $HF_HOME/token; none
  // under HF_HUB_DISABLE_IMPLICIT_TOKEN.
  std::string token;
  Path token_file;  // Set unless a variable gives the token: `hf auth login` may renew the file.
  // SSL_CERT_FILE, else REQUESTS_CA_BUNDLE, else CURL_CA_BUNDLE; and SSL_CERT_DIR.
  Authorities authorities;
  // HF_HUB_CACHE, else HUGGINGFACE_HUB_CACHE, else $HF_HOME/hub, where HF_HOME is
  // $XDG_CACHE_HOME/huggingface, else ~/.cache/huggingface, unless set.
  Path cache;
  std::string proxy;               // Set by the caller, for HttpRequest (io/http.h).
  bool offline = false;            // HF_HUB_OFFLINE, else TRANSFORMERS_OFFLINE.
  bool data_sets_offline = false;  // HF_DATASETS_OFFLINE: models may still be fetched.
  bool no_links = false;           // HF_HUB_DISABLE_SYMLINKS: snapshots hold copies.
  std::chrono::milliseconds lookup_deadline{
      20'000};  // For one answer about a model, not its files.
  // What happens to a branch or a tag that is in the cache, while the Hub cannot confirm it.
  enum class OnOutage : uint8_t {
    kFail,       // A pool, which ranks its runs.
    kNameCache,  // It fails, and the error says how to use the cache.
    kUseCache,
  };
  OnOutage on_outage = OnOutage::kFail;
  // With kUseCache, it gets a warning for each such revision. Any thread may call it.
  std::function<void(const std::string&)> on_warning = [](const std::string&) {};

  // The token to send now. Reads `token_file`, if that is set.
  [[nodiscard]] std::string current_token() const;
  // Whether that token came from `hf auth login` and is past the expiry recorded beside its file.
  [[nodiscard]] bool has_expired_token() const;

  // kInvalidArgument names a variable that cannot be what it should be.
  static Result<HubSettings> from_environment();
};

}  // namespace muster::io
