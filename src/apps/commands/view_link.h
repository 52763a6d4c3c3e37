#pragma once

#include <string>

#include "base/file.h"

// Brings the link of `muster view` to the user's browser.
namespace muster::apps {

// The ssh command that forwards `port` to this machine. Empty outside an SSH session.
std::string ssh_tunnel_command(int port);

// Whether the user sits at this machine, with a terminal and a graphical desktop.
bool has_desktop();

// Opens a link with xdg-open. Other users can list a process's arguments, so the browser gets a
// file that only this user can read and that redirects to the link. The file exists as long as the
// object. Failures are ignored, because the link is also printed.
class BrowserLaunch {
 public:
  // `link` must have no character that is special in HTML.
  explicit BrowserLaunch(const std::string& link);
  ~BrowserLaunch();
  BrowserLaunch(const BrowserLaunch&) = delete;
  BrowserLaunch& operator=(const BrowserLaunch&) = delete;

 private:
  Path folder_;  // Empty: it could not be created.
};

}  // namespace muster::apps
