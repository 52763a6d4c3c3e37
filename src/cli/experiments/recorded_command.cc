#include "cli/experiments/recorded_command.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <initializer_list>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/file.h"
#include "base/lower_case.h"
#include "cli/flags/pasted.h"
#include "cli/output/shell_word.h"
#include "eval/text.h"
#include "wire/bounds.h"
#include "wire/runs/experiment.h"

namespace muster::cli {
namespace {

constexpr const char* kOmittedValue = "...";

bool is_one_of_words(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

bool is_key_letter(char letter) {
  return std::isalnum(static_cast<unsigned char>(letter)) != 0 || letter == '_' || letter == '-';
}

bool names_a_secret(std::string_view typed) {
  const std::string name = lower(typed);
  const auto ends_with_any = [&](std::initializer_list<std::string_view> endings) {
    return std::ranges::any_of(endings, [&](auto ending) { return name.ends_with(ending); });
  };
  return !ends_with_any({"think_end_token", "bos_token", "eos_token"}) &&
         ends_with_any({"token", "key", "secret", "password", "passwd", "auth", "authorization",
                        "header", "headers", "credential", "credentials", "cookie"});
}

// The end of the value that begins at `at`: a comma or a closing bracket outside quotes and
// brackets, or else the end of the text.
size_t end_of_setting(const std::string& text, size_t at) {
  char quote = 0;
  for (int depth = 0; at < text.size(); ++at) {
    const char letter = text[at];
    if (quote != 0) {
      if (letter == '\\') ++at;
      if (letter == quote) quote = 0;
    } else if (letter == '"' || letter == '\'') {
      quote = letter;
    } else if (letter == '{' || letter == '[') {
      ++depth;
    } else if (letter == ',' || letter == '}' || letter == ']') {
      if (depth == 0) return at;
      if (letter != ',') --depth;
    }
  }
  return text.size();
}

// It reads key=value and JSON at any depth, also in a string of JSON.
void omit_secret_settings(std::string& text) {
  for (size_t at = 0; at < text.size(); ++at) {
    const size_t start = at;
    while (at < text.size() && is_key_letter(text[at])) ++at;
    if (!names_a_secret(std::string_view(text).substr(start, at - start))) continue;
    const size_t separator = text.find_first_not_of("\\\"' ", at);
    if (separator == std::string::npos || (text[separator] != '=' && text[separator] != ':'))
      continue;
    const size_t value = separator + 1;
    const size_t end = text[at] == '\\' ? text.size() : end_of_setting(text, value);
    text.replace(value, end - value, kOmittedValue);
  }
}

void omit_url_secrets(std::string& text) {
  for (size_t at = text.find("://"); at != std::string::npos; at = text.find("://", at)) {
    at += 3;
    // A password may have a slash or an @, so a colon that begins no port begins a password.
    const size_t stop = std::min(text.find_first_of(":@/", at), text.size());
    const size_t after_port = std::min(text.find_first_not_of("0123456789", stop + 1), text.size());
    const bool has_password =
        text[stop] == ':' && text[after_port] != '/' && text[after_port] != ',';
    if (const size_t first = text.find('@', at);
        first != std::string::npos && (text[stop] == '@' || has_password))
      text.replace(at, text.rfind('@', text.find('/', first)) - at, kOmittedValue);
    const size_t end = std::min(text.find_first_of(", \"'", at), text.size());
    if (const size_t query = text.find_first_of("?#", at); query < end)
      text.replace(query + 1, end - query - 1, kOmittedValue);
  }
}

// The Hub's tokens, and the keys of OpenAI and of the services that imitate it.
void omit_known_keys(std::string& text) {
  constexpr size_t kMinKeyLetters = 20;
  for (const std::string_view prefix : {"hf_", "sk-"}) {
    for (size_t at = text.find(prefix); at != std::string::npos; at = text.find(prefix, at)) {
      const bool begins_word = at == 0 || !is_key_letter(text[at - 1]);
      at += prefix.size();
      // A folder such as hf_checkpoints-of-the-second-run has only short words.
      bool is_key = false;
      size_t end = at;
      for (size_t letters = 0; end < text.size() && is_key_letter(text[end]); ++end) {
        letters = text[end] == '_' || text[end] == '-' ? 0 : letters + 1;
        is_key |= letters >= kMinKeyLetters;
      }
      if (begins_word && is_key) text.replace(at, end - at, kOmittedValue);
    }
  }
}

void omit_secret_variables(std::string& text) {
  constexpr size_t kMinSecretBytes = 12;  // Shorter values, such as "none", are ordinary words.
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view entry = *variable;
    const size_t equals = entry.find('=');
    if (equals == std::string_view::npos || entry.size() - equals <= kMinSecretBytes ||
        !names_a_secret(entry.substr(0, equals)))
      continue;
    text = eval::replace_all(text, entry.substr(equals + 1), kOmittedValue);
  }
}

// The words after `muster COMMAND` that give this option.
std::string words_of_option(const CLI::Option& option) {
  const std::string flag = option.get_lnames().empty() ? "" : "--" + option.get_lnames().front();
  std::string words;
  for (const std::string& given : option.results()) {
    const std::string value = without_credentials(flag, given);
    if (option.get_expected_min() == 0 && !flag.empty()) {
      const bool is_bare = is_one_of_words(value, {"", "true", "{}"});
      words += " " + flag + (is_bare ? "" : "=" + shell_word(value));
    } else if (!words.empty() && option.get_delimiter() != '\0') {
      words += option.get_delimiter() + shell_word(value);
    } else if (flag.empty() || (!words.empty() && option.get_allow_extra_args())) {
      words += " " + shell_word(value);
    } else {
      words += " " + flag + (value.starts_with('-') ? "=" : " ") + shell_word(value);
    }
  }
  return words;
}

// Python writes its questions to a new temporary folder for each call.
std::string identity_of_tasks(const CLI::Option& option) {
  constexpr size_t kMaxHashedBytes = 64U << 20;
  std::string identity;
  for (const std::string& given : option.results()) {
    for (const std::string& word : CLI::detail::split(given, ',')) {
      const Path file = expanded(word);
      std::error_code error;
      const bool is_file = std::filesystem::is_regular_file(file, error);
      const std::string text = is_file ? read_file(file, kMaxHashedBytes).value_or("") : "";
      identity += "," + (text.empty() ? word : file.filename().string() + sha256(text).hex());
    }
  }
  return identity;
}

}  // namespace

std::string without_credentials(const std::string& flag, std::string value) {
  // muster passes these on or ignores them, so it cannot know what they hold.
  if (is_one_of_words(flag, {"--sbatch_arg", "--wandb_args", "--wandb_config_args",
                             "--trackio_args", "--hf_hub_log_args"}))
    return kOmittedValue;
  omit_secret_variables(value);
  omit_url_secrets(value);
  omit_known_keys(value);
  if (is_one_of_words(flag, {"--model_args", "--judge_args", "--gen_kwargs", "--metadata"}) ||
      (flag == "--vary" && (value.starts_with("gen_kwargs") || value.starts_with("gen-kwargs"))))
    omit_secret_settings(value);
  return without_tokens(std::move(value));
}

RecordedCommand recorded_command(const CLI::App& command) {
  const char* series = std::getenv("MUSTER_SERIES");
  const bool is_series = series != nullptr && *series != '\0';
  std::string text = "muster " + command.get_name();
  std::map<std::string, std::string> identities;
  std::string force, models;
  for (const CLI::Option* option : command.parse_order()) {
    const std::string name = option->get_single_name();
    if (is_one_of_words(name, {"ip", "port", "token_file", "proxy", "insecure"})) continue;
    const auto [identity, is_new] = identities.try_emplace(name);
    if (!is_new) continue;
    const std::string words = words_of_option(*option);
    text += words;
    if (name == "force") force = words;
    if (name == "llm_name") models = words;
    if (!is_one_of_words(name, {"json", "detach", "verbose", "output_path", "log_samples", "force",
                                "local", "quorum_wait"}) &&
        !(is_series && name == "llm_name"))
      identity->second = name == "tasks" ? identity_of_tasks(*option) : words;
  }
  Hasher key;
  std::error_code error;
  key.add_field(command.get_name());
  key.add_field(is_series ? series : std::filesystem::current_path(error).string());
  for (const auto& [name, identity] : identities) {
    if (!identity.empty()) key.add_field(identity);
  }
  const std::string digest = key.finish_sha256().hex();
  // The rest of the limit is for the keys of --vary.
  constexpr size_t kMaxTextBytes = wire::kMaxCommandBytes - 256;
  return {.text = wire::fit_sentence(text, kMaxTextBytes),
          .key = digest,
          .resume_key = sha256(digest + force + models).hex(),
          .continues = is_series && std::getenv("MUSTER_SERIES_CONTINUES") != nullptr};
}

}  // namespace muster::cli
