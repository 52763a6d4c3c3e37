#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "eval/files/column_use.h"
#include "eval/files/gold.h"
#include "eval/files/limits.h"
#include "eval/scoring.h"

namespace muster::eval::files {

// What the answer of an exact-match row stands for.
enum class TargetFormat : uint8_t { kText, kList, kNumber, kPattern };

// How a benchmark file is read and asked. The keys of a task file have the same names
// (docs/reference/benchmark-files.md). An empty or absent value is inferred from the file.
struct Settings {
  std::string name;
  std::optional<Output> task_type;
  std::string encoding;
  bool keep_spaces = false, keep_quotes = false;
  std::vector<std::string> columns;        // Of a CSV file without a header.
  std::string sheet;                       // Of a workbook.
  std::vector<std::string> index_columns;  // They only identify a row, whatever their names.

  std::optional<std::string> prompt;         // With {column} placeholders.
  std::string description;                   // Begins every prompt.
  std::optional<std::string> system_column;  // Empty: no column has system messages.
  std::optional<std::string> tools_column;   // Empty: the model gets no tools.
  std::vector<std::string> choice_columns;
  std::vector<std::string> choices;  // The same for every row.
  std::string choice_separator;
  std::string gold_column;
  std::optional<GoldFormat> gold_format;

  std::string fewshot_file;  // Relative to the benchmark file's folder.
  int64_t num_fewshot = 0;
  bool first_examples = false;  // The key fewshot_sampler is "first_n".

  Json generation_kwargs = Json::object();  // The keys until and max_gen_toks.
  std::optional<TargetFormat> target_format;
  std::string pattern;
  bool last_match = false;  // The key match is "last".
  bool ignore_case = false, ignore_punctuation = false;
  std::vector<std::string> regexes_to_ignore;
  std::string scorer;  // A name that answers::to_scorer() accepts.

  // The rest are not keys.
  std::vector<std::string> given;  // The keys that were set.
  bool has_chat_template = false;  // The run applies one, or muster chooses the form.
  ColumnUse use;
  bool has_responses = false;  // It is a table of stored responses, and becomes no job.
  std::string response_column;

  [[nodiscard]] size_t max_file_bytes() const {
    return has_responses ? kMaxResponseFileBytes : kMaxFileBytes;
  }
  [[nodiscard]] size_t max_values() const {
    return has_responses ? kMaxResponseValues : kMaxValues;
  }
};

// The JSON object in a task file. kDataLoss if the file is anything else.
Result<Json> parse_task_file(std::string_view bytes);

// kDataLoss names an unknown key with the nearest known one, or a value of the wrong type.
Result<Settings> to_settings(const Json& object);

// kDataLoss if a key was given that means nothing for this type of benchmark.
Status check_keys_apply(const Settings& settings, Output type);

// "multiple_choice", "exact_match" or "perplexity".
std::string task_type_name(Output type);

}  // namespace muster::eval::files
