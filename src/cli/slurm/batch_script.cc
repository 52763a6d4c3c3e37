#include "cli/slurm/batch_script.h"

#include <algorithm>
#include <cstdlib>

#include "cli/output/shell_word.h"

namespace muster::cli {

std::string batch_script(const BatchWorker& worker, const WorkerSlot& slot) {
  // A login profile may set a token, which would replace the slot's certificate.
  std::string script = "unset MUSTER_TOKEN MUSTER_SERVER\n";
  // Some sites default to --export=NONE. These variables locate the model and the engine.
  for (const std::string name :
       {"HF_HOME", "HF_HUB_CACHE", "HUGGINGFACE_HUB_CACHE", "HF_HUB_OFFLINE", "XDG_CACHE_HOME",
        "MUSTER_TRANSFORMERS_ENGINE", "MUSTER_VLLM_ENGINE", "PATH"}) {
    const char* value = std::getenv(name.c_str());
    if (value != nullptr) script += "export " + name + "=" + shell_word(value) + "\n";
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
