#include "host/lm_eval/step_request.h"

#include "base/cause.h"
#include "base/installed_file.h"
#include "eval/bundle.h"
#include "eval/generation_kwargs.h"
#include "wire/model/shared_weights.h"
#include "wire/task_options.h"

namespace muster::host {
namespace {

constexpr uint64_t kStockTaskMemoryBytes = uint64_t{8} << 30;

std::string directory_or_repository(const std::string& path) {
  std::error_code error;
  const bool is_shared =
      path.starts_with(wire::kSharedHubFolder) && !std::filesystem::exists(path, error);
  return is_shared ? path.substr(wire::kSharedHubFolder.size()) : path;
}

// Null for a directory that must not be read.
template <typename Source>
Json tokenizer_source(const Source& source, bool stock_only) {
  if (!source.path().empty())
    return stock_only ? Json() : Json{{"name", directory_or_repository(source.path())}};
  return {{"name", source.name()},
          {"revision", source.commit().empty() ? source.revision() : source.commit()}};
}

Json tokenizer_of_job(const pb::ModelPin& model, bool stock_only) {
  const pb::ModelOptions& options = model.options();
  Json json = options.has_tokenizer() ? tokenizer_source(options.tokenizer(), stock_only)
                                      : tokenizer_source(model, stock_only);
  if (json.is_null()) return json;
  if (!options.subfolder().empty()) json["subfolder"] = options.subfolder();
  if (!options.gguf_file().empty() && !options.has_tokenizer())
    json["gguf_file"] = options.gguf_file();
  return json;
}

Json settings_request(const LmEvalSettings& settings) {
  Json json{{"stock_only", settings.stock_only},
            {"confirm_run_unsafe_code", settings.confirm_run_unsafe_code}};
  if (settings.stock_only) json["memory_bytes"] = kStockTaskMemoryBytes;
  const auto add_path = [&](const char* key, const Path& path) {
    std::error_code error;
    if (!path.empty()) json[key] = std::filesystem::absolute(path, error).string();
  };
  add_path("data_dir", settings.data_dir);
  add_path("include_path", settings.include_path);
  if (eval::check_bundle()) add_path("bundle", installed_path(eval::kBundleFile));
  return json;
}

}  // namespace

Result<Json> step_request(const LmEvalSettings& settings, const pb::JobRow& job) {
  const pb::JobRequest& request = job.request();
  const pb::LmEvalOptions& chat = request.lm_eval();
  const eval::TaskOptions options = wire::task_options(request);
  const auto& words = chat.selection().empty() ? request.tasks() : chat.selection();
  Json json = settings_request(settings);
  json["tasks"] = std::vector<std::string>(words.begin(), words.end());
  if (options.num_fewshot) json["num_fewshot"] = *options.num_fewshot;
  if (options.limit) json["limit"] = *options.limit;
  json["python_seed"] = chat.python_seed();
  json["numpy_seed"] = wire::numpy_seed(request);
  json["fewshot_seed"] = options.fewshot_seed;
  json["sampling_seed"] = options.sampling_seed;
  MUSTER_TRY(json["gen_kwargs"], eval::parse_gen_kwargs(request.gen_kwargs()));
  MUSTER_TRY(json["template_args"], eval::parse_gen_kwargs(chat.template_args()));
  json["apply_chat_template"] = chat.apply_chat_template();
  json["fewshot_as_multiturn"] = chat.fewshot_as_multiturn();
  if (!chat.template_name().empty()) json["template_name"] = chat.template_name();
  if (!chat.system_instruction().empty()) json["system_instruction"] = chat.system_instruction();
  if (Json tokenizer = tokenizer_of_job(job.model(), settings.stock_only); !tokenizer.is_null()) {
    json["tokenizer"] = std::move(tokenizer);
  } else if (chat.apply_chat_template()) {
    return fail(Code::kUnsupported, "a coordinator does not read a directory's chat template",
                Cause::kNeedsClient);
  }
  return json;
}

}  // namespace muster::host
