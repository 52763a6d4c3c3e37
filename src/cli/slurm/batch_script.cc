#include "cli/slurm/batch_script.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "base/lower_case.h"
#include "cli/output/shell_word.h"

namespace muster::cli {
namespace {

// Some sites default to --export=NONE. Workers need these variables to find the model, the engine
// with its libraries, the Hub and the server.
constexpr const char* kWorkerVariables[] = {"PATH",
                                            "LD_LIBRARY_PATH",
                                            "PYTHONPATH",
                                            "CUDA_HOME",
                                            "XDG_CACHE_HOME",
                                            "MUSTER_TRANSFORMERS_ENGINE",
                                            "MUSTER_VLLM_ENGINE",
                                            "MUSTER_LLAMA_LIBRARY",
                                            "MUSTER_ATTENTION",
                                            "MUSTER_INSTRUCTION_SET",
                                            "MUSTER_GPU_CHECK",
                                            "MUSTER_NO_CROSS_CHECK",
                                            "HF_HOME",
                                            "HF_HUB_CACHE",
                                            "HUGGINGFACE_HUB_CACHE",
                                            "HF_HUB_OFFLINE",
                                            "TRANSFORMERS_OFFLINE",
                                            "HF_HUB_DISABLE_SYMLINKS",
                                            "HF_HUB_DISABLE_IMPLICIT_TOKEN",
                                            "HF_ENDPOINT",
                                            "HF_TOKEN_PATH",
                                            "HF_TOKEN",
                                            "HUGGING_FACE_HUB_TOKEN",
                                            "SSL_CERT_FILE",
                                            "SSL_CERT_DIR",
                                            "REQUESTS_CA_BUNDLE",
                                            "CURL_CA_BUNDLE",
                                            "http_proxy",
                                            "HTTP_PROXY",
                                            "https_proxy",
                                            "HTTPS_PROXY",
                                            "all_proxy",
                                            "ALL_PROXY",
                                            "no_proxy",
                                            "NO_PROXY"};

// A token, or an address with a user name and password.
bool is_secret_variable(std::string_view name, std::string_view value) {
  const bool is_address =
      name.ends_with("_proxy") || name.ends_with("_PROXY") || name == "HF_ENDPOINT";
  return name == "HF_TOKEN" || name == "HUGGING_FACE_HUB_TOKEN" ||
         (is_address && value.find('@') != std::string_view::npos);
}

}  // namespace

std::string secret_export_flag() {
  const char* site_default = std::getenv("SBATCH_EXPORT");
  if (site_default == nullptr) return "";
  const std::string mode = lower(site_default);
  if (mode.empty() || mode == "all") return "";
  std::string names;
  for (const char* name : kWorkerVariables) {
    const char* value = std::getenv(name);
    if (value != nullptr && is_secret_variable(name, value)) names.append(",").append(name);
  }
  if (names.empty()) return "";
  return "--export=" + (mode == "none" || mode == "nil" ? names.substr(1) : site_default + names);
}

std::string batch_script(const BatchWorker& worker, const WorkerSlot& slot) {
  // A login profile may set a token, which would replace the slot's certificate.
  std::string script = "unset MUSTER_TOKEN MUSTER_SERVER\n";
  for (const std::string name : kWorkerVariables) {
    const char* value = std::getenv(name.c_str());
    if (value == nullptr || is_secret_variable(name, value)) continue;
    script += "export " + name + "=" + shell_word(value) + "\n";
  }
  if (!worker.direct_host.empty()) {
    script += "export no_proxy=" + shell_word(worker.direct_host) + ",\"${no_proxy:-$NO_PROXY}\"\n";
  }
  script += "set --";
  for (const std::string& word : worker.command) script += " " + shell_word(word);
  script += " " + shell_word("--state_dir=" + slot.folder.string()) + "\n";
  const auto sets_threads = [](const std::string& word) { return word.starts_with("--threads="); };
  if (std::ranges::none_of(worker.command, sets_threads)) {
    // A cluster without cpusets shows a job all cores of its node.
    script +=
        R"sh(if [ -n "$SLURM_CPUS_ON_NODE" ] && [ "$SLURM_CPUS_ON_NODE" -lt "$(unset OMP_NUM_THREADS; nproc)" ]; then
  set -- "$@" "--threads=$SLURM_CPUS_ON_NODE"
fi
)sh";
  }
  return script + "exec \"$@\"\n";
}

}  // namespace muster::cli
