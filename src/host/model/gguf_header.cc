#include "host/model/gguf_header.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/printable.h"
#include "eval/generation_settings.h"
#include "host/model/parameter_count.h"

namespace muster::host {
namespace {

constexpr uint64_t kMaxGgufEntries = 1U << 16, kMaxGgufRank = 4, kDefaultGgufAlignment = 32;
constexpr uint8_t kGgufNormalToken = 1, kGgufControlToken = 3, kGgufUserToken = 4;

// ggml's tensor types, by number. Each stores `values` numbers in `bytes` bytes.
struct GgmlBlock {
  uint64_t type, values, bytes;
};
constexpr GgmlBlock kGgmlBlocks[] = {
    {0, 1, 4},     {1, 1, 2},      {2, 32, 18},    {3, 32, 20},    {6, 32, 22},    {7, 32, 24},
    {8, 32, 34},   {10, 256, 84},  {11, 256, 110}, {12, 256, 144}, {13, 256, 176}, {14, 256, 210},
    {16, 256, 66}, {17, 256, 74},  {18, 256, 98},  {19, 256, 50},  {20, 32, 18},   {21, 256, 110},
    {22, 256, 82}, {23, 256, 136}, {29, 256, 56},  {30, 1, 2},     {34, 256, 54},  {35, 256, 66},
    {39, 32, 17},  {40, 64, 36},   {41, 128, 18},  {42, 64, 18},   {43, 1, 1},     {24, 1, 1},
    {25, 1, 2},    {26, 1, 4},     {27, 1, 8},     {28, 1, 8},     {9, 32, 36},    {15, 256, 292}};

uint64_t ggml_tensor_bytes(uint64_t type, uint64_t elements) {
  const auto* block = std::ranges::find(kGgmlBlocks, type, &GgmlBlock::type);
  return block == std::end(kGgmlBlocks) ? 0 : elements / block->values * block->bytes;
}

// Reads the fields of a GGUF header. Past the end it yields zeros and is_short() becomes true.
class GgufReader {
 public:
  explicit GgufReader(std::string_view bytes) : rest_(bytes) {}
  [[nodiscard]] bool is_short() const { return is_short_; }
  [[nodiscard]] size_t bytes_left() const { return rest_.size(); }

  std::string_view take(uint64_t bytes) {
    is_short_ |= bytes > rest_.size();
    if (is_short_) return {};
    const std::string_view taken = rest_.substr(0, bytes);
    rest_.remove_prefix(bytes);
    return taken;
  }
  uint64_t number(uint64_t bytes) { return little_endian(take(bytes)); }
  std::string_view text() { return take(number(8)); }

