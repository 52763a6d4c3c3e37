// The syntax of a daemon's configuration file (apps/daemon/config_file.h). Accepted settings fit on
// a command line, name a line of the file, and read the same when they are written out again. No
// error repeats a value, because it may be a secret.
#include "apps/daemon/config_file.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/digest.h"
#include "target.h"

namespace muster::fuzz::config_file_target {
namespace {

using apps::ConfigFile;
constexpr const char* kMarker = "31415926";  // Fits into strings, numbers and bare words.

std::string toml_string(const std::string& text) {
  std::string result = "\"";
  for (const char c : text) {
    const std::string byte(1, c);
    result += static_cast<unsigned char>(c) < 0x80 ? "\\u00" + to_hex(byte) : byte;
  }
  return result + "\"";
}

// Sorted by key, because the order of settings depends on whether the file used hyphens.
std::string to_toml(const ConfigFile& file) {
  std::string text;
  for (const auto& [name, section] : file.sections) {
    std::multiset<std::string> lines;
    for (const ConfigFile::Setting& setting : section.settings) {
      std::string list;
      for (const std::string& value : setting.values) list += toml_string(value) + ",";
      lines.insert(toml_string(setting.key) + "=" +
                   (setting.is_boolean ? setting.values.at(0) : "[" + list + "]"));
    }
    text += "[" + toml_string(name) + "]\n";
    for (const std::string& line : lines) text += line + "\n";
  }
  return text;
}

void check_file(std::string_view text) {
  const auto file = ConfigFile::parse(text);
  if (!file) {
    MUSTER_CHECK(file.error().code == Code::kInvalidArgument);
    return;
  }
  const size_t lines = 1 + std::ranges::count(text, '\n');
  for (const auto& [name, section] : file->sections) {
    for (const ConfigFile::Setting& setting : section.settings) {
      MUSTER_CHECK(setting.line >= 1 && setting.line <= lines);
      MUSTER_CHECK(file->find(name, setting.key) ==
                   (setting.values.empty() ? nullptr : &setting.values.back()));
      for (const std::string& value : setting.values) {
        MUSTER_CHECK(!value.empty() && value.find('\0') == std::string::npos);
      }
    }
  }
  const std::string written = to_toml(*file);
  const auto again = ConfigFile::parse(written);
  MUSTER_CHECK(again && to_toml(*again) == written);
}

void check_value_stays_hidden(std::string_view text) {
  // A new line or an inline table would begin a key, which a message may name.
  const std::string value(text.substr(0, text.find_first_of("\n{")));
  const auto file = ConfigFile::parse("[worker]\ntoken = " + value);
  MUSTER_CHECK(file || file.error().message.find(kMarker) == std::string::npos);
}

}  // namespace

void run(std::string_view input) {
  check_file(input);
  check_value_stays_hidden(input);
}

std::vector<std::string> seeds() {
  const std::string marker = kMarker;
  return {"[server]\nport = 30000\nallow-model = [\"org/*\", '']\n\n[up] # all\nquiet = true\n",
          "worker = {hours = '''\nSat''', share = 0.5e1}\r\nup.name = \"\\u00e9\"\n",
          "[a]\nb-c = 0x1f\nb_c = 2026-01-02T03:04:05Z\n[[d]]\n",
          "\"" + marker + "\\q\"",
          marker + marker + marker,
          "1e" + marker,
          "tr" + marker,
          "[worker]\nowner = é"};
}

std::vector<std::string> words() {
  return {kMarker, "[worker]\n", " = ", "\"\"\"", "'''",     "\\u0000",
          "true",  "inf",        "0b",  "[[",     "\xC2\xA0"};
}

const Registration kRegistration("config_file", {run, seeds, words});

}  // namespace muster::fuzz::config_file_target
