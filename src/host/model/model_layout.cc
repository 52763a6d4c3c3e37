#include "host/model/model_layout.h"

#include <algorithm>
#include <span>

#include "base/json.h"
#include "base/model_file.h"
#include "base/printable.h"
#include "eval/gguf_name.h"
#include "eval/model_name.h"

namespace muster::host {
namespace {

using FileNames = std::set<std::string>;

// Each of these can stand in for tokenizer.json.
constexpr const char* kVocabularyFiles[] = {
    "tokenizer.model", "spiece.model",        "sentencepiece.model", "sentencepiece.bpe.model",
    "spm.model",       "tiktoken.model",      "tekken.json",         "vocab.json",
    "vocab.txt",       "prophetnet.tokenizer"};
// These go with one of the above.
constexpr const char* kVocabularyCompanions[] = {"merges.txt", "bpe.codes", "emoji.json"};

struct WeightFile {
  const char* name;
  WeightFormat format;
};

// In the order in which transformers and PEFT look for them.
constexpr WeightFile kModelWeights[] = {{model_file::kWeights, WeightFormat::kSafetensors},
                                        {model_file::kWeightsIndex, WeightFormat::kSafetensors},
                                        {"pytorch_model.bin", WeightFormat::kPickle},
                                        {"pytorch_model.bin.index.json", WeightFormat::kPickle}};
constexpr WeightFile kAdapterWeights[] = {{"adapter_model.safetensors", WeightFormat::kSafetensors},
                                          {"adapter_model.bin", WeightFormat::kPickle}};

void add_if_present(const FileNames& names, const std::string& name, ModelLayout& layout) {
  if (names.contains(name)) layout.files.push_back(name);
}

void add_tokenizer_files(const FileNames& names, ModelLayout& layout) {
  layout.has_template_file = names.contains(kChatTemplateFile);
  for (const char* name : {model_file::kTokenizerConfig, model_file::kSpecialTokens,
                           model_file::kAddedTokens, model_file::kTokenizer}) {
    add_if_present(names, name, layout);
  }
  if (names.contains(model_file::kTokenizer)) return;
  for (const char* name : kVocabularyCompanions) add_if_present(names, name, layout);
  for (const char* name : kVocabularyFiles) add_if_present(names, name, layout);
}

bool can_be_shard(const std::string& name, WeightFormat format) {
  if (format == WeightFormat::kSafetensors) return name.ends_with(".safetensors");
  return name.starts_with("pytorch_model") && name.ends_with(".bin");
}

void add_weight_files(const FileNames& names, std::span<const WeightFile> known,
                      ModelLayout& layout) {
  const auto found = std::find_if(known.begin(), known.end(), [&](const WeightFile& file) {
    return names.contains(file.name);
  });
  if (found == known.end()) return;
  layout.weights = found->name;
  layout.format = found->format;
  layout.files.push_back(layout.weights);
  if (!layout.is_sharded()) return;
  for (const std::string& name : names) {
    if (can_be_shard(name, layout.format)) layout.shards.push_back(name);
  }
}

bool has_vocabulary(const FileNames& names) {
  return names.contains(model_file::kTokenizer) ||
         std::any_of(std::begin(kVocabularyFiles), std::end(kVocabularyFiles),
                     [&](const char* name) { return names.contains(name); });
}

Status unusable(const std::string& why) { return fail(Code::kUnsupported, why); }

constexpr char kNoTokenizer[] =
    "it has no tokenizer (tokenizer.json, tokenizer.model or vocab.json)";

Status check_gguf_parts(const FileNames& names, const std::string& first) {
  const std::vector<std::string> parts = eval::gguf_parts(first);
  if (first != parts.front()) return unusable("gguf_file must be the first part, " + parts.front());
  for (const std::string& part : parts) {
    if (names.contains(part)) continue;
    if (parts.size() == 1) return unusable("it has no file " + part);
    return unusable("the part " + part + " is missing; a split file needs all parts in one folder");
  }
  return {};
}

Status check_model_files(const FileNames& names, const FileChoice& choice) {
  const ModelLayout layout = choose_files(names, choice);
  // transformers would load the base model that the adapter names, which is not pinned.
  if (names.contains(model_file::kAdapter)) {
    if (layout.weights.empty()) {
      return unusable(
          "it is a PEFT adapter, not a model; use --model_args pretrained=BASE,peft=ADAPTER");
    }
    return unusable(
        "it has both a model and a PEFT adapter (adapter_config.json); move the adapter into a "
        "folder of its own and use --model_args pretrained=BASE,peft=ADAPTER");
  }
  if (!choice.gguf.empty()) return check_gguf_parts(names, choice.gguf);
  const auto models = eval::gguf_models_among({names.begin(), names.end()});
  if (layout.weights.empty() && !models.empty()) {
    return unusable("its weights are in GGUF format; choose a file, as in gguf_file=" +
                    printable(models.front(), 200) +
                    ", or on the Hub by its type, as in ORG/NAME:Q4_K_M");
  }
  if (!names.contains(model_file::kConfig)) {
    return unusable("it has no config.json; a model has config.json, weights and a tokenizer");
  }
  if (layout.weights.empty() || (layout.is_sharded() && layout.shards.empty())) {
    return unusable(
        "it has no weights (model.safetensors, pytorch_model.bin, or shards with their index)");
  }
  if (!choice.needs_tokenizer || has_vocabulary(names)) return {};
  return unusable(std::string(kNoTokenizer) +
                  "; name one with --model_args pretrained=MODEL,tokenizer=NAME_OR_DIRECTORY");
}

Status check_relative(const char* option, const std::string& path) {
  if (path.empty() || eval::is_relative_path(path)) return {};
  return unusable(std::string(option) + "=" + printable(path, 200) +
                  ": expected a relative path of up to 250 bytes without '..'");
}

}  // namespace

Result<FileChoice> file_choice(const pb::ModelOptions& options, FileSet set) {
  MUSTER_TRY_STATUS(check_relative("subfolder", options.subfolder()));
  MUSTER_TRY_STATUS(check_relative("gguf_file", options.gguf_file()));
  FileChoice choice{.set = set};
  if (set != FileSet::kAdapter) choice.folder = options.subfolder();
  if (set != FileSet::kModel) return choice;
  choice.needs_tokenizer = !options.has_tokenizer();
  const std::string& gguf = options.gguf_file();
  const size_t slash = gguf.rfind('/');
  if (slash != std::string::npos) choice.folder = choice.path_of(gguf.substr(0, slash));
  choice.gguf = slash == std::string::npos ? gguf : gguf.substr(slash + 1);
  return choice;
}

bool ModelLayout::has(std::string_view name) const {
  return std::find(files.begin(), files.end(), name) != files.end();
}

ModelLayout choose_files(const FileNames& names, const FileChoice& choice) {
  ModelLayout layout{.needs_tokenizer = choice.needs_tokenizer};
  if (choice.set == FileSet::kAdapter) {
    add_weight_files(names, kAdapterWeights, layout);
    add_if_present(names, model_file::kAdapter, layout);
  } else if (!choice.gguf.empty()) {  // The file includes the config and the tokenizer.
    const WeightFile gguf[] = {{choice.gguf.c_str(), WeightFormat::kGguf}};
    add_weight_files(names, gguf, layout);
    for (const std::string& part : eval::gguf_parts(choice.gguf)) {
      if (part != choice.gguf) add_if_present(names, part, layout);
    }
  } else {
    add_tokenizer_files(names, layout);
    if (choice.set == FileSet::kModel) add_weight_files(names, kModelWeights, layout);
    add_if_present(names, model_file::kConfig, layout);  // It can decide the tokenizer's class.
  }
  return layout;
}

Status check_files(const FileNames& names, const FileChoice& choice) {
  if (choice.set == FileSet::kModel) return check_model_files(names, choice);
  if (choice.set == FileSet::kTokenizer) {
    return has_vocabulary(names) ? Status() : unusable(kNoTokenizer);
  }
  if (names.contains(model_file::kAdapter) && !choose_files(names, choice).weights.empty()) {
    return {};
  }
  return unusable(
      "it has no PEFT adapter (adapter_config.json with adapter_model.safetensors or "
      "adapter_model.bin)");
}

Result<std::vector<std::string>> shards_in_index(std::string_view index,
                                                 const ModelLayout& layout) {
  const auto parsed = parse_json(index, kMaxIndexBytes);
  if (!parsed) return fail(parsed.error().in(layout.weights));
  const Json& map = get_or_null(*parsed, "weight_map");
  const auto is_name = [](const Json& shard) { return shard.is_string(); };
  if (!map.is_object() || map.empty() || !std::all_of(map.begin(), map.end(), is_name)) {
    return fail(Code::kDataLoss, layout.weights + ": weight_map must map tensors to file names");
  }
  FileNames named;
  for (const Json& shard : map) named.insert(shard.get<std::string>());
  const FileNames present(layout.shards.begin(), layout.shards.end());
  for (const std::string& name : named) {
    if (present.contains(name)) continue;
    return fail(Code::kUnsupported,
                layout.weights + " names " + printable(name, 200) + ", which is missing");
  }
  return std::vector<std::string>(named.begin(), named.end());
}

}  // namespace muster::host
