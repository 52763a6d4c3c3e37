#include "cli/flags/served_args.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "base/lower_case.h"
#include "base/printable.h"
#include "cli/flags/key_values.h"
#include "cli/output/run_note.h"

namespace muster::cli {
namespace {

constexpr const char* kOpenAiBackend = "openai-chat-completions";
constexpr const char *kOpenAiUrl = "https://api.openai.com/v1", *kKeyVariable = "OPENAI_API_KEY";
constexpr size_t kMaxServedNameBytes = 200, kMaxServedSettingsBytes = served::kMaxSettingsBytes;

// lm-eval needs these to send tokens, or to work around what muster handles itself.
constexpr std::string_view kIdleServedArgs[] = {
    "tokenizer",  "tokenizer_backend", "tokenized_requests", "batch_size",
    "eos_string", "max_images",        "trust_remote_code",  "use_fast_tokenizer"};
constexpr std::string_view kSecretServedArgs[] = {"api_key", "auth_token", "token",  "header",
                                                  "headers", "key",        "api-key"};

std::string value_of_variable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  return value == nullptr ? "" : CLI::detail::trim_copy(value);
}

Result<uint32_t> number_within(const KeyValue& arg, uint32_t low, uint32_t high) {
  const std::optional<uint32_t> number = arg.as_whole_number();
  if (number && *number >= low && *number <= high) return *number;
  return fail(Code::kInvalidArgument, arg.key + " must be a whole number from " +
                                          std::to_string(low) + " to " + std::to_string(high));
}

Result<std::string> served_name(const std::string& key, const std::string& value) {
  if (value.find_first_not_of('.') != std::string::npos &&
      printable(value, kMaxServedNameBytes) == value)
    return value;
  return fail(Code::kInvalidArgument, key + " must be a name of 1 to 200 bytes");
}

Error key_in_arguments() {
  return {Code::kInvalidArgument,
          "commands are kept and other users can see them, so they must not have a key; put it "
          "into OPENAI_API_KEY, or name its variable with api_key_env=NAME or header_env={...}"};
}

Status read_key_variable(const KeyValue& arg, served::Endpoint& endpoint) {
  // A value that names no variable may be the key itself.
  if (value_of_variable(arg.value).empty()) {
    return fail(Code::kInvalidArgument,
                "api_key_env must be the name of an exported variable that has the key");
  }
  endpoint.key_variable = arg.value;
  return {};
}

bool is_one_ascii_line(const std::string& text) {
  return std::ranges::all_of(text, [](char one) { return one >= ' ' && one < 0x7f; });
}

// No error quotes the argument, which may have a value in place of a name.
Status read_header_variables(const KeyValue& arg, served::Endpoint& endpoint) {
  constexpr std::string_view kOwnHeaders[] = {"content-type", "content-length", "transfer-encoding",
                                              "expect"};
  const auto refuse = [](const std::string& why) {
    return fail(Code::kInvalidArgument, "header_env " + why);
  };
  const auto is_of_name = [](unsigned char one) {
    return std::isalnum(one) != 0 || one == '-' || one == '_' || one == '.';
  };
  const auto names = parse_json(arg.value, kMaxServedSettingsBytes);
  if (!names || !names->is_object())
    return refuse(R"(must be a JSON object of up to 1024 bytes, such as {"api-key":"AZURE_KEY"})");
  for (const auto& entry : names->items()) {
    const std::string name = lower(entry.key());
    if (name.empty() || !std::ranges::all_of(name, is_of_name))
      return refuse("has a header whose name is not made of letters, digits, '-', '_' and '.'");
    if (std::ranges::count(kOwnHeaders, name) > 0) return refuse("cannot set " + name);
    const std::string variable = entry.value().is_string() ? entry.value().get<std::string>() : "";
    const std::string value = value_of_variable(variable);
    if (value.empty()) return refuse("must give each header the name of an exported variable");
    if (!is_one_ascii_line(value))
      return refuse("names " + variable + ", which must be one line of ASCII");
    endpoint.headers.push_back({name, variable, value});
  }
  return {};
}

Status read_extra_body(const KeyValue& arg, served::Endpoint& endpoint) {
  const auto body = parse_json(arg.value, kMaxServedSettingsBytes);
  if (!body || !body->is_object())
    return fail(Code::kInvalidArgument, "extra_body must be a JSON object of up to 1024 bytes");
  for (const auto& entry : body->items()) {
    if (std::ranges::count(kSecretServedArgs, entry.key()) > 0) return fail(key_in_arguments());
  }
  for (const std::string_view key :
       {"model", "messages", "prompt", "n", "stop", "seed", "temperature", "max_tokens"}) {
    // A server may refuse these two without naming them.
    const bool is_optional = key == "seed" || key == "temperature";
    if (body->contains(key) && !(is_optional && get_or_null(*body, key).is_null()))
      return fail(Code::kInvalidArgument, "extra_body cannot set " + std::string(key));
  }
  endpoint.extra_body = *body;
  return {};
}

// False if the argument is not about the server.
Result<bool> apply_served_arg(const KeyValue& arg, std::string& url, served::Endpoint& endpoint) {
  constexpr uint32_t kMaxConcurrency = 512, kMaxRetries = 100, kMaxTimeoutSeconds = 1'000'000;
  const std::string& key = arg.key;
  if (key == "base_url") {
    url = arg.value;
  } else if (key == "model" || key == "pretrained") {
    MUSTER_TRY(std::string name, served_name(key, arg.value));
    if (key == "model" || endpoint.model.empty()) endpoint.model = std::move(name);
  } else if (key == "revision") {
    MUSTER_TRY(const std::string name, served_name(key, arg.value));
    if (name != "main") endpoint.revision = name;  // lm-eval's default identifies nothing.
  } else if (key == "num_concurrent") {
    MUSTER_TRY(endpoint.concurrency, number_within(arg, 1, kMaxConcurrency));
  } else if (key == "max_retries") {
    MUSTER_TRY(endpoint.retries, number_within(arg, 0, kMaxRetries));
  } else if (key == "timeout") {
    MUSTER_TRY(const uint32_t seconds, number_within(arg, 1, kMaxTimeoutSeconds));
    endpoint.given_timeout = std::chrono::seconds(seconds);
  } else if (key == "max_length") {
    MUSTER_TRY(endpoint.context_tokens, number_within(arg, 1, INT32_MAX));
  } else if (key == "add_bos_token") {
    endpoint.add_bos_token = arg.as_bool();
    if (!endpoint.add_bos_token.has_value())
      print_run_note("add_bos_token= has no effect: its value is neither True nor False");
  } else if (key == "api_key_env") {
    MUSTER_TRY_STATUS(read_key_variable(arg, endpoint));
  } else if (key == "header_env") {
    MUSTER_TRY_STATUS(read_header_variables(arg, endpoint));
  } else if (key == "extra_body") {
    MUSTER_TRY_STATUS(read_extra_body(arg, endpoint));
  } else if (std::ranges::count(kSecretServedArgs, lower(key)) > 0) {
    constexpr std::string_view kPlaceholders[] = {"",      "empty",  "none",
                                                  "dummy", "ollama", "lm-studio"};
    if (std::ranges::count(kPlaceholders, lower(arg.value)) == 0) return fail(key_in_arguments());
  } else if (key == "verify_certificate" || key == "ca_cert_path") {
    if (arg.as_bool() == true) return true;
    return fail(Code::kUnsupported,
                key + " is not supported: name the server's certificate in SSL_CERT_FILE");
  } else if (std::ranges::count(kIdleServedArgs, key) > 0 ||
             (key == "truncate" && arg.as_bool() == false)) {
    print_run_note(key + "= has no effect on a served model");
  } else {
    return false;
  }
  return true;
}

// Empty if the key does not show whose it is.
std::string origin_of_default_key() {
  const std::string key = value_of_variable(kKeyVariable);
  std::string url = value_of_variable("OPENAI_BASE_URL");
  if (url.empty() && (key.starts_with("sk-proj-") || key.starts_with("sk-svcacct-")))
    url = kOpenAiUrl;
  const auto parsed = served::parse_base_url(url);
  return parsed ? parsed->origin : "";
}

bool is_open_ai(const served::BaseUrl& url) { return url.of() == kOpenAiUrl; }

Status read_key(served::Endpoint& endpoint, bool may_take_default) {
  const auto warn_if_unencrypted = [&](const std::string& what, const std::string& variable) {
    if (!endpoint.url.leaves_machine_unencrypted()) return;
    print_run_note("warning: the " + what + " in " + variable + " goes to " +
                   endpoint.url.authority() + " unencrypted; use https, or unset the variable");
  };
  for (const served::SecretHeader& header : endpoint.headers)
    warn_if_unencrypted("header", header.variable);
  if (std::ranges::count(endpoint.headers, "authorization", &served::SecretHeader::name) > 0) {
    if (endpoint.key_variable.empty()) return {};
    return fail(Code::kInvalidArgument,
                "api_key_env and header_env both set the header Authorization; remove one");
  }
  const std::string owner = origin_of_default_key();
  if (endpoint.key_variable.empty() &&
      (owner.empty() ? may_take_default : owner == endpoint.url.origin))
    endpoint.key_variable = kKeyVariable;
  if (endpoint.key_variable.empty()) return {};
  endpoint.key = value_of_variable(endpoint.key_variable);
  if (!is_one_ascii_line(endpoint.key)) {
    return fail(Code::kInvalidArgument,
                "the key in " + endpoint.key_variable + " must be one line of ASCII");
  }
  if (!endpoint.key.empty()) warn_if_unencrypted("key", endpoint.key_variable);
  return {};
}

// lm-eval's clients sample whenever the temperature is above 0, whatever the task's do_sample is.
// They also pass on settings that belong to the chat template, which are returned.
std::vector<std::string> adapt_gen_kwargs(std::vector<std::string>& words) {
  const auto pairs = parse_key_values(words);
  if (!pairs) return {};  // The flag's own parser reports it.
  std::vector<std::string> of_template;
  words.clear();
  for (KeyValue pair : *pairs) {
    if (pair.key == "chat_template_kwargs") pair.key = "chat_template_args";
    const bool is_of_template = pair.key == "reasoning_effort" || pair.key == "chat_template_args";
    (is_of_template ? of_template : words).push_back(pair.word());
    if (double value = 0; pair.key == "temperature" &&
                          std::ranges::count(*pairs, "do_sample", &KeyValue::key) == 0 &&
                          CLI::detail::lexical_cast(pair.value, value))
      words.emplace_back(value > 0 ? "do_sample=True" : "do_sample=False");
  }
  return of_template;
}

// Divides the arguments that are not about the server among the flags of a checkpoint.
Status apply_other_served_args(const std::vector<std::string>& words, LmEvalFlags& flags) {
  MUSTER_TRY(const auto pairs, parse_key_values(words));
  flags.model_args.clear();
  std::vector<std::string> unknown;
  for (const KeyValue& pair : pairs) {
    if (pair.key == "max_gen_toks") {
      flags.gen_kwargs.insert(flags.gen_kwargs.begin(), pair.word());
    } else if (pair.key == "seed" || pair.key == "think_end_token" ||
               pair.key == "enable_thinking" || pair.key == "chat_template_args") {
      flags.model_args.push_back(pair.word());
    } else {
      unknown.push_back(pair.key);
    }
  }
  if (unknown.empty()) return {};
  return fail(
      Code::kUnsupported,
      fmt::format("'{}' {} not supported for a served model; pass settings of generation with "
                  "--gen_kwargs, and other fields of the request as extra_body={{...}}",
                  fmt::join(unknown, "', '"), unknown.size() == 1 ? "is" : "are"));
}

// For a base_url without --model.
std::string backend_of_url(const std::vector<std::string>& words) {
  for (const KeyValue& pair : parse_key_values(words).value_or(std::vector<KeyValue>())) {
    if (pair.key == "base_url" && !served::parse_base_url(pair.value, /*is_chat=*/true))
      return served::kCompletionsBackend;
  }
  return served::kLocalChatBackend;
}

// reasoning_effort=low is short for an entry of chat_template_args.
Result<std::vector<std::string>> fold_reasoning_effort(std::vector<KeyValue> pairs) {
  const auto effort = std::ranges::find(pairs, "reasoning_effort", &KeyValue::key);
  if (effort != pairs.end()) {
    const auto given = std::ranges::find(pairs, "chat_template_args", &KeyValue::key);
    auto arguments =
        parse_json(given == pairs.end() ? "{}" : given->value, kMaxServedSettingsBytes);
    if (!arguments || !arguments->is_object())
      return fail(Code::kInvalidArgument, "chat_template_args must be a JSON object");
    (*arguments)["reasoning_effort"] = effort->value;
    *effort = {"chat_template_args", arguments->dump(), true};
    if (given != pairs.end()) pairs.erase(given);
  }
  std::vector<std::string> words;
  for (const KeyValue& pair : pairs) words.push_back(pair.word());
  return words;
}

}  // namespace

