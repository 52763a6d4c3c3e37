#include "eval/gguf_name.h"

#include <algorithm>
#include <optional>

#include "base/printable.h"
#include "eval/model_name.h"
#include "eval/text.h"

namespace muster::eval {
namespace {

constexpr std::string_view kGgufPartEnding = "-00000-of-00000.gguf";
constexpr size_t kGgufPartDigits = 5;
constexpr int kMaxGgufParts = 9999;
constexpr std::string_view kDraftHeadWords[] = {"mtp-", "dflash-", "eagle3-", "dspark-"};

struct GgufPartNumber {
  size_t position;  // Of the number in the path.
  int number, count;
};

std::optional<GgufPartNumber> gguf_part_number(const std::string& path) {
  const size_t start = path.size() - std::min(path.size(), kGgufPartEnding.size());
  const auto fits = [](char c, char form) {
    return form == '0' ? c >= '0' && c <= '9' : c == form;
  };
  if (!std::ranges::equal(path.substr(start), kGgufPartEnding, fits)) return std::nullopt;
  const int number = std::stoi(path.substr(start + 1));
  const int count = std::stoi(path.substr(path.rfind('-') + 1));
  if (number < 1 || number > count || count > kMaxGgufParts) return std::nullopt;
  return GgufPartNumber{start + 1, number, count};
}

// An underscore does not end the word, because Q4_K is not Q4_K_M.
bool has_gguf_word(const std::string& path, const std::string& word) {
  const std::string text = "/" + lower(path);
  for (const char before : {'/', '-', '.', '_'}) {
    for (const char after : {'/', '-', '.'}) {
      if (text.find(before + word + after) != std::string::npos) return true;
    }
  }
  return false;
}

std::string gguf_file_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

std::string word_of_gguf_tag(const std::string& tag) {
  return printable(tag.substr(is_gguf_tag(tag) ? 1 : 0), 100);
}

// Does nothing if no path would be left.
template <typename Predicate>
void drop_unless_all(std::vector<std::string>& paths, const Predicate& is_dropped) {
  if (!std::ranges::all_of(paths, is_dropped)) std::erase_if(paths, is_dropped);
}

std::string listed_gguf_files(const std::vector<std::string>& paths) {
  std::string list;
  for (const std::string& path : paths) list.append(list.empty() ? "" : ", ").append(path);
  return printable(list, 600);
}

}  // namespace

std::vector<std::string> gguf_parts(const std::string& path) {
  const auto part = gguf_part_number(path);
  if (!part) return {path};
  std::vector<std::string> parts;
  for (int number = 1; number <= part->count; ++number) {
    const std::string padded = std::to_string(100'000 + number).substr(1);
    parts.emplace_back(path).replace(part->position, kGgufPartDigits, padded);
  }
  return parts;
}

TaggedModel split_gguf_tag(const std::string& typed) {
  const size_t colon = typed.rfind(':');
  if (colon == std::string::npos) return {typed, ""};
  const size_t end = std::min(typed.find('@', colon), typed.size());
  const std::string word = typed.substr(colon + 1, end - colon - 1);
  const bool is_file = word.ends_with(".gguf") && is_relative_path(word);
  if (!is_file && (!is_revision(word) || word.find('/') != std::string::npos)) return {typed, ""};
  return {typed.substr(0, colon) + typed.substr(end), is_file ? word : ":" + word};
}

bool is_gguf_companion(const std::string& path) {
  const std::string name = lower(gguf_file_name(path));
  return name.find("mmproj") != std::string::npos || name.starts_with("imatrix") ||
         name.ends_with(".imatrix.gguf") ||
         std::ranges::any_of(kDraftHeadWords, [&](auto word) { return name.starts_with(word); });
}

// As for llama.cpp, a draft head's word counts anywhere in a name if it is in lower case. Whole
// models that include such a head have it in upper case, or in all their files.
std::vector<std::string> gguf_models_among(const std::vector<std::string>& paths) {
  std::vector<std::string> models;
  for (const std::string& path : paths) {
    if (!path.ends_with(".gguf") || !is_relative_path(path) || is_gguf_companion(path)) continue;
    if (const auto part = gguf_part_number(path); !part || part->number == 1)
      models.push_back(path);
  }
  drop_unless_all(models, [](const std::string& path) {
    const std::string name = gguf_file_name(path);
    return std::ranges::any_of(kDraftHeadWords,
                               [&](auto word) { return name.find(word) != std::string::npos; });
  });
  return models;
}

bool is_gguf_variant(const std::string& path, const std::string& tag) {
  return has_gguf_word(path, "ud-" + lower(word_of_gguf_tag(tag)));
}

Result<std::string> find_gguf_file(const std::vector<std::string>& paths, const std::string& tag) {
  const std::string word = word_of_gguf_tag(tag);
  const std::vector<std::string> models = gguf_models_among(paths);
  std::vector<std::string> matches = models;
  std::erase_if(matches,
                [&](const std::string& path) { return !has_gguf_word(path, lower(word)); });
  drop_unless_all(matches, [&](const std::string& path) { return is_gguf_variant(path, tag); });
  if (matches.size() == 1) return matches.front();
  if (models.empty()) return fail(Code::kUnsupported, "it has no GGUF file; remove :" + word);
  if (matches.empty()) {
    return fail(Code::kUnsupported,
                "it has no GGUF file for " + word + ", only " + listed_gguf_files(models));
  }
  return fail(Code::kUnsupported,
              "it has several GGUF files for " + word +
                  "; write one of these after the colon: " + listed_gguf_files(matches));
}

}  // namespace muster::eval
