#include "apps/commands/view_link.h"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>

#include "base/child_process.h"
#include "cli/output/shell_word.h"

namespace muster::apps {
namespace {

std::string variable_or_empty(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

}  // namespace

std::string ssh_tunnel_command(int port) {
  // It has the client's address and port, then the server's.
  const std::string connection = variable_or_empty("SSH_CONNECTION");
  if (connection.empty()) return "";
  std::array<char, 256> host{};
  ::gethostname(host.data(), host.size() - 1);
  const passwd* user = ::getpwuid(::geteuid());
  const std::string login = (user != nullptr ? std::string(user->pw_name) + "@" : "") + host.data();
  const std::string ssh_port = connection.substr(connection.rfind(' ') + 1);
  const std::string number = std::to_string(port);
  return "ssh -N -L " + number + ":127.0.0.1:" + number +
         (ssh_port == "22" ? "" : " -p " + cli::shell_word(ssh_port)) + " " +
         cli::shell_word(login);
}

bool has_desktop() {
  const bool has_display =
      !variable_or_empty("DISPLAY").empty() || !variable_or_empty("WAYLAND_DISPLAY").empty();
  return has_display && variable_or_empty("SSH_CONNECTION").empty() && ::isatty(STDOUT_FILENO) == 1;
}

BrowserLaunch::BrowserLaunch(const std::string& link) {
  std::error_code error;
  std::string folder = std::filesystem::temp_directory_path(error) / "muster-view-XXXXXX";
  if (error || ::mkdtemp(folder.data()) == nullptr) return;
  folder_ = folder;
  const Path file = folder_ / "open.html";
  const std::string page =
      R"(<!doctype html><title>muster</title><meta http-equiv="refresh" content="0;url=)" + link +
      "\">\n";
  if (!write_file_atomically(file, page)) return;
  // The shell leaves xdg-open in the background, so that the browser outlives this process.
  auto shell = ChildProcess::start({.arguments = {"sh", "-c", R"(xdg-open "$0" &)", file.string()},
                                    .variables = {},
                                    .descriptors = {{STDIN_FILENO, kNullDevice},
                                                    {STDOUT_FILENO, kNullDevice},
                                                    {STDERR_FILENO, kNullDevice}},
                                    .group = ProcessGroup::kOwnSession});
  if (shell) shell->wait();
}

BrowserLaunch::~BrowserLaunch() {
  std::error_code error;
  if (!folder_.empty()) std::filesystem::remove_all(folder_, error);
}

}  // namespace muster::apps
