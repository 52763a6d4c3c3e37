#include "io/hub/hub_settings.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <ctime>
#include <map>
#include <sstream>

namespace muster::io {
namespace {

constexpr size_t kMostTokenBytes = 4096;

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

// The first of them that is set.
std::string first_of(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    if (std::string value = variable(name); !value.empty()) return value;
  }
  return "";
}

bool is_true(std::string value) {
  for (char& c : value) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return value == "1" || value == "ON" || value == "YES" || value == "TRUE";
}

bool is_of_name(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

// "$NAME" and "${NAME}" become what the variable holds; one that is not set stays as it is written.
std::string with_variables(const std::string& text) {
  std::string out;
  for (size_t at = 0; at < text.size();) {
    const bool braced = text.compare(at, 2, "${") == 0;
    const size_t begin = at + (braced ? 2 : 1);
    size_t end = begin;
    while (end < text.size() && is_of_name(text[end])) ++end;
    const bool whole = end > begin && (!braced || (end < text.size() && text[end] == '}'));
    const std::string name = text.substr(begin, whole && text[at] == '$' ? end - begin : 0);
    const char* value = name.empty() ? nullptr : std::getenv(name.c_str());
    const size_t next = value != nullptr ? end + (braced ? 1 : 0) : at + 1;
    out += value != nullptr ? value : text.substr(at, 1);
    at = next;
  }
  return out;
}

Path path_of(const std::string& text) { return with_variables(expanded(text).string()); }

// Line breaks at the end are what a file or a secret's store puts there.
std::string stripped(std::string text) {
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
  const auto is_space = [](unsigned char c) { return std::isspace(c) != 0; };
  text.erase(text.begin(), std::find_if_not(text.begin(), text.end(), is_space));
  text.erase(std::find_if_not(text.rbegin(), text.rend(), is_space).base(), text.end());
  return text;
}

bool is_plain_token(const std::string& token) {
  return std::all_of(token.begin(), token.end(),
                     [](unsigned char c) { return c > 0x20 && c < 0x7F; });
}

std::string token_in(const Path& file) {
  return stripped(read_file(file, kMostTokenBytes).value_or(""));
}

Status read_token(const Path& home, HubSettings& settings) {
  if (is_true(variable("HF_HUB_DISABLE_IMPLICIT_TOKEN"))) return {};
  settings.token = stripped(first_of({"HF_TOKEN", "HUGGING_FACE_HUB_TOKEN"}));
  if (settings.token.empty()) {
    const std::string file = variable("HF_TOKEN_PATH");
    settings.token_file = file.empty() ? home / "token" : path_of(file);
    settings.token = token_in(settings.token_file);
  }
  if (is_plain_token(settings.token)) return {};
  return fail(Code::kInvalidArgument,
              "HF_TOKEN contains spaces or other characters that a token cannot have; copy the "
              "token again");
}

}  // namespace

std::string HubSettings::current_token() const {
  if (token_file.empty()) return token;
  const std::string renewed = token_in(token_file);
  return is_plain_token(renewed) ? renewed : "";
}

// stored_tokens is an INI file with one section per token.
bool HubSettings::has_expired_token() const {
  constexpr size_t kMaxStoredTokensBytes = 1U << 20;
  const std::string current = current_token();
  if (token_file.empty() || current.empty()) return false;
  std::istringstream lines(
      read_file(token_file.parent_path() / "stored_tokens", kMaxStoredTokensBytes).value_or(""));
  std::map<std::string, std::string> section;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with('[')) section.clear();
    const size_t equals = line.find('=');
    if (equals == std::string::npos) continue;
    section[stripped(line.substr(0, equals))] = stripped(line.substr(equals + 1));
    const auto expires_at = std::strtoll(section["expires_at"].c_str(), nullptr, 10);
    if (section["hf_token"] == current && expires_at > 0) return expires_at <= std::time(nullptr);
  }
  return false;
}

Result<HubSettings> HubSettings::from_environment() {
  HubSettings settings;
  Path home = path_of(variable("HF_HOME"));
  if (home.empty()) {
    const std::string cache = variable("XDG_CACHE_HOME");
    home = path_of(cache.empty() ? "~/.cache" : cache) / "huggingface";
  }
  settings.cache = path_of(first_of({"HF_HUB_CACHE", "HUGGINGFACE_HUB_CACHE"}));
  if (settings.cache.empty()) settings.cache = home / "hub";
  settings.endpoint = variable("HF_ENDPOINT");
  if (settings.endpoint.empty()) settings.endpoint = "https://huggingface.co";
  while (settings.endpoint.ends_with('/')) settings.endpoint.pop_back();
  MUSTER_TRY_STATUS(read_token(home, settings));
  settings.authorities = authorities_of_environment();
  settings.offline = is_true(first_of({"HF_HUB_OFFLINE", "TRANSFORMERS_OFFLINE"}));
  settings.data_sets_offline = is_true(variable("HF_DATASETS_OFFLINE"));
  settings.no_links = is_true(variable("HF_HUB_DISABLE_SYMLINKS"));
  return settings;
}

}  // namespace muster::io
