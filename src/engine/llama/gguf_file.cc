#include "engine/llama/gguf_file.h"

#include <fcntl.h>
#include <gguf.h>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <regex>
#include <span>
#include <string_view>
#include <utility>

#include "base/disk/digest_cache.h"

namespace muster::engine::llama {
namespace {

// -1 unless the key exists with this type. ggml aborts if a value is read as another type.
int64_t find_typed(const gguf_context* header, const std::string& key, gguf_type type) {
  const int64_t index = LLAMA(gguf_find_key)(header, key.c_str());
  return index >= 0 && LLAMA(gguf_get_kv_type)(header, index) == type ? index : -1;
}

std::string header_text(const gguf_context* header, const std::string& key) {
  const int64_t index = find_typed(header, key, GGUF_TYPE_STRING);
  return index < 0 ? "" : LLAMA(gguf_get_val_str)(header, index);
}

int64_t header_number(const gguf_context* header, const std::string& key, int64_t otherwise = 0) {
  const int64_t index = find_typed(header, key, GGUF_TYPE_UINT32);
  return index < 0 ? otherwise : LLAMA(gguf_get_val_u32)(header, index);
}

bool header_flag(const gguf_context* header, const std::string& key, bool otherwise) {
  const int64_t index = find_typed(header, key, GGUF_TYPE_BOOL);
  return index < 0 ? otherwise : LLAMA(gguf_get_val_bool)(header, index);
}

void read_tokenizer_facts(const gguf_context* header, GgufFile& file) {
  const std::string kind = header_text(header, "tokenizer.ggml.model");
  const std::string splitter = header_text(header, "tokenizer.ggml.pre");
  // SentencePiece's defaults are right. For other tokenizers, llama.cpp assumes an ordinary token.
  const int64_t absent = kind == "llama" ? 0 : -1;
  file.names_begin_token = header_number(header, "tokenizer.ggml.bos_token_id", absent) >= 0;
  file.names_end_token = header_number(header, "tokenizer.ggml.eos_token_id", absent) >= 0;
  // Qwen's tokenizers have no begin token, but the converter takes one from config.json.
  if (splitter.starts_with("qwen"))
    file.names_begin_token &= header_flag(header, "tokenizer.ggml.add_bos_token", false);
  if (kind == "gpt2" && splitter.empty()) {
    file.note =
        "the GGUF file names no pre-tokenizer, so the scores may be too low; convert the model "
        "again";
  }
  const int64_t key = find_typed(header, "tokenizer.ggml.token_type", GGUF_TYPE_ARRAY);
  if (key < 0 || LLAMA(gguf_get_arr_type)(header, key) != GGUF_TYPE_INT32) return;
  const auto* types = static_cast<const int32_t*>(LLAMA(gguf_get_arr_data)(header, key));
  for (const int32_t type : std::span(types, LLAMA(gguf_get_arr_n)(header, key))) {
    file.is_special.push_back(type == LLAMA_TOKEN_TYPE_CONTROL || type == LLAMA_TOKEN_TYPE_UNKNOWN);
  }
}

Status read_facts(const gguf_context* header, GgufFile& file) {
  const std::string& name = file.architecture = header_text(header, "general.architecture");
  const std::string type = header_text(header, "general.type");
  if (name == "clip" || type == "mmproj") {
    return fail(Code::kUnsupported, "this is a vision projector; name the language model's file");
  }
  if (type == "adapter" || type == "imatrix") {
    return fail(Code::kUnsupported, "this is an " + type + "; name the language model's file");
  }
  // With a shared cache, MiniMax M3 silently replaces its sparse attention by dense attention.
  if (name.starts_with("deepseek4") || name == "minimax-m3") {
    return fail(
        Code::kUnsupported,
        name + " needs a whole KV cache for each sequence, which this engine does not support");
  }
  if (name == "cogvlm") {
    return fail(
        Code::kUnsupported,
        "llama.cpp returns the logits of the wrong tokens for cogvlm, so it cannot be scored");
  }
  // llama.cpp's own programs save "unspecified" as -1.
  const int64_t pooling = header_number(header, name + ".pooling_type");
  if ((pooling > 0 && pooling != UINT32_MAX) ||
      !header_flag(header, name + ".attention.causal", true)) {
    return fail(Code::kUnsupported,
                "this is an embedding model, which does not predict the next token");
  }
  file.sizes.layers = header_number(header, name + ".block_count");
  file.long_rope_after = header_number(header, name + ".rope.scaling.original_context_length");
  read_tokenizer_facts(header, file);
  return {};
}

// The tensors that llama.cpp's own programs leave in RAM first, after "blk.N".
constexpr char kExpertsPattern[] = R"(\.ffn_(up|down|gate|gate_up)_(ch|)exps)";

void count_experts(const gguf_context* header, WeightSizes& sizes) {
  static const std::regex expert(std::string(R"(^blk\.(\d{1,3}))") + kExpertsPattern);
  for (int64_t i = 0; i < LLAMA(gguf_get_n_tensors)(header); ++i) {
    std::cmatch match;
    if (!std::regex_search(LLAMA(gguf_get_tensor_name)(header, i), match, expert)) continue;
    sizes.expert_bytes[std::stoi(match[1])] +=
        static_cast<int64_t>(LLAMA(gguf_get_tensor_size)(header, i));
  }
}

Result<Owned<llama_model>> load_parts(const GgufFile& file, const std::vector<Card>& cards,
                                      llama_model_params settings) {
  std::vector<ggml_backend_dev_t> devices;
  for (const Card& card : cards) devices.push_back(card.device);
  devices.push_back(nullptr);
  settings.devices = devices.data();
  // The CPU backend rearranges most weights, so a mapped file would be resident twice.
  settings.load_mode = LLAMA_LOAD_MODE_NONE;
  settings.use_extra_bufts = std::getenv("MUSTER_LLAMA_NO_REPACK") == nullptr;
  std::vector<const char*> paths;
  for (const Path& part : file.parts) paths.push_back(part.c_str());
  take_error();
  Owned<llama_model> model(
      LLAMA(llama_model_load_from_splits)(paths.data(), paths.size(), settings),
      {LLAMA(llama_model_free)});
  const std::string where = file.parts.front().string() + ": ";
  if (!model)
    return fail(settings.no_alloc ? Code::kUnsupported : Code::kFailed, where + take_error());
  if (LLAMA(llama_model_has_encoder)(model.get()) || LLAMA(llama_model_is_diffusion)(model.get())) {
    return fail(Code::kUnsupported, where + file.architecture + " is not a causal language model");
  }
  return model;
}

Result<Digest> part_digest(const Path& part) {
  if (const auto version = FileVersion::of(part)) {
    const RangeDigests known = DigestCache::of_user().find(*version);
    if (const auto whole = known.find({0, version->bytes}); whole != known.end())
      return whole->second;
  }
  Hasher hasher;
  MUSTER_TRY_STATUS(read_pieces(part, [&](std::string_view piece) {
    hasher.add(piece);
    return Status();
  }));
  return hasher.finish_sha256();
}

}  // namespace

Result<std::vector<Path>> find_parts(const Path& file) {
  constexpr std::string_view kFirst = "-00001-of-", kRest = "00000.gguf";
  const std::string name = file.string();
  std::vector<Path> parts = {file};
  if (const size_t at = name.rfind(kFirst);
      at != std::string::npos && name.size() - at == kFirst.size() + kRest.size()) {
    const std::string rest = name.substr(at + kFirst.size());
    for (long number = 2; number <= std::strtol(rest.substr(0, 5).c_str(), nullptr, 10); ++number) {
      parts.emplace_back(name.substr(0, at + 1) + std::to_string(100'000 + number).substr(1) +
                         "-of-" + rest);
    }
  }
  for (const Path& part : parts) {
    if (std::error_code error; std::filesystem::is_regular_file(part, error)) continue;
    return fail(Code::kNotFound,
                part.string() + (part == file ? ": there is no such GGUF file"
                                              : ": this part of the model is missing"));
  }
  return parts;
}

Result<GgufFile> GgufFile::read(std::vector<Path> parts) {
  GgufFile file{.parts = std::move(parts)};
  bool has_long_rope = false;
  for (const Path& part : file.parts) {
    // libllama would call it invalid. The fault is this machine's, and may lie in the confinement.
    if (const Descriptor opened(::open(part.c_str(), O_RDONLY | O_CLOEXEC)); opened.fd < 0) {
      const std::string why = std::strerror(errno);
      return fail(Code::kFailed, part.string() + ": the engine cannot read it: " + why +
                                     "; check its permissions, or copy it to a local disk");
    }
    take_error();
    const Owned<gguf_context> owned(LLAMA(gguf_init_from_file)(part.c_str(), {true, nullptr}),
                                    {LLAMA(gguf_free)});
    const gguf_context* header = owned.get();
    if (header == nullptr)
      return fail(Code::kDataLoss, part.string() + ": not a valid GGUF file: " + take_error());
    const uintmax_t bytes = std::filesystem::file_size(part);
    const int64_t last = LLAMA(gguf_get_n_tensors)(header) - 1;
    if (last >= 0 && bytes < LLAMA(gguf_get_data_offset)(header) +
                                 LLAMA(gguf_get_tensor_offset)(header, last) +
                                 LLAMA(gguf_get_tensor_size)(header, last)) {
      return fail(Code::kDataLoss,
                  part.string() + ": the file is truncated; download or copy it again");
    }
    file.sizes.bytes += static_cast<int64_t>(bytes);
    count_experts(header, file.sizes);
    has_long_rope |= LLAMA(gguf_find_tensor)(header, "rope_factors_long.weight") >= 0;
    if (part != file.parts.front()) continue;
    if (const Status read = read_facts(header, file); !read)
      return fail(read.error().in(part.string()));
  }
  if (!has_long_rope) file.long_rope_after = 0;
  return file;
}

Result<Owned<llama_model>> GgufFile::load_without_weights() const {
  llama_model_params settings = LLAMA(llama_model_default_params)();
  settings.no_alloc = true;
  return load_parts(*this, {}, settings);
}

Result<Owned<llama_model>> GgufFile::load(const std::vector<Card>& cards,
                                          const MemoryBudget& budget) const {
  llama_model_params settings = LLAMA(llama_model_default_params)();
  settings.n_gpu_layers = static_cast<int32_t>(budget.gpu_layers);
  std::string layers;
  for (const int64_t layer : budget.experts_in_ram)
    layers.append(layers.empty() ? "" : "|").append(std::to_string(layer));
  const std::string pattern = R"(blk\.()" + layers + ")" + kExpertsPattern;
  const llama_model_tensor_buft_override overrides[] = {
      {pattern.c_str(), LLAMA(ggml_backend_cpu_buffer_type)()}, {nullptr, nullptr}};
  if (!layers.empty()) settings.tensor_buft_overrides = overrides;
  return load_parts(*this, cards, settings);
}

Result<Digest> GgufFile::digest() const {
  Hasher weights, both;
  for (const Path& part : parts) {
    MUSTER_TRY(const Digest digest, part_digest(part));
    weights.add_field(digest.view());
  }
  both.add_field(weights.finish_sha256().view());
  both.add_field(sha256("").view());
  return both.finish_sha256();
}

}  // namespace muster::engine::llama
