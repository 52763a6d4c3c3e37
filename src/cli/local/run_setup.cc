#include "cli/local/run_setup.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <utility>

#include "base/digest.h"
#include "base/engines.h"
#include "base/llama_library.h"

namespace muster::cli {
namespace {

constexpr size_t kSetupDigits = 16, kMaxCardInformationBytes = 4096;

bool has_gpu_driver(const Path& root) {
  constexpr const char* kDriverFiles[] = {"dev/nvidiactl", "dev/kfd", "dev/dxg"};
  return std::ranges::any_of(kDriverFiles, [&](const char* file) {
    std::error_code error;
    return std::filesystem::exists(root / file, error);
  });
}

// The first line of each card's file is "Model: NAME".
std::set<std::string> nvidia_models(const Path& root) {
  std::set<std::string> models;
  std::error_code error;
  auto card = std::filesystem::directory_iterator(root / "proc/driver/nvidia/gpus", error);
  for (; !error && card != std::filesystem::directory_iterator(); card.increment(error)) {
    const std::string text =
        read_file(card->path() / "information", kMaxCardInformationBytes).value_or("");
    models.insert(text.substr(0, text.find('\n')));
  }
  return models;
}

void hash_cards(const DeviceChoice& device, const Path& root, Hasher& hasher) {
  for (const char* name : {"CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES"}) {
    const auto chosen = device.variables.find(name);
    const char* cards =
        chosen != device.variables.end() ? chosen->second.c_str() : std::getenv(name);
    hasher.add_field(cards != nullptr ? cards : "all");
  }
  for (const std::string& model : nvidia_models(root)) hasher.add_field(model);
}

std::set<Path> entries_in_folder(const Path& folder) {
  std::set<Path> entries;
  std::error_code error;
  auto entry = std::filesystem::directory_iterator(folder, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error))
    entries.insert(entry->path());
  return entries;
}

// PREFIX/bin/PROGRAM has its packages in PREFIX/lib/python*/site-packages/NAME-VERSION.dist-info.
void hash_package_versions(const Path& program, Hasher& hasher) {
  if (program.empty()) return;
  constexpr const char* kPackages[] = {"torch-", "transformers-", "vllm-", "lm_eval-"};
  for (const Path& python : entries_in_folder(program.parent_path().parent_path() / "lib")) {
    if (!python.filename().string().starts_with("python")) continue;
    for (const Path& entry : entries_in_folder(python / "site-packages")) {
      const std::string name = entry.filename().string();
      if (std::ranges::any_of(kPackages, [&](const char* one) { return name.starts_with(one); }))
        hasher.add_field(name);
    }
  }
}

// Reading all data would delay every command, so sizes and times stand for the contents. The ctime
// also reveals a copy that preserves the mtime. `seen` ends loops of links.
void hash_file_states(const Path& path, std::set<std::pair<dev_t, ino_t>>& seen, Hasher& hasher) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return;
  hasher.add_field(path.string());
  if (!S_ISDIR(status.st_mode)) {
    hasher.add_field(std::to_string(status.st_size));
    for (const timespec& time : {status.st_mtim, status.st_ctim})
      hasher.add_field(std::to_string(time.tv_sec) + "." + std::to_string(time.tv_nsec));
  } else if (seen.emplace(status.st_dev, status.st_ino).second) {
    for (const Path& entry : entries_in_folder(path)) {
      if (!entry.filename().string().starts_with('.')) hash_file_states(entry, seen, hasher);
    }
  }
}

void hash_data_variable(const char* name, Hasher& hasher) {
  const char* value = std::getenv(name);
  if (value == nullptr || *value == '\0') return hasher.add_field("");
  std::error_code error;
  const Path resolved = std::filesystem::canonical(expanded(value), error);
  if (error) return hasher.add_field(value);
  std::set<std::pair<dev_t, ino_t>> seen;
  hash_file_states(resolved, seen, hasher);
}

std::string finish_setup(bool may_use_gpus, Hasher& hasher) {
  const char* attention = std::getenv("MUSTER_ATTENTION");
  hasher.add_field(attention != nullptr ? attention : "");
  for (const char* name : {"MUSTER_DATA_DIR", "MUSTER_IRT_FILE"}) hash_data_variable(name, hasher);
  for (const EngineSpec& engine : kEngines) {
    if (engine.is_native() || engine.runs_packed || (engine.is_for_generation && !may_use_gpus))
      continue;
    const Path program = engine.find_program();
    hasher.add_field(program.string());
    hash_package_versions(program, hasher);
  }
  return hasher.finish_sha256().hex().substr(0, kSetupDigits);
}

}  // namespace

std::string local_setup(const DeviceChoice& device, const Path& root) {
  const bool may_use_gpus =
      device.kind == "cuda" || (device.kind == "auto" && has_gpu_driver(root));
  Hasher hasher;
  hasher.add_field(may_use_gpus ? device.kind : "cpu");
  if (may_use_gpus) hash_cards(device, root, hasher);
  return finish_setup(may_use_gpus, hasher);
}

std::string packed_setup(const std::string& setup, const std::string& device) {
  Hasher hasher;
  hasher.add_field(setup);
  hasher.add_field(kLlamaRequirement);
  hasher.add_field(find_llama_library().string());
  if (device != "cpu") {
    for (const std::string& backend : llama_gpu_backends()) hasher.add_field(backend);
  }
  return hasher.finish_sha256().hex().substr(0, kSetupDigits);
}

std::string slurm_setup(const std::string& device, const std::vector<std::string>& sbatch_args) {
  Hasher hasher;
  hasher.add_field("slurm " + device);
  for (const std::string& argument : sbatch_args) hasher.add_field(argument);
  return finish_setup(device != "cpu", hasher);
}

std::string nodes_setup(const std::string& device) {
  Hasher hasher;
  hasher.add_field("nodes " + device);
  return finish_setup(/*may_use_gpus=*/false, hasher);
}

std::string setup_with_engines(const std::string& setup, const std::string& engines) {
  return sha256(setup + engines).hex().substr(0, kSetupDigits);
}

}  // namespace muster::cli
