#pragma once

#include <grpcpp/grpcpp.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/file.h"
#include "dial/dialer.h"
#include "identity/access.h"
#include "identity/certificate.h"
#include "identity/channels/knock.h"
#include "io/records/machine_keys.h"
#include "wire/pb.h"

namespace muster::io {

// A node's right to be in its pool: its certificate, got for a token, kept in its folder
// (membership.pem, the authority's behind it) and renewed when a third of its time is left, or
// later, by its key alone. One that was got for another token than the node is given now, or for
// another owner on the server's machine, is replaced, if the server lets it. Every connection of
// the node takes its credentials from here. Thread-safe.
class Membership {
 public:
  // `folder` is the node's, and `keys` outlive the object.
  // `owner`: whose machine it is, where who gave the token leaves it open.
  Membership(identity::Access access, const Path& folder, const MachineKeys& keys,
             pb::PoolRole role, std::string owner);

  [[nodiscard]] const std::string& address() const { return access_.address; }
  // The way there, for door and line.
  [[nodiscard]] dial::Dialer& dialer() { return dialer_; }
  [[nodiscard]] bool is_insecure() const { return access_.insecure; }

  using Credentials = std::shared_ptr<grpc::ChannelCredentials>;
  // What to connect with now. Blocks for 20 s at
  // most. kPermission: trying again is of no use, and says why; anything else may pass.
  Result<Credentials> credentials();
  // Why the latest call of credentials() failed; empty if it did not. It does not block.
  [[nodiscard]] std::string problem() const;
  // Set it before the first call. It gets a warning if a new certificate shows that the clocks
  // differ, or if a renewal fails.
  std::function<void(const std::string&)> on_warning = [](const std::string&) {};
  // The server's certificate does not hold by the authority that is known here: before anything
  // else credentials() asks at its door whether it is another pool's. That is kUnavailable for an
  // hour, in which the right one may be restored, then kPermission.
  void doubt_server() { is_doubted_ = true; }
  // Nobody waits for it any more. Any thread.
  void give_up() { given_up_ = true; }

 private:
  Result<Credentials> obtain();
  void load();
  Status adopt(identity::Pass pass);
  void leave_another_pool();
  void try_another_token();
  Status check_pool();
  Status unless_brief(Status checked);
  Status join();
  Status renew_if_due();
  Result<identity::Pass> request_pass(const pb::JoinRequest& request, const Digest& authority);
  Result<Descriptor> reach(const dial::Patience& patience);
  [[nodiscard]] Status unless_stale(Status answered) const;

  const identity::Access access_;
  dial::Dialer dialer_;
  const Path file_;
  const MachineKeys& keys_;
  const pb::PoolRole role_;
  const std::string owner_;
  std::atomic<bool> given_up_ = false, is_doubted_ = false;

  std::mutex mutex_;  // Guards the members below, and is held while the server is asked.
  bool loaded_ = false, tried_token_ = false;
  std::optional<std::chrono::steady_clock::time_point> foreign_since_;  // Another pool's is there.
  std::optional<identity::Pass> pass_;
  identity::Certificate certificate_;  // Of `pass_`.
  Credentials credentials_;            // Of `pass_`.
  int64_t renewal_tried_at_ = 0;       // Unix time.

  mutable std::mutex problem_mutex_;
  std::string problem_;
};

}  // namespace muster::io
