// What is set by flags, variables and small files (the TOML file is in config_file.cc):
// a proxy, who is exempt from it, a time span, a pool key. (Addresses are in names.cc and
// database_address.cc, the file of a login in login.cc.) A proxy's password is shown to nobody and
// ends no line of a request; a list exempts whom one of its halves does; a span is the same in
// seconds; a key opens what it has sealed.
#include "base/check.h"
#include "base/printable.h"
#include "cli/flags/duration.h"
#include "dial/proxy_rules.h"
#include "identity/pool_key.h"
#include "input.h"
#include "target.h"

namespace muster::fuzz::settings_target {
namespace {

void check_proxy(std::string_view text) {
  static const std::string refusal = dial::parse_proxy("", "--proxy").error().message;
  const auto proxy = dial::parse_proxy(text, "--proxy");
  if (!proxy) {
    MUSTER_CHECK(proxy.error().message == refusal);
    return;
  }
  MUSTER_CHECK(proxy->address.port != 0 && printable(proxy->shown()) == proxy->shown());
  MUSTER_CHECK(proxy->credentials.find_first_of(std::string("\r\n\0", 3)) == std::string::npos);
  MUSTER_CHECK(proxy->credentials.empty() == (text.find('@') == std::string_view::npos));
  const auto again = dial::parse_proxy(proxy->address.text(), "--proxy");
  MUSTER_CHECK(again && again->credentials.empty() && again->shown() == proxy->shown());
}

void check_exempt(Input& input) {
  const std::string host(input.text()), first(input.text()), second(input.rest());
  MUSTER_CHECK(dial::is_exempt(host, first + "," + second) ==
               (dial::is_exempt(host, first) || dial::is_exempt(host, second)));
  MUSTER_CHECK(dial::is_exempt(host, first + " *") && !dial::is_exempt(host, ", "));
}

void check_span(std::string_view text) {
  const auto span = cli::parse_duration(std::string(text));
  if (!span) return;
  MUSTER_CHECK(span->count() > 0 && *span <= std::chrono::years(10));
  MUSTER_CHECK(cli::parse_duration(std::to_string(span->count()) + "s") == *span);
}

void check_pool_key(Input& input) {
  const std::string text(input.text()), rest(input.rest());
  const auto key = identity::PoolKey::parse(text);
  if (!key) return;
  const auto same = identity::PoolKey::parse(" " + text + "\n");
  MUSTER_CHECK(text.size() >= 32 && same && same->open(key->seal(rest)) == rest);
  MUSTER_CHECK(!key->open(rest));
}

}  // namespace

void run(std::string_view bytes) {
  Input input(bytes);
  const size_t what = input.below(4);
  if (what == 0) check_proxy(input.rest());
  if (what == 1) check_exempt(input);
  if (what == 2) check_span(input.rest());
  if (what == 3) check_pool_key(input);
}

std::vector<std::string> seeds() {
  const auto as = [](char what, const std::string& rest) { return std::string(1, what) + rest; };
  const std::string end(1, '\0');
  return {as(0, "http://a%40b:word@proxy.lab:3128/"),
          as(0, "[::1]:8080"),
          as(1, "db.Lab.example." + end + "other, *.lab.example" + end + "localhost"),
          as(1, "10.1.2.3" + end + "10.0.0.0/8" + end + "fd00::/8"),
          as(1, "fd00::1" + end + "[fd00::1]" + end + "fd00::/8"),
          as(2, "90s"),
          as(2, "3650d"),
          as(3, std::string(32, 'k') + end + std::string(96, '0'))};
}

std::vector<std::string> words() {
  return {"http://", "@", ":", "%0a", "%", "[", "]", "/32", "/128", "::ffff:", "*.", ","};
}

const Registration kRegistration("settings", {run, seeds, words});

}  // namespace muster::fuzz::settings_target
