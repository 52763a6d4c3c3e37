#include "served/server_info.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "base/lower_case.h"
#include "base/printable.h"

namespace muster::served {
namespace {

constexpr size_t kMaxListingBytes = size_t{16} << 20, kMaxServedNameBytes = 200;
constexpr std::chrono::seconds kListingTimeout{20};

// Null unless the server replies with JSON and status 200.
Result<Json> fetch_listing(const Endpoint& endpoint, const std::string& url,
                           std::optional<std::string> body = std::nullopt) {
  std::string text;
  io::HttpHead head;
  io::HttpRequest request = request_to(endpoint, url);
  request.body = std::move(body);
  request.head = &head;
  request.deadline = std::min(endpoint.timeout, kListingTimeout);
  request.sink = [&](std::string_view piece) {
    return text.append(piece).size() <= kMaxListingBytes;
  };
  const Result<int> status = io::HttpSession().send(request);
  if (!status && head.status == 0) return fail(status.error());
  return status && *status == 200 ? parse_json(text, text.size()).value_or(Json()) : Json();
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
        .append(printable(endpoint.without_key(text_under(models[i], "id")), kMaxServedNameBytes));
  }
  if (models.size() > kMaxListedModels) names += " and more";
  if (endpoint.model.empty()) {
    return {Code::kInvalidArgument,
            "name a model of " + endpoint.url.authority() + " with model=NAME" + names};
  }
  return {Code::kNotFound,
          endpoint.url.authority() + " has no model '" + endpoint.model + "'" + names};
}

// llama-server lists a file by its name or its path.
bool is_entry_of(const Json& entry, const std::string& model) {
  const std::string id = text_under(entry, "id");
  const std::string file = id.substr(id.rfind('/') + 1);
  const Json& aliases = list_under(entry, "aliases");
  return id == model || file == model.substr(model.rfind('/') + 1) || file == model + ".gguf" ||
         std::find(aliases.begin(), aliases.end(), Json(model)) != aliases.end();
}

Status examine_ollama(const Endpoint& endpoint, const Json& models, ServerInfo& info) {
  const bool has_tag = endpoint.model.find(':', endpoint.model.rfind('/') + 1) != std::string::npos;
  const std::string name = lower(has_tag ? endpoint.model : endpoint.model + ":latest");
  MUSTER_TRY(const Json tags, fetch_listing(endpoint, ollama_url(endpoint, "tags")));
  const Json& listed = list_under(tags, "models");
  const auto entry = std::find_if(listed.begin(), listed.end(), [&](const Json& one) {
    return lower(text_under(one, "name")) == name;
  });
  if (entry == listed.end())
    return tags.is_null() ? Status() : fail(unknown_model(endpoint, models));
  // The digest of a cloud model does not cover its weights.
  if (entry->contains("remote_host")) return {};
  info.version = printable(text_under(*entry, "digest"), 80);
  MUSTER_TRY(const Json shown, fetch_listing(endpoint, ollama_url(endpoint, "show"),
                                             Json{{"model", endpoint.model}}.dump()));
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
  } else if (owner == "vllm" || owner == "sglang" || owner == "muster") {
    info.dialect = Dialect::kVllm;
    info.software = owner;
  } else if (owner == "organization_owner") {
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
}

}  // namespace

std::string model_identity(const Endpoint& endpoint, const ServerInfo& info) {
  return Json::array({endpoint.url.of(), endpoint.model, info.version, info.software}).dump();
}

io::HttpRequest request_to(const Endpoint& endpoint, const std::string& url) {
  io::HttpRequest request;
  request.url = url;
  request.headers = {"Content-Type: application/json", "Expect:"};
  if (!endpoint.key.empty()) request.headers.push_back("Authorization: Bearer " + endpoint.key);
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

Result<ServerInfo> examine_server(const Endpoint& endpoint) {
  const auto listing = fetch_listing(endpoint, endpoint.url.of("/models"));
  if (!listing) {
    return fail(Code::kUnavailable,
                listing.error().message + "; check base_url, and that the server is running");
  }
  const Json& models = list_under(*listing, "data");
  ServerInfo info;
  if (endpoint.model.empty()) return fail(unknown_model(endpoint, models));
  MUSTER_TRY_STATUS(identify_software(endpoint, models, info));
  const auto entry = std::find_if(models.begin(), models.end(), [&](const Json& one) {
    return is_entry_of(one, endpoint.model);
  });
  if (entry != models.end()) {
    info.context_tokens = get_int(*entry, "max_model_len")
                              .value_or(get_int(get_or_null(*entry, "meta"), "n_ctx").value_or(0));
  } else if (info.dialect == Dialect::kLlamaServer || info.software == "LM Studio") {
    return fail(unknown_model(endpoint, models));  // Both would answer with the loaded model.
  }
  if (!endpoint.revision.empty())
    info.version = endpoint.revision + (info.version.empty() ? "" : " " + info.version);
  warn_of_unused_settings(endpoint, info);
  return info;
}

}  // namespace muster::served
