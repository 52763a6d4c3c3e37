#pragma once

#include <string>

namespace muster::io {

// The operator's settings for every submission.
struct SubmitSettings {
  bool private_runs = false;
  std::string redundancy = "2";  // For a request that names none; see wire/runs/redundancy.h.
  std::string website_url;       // Empty: replies have no link to the run's page.
  std::string link_secret{};     // As in pb::PoolRow.
};

}  // namespace muster::io
