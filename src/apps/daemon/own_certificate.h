#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"

namespace muster::apps {

// The certificate of a website that was given none.
struct OwnCertificate {
  Path certificate, key;
  std::string fingerprint;  // Its SHA-256, as browsers show it.
};

// Reads it from the website's state directory, and creates it at the first call. It names this
// machine, and the host of `public_address` unless that is empty.
Result<OwnCertificate> own_certificate(const Path& folder, const std::string& public_address);

}  // namespace muster::apps
