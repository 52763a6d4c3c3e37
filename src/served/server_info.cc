#include "served/server_info.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "base/lower_case.h"
#include "base/printable.h"
#include "served/chat/ollama_body.h"

namespace muster::served {
namespace {

constexpr size_t kMaxListingBytes = size_t{16} << 20, kMaxServedNameBytes = 200;
constexpr std::chrono::seconds kListingTimeout{20};

struct Listing {
  int status = 0;
  Json body;  // Null unless it is JSON.
};

Result<Listing> fetch_any_listing(const Endpoint& endpoint, const std::string& url,
                                  std::optional<std::string> body = std::nullopt) {
  std::string text;
  io::HttpHead head;
  io::HttpRequest request = request_to(endpoint, url);
  request.body = std::move(body);
  request.head = &head;
  request.deadline = std::min(endpoint.timeout(), kListingTimeout);
  request.sink = [&](std::string_view piece) {
    return text.append(piece).size() <= kMaxListingBytes;
  };
  const Result<int> status = io::HttpSession().send(request);
  // The first chat reports these refusals, with their own exit codes.
  if (head.proxy_status == 403 || head.proxy_status == 407)
    return Listing{head.proxy_status, Json()};
  if (!status && head.status == 0) return fail(status.error());
  return Listing{head.status, parse_json(text, text.size()).value_or(Json())};
}

// Null unless the server replies with JSON and status 200.
Result<Json> fetch_listing(const Endpoint& endpoint, const std::string& url,
                           std::optional<std::string> body = std::nullopt) {
  MUSTER_TRY(Listing listing, fetch_any_listing(endpoint, url, std::move(body)));
  return listing.status == 200 ? std::move(listing.body) : Json();
}

// Waits while the server is loading, and retries an accident. Otherwise its chats would soon work,
// although muster knows neither its model nor its dialect. Null if it has no listing.
Result<Json> await_models(const Endpoint& endpoint, const ServerWait& wait, ServerInfo& info) {
  constexpr std::chrono::milliseconds kListingInterval{250};
  const std::string server = endpoint.url.authority();
  const auto deadline = std::chrono::steady_clock::now() + endpoint.timeout();
  for (uint32_t attempts = 0;; ++attempts) {
    auto listing = fetch_any_listing(endpoint, endpoint.url.of("/models"));
    if (!listing) {
      return fail(Code::kUnavailable,
                  listing.error().message + "; check base_url, and that the server is running");
    }
    const int status = listing->status;
    if (status == 200) return std::move(listing->body);
    const ServerError error = read_server_error(status, listing->body);
    const Remedy remedy = remedy_for(error);
    if (status < 400 || status == 501 || (remedy != Remedy::kWait && remedy != Remedy::kRetry))
      return Json();
    const bool has_time =
        status == 503 ? std::chrono::steady_clock::now() < deadline : attempts < endpoint.retries;
    if (!has_time || !wait.is_interrupted) {
      if (error.kind.find("unavailable_error") != std::string::npos) {  // llama-server's.
        return fail(Code::kTryLater, server + " is still loading its model after timeout=" +
                                         std::to_string(endpoint.timeout().count()));
      }
      info.warnings.push_back("the server's list of models has failed (" + std::to_string(status) +
                              "), so muster could not check which model answers");
      return Json();
    }
    if (attempts == 0 && status == 503) {
      wait.on_note("waiting up to " + std::to_string(endpoint.timeout().count()) + " s for " +
                   server + ", which is not ready (503)");
    }
    // The pauses grow to 2 s.
    for (uint32_t i = 0; i <= std::min(attempts, 7U); ++i) {
      if (wait.is_interrupted()) return fail(Code::kInterrupted, "interrupted");
      std::this_thread::sleep_for(kListingInterval);
    }
  }
}

const Json& list_under(const Json& object, const char* key) {
  static const Json none = Json::array();
  return get_or_null(object, key).is_array() ? get_or_null(object, key) : none;
}

std::string text_under(const Json& object, const char* key) {
  return get_string(object, key).value_or("");
}

Error unknown_model(const Endpoint& endpoint, const Json& models) {
  constexpr size_t kMaxListedModels = 8;
  std::string names;
  for (size_t i = 0; i < std::min(models.size(), kMaxListedModels); ++i) {
    names.append(i == 0 ? "; it has " : ", ")
        .append(endpoint.shown(text_under(models[i], "id"), kMaxServedNameBytes));
  }
  if (models.size() > kMaxListedModels) names += " and more";
  if (endpoint.model.empty()) {
    return {Code::kInvalidArgument,
            "name a model of " + endpoint.url.authority() + " with model=NAME" + names};
  }
  return {Code::kNotFound,
          endpoint.url.authority() + " has no model '" + endpoint.model + "'" + names};
}

std::string last_name_in(std::string path) {
  while (path.ends_with('/')) path.pop_back();
  return lower(path.substr(path.rfind('/') + 1));
}

// A server may list a model by its name or its path.
bool is_entry_of(const Json& entry, const std::string& model) {
  const std::string file = last_name_in(text_under(entry, "id")), name = last_name_in(model);
  const Json& aliases = list_under(entry, "aliases");
  // SGLang reads "base:adapter", and refuses an adapter that it has not loaded.
  const bool is_base = text_under(entry, "owned_by") == "sglang" &&
                       file == last_name_in(model.substr(0, model.find(':')));
  return file == name || file == name + ".gguf" || is_base ||
         std::find(aliases.begin(), aliases.end(), Json(model)) != aliases.end();
}

// The field `truncate` is of version 0.12.6. A build from source calls itself 0.0.0.
bool ollama_cuts_prompts(const std::string& version) {
  std::array<int, 3> numbers{};
  const char *at = version.data(), *end = at + version.size();
  for (int& number : numbers) {
    at = std::from_chars(at, end, number).ptr;
    if (at != end) ++at;
  }
  return numbers > std::array{0, 0, 0} && numbers < std::array{0, 12, 6};
}

Status examine_ollama(const Endpoint& endpoint, const Json& models, ServerInfo& info) {
  const bool has_tag = endpoint.model.find(':', endpoint.model.rfind('/') + 1) != std::string::npos;
  const std::string name = lower(has_tag ? endpoint.model : endpoint.model + ":latest");
  MUSTER_TRY(const Json tags, fetch_listing(endpoint, ollama_url(endpoint, "tags")));
  const Json& listed = list_under(tags, "models");
  const auto entry = std::find_if(listed.begin(), listed.end(), [&](const Json& one) {
    return lower(text_under(one, "name")) == name;
  });
  // A cloud model needs no pull.
  const bool is_cloud = name.ends_with(":cloud") || name.ends_with("-cloud");
  if (entry == listed.end())
    return tags.is_null() || is_cloud ? Status() : fail(unknown_model(endpoint, models));
  // The digest of a cloud model does not cover its weights.
  if (entry->contains("remote_host")) return {};
  info.version = printable(text_under(*entry, "digest"), 80);
  if (!endpoint.is_chat()) return {};
  MUSTER_TRY(const Json shown, fetch_listing(endpoint, ollama_url(endpoint, "show"),
                                             Json{{"model", endpoint.model}}.dump()));
  const Json& abilities = list_under(shown, "capabilities");
  info.ignores_images = !abilities.empty() &&
                        std::find(abilities.begin(), abilities.end(), "vision") == abilities.end();
  if (text_under(shown, "template") == "{{ .Prompt }}" &&
      text_under(shown, "modelfile").find("\nRENDERER ") == std::string::npos) {
    info.warnings.emplace_back(
        "Ollama has no chat template for this model, so the model sees no roles or turns; add a "
        "TEMPLATE to its Modelfile");
  }
  if (get_or_null(shown, "system").is_string())
    info.warnings.emplace_back("Ollama adds the model's own system prompt to chats that have none");
  return {};
}

Status identify_software(const Endpoint& endpoint, const Json& models, ServerInfo& info) {
  const std::string owner = models.empty() ? "" : text_under(models.front(), "owned_by");
  if (owner == "llamacpp") {
    info.dialect = Dialect::kLlamaServer;
    info.software = "llama-server";
    const std::string& path = endpoint.url.path;
    const Json props =
        fetch_listing(endpoint, endpoint.url.origin + path.substr(0, path.rfind('/')) + "/props")
            .value_or(Json());
    info.ignores_tools =
        get_or_null(get_or_null(props, "chat_template_caps"), "supports_tools") == false;
  } else if (owner == "vllm" || owner == "sglang" || owner == "muster") {
    info.dialect = Dialect::kVllm;
    info.software = owner;
  } else if (owner == "organization_owner") {
    info.dialect = Dialect::kLmStudio;
    info.software = "LM Studio";
  } else if (endpoint.url.path.ends_with("/v1")) {
    const auto reply = fetch_listing(endpoint, ollama_url(endpoint, "version"));
    const std::string version = reply ? text_under(*reply, "version") : "";
    if (version.empty()) return {};
    // Other programs have this route too.
    const auto tags = fetch_listing(endpoint, ollama_url(endpoint, "tags"));
    if (!tags || !get_or_null(*tags, "models").is_array()) return {};
    info.dialect = Dialect::kOllama;
    info.software = "Ollama " + printable(version, 40);
    if (ollama_cuts_prompts(version)) {
      info.warnings.push_back(info.software +
                              " cuts prompts that exceed its context without a sign; upgrade it to "
                              "0.12.6 or later, or set a max_length that holds every prompt");
    }
    return examine_ollama(endpoint, models, info);
  }
  return {};
}

void warn_of_unused_settings(const Endpoint& endpoint, ServerInfo& info) {
  const bool is_ollama = info.dialect == Dialect::kOllama;
  if (!is_ollama && endpoint.context_tokens > 0)
    info.warnings.emplace_back("max_length has no effect: only Ollama takes it with a request");
  for (const auto& entry : endpoint.template_args.items()) {
    if (is_ollama && entry.key() != "enable_thinking" && entry.key() != "reasoning_effort")
      info.warnings.push_back(printable(entry.key()) + " was dropped: Ollama does not take it");
  }
  if (!is_ollama) return;
  for (const std::string& name : ignored_by_ollama(endpoint.extra_body))
    info.warnings.push_back("Ollama ignores " + printable(name) + " in extra_body");
}

}  // namespace

std::string apply_add_bos_token(const ServerInfo& info, Endpoint& endpoint) {
  if (!endpoint.add_bos_token.has_value()) return "";
  if (endpoint.is_chat()) return "add_bos_token= has no effect: the server's chat template decides";
  if (info.software != "vllm" && info.software != "muster")
    return "add_bos_token= has no effect: this server decides whether a prompt gets a BOS token";
  const Json given = endpoint.extra_body.value("add_special_tokens", Json(*endpoint.add_bos_token));
  if (given != *endpoint.add_bos_token)
    return "add_bos_token= has no effect: extra_body sets add_special_tokens";
  endpoint.extra_body["add_special_tokens"] = given;
  if (endpoint.settings().size() <= kMaxSettingsBytes) return "";
  endpoint.extra_body.erase("add_special_tokens");
  return "add_bos_token= has no effect: with it, extra_body would exceed 1024 bytes";
}

std::string model_identity(const Endpoint& endpoint, const ServerInfo& info) {
  Json identity = Json::array({endpoint.url.of(), endpoint.model, info.version, info.software});
  // A gateway may choose the model by a header. The values are secret, and may be renewed.
  for (const SecretHeader& header : endpoint.headers)
    identity.push_back(header.name + ": " + header.variable);
  // These servers ignored a setting as release 6 sent it, so its answers must not be reused.
  if (info.dialect == Dialect::kLmStudio ||
      (info.dialect == Dialect::kOllama &&
       to_ollama_fields(endpoint.extra_body) != endpoint.extra_body))
    identity.push_back(7);
  return identity.dump();
}

io::HttpRequest request_to(const Endpoint& endpoint, const std::string& url) {
  io::HttpRequest request;
  request.url = url;
  request.headers = {"Content-Type: application/json", "Expect:"};
  if (!endpoint.key.empty()) request.headers.push_back("Authorization: Bearer " + endpoint.key);
  for (const SecretHeader& header : endpoint.headers)
    request.headers.push_back(header.name + ": " + header.value);
  request.proxy = endpoint.proxy;
  request.authorities = io::authorities_of_environment();
  request.follows_redirects = false;
  request.may_be_slow = true;
  return request;
}

std::string ollama_url(const Endpoint& endpoint, const std::string& route) {
  const std::string& path = endpoint.url.path;
  return endpoint.url.origin + path.substr(0, path.rfind('/')) + "/api/" + route;
}

Result<ServerInfo> examine_server(const Endpoint& endpoint, const ServerWait& wait) {
  ServerInfo info;
  MUSTER_TRY(const Json listing, await_models(endpoint, wait, info));
  const Json& models = list_under(listing, "data");
  if (endpoint.model.empty()) return fail(unknown_model(endpoint, models));
  MUSTER_TRY_STATUS(identify_software(endpoint, models, info));
  const auto entry = std::find_if(models.begin(), models.end(), [&](const Json& one) {
    return is_entry_of(one, endpoint.model);
  });
  if (entry != models.end()) {
    info.context_tokens = get_int(*entry, "max_model_len")
                              .value_or(get_int(get_or_null(*entry, "meta"), "n_ctx").value_or(0));
  } else if (info.dialect == Dialect::kLlamaServer || info.dialect == Dialect::kLmStudio ||
             info.software == "sglang") {
    return fail(unknown_model(endpoint, models));  // They would answer with the loaded model.
  } else if (info.software.empty() && models.size() == 1) {
    // The name may be an alias, or the server may take any name.
    info.warnings.push_back("the server lists only '" +
                            endpoint.shown(text_under(models.front(), "id"), kMaxServedNameBytes) +
                            "', which may have answered in place of '" + endpoint.model + "'");
  }
  if (!endpoint.revision.empty())
    info.version = endpoint.revision + (info.version.empty() ? "" : " " + info.version);
  warn_of_unused_settings(endpoint, info);
  return info;
}

}  // namespace muster::served
