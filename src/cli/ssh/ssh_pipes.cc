#include "cli/ssh/ssh_pipes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "base/printable.h"
#include "eval/text.h"

namespace muster::cli {
namespace {

constexpr std::string_view kSshScheme = "ssh://";
constexpr const char* kDirectAddressAdvice =
    "pass --ssh_address with an address of this machine that it can reach";

struct SshFailure {
  std::string_view words;  // OpenSSH's, which are not translated.
  const char* cause;       // HOST stands for the host.
};
constexpr std::array<SshFailure, 11> kSshFailures = {{
    {"Could not resolve hostname",
     "ssh knows no such host; correct it, or add it to ~/.ssh/config"},
    {"REMOTE HOST IDENTIFICATION HAS CHANGED",
     "its host key has changed; find out why, and follow the advice of 'ssh HOST'"},
    {"Host key verification failed",
     "its host key is not known; run 'ssh HOST' once, and check the key"},
    {"Permission denied (",
     "it refuses your key, and muster cannot ask for a password; run 'ssh-add', or 'ssh-copy-id "
     "HOST'"},
    {"Too many authentication failures",
     "it refuses your keys; name the right one with IdentityFile in ~/.ssh/config"},
    {"Connection refused", "it refuses the connection; check its port, and that sshd runs"},
    {"timed out", "it does not answer; check that it is running, and that 'ssh HOST' works"},
    {"No route to host", "it does not answer; check that it is running, and that 'ssh HOST' works"},
    {"Network is unreachable", "there is no route to it; check that 'ssh HOST' works"},
    {"Connection closed by", "it closes the connection; check that 'ssh HOST' works"},
    {"Connection reset by", "it closes the connection; check that 'ssh HOST' works"},
}};

// ssh reads a port only in an address with its scheme.
std::string ssh_destination(const std::string& host) {
  const bool has_port = std::ranges::count(host, ':') == 1 || host.find("]:") != std::string::npos;
  return has_port && !host.starts_with(kSshScheme) ? std::string(kSshScheme) + host : host;
}

}  // namespace

Status check_ssh_host(const std::string& host) {
  constexpr size_t kMaxHostBytes = 255;
  const std::string name = host.substr(host.starts_with(kSshScheme) ? kSshScheme.size() : 0);
  const auto is_plain = [](char letter) {
    return std::isalnum(static_cast<unsigned char>(letter)) != 0 ||
           std::string_view("._-+@:[]").find(letter) != std::string_view::npos;
  };
  if (!name.empty() && name.size() <= kMaxHostBytes && std::ranges::all_of(name, is_plain) &&
      !name.starts_with('-') && name.find("@-") == std::string::npos &&
      name.find("[-") == std::string::npos)
    return {};
  return fail(Code::kInvalidArgument,
              "'" + printable(host, 80) +
                  "' is not a host; write [USER@]HOST[:PORT], and put options into ~/.ssh/config");
}

// ExitOnForwardFailure would also end ssh for a forward of the user's configuration whose port an
// open session holds. VERBOSE makes ssh name the allocated port over a shared connection too.
std::vector<std::string> SshPipes::command(size_t slot) const {
  std::vector<std::string> words = {"ssh", "-T", "-a", "-x"};
  for (const char* option : {"BatchMode=yes", "ConnectTimeout=10", "ServerAliveInterval=15",
                             "LogLevel=VERBOSE", "ControlMaster=no", "RemoteCommand=none",
                             "ExitOnForwardFailure=no", "ClearAllForwardings=no"})
    words.insert(words.end(), {"-o", option});
  if (!direct_) words.insert(words.end(), {"-R", "127.0.0.1:0:" + server_.text()});
  words.insert(words.end(), {"--", ssh_destination(hosts_.at(slot)), "exec sh"});
  return words;
}

Result<NodePipe> SshPipes::open(size_t slot) const {
  const bool is_here = hosts_.at(slot) == "localhost";
  ChildOptions child{.arguments = is_here ? std::vector<std::string>{"sh"} : command(slot),
                     .variables = {}};
  // The configuration may send variables with SendEnv.
  for (const char* secret : {"HF_TOKEN", "HUGGING_FACE_HUB_TOKEN", "MUSTER_TOKEN"}) {
    if (!is_here) child.variables[secret] = std::nullopt;
  }
  auto pipe = pipe_to_child(std::move(child));
  if (!pipe && pipe.error().code == Code::kNotFound)
    return fail(Code::kUnsupported, "--ssh needs the program ssh; install OpenSSH's client");
  if (!pipe) return pipe;
  pipe->is_here = is_here;
  pipe->known = {{NodeSays::kName, hosts_.at(slot)}};
  if (is_here || direct_)
    pipe->known.push_back({NodeSays::kServer, direct_.value_or(server_).text()});
  return pipe;
}

std::optional<NodeMessage> SshPipes::read_own_line(size_t slot, std::string_view line) const {
  const auto has = [&](std::string_view words) { return line.find(words) != std::string::npos; };
  constexpr std::string_view kAllocated = "Allocated port ";
  if (has(kAllocated) &&
      line.ends_with(fmt::format(" for remote forward to {}:{}", server_.host, server_.port))) {
    const std::string_view rest = line.substr(line.find(kAllocated) + kAllocated.size());
    return NodeMessage{NodeSays::kServer,
                       "127.0.0.1:" + std::string(rest.substr(0, rest.find(' ')))};
  }
  if (!direct_ && line.ends_with("remote port forwarding failed for listen port 0")) {
    return NodeMessage{NodeSays::kRefused,
                       fmt::format("its sshd forbids port forwarding; set AllowTcpForwarding "
                                   "there, or {}",
                                   kDirectAddressAdvice)};
  }
  for (const SshFailure& failure : kSshFailures) {
    if (!has(failure.words)) continue;
    return NodeMessage{NodeSays::kCause,
                       eval::replace_all(failure.cause, "HOST", ssh_destination(hosts_.at(slot)))};
  }
  // These would hide the last words of a host that starts no shell.
  for (const char* routine : {"Authenticated to ", "Transferred: ", "Bytes per second: "}) {
    if (line.starts_with(routine)) return NodeMessage{NodeSays::kCause, ""};
  }
  return std::nullopt;
}

std::string SshPipes::unreachable_advice() const { return kDirectAddressAdvice; }

}  // namespace muster::cli
