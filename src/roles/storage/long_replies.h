#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "roles/role.h"
#include "wire/records/run_key.h"

namespace muster::roles::storage {

// Where each reader's latest reply of several batches ends, so that a request can follow it
// (pb::Subscribe.follows). It holds at most one entry for a reader and a run.
class LongReplies {
 public:
  // Returns the request to read now, with its cursor. None: it waits for the end of the reply, is
  // a duplicate, or follows no known reply. The reader notices the last case like any loss.
  [[nodiscard]] std::optional<pb::Subscribe> on_request(const pb::Address& reader,
                                                        const pb::Subscribe& request) {
    const auto found = replies_.find({run_key(request), reader.role(), reader.machine()});
    if (!request.follows()) {
      if (found != replies_.end()) replies_.erase(found);
      return request;
    }
    if (found == replies_.end() || request.cursor() <= found->second.arrived) return std::nullopt;
    found->second.arrived = request.cursor();
    found->second.follower = request;
    return found->second.take_follower();
  }

  // The batch is sent. Returns the request that has waited for it, if it ends its reply.
  [[nodiscard]] std::optional<pb::Subscribe> on_batch(const pb::Address& reader,
                                                      const pb::Feed& feed) {
    const Key key{run_key(feed), reader.role(), reader.machine()};
    if (feed.picked() || (!feed.continues() && !replies_.contains(key))) return std::nullopt;
    if (feed.at_end()) {
      replies_.erase(key);
      return std::nullopt;
    }
    Reply& reply = replies_[key];
    reply.end = feed.continues() ? std::nullopt : std::optional(feed.next());
    return reply.take_follower();
  }

  void keep_only(const std::function<bool(const RunKey&)>& is_kept) {
    std::erase_if(replies_, [&](const auto& entry) { return !is_kept(std::get<0>(entry.first)); });
  }

 private:
  struct Reply {
    std::optional<uint64_t> end;  // None while it is being read.
    uint64_t arrived = 0;         // The cursor of the latest request that followed.
    std::optional<pb::Subscribe> follower;

    std::optional<pb::Subscribe> take_follower() {
      if (!end || !follower) return std::nullopt;
      follower->set_cursor(*end);
      end.reset();
      return std::exchange(follower, std::nullopt);
    }
  };
  using Key = std::tuple<RunKey, pb::Role, std::string>;

  std::map<Key, Reply> replies_;
};

}  // namespace muster::roles::storage
