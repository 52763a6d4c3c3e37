#include "apps/cluster/node_worker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "base/digest.h"
#include "base/disk/file_system.h"
#include "base/engines.h"
#include "eval/text.h"

namespace muster::apps {
namespace {

io::Fetch telling_progress(io::Fetch fetch) {
  fetch.count_shared = [](uint64_t done, uint64_t total) {
    tell_borrower({cli::NodeSays::kWeights, fmt::format("{} {}", done, total)});
  };
  return fetch;
}

// What follows the first clause of an error is advice for a lender.
std::string cause_on_node(const std::string& text) {
  return eval::replace_all(text.substr(0, text.find("; ")), "this machine", "it");
}

std::string why_node_lacks_model(const pb::ModelPin& model, const Error& error) {
  const std::string cause = cause_on_node(error.message);
  if (error.code == Code::kDisk) {
    // The worker's own TMPDIR is its private folder.
    const char* folder = std::getenv("TMPDIR");
    const bool is_shared = model.has_shared() && folder != nullptr;
    return fmt::format("{}; free some space in {}, or set {} on it", cause,
                       is_shared ? Path(folder).parent_path().string() : "its Hub cache",
                       is_shared ? "TMPDIR" : "HF_HOME");
  }
  if (model.has_shared()) return error.message;
  return "it cannot download the model (" + cause + "); add --share_weights to send it from here";
}

Result<Path> refusing_on_failure(const pb::ModelPin& model, Result<Path> obtained) {
  tell_borrower({cli::NodeSays::kWeights, "0 0"});
  if (obtained) return obtained;
  const Error& error = obtained.error();
  // The job waits for the end of a rate limit, and a lost link is noticed without this.
  const bool passes = error.code == Code::kInterrupted || error.retry_after_s > 0 ||
                      (model.has_shared() && error.code == Code::kUnavailable);
  if (passes) return obtained;
  tell_borrower({cli::NodeSays::kRefused, why_node_lacks_model(model, error)});
  // The fault is this node's, so it must not count as an objection to the model.
  return fail(Code::kUnavailable, error.message);
}

}  // namespace

void tell_borrower(const cli::NodeMessage& message) {
  const std::string line = cli::node_line(message);
  [[maybe_unused]] const ssize_t written = ::write(STDOUT_FILENO, line.data(), line.size());
}

std::string unique_host_name() {
  constexpr size_t kMaxNameBytes = 40, kDigits = 12;
  const std::string name = host_name();
  const std::string boot = read_file("/proc/sys/kernel/random/boot_id", 100).value_or("");
  return name.substr(0, kMaxNameBytes) + "-" + sha256(name + boot).hex().substr(0, kDigits);
}

Result<BorrowedNode> BorrowedNode::prepare(WorkerOptions& options, const std::string& python) {
  BorrowedNode node;
  MUSTER_TRY(node.python_, use_node_python(python));
  if (options.device == "cpu" || options.engine == kNativeEngine.name) return node;
  const Result<engine::Gpus>& gpus = node.gpus_ = engine::find_gpus();
  // The driver's file also shows a card that CUDA_VISIBLE_DEVICES hides.
  const bool has_gpu =
      gpus || gpus.error().code != Code::kNotFound || ::access("/dev/nvidiactl", F_OK) == 0;
  if (has_gpu) options.device = "cuda";
  node.needs_gpu_ = options.device == "cuda";
  return node;
}

Status BorrowedNode::report(const pb::Abilities& abilities) const {
  const bool uses_gpu = abilities.gpu_memory_bytes() > 0;
  if (needs_gpu_ && !uses_gpu && !gpus_) {
    return fail(Code::kUnsupported,
                fmt::format("it gives its worker no GPU ({}); pass --device cpu to use its CPU",
                            gpus_.error().message));
  }
  if (needs_gpu_ && !uses_gpu) {
    const bool lacks_engine = find_transformers_engine().empty();
    return fail(
        Code::kUnsupported,
        fmt::format("it cannot use its {}, and uses its CPU only with --device cpu: {}",
                    gpus_->name, lacks_engine ? python_.engine_remedy : abilities.notice()));
  }
  int cards = 0;
  for (const auto* offers : {&abilities.offers(), &abilities.packed_offers()}) {
    for (const pb::Engine& offer : *offers) cards = std::max(cards, offer.card_free_bytes_size());
  }
  const std::string kind = !uses_gpu ? "CPU" : gpus_ ? gpus_->name : "GPU";
  const cli::NodeReport report{
      .device = cards > 1 ? fmt::format("{} x {}", cards, kind) : kind,
      .engines = fmt::format("{}; {}; {}; {}", kind, fmt::join(abilities.engines(), " "),
                             python_.packages, fmt::join(llama_gpu_backends(), " ")),
      .abilities = abilities,
      .engine_remedy = python_.engine_remedy,
      .images_remedy = python_.images_remedy};
  tell_borrower({cli::NodeSays::kReport,
                 report.to_json().dump(-1, ' ', false, Json::error_handler_t::replace)});
  return {};
}

Result<Path> BorrowedNodeModels::obtain(const pb::ModelPin& model, const io::Fetch& fetch) {
  return refusing_on_failure(model, source_.obtain(model, telling_progress(fetch)));
}

Result<Path> BorrowedNodeModels::obtain_part(const pb::ModelPin& model, Part part,
                                             const io::Fetch& fetch) {
  return refusing_on_failure(model, source_.obtain_part(model, part, telling_progress(fetch)));
}

}  // namespace muster::apps
