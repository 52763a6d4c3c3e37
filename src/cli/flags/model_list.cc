#include "cli/flags/model_list.h"

#include <glob.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/file.h"
#include "base/lower_case.h"
#include "base/printable.h"
#include "client/directory_pin.h"
#include "client/model_shorthand.h"
#include "eval/gguf_name.h"
#include "eval/model_name.h"
#include "results/summary/baseline_order.h"

namespace muster::cli {
namespace {

using ModelNames = std::vector<std::string>;

std::filesystem::file_status status_of_word(const std::string& word) {
  std::error_code ignored;
  return std::filesystem::status(expanded(word), ignored);
}

bool is_model_pattern(const std::string& word) {
  return word.find_first_of("*?[") != std::string::npos && !exists(status_of_word(word)) &&
         client::model_in_hub_url(word).empty();
}

// A directory's name may contain commas, and "NAME,dtype=float" is a mistake rather than a list.
ModelNames split_model_list(const std::string& word) {
  if (word.find(',') == std::string::npos || exists(status_of_word(word))) return {word};
  ModelNames parts = CLI::detail::split(word, ',');
  std::erase(parts, "");
  const auto is_model = [](const std::string& part) {
    return client::looks_like_path(part) || is_model_pattern(part) ||
           eval::parse_model_name(client::split_hub_tag(part).model);
  };
  return !parts.empty() && std::ranges::all_of(parts, is_model) ? parts : ModelNames{word};
}

// A name split into its text and its numbers, which compare by length and then by digits.
struct NumberedName {
  std::string text;
  std::vector<std::pair<size_t, std::string>> numbers;
};

NumberedName split_numbers(std::string_view name) {
  NumberedName split;
  while (name.ends_with('/')) name.remove_suffix(1);
  while (!name.empty()) {
    const size_t digits = std::min(name.find_first_not_of("0123456789"), name.size());
    split.text += digits > 0 ? '0' : name.front();
    if (digits > 0) {
      const size_t zeros = std::min(name.find_first_not_of('0'), digits);
      split.numbers.emplace_back(digits - zeros, name.substr(zeros, digits - zeros));
    }
    name.remove_prefix(std::max<size_t>(digits, 1));
  }
  return split;
}

ModelNames in_step_order(const ModelNames& models) {
  std::map<std::string, size_t> families;
  std::set<std::tuple<size_t, decltype(NumberedName::numbers), std::string>> sorted;
  for (const std::string& model : models) {
    NumberedName split = split_numbers(model);
    const size_t family = families.try_emplace(split.text, families.size()).first->second;
    sorted.emplace(family, std::move(split.numbers), model);
  }
  ModelNames ordered;
  for (const auto& entry : sorted) ordered.push_back(std::get<std::string>(entry));
  return ordered;
}

Result<ModelNames> expand_model_pattern(const std::string& pattern) {
  glob_t found{};
  ModelNames paths;
  if (::glob(pattern.c_str(), GLOB_TILDE, nullptr, &found) == 0) {
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  }
  ::globfree(&found);
  for (const std::string& path : paths) {
    if (is_utf8(path)) continue;
    return fail(Code::kInvalidArgument, "'" + path + "' is not valid UTF-8; rename it");
  }
  const auto is_model = [](const std::string& path) {
    return is_directory(status_of_word(path)) || client::is_gguf_file(path);
  };
  if (std::ranges::any_of(paths, is_model)) return in_step_order(paths);
  return fail(Code::kNotFound, "no directory matches '" + pattern +
                                   "'; for checkpoints on the Hub, use --revisions A,B");
}

Result<ModelNames> expand_model_words(const ModelNames& words) {
  ModelNames models;
  for (const std::string& word : words) {
    for (const std::string& part : split_model_list(word)) {
      MUSTER_TRY(const ModelNames more, is_model_pattern(part)
                                            ? expand_model_pattern(part)
                                            : ModelNames{client::without_hub_url(part)});
      models.insert(models.end(), more.begin(), more.end());
    }
  }
  return models;
}

// A pattern also matches logs and archives beside the checkpoints.
void skip_plain_files(ModelList& list) {
  const auto is_file = [](const std::string& word) {
    return is_regular_file(status_of_word(word)) && !client::is_gguf_file(word);
  };
  if (std::ranges::all_of(list.models, is_file)) return;
  for (const std::string& word : list.models) {
    if (is_file(word)) list.notes.push_back("skipping " + word + ", which is not a directory");
  }
  std::erase_if(list.models, is_file);
}

// A pattern such as *.gguf also matches the later parts of a split file, and the model's projector.
void skip_further_gguf_files(ModelList& list) {
  ModelNames kept, notes;
  std::set<std::string> first_parts;
  for (const std::string& word : list.models) {
    const bool is_gguf = client::is_gguf_file(word);
    if (const std::string kind = is_gguf ? client::gguf_companion_kind(word) : ""; !kind.empty()) {
      notes.push_back("skipping " + word + ", which is " + kind);
    } else if (!is_gguf || first_parts.insert(eval::gguf_parts(word).front()).second) {
      kept.push_back(word);
    }
  }
  if (kept.empty()) return;
  list.models = std::move(kept);
  list.notes.insert(list.notes.end(), notes.begin(), notes.end());
}

Result<ModelNames> at_revisions(const ModelNames& names, const ModelNames& revisions) {
  ModelNames models;
  for (const std::string& name : names) {
    if (client::looks_like_path(name) || !eval::is_model_name(eval::split_gguf_tag(name).model)) {
      return fail(Code::kInvalidArgument,
                  "--revisions requires a Hub name without @REVISION, such as "
                  "EleutherAI/pythia-14m, not '" +
                      name + "'");
    }
    for (const std::string& revision : revisions) {
      if (!eval::is_revision(revision)) {
        return fail(Code::kInvalidArgument,
                    "--revisions: '" + revision + "' is not a branch, tag or commit");
      }
      models.push_back(std::string(name).append("@").append(revision));
    }
  }
  return models;
}

// The numbers in "m-Q8_0.gguf", "m-GPTQ-Int4" and "m-8bit" are no steps.
bool is_named_quantized(const std::string& model) {
  constexpr std::string_view kMarks[] = {"0bit", "0-bit", "0bpw", "int0", "fp0", "w0a0", "q0"};
  if (client::is_gguf_file(model) || !eval::split_gguf_tag(model).gguf_file.empty()) return true;
  const std::string text = lower(split_numbers(model).text);
  const std::string name = text.substr(text.rfind('/') + 1);
  const auto is_letter = [&](size_t at) { return name[at] >= 'a' && name[at] <= 'z'; };
  return std::ranges::any_of(kMarks, [&](std::string_view mark) {
    const size_t at = name.rfind(mark);
    return at != std::string::npos && (at == 0 || !is_letter(at - 1));
  });
}

bool is_ranked_list(const ModelNames& models, bool is_varied) {
  return is_varied || std::ranges::any_of(models, is_named_quantized);
}

ModelNames with_first(const std::string& first, ModelNames models) {
  const auto place = std::ranges::find(models, first);
  std::rotate(models.begin(), place, place + 1);
  return models;
}

}  // namespace

ModelNames in_table_order(const ModelNames& models, bool is_varied) {
  const ModelNames sorted = in_step_order(models);
  return is_ranked_list(models, is_varied) ? with_first(models.front(), sorted) : sorted;
}

Result<ModelList> list_models(const std::vector<std::string>& words,
                              const std::vector<std::string>& revisions, bool is_varied) {
  ModelList list;
  MUSTER_TRY(list.models, expand_model_words(words));
  skip_plain_files(list);
  skip_further_gguf_files(list);
  if (!revisions.empty()) {
    MUSTER_TRY(list.models, at_revisions(list.models, revisions));
  }
  if (list.models.empty()) return list;
  list.typed = results::in_baseline_order(list.models);
  // A pattern names none of its matches first.
  if (is_model_pattern(split_model_list(words.front()).front())) {
    list.models = in_step_order(list.models);
    return list;
  }
  if (is_ranked_list(list.models, is_varied))
    list.typed = with_first(list.models.front(), list.typed);
  list.models = in_table_order(list.models, is_varied);
  return list;
}

}  // namespace muster::cli
