#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "wire/pb.h"

namespace muster::web {

// A token that was just made: its word is known only now.
struct MadeToken {
  pb::TokenRow row;
  std::string word;
  struct Command {
    std::string kind;  // "docker", "program", ...: where it runs.
    std::string line;
  };
  std::vector<Command> commands;  // That lend a machine by it; none: it lends none.
};

// What the pool's server does for people who ask the website, which is an operator of the pool. All
// may block, and be called on any thread. kPermission: the website is none, or whoever it acts for
// may not. kTryLater: too many ask at once.
struct PoolActs {
  // `asked_at`: the host that the page was asked at, for the commands.
  std::function<Result<MadeToken>(const pb::CreateToken& asked, std::string_view asked_at)>
      make_token;
  std::function<Status(const std::string& id)> revoke_token;
  // Under the request's idempotency key, or one that is drawn. Asks the Hub: some seconds.
  std::function<Result<pb::SubmitReply>(const pb::Submit& asked)> submit;
  std::function<Status(const pb::CancelJob& asked)> cancel;
  std::function<Status(const pb::RemoveMachine& asked)> remove_machine;
  std::function<Status(const pb::Pardon& asked)> pardon;
  // The request to submit instead of one that was refused for want of lm-eval's default examples.
  // None if the refusal has another cause. It does not block, and may be null.
  std::function<std::optional<pb::JobRequest>(const pb::JobRequest& request, const Error& refusal)>
      without_default_examples;
  // Null if runs cannot be changed.
  std::function<Result<pb::ChangeJobReply>(const pb::ChangeJob& asked)> change_job{};
  std::function<Status(const pb::SetAccount& asked)> set_account{};  // May be null.
};

// The same, of which so many are under way at once, whichever they are: the next is refused with
// kTryLater. A run is submitted only if it leaves a place for another act, since the Hub may take
// its time.
PoolActs bounded(PoolActs acts, size_t most);

}  // namespace muster::web
