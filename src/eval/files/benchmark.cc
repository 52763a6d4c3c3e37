#include "eval/files/benchmark.h"

#include <algorithm>
#include <cctype>
#include <span>

#include "eval/files/csv.h"
#include "eval/files/encoding.h"
#include "eval/files/json_rows.h"
#include "eval/files/layout.h"
#include "eval/files/limits.h"
#include "eval/files/messages.h"
#include "eval/generation_kwargs.h"
#include "eval/python_pattern.h"
#include "eval/task_group.h"
#include "eval/tasks/definition.h"

namespace muster::eval::files {
namespace {

// Empties the two lines of a Markdown code fence around the whole text, which keeps line numbers.
void erase_code_fence(std::string& text) {
  const size_t end = text.find_last_not_of(" \n") + 1, first_break = text.find('\n');
  const bool is_closed = std::string_view(text).substr(0, end).ends_with("\n```");
  if (!text.starts_with("```") || !is_closed) return;
  text.resize(end - 3);
  text.erase(0, first_break);
}

Scoring exact_match_scoring(const Settings& settings) {
  Metric metric{.name = "exact_match", .measure = Measure::kExactMatch, .is_main = true};
  if (!settings.pattern.empty()) {
    metric.filter = {"extract", settings.pattern, settings.last_match ? -1 : 0};
  }
  return {.output = Output::kGenerate,
          .metrics = {metric},
          .exact_match = {.ignored_patterns = settings.regexes_to_ignore,
                          .ignore_case = settings.ignore_case,
                          .ignore_punctuation = settings.ignore_punctuation,
                          .strip = true}};
}

Result<Scoring> scoring_for(Output type, const Settings& settings) {
  if (type == Output::kMultipleChoice) return normalized_accuracy_scoring();
  if (type == Output::kRolling) return perplexity_scoring();
  if (const auto pattern = PythonPattern::compile(settings.pattern); !pattern) {
    return fail(pattern.error().in("'pattern'"));
  }
  auto scoring = scoring_from_json(to_json(exact_match_scoring(settings)));
  if (!scoring) return fail(scoring.error().in("'regexes_to_ignore'"));
  return scoring;
}

// The part of lm-eval's task configuration that applies to Document::doc.
Result<Json> lm_eval_keys(Output type, const Settings& settings) {
  if (type == Output::kRolling) return Json{{"doc_to_text", ""}, {"doc_to_target", "text"}};
  if (type == Output::kMultipleChoice) {
    return Json{
        {"doc_to_text", "context"}, {"doc_to_target", "gold"}, {"doc_to_choice", "choices"}};
  }
  Json kwargs = {{"until", Json::array({"\n\n"})}, {"do_sample", false}, {"temperature", 0.0}};
  kwargs.update(settings.generation_kwargs);
  MUSTER_TRY_STATUS(to_generation(kwargs));
  return Json{
      {"doc_to_text", "context"}, {"doc_to_target", "target"}, {"generation_kwargs", kwargs}};
}

// The file as if it were a built-in task, so that both get their settings in the same way.
Result<Task> as_task(const std::string& name, Output type, size_t examples, bool has_example_file,
                     const Settings& settings) {
  Task task{.name = name, .version = "1.0", .description = settings.description};
  MUSTER_TRY(task.scoring, scoring_for(type, settings));
  MUSTER_TRY(task.config, lm_eval_keys(type, settings));
  if (type == Output::kRolling) return task;
  if (settings.first_examples && !has_example_file) {
    return bad_file("the sampler first_n needs a fewshot_file, or it would reveal the answers");
  }
  task.examples = Split{.rows = static_cast<int64_t>(examples)};
  task.sampler = has_example_file ? Sampler::kRandom : Sampler::kRandomExceptOwn;
  if (settings.first_examples) task.sampler = Sampler::kFirst;
  return task;
}

Result<Prompting> prompting_for(const Task& task, const TaskOptions& options) {
  Prompting prompting{.output = task.scoring.output,
                      .description = task.description,
                      .sampler = task.sampler,
                      .seed = options.fewshot_seed};
  if (options.num_fewshot > kMaxExamples) return bad_file("--num_fewshot must be at most 100");
  MUSTER_TRY(prompting.num_fewshot, resolve_fewshot(task, options.num_fewshot));
  if (prompting.output == Output::kGenerate) {
    MUSTER_TRY(prompting.generation, generation_of(task, options));
  }
  return prompting;
}

// Estimates the requests' size before they are built. Each choice repeats its item's context.
Status check_request_bytes(std::span<const Document> documents, std::span<const Document> examples,
                           const Prompting& prompting) {
  const auto shots = static_cast<size_t>(prompting.num_fewshot);
  if (prompting.sampler == Sampler::kFirst) examples = examples.first(shots);
  size_t example_bytes = 0, total = 0;
  for (const Document& example : examples) example_bytes += document_bytes(example);
  const size_t prefix_bytes =
      prompting.description.size() + shots * example_bytes / std::max<size_t>(examples.size(), 1);
  for (const Document& document : documents) {
    const size_t requests = std::max<size_t>(document.choices.size(), 1);
    total += requests * (prefix_bytes + document.context.size()) + document_bytes(document);
  }
  if (total <= kMaxRequestBytes) return {};
  return bad_file("the requests would take about " + std::to_string(total >> 20) +
                  " MiB, but at most " + std::to_string(kMaxRequestBytes >> 20) +
                  " MiB are allowed; use --limit or fewer few-shot examples");
}

}  // namespace

Result<Table> read_table(std::string_view bytes, bool is_json, const Settings& settings) {
  MUSTER_TRY(DecodedText decoded, decode_text(bytes, settings.encoding));
  erase_code_fence(decoded.text);
  MUSTER_TRY(Table table,
             is_json || looks_like_json(decoded.text)
                 ? read_json_rows(decoded.text)
                 : read_csv(decoded.text, header_score(settings), settings.keep_spaces));
  if (decoded.assumed_windows_1252) {
    table.notes.emplace_back(
        "it is not UTF-8 and was read as Windows-1252; --encoding names another encoding");
  }
  return table;
}

std::string benchmark_name(std::string_view stem) {
  constexpr size_t kMaxNameBytes = 64;
  std::string name;
  for (const char c : stem) {
    const bool is_plain = c > 0 && (std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.');
    if (is_plain || !name.ends_with('_')) name += is_plain ? c : '_';
  }
  name.erase(0, name.find_first_not_of("_-."));
  name.resize(std::min(name.find_last_not_of('_') + 1, kMaxNameBytes));
  if (name.empty()) return "benchmark";
  return select_tasks({name}) ? name + "_file" : name;
}

Result<TaskData> build_benchmark(const std::string& name, const FileDocuments& file,
                                 const FileDocuments* examples, const Settings& settings,
                                 const TaskOptions& given) {
  if (examples != nullptr && examples->type != file.type) {
    return bad_file("its type is " + task_type_name(file.type) +
                    ", but that of the fewshot_file is " + task_type_name(examples->type));
  }
  TaskOptions options = given;
  options.num_fewshot = given.num_fewshot.value_or(settings.num_fewshot);
  const std::vector<Document>& pool = (examples != nullptr ? *examples : file).documents;
  const size_t available = pool.size() - (examples != nullptr ? 0 : 1);
  MUSTER_TRY(const Task task, as_task(name, file.type, available, examples != nullptr, settings));
  MUSTER_TRY(const Prompting prompting, prompting_for(task, options));
  Documents documents = view_of(file.documents);
  documents.size = static_cast<size_t>(limited(std::ssize(file.documents), options.limit));
  MUSTER_TRY_STATUS(
      check_request_bytes(std::span(file.documents).first(documents.size), pool, prompting));
  TaskData data{.task = name,
                .version = task.version,
                .num_fewshot = static_cast<int32_t>(prompting.num_fewshot),
                .documents = std::ssize(file.documents),
                .scoring = task.scoring};
  MUSTER_TRY(data.items, assemble_items(documents, view_of(pool), prompting));
  MUSTER_TRY(data.config, task_config(task, options));
  return data;
}

}  // namespace muster::eval::files