 private:
  std::string_view rest_;
  bool is_short_ = false;
};

// Returns false for an unknown type, a nested array or an impossible vocabulary.
bool read_gguf_entry(GgufReader& reader, GgufHeader& header) {
  constexpr uint64_t kString = 8, kArray = 9;
  constexpr uint64_t kBytesOfType[] = {1, 1, 2, 2, 4, 4, 4, 1, 0, 0, 8, 8, 8};
  const std::string key(reader.text());
  const uint64_t outer = reader.number(4), type = outer == kArray ? reader.number(4) : outer;
  if (type == kArray || type >= std::size(kBytesOfType)) return false;
  if (outer == kString) {
    header.texts[key] = reader.text();
  } else if (outer != kArray) {
    header.numbers[key] = reader.number(kBytesOfType[type]);
  }
  const bool are_tokens = key == "tokenizer.ggml.tokens";
  const bool are_merges = key == "tokenizer.ggml.merges" && type == kString;
  const bool are_scores = key == "tokenizer.ggml.scores" && kBytesOfType[type] == 4;
  const bool are_types = key == "tokenizer.ggml.token_type";
  const bool are_suppressed = key == "tokenizer.ggml.suppress_tokens" && kBytesOfType[type] == 4;
  const uint64_t count = outer == kArray ? reader.number(8) : 0;
  constexpr uint64_t kMaxLayers = 1024;
  const bool is_per_layer =
      count <= kMaxLayers && type != kString && key.find(".attention.") != std::string::npos;
  if (are_tokens && count > eval::kTokenIdLimit - header.tokens.size()) return false;
  for (uint64_t i = 0; i < count && !reader.is_short(); ++i) {
    const auto value = type == kString ? reader.text() : reader.take(kBytesOfType[type]);
    if (are_tokens) header.tokens.emplace_back(value);
    if (are_merges && header.merges.size() < eval::kTokenIdLimit) header.merges.emplace_back(value);
    if (are_scores)
      header.token_scores.push_back(
          std::bit_cast<float>(static_cast<uint32_t>(little_endian(value))));
    if (is_per_layer) header.per_layer[key].push_back(little_endian(value));
    if (are_suppressed)
      header.suppressed_tokens.push_back(static_cast<uint32_t>(little_endian(value)));
    if (are_types) header.token_types.push_back(static_cast<uint8_t>(little_endian(value)));
  }
  return true;
}

// `min_file_bytes` counts from the start of the data here.
bool read_gguf_tensor(GgufReader& reader, GgufHeader& header) {
  const bool is_parameter = !reader.text().starts_with("rope_");
  const uint64_t rank = reader.number(4);
  if (rank > kMaxGgufRank) return false;
  uint64_t elements = 1;
  for (uint64_t d = 0; d < rank; ++d) elements = capped_product(elements, reader.number(8));
  const uint64_t bytes = ggml_tensor_bytes(reader.number(4), elements);
  const uint64_t offset = std::min(reader.number(8), kMaxParameterCount);
  header.min_file_bytes = std::max(header.min_file_bytes, offset + bytes);
  if (is_parameter) header.parameters = std::min(header.parameters + elements, kMaxParameterCount);
  return true;
}

Json gguf_chat_templates(const GgufHeader& header) {
  const std::string prefix = "tokenizer.chat_template";
  Json templates = Json::array();
  for (const auto& [key, text] : header.texts) {
    if ((key != prefix && !key.starts_with(prefix + ".")) || !is_utf8(key) || !is_utf8(text))
      continue;
    const std::string name = key == prefix ? "default" : key.substr(prefix.size() + 1);
    templates.push_back(Json{{"name", name}, {"template", text}});
  }
  return templates;
}

}  // namespace

std::optional<uint64_t> GgufHeader::number(const std::string& key) const {
  const auto found = numbers.find(key);
  if (found == numbers.end()) return std::nullopt;
  return found->second;
}

std::string GgufHeader::text(const std::string& key) const {
  const auto found = texts.find(key);
  return found == texts.end() ? "" : found->second;
}

std::optional<uint32_t> GgufHeader::token_id(const std::string& role) const {
  const uint64_t id = number("tokenizer.ggml." + role + "_token_id").value_or(UINT64_MAX);
  if (id >= tokens.size()) return std::nullopt;
  return static_cast<uint32_t>(id);
}

bool GgufHeader::is_control(size_t id) const { return token_types[id] == kGgufControlToken; }

Result<std::optional<GgufHeader>> parse_gguf_header(std::string_view start) {
  if (start.starts_with("version https://git-lfs"))
    return fail(Code::kDataLoss, "the file is only a Git LFS pointer; run 'git lfs pull'");
  GgufReader reader(start);
  const bool has_magic = reader.take(4) == "GGUF";
  const uint64_t version = reader.number(4), tensors = reader.number(8), entries = reader.number(8);
  if (!has_magic || (!reader.is_short() && version != 2 && version != 3))
    return fail(Code::kDataLoss, "the file is not in GGUF format, version 2 or 3");
  GgufHeader header;
  bool is_valid = entries <= kMaxGgufEntries;
  for (uint64_t i = 0; is_valid && i < entries && !reader.is_short(); ++i)
    is_valid = read_gguf_entry(reader, header);
  for (uint64_t i = 0; is_valid && i < tensors && !reader.is_short(); ++i)
    is_valid = read_gguf_tensor(reader, header);
  if (reader.is_short()) return std::optional<GgufHeader>();
  const uint64_t alignment = header.number("general.alignment").value_or(kDefaultGgufAlignment);
  if (!is_valid || alignment == 0 || alignment > UINT32_MAX)
    return fail(Code::kDataLoss, "the file's header is damaged; download or copy it again");
  const uint64_t header_bytes = start.size() - reader.bytes_left();
  if (tensors > 0) header.min_file_bytes += (header_bytes + alignment - 1) / alignment * alignment;
  std::erase_if(header.suppressed_tokens, [&](uint32_t id) { return id >= header.tokens.size(); });
  header.token_types.resize(header.tokens.size(), kGgufNormalToken);
  return std::optional<GgufHeader>(std::move(header));
}

std::string gguf_companion_kind(const GgufHeader& header) {
  const std::string architecture = header.text("general.architecture");
  const std::string type = header.text("general.type");
  if (architecture == "clip" || type == "mmproj") return "a vision projector (mmproj)";
  if (type == "adapter") return "a LoRA adapter";
  if (type == "imatrix") return "an importance matrix";
  const bool is_draft =
      architecture == "dflash" || architecture == "eagle3" || architecture == "gemma4-assistant";
  return is_draft ? "a draft head for speculative decoding" : "";
}

Status check_gguf_kind(const GgufHeader& header) {
  const std::string architecture = header.text("general.architecture");
  const auto refuse = [](const std::string& kind) {
    return fail(Code::kUnsupported, "it is " + kind + "; name the file of a causal language model");
  };
  if (const std::string kind = gguf_companion_kind(header); !kind.empty()) return refuse(kind);
  // llama.cpp's own programs save "unspecified" as -1.
  const uint64_t pooling = header.number(architecture + ".pooling_type").value_or(0);
  if (pooling != 0 && pooling != UINT32_MAX) return refuse("an embedding model");
  if (header.number(architecture + ".attention.causal").value_or(1) == 0)
    return refuse("an embedding model or another bidirectional model");
  return {};
}

Json gguf_tokenizer_config(const GgufHeader& header) {
  constexpr size_t kMaxAddedTokens = 20'000;  // Each insertion searches the object.
  Json config{{"chat_template", gguf_chat_templates(header)}};
  const std::string templates = config.dump();
  for (const std::string role : {"bos", "eos", "unknown", "padding"}) {
    const auto id = header.token_id(role);
    config[role.substr(0, 3) + "_token"] =
        id && is_utf8(header.tokens[*id]) ? Json(header.tokens[*id]) : Json();
  }
  Json added = Json::object();
  for (size_t id = 0; id < header.tokens.size() && added.size() < kMaxAddedTokens; ++id) {
    const std::string& token = header.tokens[id];
    // Some converters mark the template's tokens as normal ones.
    const bool is_added = header.is_control(id) || header.token_types[id] == kGgufUserToken ||
                          (token.ends_with('>') && templates.find(token) != std::string::npos);
    if (is_added && is_utf8(token))
      added[std::to_string(id)] = Json{{"content", token}, {"special", header.is_control(id)}};
  }
  config["added_tokens_decoder"] = std::move(added);
  return config;
}

}  // namespace muster::host
