#pragma once

#include <string>
#include <string_view>

// A run that is submitted with an operator's token belongs to no account, so its submitter cannot
// sign in to read its texts. The link that the server returns for such an upload therefore has a
// key. The key opens the texts of that one job on the website, and allows no change.
namespace muster::wire {

// 32 hex digits. Empty if `link_secret` (pb::PoolRow) is empty.
std::string link_key(std::string_view link_secret, std::string_view job);

// Whether the comma-separated list has the job's key. Each comparison takes constant time.
bool has_link_key(std::string_view keys, std::string_view link_secret, std::string_view job);

}  // namespace muster::wire
