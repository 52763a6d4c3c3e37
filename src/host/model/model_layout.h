#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "wire/pb.h"

// Which files of a directory or a Hub repository a job uses. Only these are pinned, fetched or
// shared; code, optimizer states and the formats of other frameworks never are.
namespace muster::host {

// What a directory or repository provides: pretrained=, tokenizer= or peft=.
enum class FileSet { kModel, kTokenizer, kAdapter };

// Where to look and what for. The default is a model without options.
struct FileChoice {
  FileSet set = FileSet::kModel;
  std::string folder;           // Relative to the top; empty: the top itself.
  std::string gguf;             // A GGUF file in `folder`, or its first part. It is the model.
  bool needs_tokenizer = true;  // False for a model whose job has tokenizer=.

  // The path of a file in `folder`, relative to the top.
  [[nodiscard]] std::string path_of(const std::string& name) const {
    return folder.empty() ? name : folder + "/" + name;
  }
};

// Applies the options as lm-eval does: `subfolder` holds for the model and the tokenizer, but not
// for the adapter. kUnsupported if `subfolder` or `gguf_file` is not a safe relative path.
Result<FileChoice> file_choice(const pb::ModelOptions& options, FileSet set = FileSet::kModel);

inline constexpr char kChatTemplateFile[] = "chat_template.jinja";

enum class WeightFormat { kNone, kSafetensors, kPickle, kGguf };

// The files that transformers would read, by their names in FileChoice::folder.
struct ModelLayout {
  std::vector<std::string> files;   // All but the shards. A config file comes last.
  std::vector<std::string> shards;  // Candidates: only those that the index names are used.
  std::string weights;              // One of `files`: the weights, or the index of the shards.
  WeightFormat format = WeightFormat::kNone;
  bool needs_tokenizer = true;     // As in FileChoice.
  bool has_template_file = false;  // chat_template.jinja, which is not among `files`.

  [[nodiscard]] bool is_sharded() const { return weights.ends_with(".index.json"); }
  [[nodiscard]] bool has(std::string_view name) const;
};

// Chooses among the names of a folder's files. Other vocabulary files count only without a
// tokenizer.json, and pickles only without safetensors.
ModelLayout choose_files(const std::set<std::string>& names, const FileChoice& choice);

// kUnsupported, with advice, if these files cannot work on any machine: weights, config or
// tokenizer are missing, or an adapter was given as the model.
Status check_files(const std::set<std::string>& names, const FileChoice& choice);

inline constexpr size_t kMaxIndexBytes = 100u << 20;

// The shards that the text of the layout's index names, in order of name. kUnsupported if one is
// not among the candidates; kDataLoss if the index cannot be read.
Result<std::vector<std::string>> shards_in_index(std::string_view index, const ModelLayout& layout);

}  // namespace muster::host
