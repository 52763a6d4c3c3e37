#include "wire/model/model_label.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/hex.h"
#include "eval/gguf_name.h"

namespace muster::wire {
namespace {

constexpr size_t kMaxShownComponents = 2;
constexpr size_t kCommitDigits = 40, kShownCommitDigits = 8;

// Empty if the path names no component, as "." and "a/.." do.
std::string directory_label(std::string_view path) {
  std::vector<std::string_view> components;
  bool is_shortened = path.starts_with('/');
  while (!path.empty()) {
    const std::string_view component = path.substr(0, path.find('/'));
    path.remove_prefix(std::min(path.size(), component.size() + 1));
    if (component == ".." || component == "..." || component == "~") {
      components.clear();
      is_shortened = true;
    } else if (!component.empty() && component != ".") {
      components.push_back(component);
    }
  }
  if (components.empty()) return "";
  const size_t first = components.size() - std::min(components.size(), kMaxShownComponents);
  std::string label = is_shortened || first > 0 ? "..." : ".";
  for (size_t i = first; i < components.size(); ++i) label.append("/").append(components[i]);
  return label;
}

std::string directory_label(std::string_view typed, std::string_view pinned_name) {
  std::string label = directory_label(typed);
  if (label.empty()) label = directory_label(pinned_name);
  return label.empty() ? "./" : label;
}

std::string revision_suffix(const std::string& revision) {
  if (revision.empty() || revision == "main") return "";
  return "@" +
         (is_hex(revision, kCommitDigits) ? revision.substr(0, kShownCommitDigits) : revision);
}

std::string weights_suffix(const pb::ModelOptions& options) {
  std::string text;
  const auto add = [&](const char* key, const std::string& value) {
    if (!value.empty()) text.append(text.empty() ? "" : ", ").append(key).append("=").append(value);
  };
  add("subfolder", options.subfolder());
  add("gguf_file", options.gguf_file());
  const pb::ModelPart& adapter = options.adapter();
  add("peft", adapter.path().empty() ? adapter.name() : directory_label("", adapter.name()));
  return text.empty() ? "" : " (" + text + ")";
}

// Removes the last component from the path, with the slashes before it, and returns it.
std::string_view take_last_component(std::string_view& path) {
  const std::string_view last = path.substr(path.rfind('/') + 1);
  path.remove_suffix(last.size());
  while (path.ends_with('/')) path.remove_suffix(1);
  return last;
}

}  // namespace

std::string public_model_name(const pb::ModelPin& model) {
  // The pool has looked up `name` on the Hub, whereas nothing checks `typed_name`.
  return model.path().empty() ? model.name() : directory_label(model.typed_name(), model.name());
}

std::string folder_label(const std::string& name, const std::string& digest) {
  return "./" + name + " (folder " + digest.substr(0, kShownCommitDigits) + ")";
}

std::string shared_hub_name(const pb::ModelPin& model, const std::string& path) {
  constexpr std::string_view kPrefix = "/hub/";
  return model.has_shared() && path.starts_with(kPrefix) ? path.substr(kPrefix.size()) : "";
}

std::string checkpoint_path(const std::string& path) {
  std::string_view rest = path;
  const std::string_view snapshot = take_last_component(rest);
  const std::string_view run_name = take_last_component(rest);
  if (take_last_component(rest) != "_muster") return path;
  const std::string run(rest);
  return take_last_component(rest) == run_name ? run + "/" + std::string(snapshot) : path;
}

std::string model_label(const pb::ModelPin& model) {
  const std::string revision = model.path().empty() ? revision_suffix(model.revision()) : "";
  if (model.has_served()) return model.name() + revision + " (served)";
  // A GGUF file is named as a command takes it.
  pb::ModelOptions options = model.options();
  std::string file;
  if (options.subfolder().empty() && !options.gguf_file().empty()) {
    const char* separator = !model.path().empty()                    ? "/"
                            : eval::is_gguf_tag(options.gguf_file()) ? ""
                                                                     : ":";
    file = separator + options.gguf_file();
    options.clear_gguf_file();
  }
  return public_model_name(model) + file + revision + weights_suffix(options);
}

}  // namespace muster::wire
