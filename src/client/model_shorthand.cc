#include "client/model_shorthand.h"

#include <algorithm>
#include <cstdio>
#include <set>

#include "base/disk/gguf_magic.h"
#include "base/model_file.h"
#include "base/printable.h"
#include "client/directory_pin.h"
#include "eval/model_name.h"
#include "host/model/model_directory.h"
#include "host/model/parameter_count.h"

namespace muster::client {
namespace {

bool is_existing_file(const Path& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error);
}

std::set<std::string> names_in_model_folder(const Path& folder) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    names.insert(entry->path().filename().string());
  }
  return names;
}

bool has_model_weights(const Path& folder) {
  return !host::choose_files(names_in_model_folder(folder), {}).weights.empty();
}

// Empty if the folder has other weights, or not exactly one GGUF model.
std::string only_gguf_model(const Path& folder) {
  if (has_model_weights(folder)) return "";
  const std::set<std::string> names = names_in_model_folder(folder);
  const auto models = eval::gguf_models_among({names.begin(), names.end()});
  return models.size() == 1 ? models.front() : "";
}

Status expand_gguf_file(RunOptions& run) {
  pb::ModelOptions& options = run.model_options;
  if (!options.gguf_file().empty() || !options.subfolder().empty()) {
    return fail(Code::kInvalidArgument, run.model + " is a file; remove gguf_file= and subfolder=");
  }
  const Path file = run.model;
  options.set_gguf_file(file.filename().string());
  run.model = file.has_parent_path() ? file.parent_path().string() : ".";
  return {};
}

Status expand_adapter(const Path& folder, RunOptions& run) {
  const std::string advice = "; use --model_args pretrained=BASE,peft=ADAPTER";
  pb::ModelOptions& options = run.model_options;
  if (options.has_adapter())
    return fail(Code::kUnsupported, run.model + " is an adapter itself" + advice);
  const Path file = folder / model_file::kAdapter;
  MUSTER_TRY(const std::string text, read_file(file, host::kMaxConfigBytes));
  const auto config = host::parse_model_config(text);
  if (!config) return fail(config.error().in(file.string()));
  const std::string base = get_string(*config, "base_model_name_or_path").value_or("");
  if (base.empty()) return fail(Code::kNotFound, file.string() + " names no base model" + advice);
  std::error_code error;
  if (looks_like_path(base) ? !is_directory(expanded(base), error) : !eval::is_model_name(base)) {
    return fail(Code::kNotFound, file.string() + ": the base model " + printable(base) +
                                     " is not on this machine" + advice);
  }
  std::string source;
  if (run.revision.empty()) {
    run.revision = get_string(*config, "revision").value_or("");
    if (!run.revision.empty())
      source = ", at the revision '" + printable(run.revision) +
               "' that its adapter_config.json names (--model_args revision=main overrides that)";
  }
  // With --share_weights the base model is uploaded too, although the user did not name it.
  thread_local std::set<std::string> announced;  // Each job of a command resolves its model.
  if (announced.insert(run.model).second) {
    std::fprintf(stderr, "muster: %s is an adapter for %s%s\n", printable(run.model).c_str(),
                 printable(base).c_str(), source.c_str());
  }
  options.mutable_adapter()->set_name(run.model);
  // Training may have added tokens.
  if (!options.has_tokenizer() && (is_existing_file(folder / model_file::kTokenizer) ||
                                   is_existing_file(folder / "tokenizer.model"))) {
    options.mutable_tokenizer()->set_name(run.model);
  }
  run.model = base;
  return {};
}

struct HubUrl {
  std::string model;  // Empty: the text is no such URL.
  std::string path;   // Of a file or folder in the repository.
};

