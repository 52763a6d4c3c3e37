#include "client/template_files.h"

#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/cause.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/model_file.h"
#include "base/printable.h"
#include "eval/text.h"
#include "host/model/model_directory.h"
#include "host/model/model_layout.h"
#include "host/model/parameter_count.h"
#include "wire/job_limits.h"
#include "wire/model/model_needs.h"
#include "wire/runs/audience.h"

namespace muster::client {
namespace {

// As in python/muster/tasks/tokenizer_files.py, whose rules this file follows.
constexpr size_t kMaxTokenizerJsonBytes = 32U << 20;
constexpr char kGenerationSettingsFile[] = "generation_config.json";

bool has_text(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

bool is_plain_file(const Path& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error);
}

// A missing file counts as an empty object.
Result<Json> read_settings_file(const Path& path) {
  if (!is_plain_file(path)) return Json::object();
  MUSTER_TRY(const std::string text, read_file(path, host::kMaxConfigBytes));
  auto settings = host::parse_model_config(text.empty() ? "{}" : text);
  return settings ? settings : fail(settings.error().in(path.string()));
}

// Adds a template that has a file of its own, with the line ends that Python would read.
Status add_template_file(const Path& folder, const std::string& name, Json& files) {
  if (!is_plain_file(folder / name)) return {};
  MUSTER_TRY(const std::string text, read_file(folder / name, wire::kMaxTemplateFilesBytes));
  if (!is_utf8(text)) return fail(Code::kDataLoss, (folder / name).string() + " is not UTF-8");
  files[name] = eval::replace_all(eval::replace_all(text, "\r\n", "\n"), "\r", "\n");
  return {};
}

// The templates that the options can select. `settings` is the folder's tokenizer_config.json.
Result<Json> template_excerpts(const Path& folder, const Json& settings,
                               const pb::LmEvalOptions& options) {
  Json files{{model_file::kTokenizerConfig, Json::object()}};
  if (const Json& listed = get_or_null(settings, "chat_template"); !listed.is_null())
    files[model_file::kTokenizerConfig]["chat_template"] = listed;
  MUSTER_TRY_STATUS(add_template_file(folder, host::kChatTemplateFile, files));
  std::string name = options.template_name();
  if (name.empty() && has_text(options.template_args(), R"("tools")")) name = "tool_use";
  if (!name.empty() && !has_text(name, "/")) {
    MUSTER_TRY_STATUS(
        add_template_file(folder, "additional_chat_templates/" + name + ".jinja", files));
  }
  return files;
}

// The end token, and the special tokens that `templates` mention. Other settings whose names end in
// "_token" stay here, because some libraries save a credential under such a name.
Json special_token_excerpt(const Json& settings, const std::string& templates) {
  Json kept = Json::object();
  if (!settings.is_object()) return kept;
  for (const auto& [name, value] : settings.items()) {
    if (name != "eos_token" && !(name.ends_with("_token") && has_text(templates, name))) continue;
    const Json& text = value.is_object() ? get_or_null(value, "content") : value;
    if (text.is_string() || text.is_null()) kept[name] = text;
  }
  return kept;
}

Json special_token_settings(const Json& settings, const std::string& templates) {
  Json kept = special_token_excerpt(settings, templates);
  for (const char* group : {"model_specific_special_tokens", "extra_special_tokens"}) {
    Json tokens = special_token_excerpt(get_or_null(settings, group), templates);
    if (!tokens.empty()) kept[group] = std::move(tokens);
  }
  return kept;
}

// The list in tokenizer.json, without building its vocabulary. A damaged or large file has none.
Json added_tokens_in_tokenizer(const Path& folder) {
  const Path path = folder / model_file::kTokenizer;
  const std::string text =
      is_plain_file(path) ? read_file(path, kMaxTokenizerJsonBytes).value_or("") : "";
  constexpr int kMaxTokenDepth = 3;
  const auto is_kept = [](int depth, Json::parse_event_t event, const Json& parsed) {
    return depth == 1 && event == Json::parse_event_t::key ? parsed == "added_tokens"
                                                           : depth <= kMaxTokenDepth;
  };
  const Json tokenizer = Json::parse(text, is_kept, /*allow_exceptions=*/false);
  const Json& tokens = get_or_null(tokenizer, "added_tokens");
  return tokens.is_array() ? tokens : Json::array();
}

// The added tokens that can end a turn or the thinking. Some tokenizers reserve thousands of
// numbered ones, so these are kept only if `mentions` has them.
Json added_token_excerpt(const Path& folder, const Json& settings, const std::string& mentions) {
  Json excerpt{{"added_tokens", Json::array()}};
  std::set<std::string> seen;
  const auto add = [&](const Json& token, const Json& id) {
    const std::string text = get_string(token, "content").value_or("");
    if (!(text.starts_with('<') || text.starts_with('[')) || !seen.insert(text).second) return;
    if (text.find_first_of("0123456789") != std::string::npos && !has_text(mentions, text)) {
      excerpt["omits_numbered_tokens"] = true;
      return;
    }
    excerpt["added_tokens"].push_back(
        {{"id", id}, {"content", text}, {"special", get_or_null(token, "special") == true}});
  };
  if (const Json& listed = get_or_null(settings, "added_tokens_decoder"); listed.is_object()) {
    for (const auto& [id, token] : listed.items()) add(token, id);
  }
  for (const Json& token : added_tokens_in_tokenizer(folder)) add(token, get_or_null(token, "id"));
  return excerpt;
}

// `folder` may be a GGUF file, which has nothing but `settings`.
Result<Json> tokenizer_excerpts(const Path& folder, const Json& settings,
                                const pb::JobRequest& request) {
  MUSTER_TRY(Json files, template_excerpts(folder, settings, request.lm_eval()));
  const std::string templates = files.dump();
  Json tokens = special_token_settings(settings, templates);
  if (!settings.contains("added_tokens_decoder")) {
    MUSTER_TRY(const Json map, read_settings_file(folder / model_file::kSpecialTokens));
    tokens.update(special_token_settings(map, templates));
  }
  files[model_file::kTokenizerConfig].update(tokens);
  const std::string mentions =
      files.dump() + request.lm_eval().template_args() + request.think_end_token();
  files[model_file::kTokenizer] = added_token_excerpt(folder, settings, mentions);
  return files;
}

// The end tokens. A damaged file counts as missing.
Json model_excerpts(const Path& folder) {
  const auto end_tokens = [](const Json& settings) {
    return Json{{"eos_token_id", get_or_null(settings, "eos_token_id")}};
  };
  const Json generation = read_settings_file(folder / kGenerationSettingsFile).value_or(Json());
  if (!generation.empty()) return {{kGenerationSettingsFile, end_tokens(generation)}};
  const Json config = read_settings_file(folder / model_file::kConfig).value_or(Json());
  Json excerpt = end_tokens(config);
  excerpt["text_config"] = end_tokens(get_or_null(config, "text_config"));
  return {{model_file::kConfig, std::move(excerpt)}};
}

const std::string& template_directory(const pb::ModelPin& model) {
  return model.options().has_tokenizer() ? model.options().tokenizer().path() : model.path();
}

Result<Json> excerpts_of_tokenizer(const pb::ModelPin& model, const pb::JobRequest& request) {
  const pb::ModelOptions& options = model.options();
  const Path folder = Path(template_directory(model)) / options.subfolder();
  if (options.gguf_file().empty() || options.has_tokenizer()) {
    MUSTER_TRY(const Json settings, read_settings_file(folder / model_file::kTokenizerConfig));
    return tokenizer_excerpts(folder, settings, request);
  }
  if (!wire::is_packed(model)) return fail(Code::kUnsupported, "it is inside a GGUF file");
  MUSTER_TRY(const auto choice, host::file_choice(options));
  MUSTER_TRY(const auto reader, host::open_directory(model.path(), choice));
  MUSTER_TRY(const auto header, host::read_gguf_header(reader, choice.gguf));
  return tokenizer_excerpts(folder / options.gguf_file(), host::gguf_tokenizer_config(header),
                            request);
}

Result<Json> excerpts_of_directories(const pb::ModelPin& model, const pb::JobRequest& request) {
  const pb::ModelOptions& options = model.options();
  Json parts = Json::object();
  MUSTER_TRY(parts["tokenizer"], excerpts_of_tokenizer(model, request));
  if (!model.path().empty() && options.gguf_file().empty())
    parts["model"] = model_excerpts(Path(model.path()) / options.subfolder());
  if (const Path adapter = options.adapter().path(); !adapter.empty()) {
    MUSTER_TRY(const Json settings, read_settings_file(adapter / model_file::kTokenizerConfig));
    MUSTER_TRY(parts["adapter"], template_excerpts(adapter, settings, request.lm_eval()));
  }
  if (parts.dump().size() <= wire::kMaxTemplateFilesBytes) return parts;
  return fail(Code::kUnsupported, "with its tokens, it has more than " +
                                      std::to_string(wire::kMaxTemplateFilesBytes >> 10) + " KiB");
}

}  // namespace

Result<Json> read_template_files(const pb::ModelPin& model, const pb::JobRequest& request) {
  auto parts = excerpts_of_directories(model, request);
  if (parts) return parts;
  return fail(Code::kUnsupported,
              "the chat template cannot be sent to the pool (" + parts.error().message + ")",
              Cause::kNeedsClient);
}

bool folder_has_template(const std::string& path) {
  if (path.empty()) return false;
  const Json settings =
      read_settings_file(Path(path) / model_file::kTokenizerConfig).value_or(Json());
  return is_plain_file(Path(path) / host::kChatTemplateFile) ||
         !get_or_null(settings, "chat_template").is_null();
}

void add_own_chat_template(const pb::JobRow& run, Json& configs) {
  for (Json& config : configs) {
    const auto digest = get_string(config, "chat_template_sha");
    if (!digest || !wire::has_template_in_directory(run.model())) continue;
    const Json values = read_template_files(run.model(), run.request()).value_or(Json()).flatten();
    for (const Json& value : values) {
      if (value.is_string() && sha256(value.get<std::string>()).hex() == *digest)
        config["chat_template"] = value;
    }
  }
}

}  // namespace muster::client