bool is_served_backend(const std::string& name) {
  return name == served::kCompletionsBackend || name == served::kLocalChatBackend ||
         name == kOpenAiBackend;
}

bool names_server(const std::vector<std::string>& words) {
  return std::ranges::any_of(words, [](const std::string& word) {
    return word.find("base_url=") != std::string::npos ||
           word.find("\"base_url\"") != std::string::npos;
  });
}

Result<ServedArgs> parse_served_args(const std::string& backend,
                                     const std::vector<std::string>& words) {
  auto pairs = parse_key_values(words);
  // The parser's own error quotes the word, which may be a key.
  if (!pairs) return fail(Code::kInvalidArgument, "write KEY=VALUE pairs or a JSON object");
  ServedArgs args;
  served::Endpoint& endpoint = args.endpoint;
  endpoint.backend = backend.empty() ? served::kLocalChatBackend : backend;
  std::string url;
  if (backend == kOpenAiBackend) url = value_of_variable("OPENAI_BASE_URL");
  if (backend == kOpenAiBackend && url.empty()) url = kOpenAiUrl;
  std::vector<KeyValue> others;
  for (const KeyValue& pair : *pairs) {
    if (pair.is_none() && pair.key != "reasoning_effort") continue;
    MUSTER_TRY(const bool is_applied, apply_served_arg(pair, url, endpoint));
    if (!is_applied) others.push_back(pair);
  }
  MUSTER_TRY(endpoint.url, served::parse_base_url(url, endpoint.is_chat()));
  served::Endpoint secret = endpoint;
  secret.key =
      value_of_variable(endpoint.key_variable.empty() ? kKeyVariable : endpoint.key_variable);
  for (const std::string& word : words) {
    if (secret.without_secrets(word) != word) return fail(key_in_arguments());
  }
  MUSTER_TRY(args.others, fold_reasoning_effort(std::move(others)));
  return args;
}