HubUrl parse_hub_url(std::string_view url) {
  const auto skip = [&](std::string_view prefix) {
    const bool has_prefix = url.starts_with(prefix);
    if (has_prefix) url.remove_prefix(prefix.size());
    return has_prefix;
  };
  for (const char* prefix : {"https://", "http://", "www."}) skip(prefix);
  if (!skip("huggingface.co/") && !skip("hf.co/") && !skip("hf://")) return {};
  std::string path;
  std::string name(url.substr(0, url.find_first_of("?#")));
  while (name.ends_with('/')) name.pop_back();
  for (const std::string_view view : {"/tree/", "/blob/", "/resolve/", "/commit/"}) {
    const size_t at = name.find(view);
    if (at == std::string::npos) continue;
    const size_t begin = at + view.size();
    const std::string revision = name.substr(begin, name.find('/', begin) - begin);
    path = name.substr(std::min(name.size(), begin + revision.size() + 1));
    name.resize(at);
    if (revision != "main") name.append("@").append(revision);
  }
  return eval::parse_model_name(name) ? HubUrl{name, path} : HubUrl{};
}

}  // namespace

std::string model_in_hub_url(std::string_view url) { return parse_hub_url(url).model; }

std::string without_hub_url(const std::string& typed) {
  const HubUrl url = parse_hub_url(typed);
  return url.model.empty() || !url.path.empty() || looks_like_path(typed) ? typed : url.model;
}

bool is_gguf_file(const std::string& typed) {
  const Path file = expanded(typed);
  return typed.ends_with(".gguf") ? is_existing_file(file) : has_gguf_magic(file);
}

std::string gguf_companion_kind(const std::string& typed) {
  if (eval::is_gguf_companion(typed)) return "not a language model by its name";
  const Path file = expanded(typed);
  const host::FileChoice choice{.gguf = file.filename().string()};
  const auto reader =
      host::open_directory(file.has_parent_path() ? file.parent_path() : ".", choice);
  if (!reader) return "";
  const auto header = host::read_gguf_header(*reader, choice.gguf);
  return header ? host::gguf_companion_kind(*header) : "";
}

eval::TaggedModel split_hub_tag(const std::string& typed) {
  if (const HubUrl url = parse_hub_url(typed);
      url.path.ends_with(".gguf") && !looks_like_path(typed))
    return {url.model, url.path};
  eval::TaggedModel tagged = eval::split_gguf_tag(typed);
  tagged.model = without_hub_url(tagged.model);
  if (looks_like_path(typed) || !eval::parse_model_name(tagged.model)) return {typed, ""};
  return tagged;
}

Result<RunOptions> expand_model_shorthand(RunOptions run) {
  pb::ModelOptions& options = run.model_options;
  const eval::TaggedModel tagged = split_hub_tag(run.model);
  if (options.adapter().name().ends_with(".gguf") || is_gguf_file(options.adapter().name())) {
    return fail(Code::kUnsupported,
                "peft: adapters in GGUF format are not supported; merge it into the model with "
                "llama.cpp's llama-export-lora, or name the PEFT folder that it was made from");
  }
  if (eval::is_gguf_tag(tagged.gguf_file) && tagged.model.find('/') == std::string::npos) {
    return fail(Code::kUnsupported,
                run.model + ": Ollama's names are not supported; name the file that 'ollama show " +
                    run.model +
                    " --modelfile' prints after FROM, or a repository as ORG/NAME:Q4_K_M");
  }
  if (!tagged.gguf_file.empty()) {
    if (!options.gguf_file().empty())
      return fail(Code::kInvalidArgument, run.model + " selects a file; remove gguf_file=");
    options.set_gguf_file(tagged.gguf_file);
  }
  run.model = tagged.model;
  std::error_code error;
  const Path folder = expanded(run.model);
  if (is_gguf_file(run.model)) {
    MUSTER_TRY_STATUS(expand_gguf_file(run));
  } else if (run.model.ends_with(".gguf") && looks_like_path(run.model) && !exists(folder, error)) {
    return fail(Code::kNotFound, run.model + ": no such file");
  } else if (looks_like_path(run.model) && is_existing_file(folder / model_file::kAdapter) &&
             !has_model_weights(folder)) {
    MUSTER_TRY_STATUS(expand_adapter(folder, run));
  } else if (looks_like_path(run.model) && options.gguf_file().empty()) {
    options.set_gguf_file(only_gguf_model(folder / options.subfolder()));
  }
  options.set_gguf_file(eval::gguf_parts(options.gguf_file()).front());
  return run;
}

}  // namespace muster::client
