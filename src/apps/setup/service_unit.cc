#include "apps/setup/service_unit.h"

#include <algorithm>
#include <cstdio>
#include <string_view>

#include "base/lower_case.h"
#include "eval/text.h"

namespace muster::apps {
namespace {

bool is_control_character(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }

std::string without_specifiers(const std::string& text) {
  return eval::replace_all(text, "%", "%%");
}

// One word of ExecStart=. systemd expands variables in the arguments, but not in the program.
std::string exec_word(const std::string& word, bool is_argument) {
  std::string quoted = "\"";
  for (const char c : without_specifiers(word)) {
    if (is_control_character(c)) {
      char escape[8];
      std::snprintf(escape, sizeof escape, "\\x%02x", static_cast<unsigned char>(c));
      quoted += escape;
      continue;
    }
    if (c == '"' || c == '\\') quoted += '\\';
    if (c == '$' && is_argument) quoted += '$';
    quoted += c;
  }
  return quoted + "\"";
}

// Settings that take one path have no quotes and no escapes.
Result<std::string> path_setting(const Path& path, std::string_view forbidden) {
  const std::string text = path.string();
  const bool fits = std::none_of(text.begin(), text.end(), is_control_character) &&
                    text.find_first_of(forbidden) == std::string::npos && !text.ends_with(' ');
  if (fits) return without_specifiers(text);
  return fail(Code::kInvalidArgument,
              "systemd cannot use the path '" + text + "'; choose one without special characters");
}

}  // namespace

Result<std::string> unit_file_text(const ServiceUnit& unit) {
  MUSTER_TRY_STATUS(path_setting(unit.program, "\\\"'"));
  MUSTER_TRY(const std::string directory, path_setting(unit.working_directory, "\\"));
  MUSTER_TRY(const std::string environment, path_setting(unit.environment_file, "\\*?["));
  std::string command = exec_word(unit.program.string(), false);
  for (const std::string& word : unit.arguments) command += " " + exec_word(word, true);
  std::string text = kUnitMarker;
  text += "[Unit]\nDescription=muster " + unit.arguments.front() + "\n";
  if (unit.is_system) text += "Wants=network-online.target\nAfter=network-online.target\n";
  text += "StartLimitIntervalSec=0\n\n[Service]\nType=exec\nExecStart=" + command +
          "\nWorkingDirectory=-" + directory + "\nEnvironmentFile=" + environment + "\n";
  text +=
      "# A server exits with 0 when another has taken over its pool, and must then stay down.\n"
      "Restart=on-failure\n"
      "RestartSec=5\n"
      "# A restart does not repair a wrong setting (2) or a refused token (77).\n"
      "RestartPreventExitStatus=2 77\n"
      "# Only the main process gets SIGTERM, so that the engine can finish its work.\n"
      "KillMode=mixed\n"
      "OOMPolicy=continue\n";
  // After a reboot, CUDA loads its kernel module through the setuid program nvidia-modprobe.
  const bool may_compute = unit.arguments.front() == "worker" || unit.arguments.front() == "up";
  if (!may_compute) text += "NoNewPrivileges=yes\n";
  if (unit.arguments.front() == "worker") {
    text +=
        "# A weight counts only among siblings, so the service is placed beside the user's work.\n"
        "Slice=-.slice\nCPUWeight=5\nIOWeight=5\n";
  }
  text += "\n[Install]\n";
  return text + (unit.is_system ? "WantedBy=multi-user.target\n" : "WantedBy=default.target\n");
}

bool is_service_variable(const std::string& name) {
  constexpr std::string_view kPrefixes[] = {"MUSTER_", "HF_",       "HUGGING", "TRANSFORMERS_",
                                            "PG",      "SSL_CERT_", "CUDA_",   "HIP_",
                                            "ROCR_",   "HSA_"};
  constexpr std::string_view kNames[] = {
      "home",        "path",       "ld_library_path", "xdg_state_home",     "xdg_cache_home",
      "https_proxy", "http_proxy", "no_proxy",        "requests_ca_bundle", "curl_ca_bundle"};
  return std::ranges::count(kNames, lower(name)) > 0 ||
         std::ranges::any_of(kPrefixes,
                             [&](std::string_view one) { return name.starts_with(one); });
}

std::string environment_file_text(const std::map<std::string, std::string>& variables) {
  std::string text;
  for (const auto& [name, value] : variables) {
    text.append(name).append("=\"");
    for (const char c : value) {
      if (std::string_view("\"\\`$").find(c) != std::string_view::npos) text += '\\';
      text += c;
    }
    text += "\"\n";
  }
  return text;
}

}  // namespace muster::apps
