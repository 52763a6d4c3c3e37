#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "eval/item.h"
#include "served/chat/endpoint.h"
#include "served/journal.h"
#include "served/server_info.h"

// Asks a server many chats at once (docs/reference/served.md#errors-and-rate-limits).
namespace muster::served {

// The requests to ask. For a chat, their contexts are messages as JSON.
struct ChatList {
  std::vector<Digest> digests;                  // Of each request. Equal requests are asked once.
  std::function<eval::Request(size_t)> read{};  // It is thread-safe.
  // The limit that the requests should have if the model thinks. With it, the first reply decides
  // before any other request begins, and the collection stops at a reply that thinks.
  std::optional<uint32_t> thinking_limit{};
};

struct CollectProgress {
  size_t answered = 0;            // Of the list's requests, with those that the journal had.
  double answers_per_second = 0;  // Of this call.
};

// Sets the row's progress as a pool would. `reused` of its items were not in the list.
void show_progress(const CollectProgress& progress, size_t reused, pb::JobRow& row);

// The functions are called on the thread that calls collect_replies(), several times a second.
struct CollectObserver {
  std::function<bool()> is_interrupted = [] { return false; };
  std::function<void(const CollectProgress&)> on_progress = [](const CollectProgress&) {};
  std::function<void(const std::string&)> on_note = [](const std::string&) {};
};

struct Collected {
  std::map<Digest, std::string> failures;  // Why these requests have no reply.
  // Why the other requests without a reply were not asked, such as a wrong key or kInterrupted.
  std::optional<Error> stop;
  // The server has refused the token limit itself, which `stop` reports, and takes this one.
  std::optional<uint32_t> stated_limit{};
  bool needs_thinking_limit = false;  // That is why it has stopped.
  // For each reply of this call, the time since the previous one. The first counts from the first
  // text, because a server may have had to load the model, which `setup_seconds` then has.
  std::map<Digest, double> seconds{};
  double setup_seconds = 0;
  size_t slots = 0;  // The requests that could be open at once.
};

// Asks for each reply that the journal lacks, and adds it. The first request goes alone, so that a
// wrong key or model costs one, and so should have the highest token limit. `think_end_token` is
// the user's, and may be empty.
Collected collect_replies(const Endpoint& endpoint, Dialect dialect, const ChatList& chats,
                          const std::string& think_end_token, Journal& journal,
                          const CollectObserver& observer);

// What ends the thinking: the user's marker, or else the usual one.
std::string thinking_marker(const std::string& think_end_token);

// Whether the model's chat template opens the thinking, as far as the replies and the user show.
bool template_thinks(const Journal& journal, const std::string& think_end_token);

}  // namespace muster::served
