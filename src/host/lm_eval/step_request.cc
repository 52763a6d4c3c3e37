#include "host/lm_eval/step_request.h"

#include "base/cause.h"
#include "base/engines.h"
#include "base/installed_file.h"
#include "eval/bundle.h"
#include "eval/generation_kwargs.h"
#include "eval/tasks/published_sizes.h"
#include "wire/job_limits.h"
#include "wire/job_options.h"
#include "wire/model/model_needs.h"
#include "wire/model/shared_weights.h"
#include "wire/route.h"
#include "wire/runs/audience.h"

namespace muster::host {
namespace {

constexpr uint64_t kStockTaskMemoryBytes = uint64_t{8} << 30;

std::string directory_or_repository(const std::string& path) {
  std::error_code error;
  const bool is_shared =
      path.starts_with(wire::kSharedHubFolder) && !std::filesystem::exists(path, error);
  return is_shared ? path.substr(wire::kSharedHubFolder.size()) : path;
}

// Where the child reads a part of the model. A coordinator gets a directory's files from the job,
// as `sent`, and never its path. Null if the job has none.
template <typename Source>
Json tokenizer_source(const Source& source, const Json& sent, bool stock_only) {
  if (source.path().empty()) {
    return {{"name", source.name()},
            {"revision", source.commit().empty() ? source.revision() : source.commit()}};
  }
  if (!stock_only) return {{"name", directory_or_repository(source.path())}};
  if (!sent.is_object() || sent.empty()) return nullptr;
  return {{"name", "./" + source.name()}, {"files", sent}};
}

Json tokenizer_of_job(const pb::ModelPin& model, const Json& sent, bool stock_only) {
  const pb::ModelOptions& options = model.options();
  const Json& files = get_or_null(sent, "tokenizer");
  Json json = options.has_tokenizer() ? tokenizer_source(options.tokenizer(), files, stock_only)
                                      : tokenizer_source(model, files, stock_only);
  if (json.is_null()) return json;
  if (!options.subfolder().empty()) json["subfolder"] = options.subfolder();
  if (!options.gguf_file().empty() && !options.has_tokenizer())
    json["gguf_file"] = options.gguf_file();
  return json;
}

// A Hub model has no pin before it is submitted.
bool runs_packed(const pb::JobRow& job) {
  return wire::is_packed(job.model()) || job.request().options().dtype() == kPackedDtype;
}

// Where the child finds the model's own end tokens, and an adapter's chat template.
void add_model_sources(const pb::JobRow& job, const Json& sent, bool stock_only, Json& request) {
  const pb::ModelPin& model = job.model();
  const pb::ModelOptions& options = model.options();
  if (options.has_adapter()) {
    request["has_adapter"] = true;
    request["adapter"] =
        tokenizer_source(options.adapter(), get_or_null(sent, "adapter"), stock_only);
  }
  Json source = tokenizer_source(model, get_or_null(sent, "model"), stock_only);
  if (source.is_null()) return;
  if (!options.gguf_file().empty()) {
    if (stock_only || !runs_packed(job)) return;
    source["gguf_file"] = options.gguf_file();  // For its context length.
  }
  if (!options.subfolder().empty()) source["subfolder"] = options.subfolder();
  request["model"] = std::move(source);
}

// Null if the job has none.
Result<Json> sent_template_files(const pb::LmEvalOptions& chat) {
  if (chat.template_files().empty()) return Json();
  auto files = parse_json(chat.template_files(), wire::kMaxTemplateFilesBytes);
  if (files) return files;
  return fail(Code::kInvalidArgument,
              "the job's chat template is malformed: " + files.error().message);
}

// The keys have lm-eval's name of a configuration, and none for the default one.
Json published_rows() {
  Json rows = Json::object();
  for (const eval::Split& split : eval::published_splits()) {
    const bool is_default =
        split.folder.empty() || split.folder == "data" || split.folder == "default";
    const std::string name = split.repository + (is_default ? "" : "/" + split.folder);
    rows[name + ", split " + split.name] = split.rows;
  }
  return rows;
}

Json settings_request(const LmEvalSettings& settings) {
  Json json{{"stock_only", settings.stock_only},
            {"sample_lines", true},
            {"confirm_run_unsafe_code", settings.confirm_run_unsafe_code}};
  if (settings.stock_only) json["memory_bytes"] = kStockTaskMemoryBytes;
  const auto add_path = [&](const char* key, const Path& path) {
    std::error_code error;
    if (!path.empty()) json[key] = std::filesystem::absolute(path, error).string();
  };
  add_path("data_dir", settings.data_dir);
  if (!settings.data_dir.empty()) json["published_rows"] = published_rows();
  add_path("include_path", settings.include_path);
  if (eval::check_bundle()) add_path("bundle", installed_path(eval::kBundleFile));
  return json;
}

}  // namespace

Result<Json> step_request(const LmEvalSettings& settings, const pb::JobRow& job) {
  const pb::JobRequest& request = job.request();
  const pb::LmEvalOptions& chat = request.lm_eval();
  const auto& words = chat.selection().empty() ? request.tasks() : chat.selection();
  if (settings.stock_only && !chat.metadata().empty())
    return fail(Code::kUnsupported, "a coordinator does not read --metadata", Cause::kNeedsClient);
  Json json = settings_request(settings);
  json["tasks"] = std::vector<std::string>(words.begin(), words.end());
  MUSTER_TRY_STATUS(eval::parse_gen_kwargs(request.gen_kwargs()));
  MUSTER_TRY_STATUS(eval::parse_gen_kwargs(chat.template_args()));
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.type == wire::JobOption::Type::kObject) json[option.field] = Json::object();
    if (option.fallback) json[option.field] = *option.fallback;
    if (Json value = option.get(request); !value.is_null()) json[option.field] = std::move(value);
  }
  // Only a server that knows packed weights also keeps the texts of such a job for its owner.
  if (settings.stock_only && chat.apply_chat_template() &&
      wire::has_template_in_gguf(job.model()) && !runs_packed(job)) {
    return fail(Code::kUnsupported,
                "the chat template is inside a GGUF file that transformers expands",
                Cause::kNeedsClient);
  }
  if (wire::route_of(job).sends_messages()) {
    json["sends_messages"] = true;
    if (!settings.files_command.empty()) json["files_command"] = settings.files_command;
    return json;
  }
  MUSTER_TRY(const Json sent, sent_template_files(chat));
  Json tokenizer = tokenizer_of_job(job.model(), sent, settings.stock_only);
  if (!tokenizer.is_null()) {
    json["tokenizer"] = std::move(tokenizer);
  } else if (chat.apply_chat_template()) {
    return fail(Code::kUnsupported, "a coordinator does not read a directory's chat template",
                Cause::kNeedsClient);
  }
  if (chat.apply_chat_template()) add_model_sources(job, sent, settings.stock_only, json);
  return json;
}

}  // namespace muster::host
