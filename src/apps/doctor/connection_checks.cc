#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <utility>

#include "apps/doctor/checks.h"
#include "base/cause.h"
#include "dial/dial.h"
#include "identity/access.h"
#include "identity/application.h"
#include "identity/certificate.h"
#include "identity/channels/knock.h"
#include "identity/machine_login.h"
#include "io/unix_time.h"
#include "wire/release.h"
#include "wire/short_id.h"

namespace muster::apps::doctor {
namespace {

constexpr const char* kGetToken =
    "create a join command on the pool's website, or ask the operator for one";
constexpr const char* kSetClock =
    "turn on time synchronization ('timedatectl set-ntp true') on the machine that is wrong";

// A check_only request, and the pool that must answer it.
struct Credential {
  pb::JoinRequest request;
  Digest authority;
  std::string token_id;
  std::string if_accepted;
};

// None if the worker has not joined a pool from this directory.
std::optional<Credential> saved_certificate(const Path& state_dir) {
  const auto login = identity::read_machine_login(state_dir);
  if (!login) return std::nullopt;
  const auto certificate = identity::read_certificate(login->certificate);
  const auto authority = identity::fingerprint(login->authority);
  auto request = identity::make_join_request(login->secret_key, pb::POOL_ROLE_WORKER);
  if (!certificate || !authority || !request) return std::nullopt;
  request->set_certificate(login->certificate);
  request->set_check_only(true);
  return Credential{std::move(*request), *authority, certificate->holder.token(),
                    "machine " + wire::short_id(certificate->machine) + " has already joined"};
}

// A check of a token needs no key.
Credential token_credential(const identity::Token& token) {
  pb::JoinRequest request;
  request.set_role(pb::POOL_ROLE_WORKER);
  request.set_token(token.word());
  request.set_check_only(true);
  return {std::move(request), token.authority, token.id, "the server accepts the token"};
}

// In the order in which a worker tries them.
std::vector<Credential> credentials_to_try(const identity::Access& access, const Path& state_dir) {
  std::optional<Credential> saved = saved_certificate(state_dir);
  const auto token = access.find_token();
  if (saved && token && token->authority != saved->authority) saved.reset();
  std::vector<Credential> credentials;
  if (token && (!saved || (access.token && token->id != saved->token_id))) {
    credentials.push_back(token_credential(*token));
  }
  if (saved) credentials.push_back(std::move(*saved));
  return credentials;
}

Result<Descriptor> dial_server(const identity::Access& access) {
  const std::atomic<bool> given_up = false;
  return dial::dial(access.route(), dial::Patience(identity::kKnockWait, given_up));
}

Result<identity::Pass> present(const identity::Access& access, const Credential& credential) {
  const std::atomic<bool> given_up = false;
  dial::Dialer dialer(access.route());
  return identity::knock(dialer, credential.request, credential.authority, given_up);
}

Check clock_check(const identity::Pass& pass) {
  constexpr int64_t kMaxSkewSeconds = 300;
  const int64_t skew = io::unix_ms_now() / 1000 - pass.server_now_ms / 1000;
  if (std::abs(skew) < kMaxSkewSeconds) return {"clock", kOk, "within 5 minutes of the server's"};
  return {"clock", kWarning,
          std::to_string((std::abs(skew) + 30) / 60) + " minutes " +
              (skew < 0 ? "behind" : "ahead of") + " the server's",
          kSetClock};
}

struct ConnectionChecks {
  Check address{"address", kSkipped, "not checked"};
  Check token{"token", kSkipped, "not checked"};
  Check clock{"clock", kSkipped, "not checked"};

  void run(const WorkerOptions& options, const Path& state_dir) {
    const auto access = options.server.access();
    if (!access) return note_bad_setting(access.error());
    const auto socket = dial_server(*access);
    if (!socket) return note_unreachable(socket.error());
    address = {"address", kOk, access->address + " accepts connections"};
    if (access->insecure) {
      token.detail = "not needed with --insecure";
      return;
    }
    token = {"token", kFailed, "this machine has not joined, and no token was given",
             std::string(kGetToken) + " (" + identity::token_commands("worker") +
                 "); then set MUSTER_TOKEN or pass --token_file"};
    const std::vector<Credential> credentials = credentials_to_try(*access, state_dir);
    for (const Credential& credential : credentials) {
      const auto pass = present(*access, credential);
      if (pass) {
        token = {"token", kOk, credential.if_accepted};
        clock = clock_check(*pass);
        check_release(access->address, pass->server_release);
        return;
      }
      note_refusal(pass.error());
    }
  }

  void check_release(const std::string& server, uint32_t release) {
    const Status fits = wire::check_release(wire::kRelease, std::max(release, 1U) - 1, release);
    if (fits) return;
    address = {"address", kFailed, server + " would refuse this machine", fits.error().message};
  }

  void note_bad_setting(const Error& error) {
    if (error.cause == Cause::kUnreadableToken) {
      token = {"token", kFailed, error.message, "copy the token from the join command again"};
    } else {
      address = {"address", kFailed, error.message, "use --ip and --port of the join command"};
    }
  }

  void note_unreachable(const Error& error) {
    address = {"address", kFailed, error.message,
               "use --ip and --port of the join command; the server must run with --ip 0.0.0.0, "
               "and a firewall or proxy (--proxy) must allow that port"};
  }

  void note_refusal(const Error& error) {
    token = {"token", kSkipped, "not checked"};
    if (error.cause == Cause::kWrongClock) {
      clock = {"clock", kFailed, error.message, kSetClock};
    } else if (error.code == Code::kUnavailable) {
      note_unreachable(error);
    } else {
      token = {
          "token", kFailed, error.message,
          error.cause == Cause::kRemovedByOperator ? "ask the operator for a pardon" : kGetToken};
    }
  }
};

}  // namespace

std::vector<Check> check_connection(const WorkerOptions& options, const Path& state_dir) {
  ConnectionChecks checks;
  checks.run(options, state_dir);
  return {checks.address, checks.token, checks.clock};
}

}  // namespace muster::apps::doctor
