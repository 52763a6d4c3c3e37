#include "engine/llama/llama_model.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <string>
#include <utility>

#include "base/disk/digest_cache.h"
#include "base/engines.h"
#include "base/guarded.h"
#include "engine/cores/usable_memory.h"
#include "engine/llama/card_check.h"
#include "engine/llama/confinement.h"
#include "engine/llama/temporary_folder.h"
#include "engine/program/model_info.h"

namespace muster::engine::llama {
namespace {

Result<Path> named_file(const Json& options) {
  for (const std::string name : {"tokenizer", "peft"}) {
    if (options.contains(name))
      return fail(Code::kUnsupported, "the llama engine has no option " + name);
  }
  if (const auto dtype = get_string(options, "dtype").value_or("auto");
      dtype != "auto" && dtype != "packed") {
    return fail(Code::kUnsupported,
                "the llama engine keeps weights packed, and cannot compute in " + dtype);
  }
  MUSTER_TRY(Path file, get_string(options, "model"));
  for (const char* name : {"subfolder", "gguf_file"}) {
    if (const auto part = get_string(options, name); part && !part->empty()) file /= *part;
  }
  if (std::error_code error; !std::filesystem::is_directory(file, error)) return file;
  return fail(Code::kUnsupported, file.string() + ": the llama engine reads only GGUF files");
}

}  // namespace

Result<std::unique_ptr<LlamaModel>> LlamaModel::open(const Json& options, const Path& input) {
  static bool is_confined = false;
  if (is_confined) return fail(Code::kFailed, "the llama engine loads one model per process");
  auto model = std::make_unique<LlamaModel>();
  model->options_ = options;
  MUSTER_TRY(const std::vector<Path> parts, named_file(options).and_then(find_parts));
  const std::string device = get_string(options, "device").value_or("auto");
  const bool may_use_gpus = device == "cuda" || (device == "auto" && !llama_gpu_backends().empty());
  const Path temporary = may_use_gpus ? make_temporary_folder() : Path();
  MUSTER_TRY(const Path library, open_library());
  if (may_use_gpus) model->cards_ = usable_cards();
  // Most integrated GPUs are no faster than their processor, and drive the owner's screen.
  if (device != "cuda")
    std::erase_if(model->cards_, [](const Card& card) { return card.is_integrated; });
  if (device == "cuda" && model->cards_.empty()) {
    return fail(Code::kFailed, "no GPU to compute on: llama.cpp finds none; see 'muster doctor'");
  }
  for (const Card& card : model->cards_) MUSTER_TRY_STATUS(start_device(card.device));
  std::vector<Path> readable = {library, input, DigestCache::of_user().directory};
  for (const Path& part : parts) readable.push_back(part);
  sha256("");  // OpenSSL reads its configuration at its first use.
  is_confined = true;
  MUSTER_TRY_STATUS(confine(std::move(readable), temporary));
  MUSTER_TRY(model->file_, GgufFile::read(parts));
  return model;
}

// The firmware may give an integrated GPU memory that the system does not see.
MachineMemory LlamaModel::machine_memory() const {
  const int64_t physical = int64_t{::sysconf(_SC_PHYS_PAGES)} * ::sysconf(_SC_PAGESIZE);
  MachineMemory machine{usable_memory()};
  for (const Card& card : cards_) {
    machine.card_free_bytes.push_back(card.free_bytes);
    machine.has_integrated_cards = card.is_integrated;
    if (card.is_integrated && machine.ram_bytes > 0)
      machine.ram_bytes += std::max<int64_t>(0, card.free_bytes - physical);
  }
  return machine;
}

Status LlamaModel::load(const CacheBounds& bounds) {
  if (!file_.note.empty()) std::fprintf(stderr, "muster-engine: note: %s\n", file_.note.c_str());
  MachineMemory machine = machine_memory();
  while (true) {
    MUSTER_TRY(const MemoryBudget budget, plan_budget(file_.sizes, machine, bounds));
    Status loaded = guarded([&] { return load_within(budget); });
    if (loaded) return {};
    MUSTER_TRY_STATUS(load_without_weights());
    if (budget.gpu_layers == 0 || loaded.error().code != Code::kFailed) return loaded;
    // Layers differ in size, and other programs use the cards too.
    for (int64_t& bytes : machine.card_free_bytes) bytes -= bytes / 4;
  }
}

Status LlamaModel::load_without_weights() { return adopt(file_.load_without_weights()); }

Status LlamaModel::load_within(MemoryBudget budget) {
  gpu_layers_ = budget.gpu_layers;
  expert_layers_in_ram_ = std::ssize(budget.experts_in_ram);
  if (gpu_layers_ == 0) cards_.clear();
  budget.may_get_more_cards = !cards_.empty() && get_bool(options_, "may_spread").value_or(false);
  MUSTER_TRY_STATUS(adopt(file_.load(cards_, budget)));
  MUSTER_TRY(predictor_, LlamaPredictor::create(model_.get(), limits_, budget));
  return {};
}

Status LlamaModel::adopt(Result<Owned<llama_model>> model) {
  MUSTER_TRY(model_, std::move(model));
  MUSTER_TRY(tokenizer_, GgufTokenizer::create(model_.get(), file_, options_));
  const int64_t wanted = get_int(options_, "max_length").value_or(0);
  limits_ = {tokenizer_.size(), wanted > 0 ? wanted : LLAMA(llama_model_n_ctx_train)(model_.get()),
             file_.long_rope_after};
  if (limits_.vocabulary > 0 && limits_.max_positions > 0) return {};
  return fail(Code::kDataLoss,
              file_.parts.front().string() + ": the vocabulary or the context length is 0");
}

Result<Json> LlamaModel::describe() const {
  const int64_t cache = predictor_ ? predictor_->cache_bytes() : kMinCacheBytes;
  return Json{
      {"engine", "llama"},
      {"device", gpu_layers_ > 0 ? "cuda" : "cpu"},
      {"dtype", "packed"},
      {"numeric_class", "approximate " + library_version() + (gpu_layers_ > 0 ? " gpu" : " cpu")},
      {"approximate", true},
      {"kinds", request_kinds(tokenizer_)},
      {"architecture", file_.architecture},
      {"parameters", LLAMA(llama_model_n_params)(model_.get())},
      {"layers", file_.sizes.layers},
      {"gpu_layers", gpu_layers_},
      {"expert_layers_in_ram", expert_layers_in_ram_},
      {"vocabulary", limits_.vocabulary},
      {"max_length", limits_.max_positions},
      {"memory_bytes", file_.sizes.bytes + kScratchBytes + cache},
      {"room_tokens", predictor_ ? predictor_->room_tokens() : 0},
      {"note", file_.note}};
}

}  // namespace muster::engine::llama