Status read_server_key(served::Endpoint& endpoint, const served::BaseUrl* evaluated) {
  return read_key(endpoint, evaluated == nullptr || evaluated->origin == endpoint.url.origin ||
                                is_open_ai(endpoint.url));
}

Result<std::optional<served::Endpoint>> take_served_flags(
    LmEvalFlags& flags, const std::vector<std::string>& judge_args) {
  bool judge_takes_key = false;
  if (names_server(judge_args)) {
    const auto judge = parse_served_args("", judge_args);
    if (!judge) return fail(judge.error().in("--judge_args"));
    judge_takes_key = judge->endpoint.key_variable.empty() && is_open_ai(judge->endpoint.url);
  }
  if (flags.model == LmEvalFlags().model && names_server(flags.model_args))
    flags.model = backend_of_url(flags.model_args);
  if (!is_served_backend(flags.model)) return std::nullopt;
  std::vector<std::string> words = flags.model_args;
  for (std::string& word : adapt_gen_kwargs(flags.gen_kwargs)) words.push_back(std::move(word));
  auto args = parse_served_args(flags.model, words);
  const Status applied = args.and_then(
      [&](const ServedArgs& read) { return apply_other_served_args(read.others, flags); });
  if (!applied) return fail(applied.error().in("--model_args"));
  served::Endpoint& endpoint = args->endpoint;
  if (!endpoint.model.empty() && !flags.llm_names.empty())
    return fail(Code::kInvalidArgument, "name the model once: with --llm_name or with model=");
  for (const std::string& name : flags.llm_names)
    MUSTER_TRY_STATUS(served_name("--llm_name", name));
  if (flags.llm_names.empty()) flags.llm_names = {endpoint.model};
  flags.llm_name = "served";  // Only `llm_names` is read, and may have an empty name.
  flags.model = "hf";
  if (endpoint.is_chat()) flags.chat.options["apply_chat_template"] = "true";
  flags.chat.score_locally = true;
  MUSTER_TRY_STATUS(read_key(endpoint, !judge_takes_key || is_open_ai(endpoint.url)));
  return std::move(endpoint);
}

Status set_template_args(const std::string& json, served::Endpoint& endpoint) {
  endpoint.template_args = parse_json(json, json.size()).value_or(Json::object());
  if (endpoint.settings().size() <= kMaxServedSettingsBytes) return {};
  return fail(Code::kInvalidArgument,
              "chat_template_args and extra_body must have at most 1024 bytes together");
}

}  // namespace muster::cli
