#include "cli/flags/server_address.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>

#include <array>
#include <cstdlib>
#include <memory>

#include "base/address.h"
#include "base/cause.h"
#include "base/file.h"
#include "base/network.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/pasted.h"
#include "dial/proxy_rules.h"
#include "identity/local_token.h"

namespace muster::cli {

constexpr size_t kMostTokenFile = 4096;
constexpr int kUsualPort = 30000;  // Of a server.

void add_server_flags(CLI::App& command, ServerAddress& address) {
  constexpr const char* kGroup = "Connection to the server";
  const auto pasted = [](const std::string& text) { return without_paste_marks(text); };
  command
      .add_option("--ip", address.ip,
                  "The server's address (default: MUSTER_SERVER, the saved login, or this machine)")
      ->type_name("HOST")
      ->transform(pasted)
      ->check(host_with_port())
      ->group(kGroup);
  command
      .add_option("--port", address.port,
                  "The server's port (default: from MUSTER_SERVER or the saved login, or 30000)")
      ->transform(pasted)
      ->check(CLI::Range(1, 65535))
      ->group(kGroup);
  command
      .add_option("--token_file", address.token_file,
                  "A file that contains a token for the pool (default: MUSTER_TOKEN, or the local "
                  "token on the server's machine)")
      ->group(kGroup);
  command
      .add_option("--proxy", address.proxy,
                  "The HTTP proxy, as http://[USER:PASSWORD@]HOST:PORT, or 'none'. It is not used "
                  "for this machine or for hosts in no_proxy. Other users of this machine can see "
                  "flags, so put a password in the variable (default: https_proxy or HTTPS_PROXY)")
      ->type_name("URL")
      ->check(proxy_or_none())
      ->group(kGroup);
  command
      .add_flag("--insecure", address.insecure,
                "Connect without TLS to a local server that was started with --insecure")
      ->group(kGroup);
}

namespace {

// Whether a server under this address is on this machine. Nothing is looked up.
bool is_on_this_machine(const std::string& host) {
  if (is_loopback(host)) return true;
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return false;
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> held(list, &freeifaddrs);
  for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
    const int family = entry->ifa_addr == nullptr ? AF_UNSPEC : entry->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    std::array<char, NI_MAXHOST> own{};
    const int error =
        getnameinfo(entry->ifa_addr, size, own.data(), own.size(), nullptr, 0, NI_NUMERICHOST);
    if (error == 0 && is_in_network(host, own.data())) return true;
  }
  return false;
}

Result<std::optional<identity::Token>> given_token(const std::string& token_file) {
  const char* variable = std::getenv("MUSTER_TOKEN");
  std::string word = variable != nullptr ? variable : "", from = "MUSTER_TOKEN";
  if (!token_file.empty()) {
    if (identity::Token::parse(without_paste_marks(token_file))) {
      return fail(Code::kInvalidArgument,
                  "--token_file takes the name of a file; put the token itself in MUSTER_TOKEN");
    }
    from = expanded(token_file).string();
    MUSTER_TRY(word, read_input(from, kMostTokenFile));
  }
  word = without_paste_marks(word);
  if (word.empty() && token_file.empty()) return std::nullopt;
  auto token = identity::Token::parse(word);
  if (!token) return fail(token.error().in(from));
  return *token;
}

}  // namespace

bool ServerAddress::names_pool() const {
  const auto is_set = [](const char* name) {
    const char* value = std::getenv(name);
    return value != nullptr && *value != '\0';
  };
  std::error_code error;
  return !ip.empty() || port > 0 || !token_file.empty() || insecure || is_set("MUSTER_SERVER") ||
         is_set("MUSTER_TOKEN") || std::filesystem::exists(identity::login_file(), error) ||
         identity::find_local_token(kUsualPort).has_value();
}

Result<identity::Access> ServerAddress::access() const { return access_from({"", kUsualPort}); }

Result<identity::Access> ServerAddress::access_of_person() const {
  MUSTER_TRY(auto login, identity::read_login(identity::login_file()));
  const Address fallback = login ? *parse_address(login->server) : Address{"", kUsualPort};
  MUSTER_TRY(auto access, access_from(fallback));
  const bool is_there = login && login->server == access.address;
  if (is_there && !access.token && !access.insecure) access.login = std::move(login);
  return access;
}

Result<Address> ServerAddress::named(const Address& usual) const {
  Address address = usual;
  bool has_port = port > 0;
  const auto take = [&](const std::string& text) -> Status {
    if (without_tokens(text) != text) {
      return fail(Code::kInvalidArgument,
                  "a token was given as the server's address; put it in MUSTER_TOKEN");
    }
    MUSTER_TRY(const Address given, parse_address(text));
    address.host = given.host;
    if (given.port > 0) address.port = given.port;
    has_port |= given.port > 0;
    return {};
  };
  const char* variable = std::getenv("MUSTER_SERVER");
  if (const std::string text = without_paste_marks(variable != nullptr ? variable : "");
      !text.empty()) {
    if (auto taken = take(text); !taken) return fail(taken.error().in("MUSTER_SERVER"));
  }
  if (!ip.empty()) {
    MUSTER_TRY_STATUS(take(ip));
  }
  if (port > 0) address.port = port;
  if (!has_port && address.host != usual.host) address.port = kUsualPort;
  return address;
}

Result<identity::Access> ServerAddress::access_from(const Address& usual) const {
  MUSTER_TRY(Address address, named(usual));
  const bool is_here = address.host.empty() || is_on_this_machine(address.host);
  if (address.host.empty()) {
    // A server without TLS leaves nothing: what is there is of another.
    const auto left = insecure ? std::nullopt : identity::find_local_host(address.port);
    address.host = left.value_or("127.0.0.1");
  }
  if (insecure && !is_loopback(address.host)) {
    return fail(Code::kPermission,
                "--insecure works only with a server on this machine; remove the flag");
  }
  identity::Access access{.address = address.text(), .insecure = insecure};
  if (is_here) {
    access.local_port = address.port;
  } else {
    MUSTER_TRY(access.proxy, dial::ProxyRules::from_environment(proxy).for_host(address.host));
  }
  if (insecure) return access;
  const auto token = given_token(token_file);
  if (!token) return fail(token.error().because(Cause::kUnreadableToken));
  access.token = *token;
  return access;
}

}  // namespace muster::cli
