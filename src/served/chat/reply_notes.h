#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "served/chat/reply.h"

// The notes on a run or a judge that only a server's replies can show. Each may be empty.
namespace muster::served {

// The reply's reason if a note must count it, as in pb::ItemResult. Otherwise empty.
std::string unusual_ending(const Reply& reply);

// `endings` has the unusual_ending() of each text.
std::string note_on_endings(const std::vector<std::string>& endings);

// A router such as OpenRouter may pass each request to another provider.
inline constexpr size_t kMaxProviders = 16, kMaxProviderBytes = 40;
std::string note_on_providers(const std::set<std::string>& providers);

}  // namespace muster::served
