#include "cli/jobs/arithmetic.h"

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/engines.h"
#include "base/llama_library.h"
#include "base/lower_case.h"
#include "cli/local/local_run.h"
#include "cli/local/run_setup.h"
#include "client/directory_pin.h"
#include "wire/model/model_needs.h"

namespace muster::cli {
namespace {

// Empty if the llama engine is available. The workers of an own pool may not have connected yet,
// except for borrowed nodes.
Result<std::string> why_not_packed(client::PoolClient& pool) {
  if (!runs_locally() || borrows_nodes()) {
    MUSTER_TRY(const pb::PoolStatus status, pool.brief_status());
    if (status.runs_packed()) return std::string();
    return borrows_nodes() ? "no node's Python has " + std::string(kLlamaRequirement)
                           : "no worker has the llama engine now";
  }
  if (!kLlamaEngine.is_installed())
    return "the llama engine is not installed; " + kLlamaEngine.local_advice();
  const bool lacks_backend = own_pool_device() == "cuda" && llama_gpu_backends().empty();
  return std::string(lacks_backend ? "llama.cpp has no GPU backend; see 'muster doctor'" : "");
}

GgufFinder gguf_finder;

void name_only_gguf_model(pb::JobRequest& request) {
  if (!gguf_finder || request.has_directory_pin() || !request.options().gguf_file().empty() ||
      lower(request.model()).find("gguf") == std::string::npos)
    return;
  static std::map<std::pair<std::string, std::string>, std::string> files;
  const auto [file, is_new] = files.try_emplace({request.model(), request.options().subfolder()});
  if (is_new) file->second = gguf_finder(request);
  if (!file->second.empty()) request.mutable_options()->set_gguf_file(file->second);
}

Status make_packed(pb::JobRequest& request) {
  request.mutable_options()->set_dtype(kPackedDtype);
  if (!request.setup().empty()) request.set_setup(packed_setup(request.setup(), own_pool_device()));
  if (!request.has_directory_pin()) return {};
  // The pin must equal that of an explicit dtype=packed.
  return client::update_gguf_pin(request.options(), *request.mutable_directory_pin());
}

}  // namespace

void set_gguf_finder(GgufFinder finder) { gguf_finder = std::move(finder); }

Status choose_arithmetic(client::PoolClient& pool, pb::JobRequest& request) {
  name_only_gguf_model(request);
  const Status can_pack = wire::check_can_pack(request.options());
  if (request.options().dtype() == kPackedDtype) return can_pack ? make_packed(request) : can_pack;
  if (!can_pack || !request.options().dtype().empty()) return {};
  static std::optional<bool> packs;
  if (!packs) {
    MUSTER_TRY(const std::string obstacle, why_not_packed(pool));
    packs = obstacle.empty();
    if (!*packs)
      pool.on_news(
          "GGUF weights will be expanded, which takes several times their size in memory: " +
          obstacle);
  }
  return *packs ? make_packed(request) : Status();
}

}  // namespace muster::cli
