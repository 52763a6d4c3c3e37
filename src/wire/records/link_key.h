#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// A run that is submitted with an operator's token belongs to no account, so its submitter cannot
// sign in to read its texts. The link that the server returns for such an upload therefore has a
// key. The key opens the texts of that one job on the website, and allows no change.
//
// A researcher may have only a token too. That key is narrower: it belongs to one run and one
// token.
namespace muster::wire {

// 32 hex digits. Empty if `link_secret` (pb::PoolRow) is empty.
std::string link_key(std::string_view link_secret, std::string_view job);

// Whether the comma-separated list has the job's key. Each comparison takes constant time.
bool has_link_key(std::string_view keys, std::string_view link_secret, std::string_view job);

// The token's id of 16 hex digits, followed by 32 more. Empty if `link_secret` or `token` is empty.
std::string token_link_key(std::string_view link_secret, std::string_view job, uint32_t run,
                           std::string_view token);

// The ids of the tokens whose keys for this run are in the list, each once. The caller must check
// that a token is not revoked.
std::vector<std::string> tokens_of_link_keys(std::string_view keys, std::string_view link_secret,
                                             std::string_view job, uint32_t run);

}  // namespace muster::wire
