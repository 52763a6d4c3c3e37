#pragma once

#include <cstdint>
#include <string>

namespace muster::io {

// The operator's settings for every submission.
struct SubmitSettings {
  bool private_runs = false;
  // For a request that names no redundancy; see pb::JobRequest.
  uint32_t redundancy = 0;
  bool adaptive = false;
  std::string website_url;    // Empty: replies have no link to the run's page.
  std::string link_secret{};  // As in pb::PoolRow.
};

}  // namespace muster::io
