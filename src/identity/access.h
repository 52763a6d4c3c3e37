#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "dial/dial.h"
#include "identity/login.h"
#include "identity/token.h"

namespace muster::identity {

// How to get into a pool: where its server is, and by what right.
struct Access {
  std::string address;         // HOST:PORT.
  bool insecure = false;       // Without TLS, which the server has to have been told as well.
  std::optional<Token> token;  // That was given.
  std::optional<Login> login;  // Of a person who has logged in to that server, and gave no token.
  int local_port = 0;          // Of a server on this machine; 0: it is on another.
  std::optional<dial::Proxy> proxy;  // That carries connections to it; none: directly.

  [[nodiscard]] dial::Route route() const { return {address, proxy}; }

  // The token that was given, or else the one that a server on this machine has left. It opens no
  // connection. kNotFound: there is none; kUnavailable: the local one cannot be read.
  [[nodiscard]] Result<Token> find_token() const;

  // The same, with an error that tells the user how to get a token of this role ("worker",
  // "coordinator" or "researcher"). A missing token is kPermission, but kUnavailable at a local
  // address, where a server may still start and leave one. To tell a missing token from a missing
  // server, it then opens one connection and sends nothing.
  [[nodiscard]] Result<Token> require_token(std::string_view role,
                                            const std::atomic<bool>& given_up) const;
};

// The commands that create a token of this role, for each kind of deployment.
std::string token_commands(std::string_view role);

}  // namespace muster::identity
