#include "eval/files/benchmark.h"

#include <algorithm>
#include <cctype>
#include <span>

#include "eval/answers/target_kind.h"
#include "eval/files/csv.h"
#include "eval/files/encoding.h"
#include "eval/files/gzip.h"
#include "eval/files/json_rows.h"
#include "eval/files/known_columns.h"
#include "eval/files/layout.h"
#include "eval/files/limits.h"
#include "eval/files/messages.h"
#include "eval/generation_kwargs.h"
#include "eval/images/markers.h"
#include "eval/python_pattern.h"
#include "eval/tasks/definition.h"
#include "eval/tasks/task_group.h"
#include "eval/text.h"
#include "eval/values/json_value.h"

namespace muster::eval::files {
namespace {

// Empties the two lines of a Markdown code fence around the whole text, which keeps line numbers.
bool erase_code_fence(std::string& text) {
  const size_t end = text.find_last_not_of(" \n") + 1, first_break = text.find('\n');
  const bool is_closed = std::string_view(text).substr(0, end).ends_with("\n```");
  if (!text.starts_with("```") || !is_closed) return false;
  text.resize(end - 3);
  text.erase(0, first_break);
  return true;
}

Result<Table> table_of_lines(std::string_view text) {
  Table table("line");
  MUSTER_TRY_STATUS(table.add_column("text"));
  for (size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    Row row{number, {}};
    if (!is_blank(line)) row.cells.emplace_back(0, std::string(line));
    MUSTER_TRY_STATUS(table.add_row(std::move(row)));
  }
  table.notes.emplace_back(
      "it has no header, so each line is one text; for a table, pass --columns");
  return table;
}

// Spreadsheets also save tables as .txt, with tabs. In prose, a word such as "text" is no header.
bool is_plain_text(const Header& header, const Settings& settings) {
  if (!settings.columns.empty()) return false;
  const bool has_tabs = header.named > 1 && header.rows.delimiter == '\t';
  const bool has_sentence = std::ranges::any_of(
      header.names, [](const std::string& name) { return count_space_runs(name) > 3; });
  if (header.fit.score > 1 && !has_sentence) return false;
  const bool is_likely_header =
      has_tabs || header.is_regular || (header.is_first && header.named == 1);
  if (header.fit.score > 0 && is_likely_header) return false;
  if (settings.task_type == Output::kRolling) return true;
  const bool has_questions =
      settings.task_type == Output::kGenerate && settings.use.needs_no_targets;
  return (!settings.task_type || has_questions) && !has_tabs;
}

Result<Table> table_of_text(const DecodedText& file, Extension extension,
                            const Settings& settings) {
  const HeaderScore score = header_score(settings);
  const bool is_json_lines = extension == Extension::kJsonLines;
  if (is_json_lines || extension == Extension::kJson ||
      (settings.columns.empty() && looks_like_json(file.text))) {
    return read_json_rows(file.text, score, is_json_lines, settings.max_values(),
                          settings.target_format == TargetFormat::kText);
  }
  MUSTER_TRY(const Header header, find_header(file.text, score, settings));
  if (header.names.empty() && is_blank(file.text)) return Table("line");
  if (extension == Extension::kText && is_plain_text(header, settings))
    return table_of_lines(file.text);
  return read_csv(file, header, score, settings.keep_spaces);
}

// Document::target is the text of an example, whereas an item is judged by its accepted answers.
// Those of `has_whole_lists` are one answer, so exact_match requires the array.
void set_accepted_answers(bool has_whole_lists, TaskData& task) {
  const bool has_lists = std::ranges::any_of(
      task.items.edit(), [](const Item& item) { return item.doc["target"].is_array(); });
  if (has_lists && !has_whole_lists) task.scoring.metrics.front().measure = Measure::kExactMatchAny;
  for (Item& item : task.items.edit()) {
    const Json& target = item.doc["target"];
    const Json list = target.is_array() ? target : Json::array({target});
    item.target = !has_lists || (has_whole_lists && target == "[]") ? target.get<std::string>()
                  : has_whole_lists                                 ? values::written_value(list)
                                                                    : list.dump();
  }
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
Result<Json> lm_eval_keys(Output type, const Settings& settings, const TaskOptions& options) {
  if (type == Output::kRolling) return Json{{"doc_to_text", ""}, {"doc_to_target", "text"}};
  if (type == Output::kMultipleChoice) {
    return Json{
        {"doc_to_text", "context"}, {"doc_to_target", "gold"}, {"doc_to_choice", "choices"}};
  }
  Json kwargs = {{"until", Json::array({"\n\n"})}, {"do_sample", false}, {"temperature", 0.0}};
  // A chat model ends its own turn, and often writes several paragraphs before its answer.
  if (options.chat.apply_chat_template) kwargs["until"] = Json::array();
  kwargs.update(settings.generation_kwargs);
  MUSTER_TRY_STATUS(to_generation(kwargs));
  return Json{
      {"doc_to_text", "context"}, {"doc_to_target", "target"}, {"generation_kwargs", kwargs}};
}

// The file as if it were a built-in task, so that both get their settings in the same way.
Result<Task> as_task(const std::string& name, Output type, size_t examples, bool has_example_file,
                     const Settings& settings, const TaskOptions& options) {
  Task task{.name = name, .version = "1.0", .description = settings.description};
  MUSTER_TRY(task.scoring, scoring_for(type, settings));
  MUSTER_TRY(task.config, lm_eval_keys(type, settings, options));
  if (type == Output::kRolling) return task;
  if (settings.first_examples && !has_example_file) {
    return bad_file("the sampler first_n needs a fewshot_file, or it would reveal the answers");
  }
  task.examples = Split{.rows = static_cast<int64_t>(examples)};
  task.sampler = has_example_file ? Sampler::kRandom : Sampler::kRandomExceptOwn;
  if (settings.first_examples) task.sampler = Sampler::kFirst;
  return task;
}

// Also notes the prompts that have their own question among the examples of a fewshot_file. The
// sampler of such a file reads only the examples that it has chosen, right after their document.
Status add_file_items(const Documents& documents, const std::vector<Document>& pool,
                      const QuestionForm& form, bool has_example_file, const Prompting& prompting,
                      TaskData& data) {
  std::optional<Document> asked;  // Until an example reveals it.
  size_t revealed = 0;
  const auto read_document = [&](size_t index) {
    Result<Document> document = documents.at(index);
    if (document && has_example_file) asked = *document;
    if (!document) return document;
    return Result<Document>(form.applied_to(*std::move(document)));
  };
  const auto read_example = [&](size_t index) -> Result<Document> {
    const Document& example = pool[index];
    if (asked && example.context == asked->context && example.choices == asked->choices &&
        example.messages == asked->messages) {
      ++revealed;
      asked.reset();
    }
    return form.applied_to(example);
  };
  MUSTER_TRY(data.items, assemble_items({documents.size, read_document},
                                        {pool.size(), read_example}, prompting));
  if (revealed == 0) return {};
  data.note += (data.note.empty() ? "in " : "; in ") + std::to_string(revealed) + " of " +
               std::to_string(documents.size) +
               " prompts a few-shot example is the question itself, with its answer; remove those "
               "rows from the fewshot_file";
  return {};
}

// Gives the item's request the images that its messages have, including those of its examples.
Status list_item_images(const ImageMap& known, Item& item) {
  for (const Json& message : item.messages) {
    const Status listed = list_marked_images(message["content"].get_ref<const std::string&>(),
                                             known, item.requests.front().images);
    if (!listed) return bad_file(listed.error().message);
  }
  return {};
}

Status add_images(const FileDocuments& file, const FileDocuments* examples, TaskData& data) {
  const bool in_examples = examples != nullptr && examples->has_images && data.num_fewshot > 0;
  if (!file.has_images && !in_examples) return {};
  ImageMap known = file.images;
  if (in_examples) known.insert(examples->images.begin(), examples->images.end());
  for (size_t i = 0; i < data.items.size(); ++i) {
    if (const Status listed = list_item_images(known, data.items.edit()[i]); !listed)
      return fail(listed.error().in(file.places[i]));
  }
  data.config[kImagesKey] = true;
  return {};
}

Result<Prompting> prompting_for(const Task& task, const TaskOptions& options) {
  Prompting prompting{.output = task.scoring.output,
                      .description = task.description,
                      .sampler = task.sampler,
                      .seed = options.fewshot_seed,
                      .chat = options.chat};
  if (options.num_fewshot > kMaxExamples) return bad_file("--num_fewshot must be at most 100");
  MUSTER_TRY(prompting.num_fewshot, resolve_fewshot(task, options));
  if (prompting.output == Output::kGenerate) {
    MUSTER_TRY(prompting.generation, generation_of(task, options));
  }
  return prompting;
}

Status check_conversations(const FileDocuments& file, const Prompting& prompting) {
  if (!file.has_conversations) return {};
  if (!prompting.chat.apply_chat_template) {
    return bad_file(
        "its prompts are conversations, which cannot be sent as they are; remove "
        "--apply_chat_template false");
  }
  if (prompting.num_fewshot == 0 || prompting.chat.fewshot_as_multiturn) return {};
  return bad_file(
      "conversations need their examples as turns; remove --fewshot_as_multiturn false");
}

// Without a template, the form also renders a file's messages, whatever its type.
QuestionForm form_for(const FileDocuments& file, const Settings& settings,
                      const TaskOptions& options) {
  const bool generates = file.type == Output::kGenerate;
  if (settings.use.asking == Asking::kAsTyped || options.chat.apply_chat_template ||
      !(generates ? has_form_for_each_model(file, settings) : file.has_roles))
    return file.form;
  return plain_form(file.form, file.documents,
                    file.has_conversations || (generates && !settings.prompt));
}

// Two examples show a base model the form of an answer. A tiny file has fewer.
int64_t examples_of_plain_form(const FileDocuments& file, const FileDocuments* examples) {
  constexpr int64_t kExamples = 2;
  if (examples != nullptr) return std::min(kExamples, std::ssize(examples->documents));
  std::vector<const Json*> different;
  for (const Document& document : file.documents) {
    const auto is_same = [&](const Json* other) { return *other == document.doc; };
    if (std::ssize(different) <= kExamples && std::ranges::none_of(different, is_same))
      different.push_back(&document.doc);
  }
  const bool shows_answers = !file.lacks_targets && file.kind != answers::TargetKind::kAssertions;
  return shows_answers ? std::ssize(different) - 1 : 0;
}

// Without a tokenizer: words have about four letters per token, and any other byte may be a token.
int64_t estimated_tokens(const Document& document) {
  const auto is_letter = [](char one) { return (one | 0x20) >= 'a' && (one | 0x20) <= 'z'; };
  int64_t in_words = 0;
  for (const std::string* text : {&document.context, &document.target}) {
    for (size_t i = 0; i < text->size(); ++i)
      in_words += is_letter((*text)[(*text)[i] == ' ' ? i + 1 : i]) ? 1 : 0;
  }
  return static_cast<int64_t>(document_bytes(document)) - (3 * in_words / 4);
}

// The number of examples if the command names none.
int64_t default_examples(const FileDocuments& file, const FileDocuments* examples,
                         const QuestionForm& form, const Settings& settings) {
  if (form.plain == FileFacts::Form::kAsTyped || file.type != Output::kGenerate ||
      std::ranges::count(settings.given, "num_fewshot") > 0)
    return settings.num_fewshot;
  const int64_t count = examples_of_plain_form(file, examples);
  if (settings.use.asking == Asking::kAuto) return count;
  if (form.plain != FileFacts::Form::kQuestionAndAnswer || settings.prompt) return 0;
  // Examples that nobody asked for must not fail an item. This leaves room for an answer in GPT-2's
  // context of 1,024 tokens.
  constexpr int64_t kMaxPromptTokens = 750;
  int64_t longest = 1;
  for (const Document& document : file.documents)
    longest = std::max(longest, estimated_tokens(document));
  return std::clamp<int64_t>((kMaxPromptTokens / longest) - 1, 0, count);
}

// The next example ends an answer, and so does an empty line unless some target has one.
Json stops_of_plain_form(const FileDocuments& file, const QuestionForm& form) {
  const bool has_paragraphs = std::ranges::any_of(file.documents, [](const Document& one) {
    return one.target.find("\n\n") != std::string::npos;
  });
  Json stops = Json::array();
  if (!has_paragraphs || form.before.empty()) stops.push_back("\n\n");
  if (!form.before.empty()) stops.push_back("\n" + strip(form.before));
  return stops;
}

// Estimates the requests' size before they are built. Each choice repeats its item's context.
Status check_request_bytes(std::span<const Document> documents, std::span<const Document> examples,
                           const Prompting& prompting) {
  const auto shots = static_cast<size_t>(prompting.num_fewshot);
  if (prompting.sampler == Sampler::kFirst) examples = examples.first(shots);
  size_t example_bytes = 0, shown_bytes = 0, item_bytes = 0, total = 0;
  for (const Document& example : examples) {
    example_bytes += document_bytes(example);
    shown_bytes += example.context.size() + example.target.size();
  }
  shown_bytes = prompting.description.size() + prompting.instruction.size() +
                shots * shown_bytes / std::max<size_t>(examples.size(), 1);
  const size_t prefix_bytes = prompting.description.size() + prompting.instruction.size() +
                              shots * example_bytes / std::max<size_t>(examples.size(), 1);
  for (const Document& document : documents) {
    const size_t requests = std::max<size_t>(document.choices.size(), 1);
    total += requests * (prefix_bytes + document.context.size()) + document_bytes(document);
    item_bytes += shown_bytes + document_bytes(document);
  }
  if (total <= kMaxRequestBytes) {
    if (item_bytes <= kMaxTextBytes) return {};
    return bad_file(
        "with the description and examples, the items exceed 256 MiB; use --limit or fewer "
        "few-shot examples");
  }
  return bad_file("the requests would take about " + std::to_string(total >> 20) +
                  " MiB, but at most " + std::to_string(kMaxRequestBytes >> 20) +
                  " MiB are allowed; use --limit or fewer few-shot examples");
}

}  // namespace

Result<Table> read_table(std::string_view bytes, Extension extension, const Settings& settings) {
  std::string unpacked;
  if (is_gzip(bytes)) {
    MUSTER_TRY(unpacked, gunzip(bytes, settings.max_file_bytes()));
    bytes = unpacked;
  }
  MUSTER_TRY(DecodedText decoded, decode_text(bytes, settings.encoding));
  const bool had_fence = erase_code_fence(decoded.text);
  MUSTER_TRY(Table table, table_of_text(decoded, extension, settings));
  if (had_fence) table.notes.emplace_back("skipped the Markdown code fence around the file");
  if (decoded.assumed_windows_1252) {
    table.notes.emplace_back(
        "it is not UTF-8 and was read as Windows-1252; --encoding names another encoding");
  }
  return with_known_columns(std::move(table), settings);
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

bool has_form_for_each_model(const FileDocuments& file, const Settings& settings) {
  if (settings.use.asking == Asking::kAsTyped || file.type != Output::kGenerate) return false;
  const bool is_spelled_out = file.has_completions || settings.generation_kwargs.contains("until");
  return settings.use.asking == Asking::kAuto || !is_spelled_out || file.has_roles ||
         file.has_images;
}

Result<TaskData> build_benchmark(const std::string& name, const FileDocuments& file,
                                 const FileDocuments* examples, const Settings& settings,
                                 const TaskOptions& given) {
  if (examples != nullptr && examples->type != file.type) {
    return bad_file("its type is " + task_type_name(file.type) +
                    ", but that of the fewshot_file is " + task_type_name(examples->type));
  }
  TaskOptions options = given;
  QuestionForm form = form_for(file, settings, options);
  const bool is_plain = form.plain != FileFacts::Form::kAsTyped;
  options.num_fewshot =
      given.num_fewshot.value_or(default_examples(file, examples, form, settings));
  // After a lone "A:", many base models write an empty line, which ends their answer.
  if (is_plain && settings.use.asking == Asking::kDefault && !file.has_conversations &&
      options.num_fewshot == 0 && (!given.num_fewshot || file.lacks_targets))
    form = plain_form(file.form, file.documents, /*adds_frame=*/false);
  const std::vector<Document>& pool = (examples != nullptr ? *examples : file).documents;
  const size_t available = pool.size() - (examples != nullptr ? 0 : 1);
  if (examples != nullptr && examples->lacks_targets)
    return bad_file("the fewshot_file has no targets");
  if (examples == nullptr && file.lacks_targets && options.num_fewshot > 0) {
    return bad_file(
        "few-shot examples need targets; name a fewshot_file in the task file, or remove "
        "--num_fewshot");
  }
  MUSTER_TRY(Task task,
             as_task(name, file.type, available, examples != nullptr, settings, options));
  if (file.lacks_targets) task.scoring = {.output = file.type};
  if (is_plain && file.type == Output::kGenerate && !settings.generation_kwargs.contains("until"))
    task.config["generation_kwargs"]["until"] = stops_of_plain_form(file, form);
  MUSTER_TRY(Prompting prompting, prompting_for(task, options));
  prompting.instruction = form.instruction;
  if (std::string& system = prompting.chat.system_instruction;
      is_plain && prompting.description.empty() && !system.empty() && !system.ends_with('\n'))
    system += "\n\n";
  if (!is_plain) MUSTER_TRY_STATUS(check_conversations(file, prompting));
  if (!is_plain && examples != nullptr)
    MUSTER_TRY_STATUS(check_conversations(*examples, prompting));
  Documents documents = view_of(file.documents);
  documents.size = static_cast<size_t>(limited(std::ssize(file.documents), options.limit));
  MUSTER_TRY_STATUS(
      check_request_bytes(std::span(file.documents).first(documents.size), pool, prompting));
  TaskData data{.task = name,
                .version = task.version,
                .num_fewshot = static_cast<int32_t>(prompting.num_fewshot),
                .documents = std::ssize(file.documents),
                .note = file.dropped,
                .scoring = task.scoring};
  MUSTER_TRY_STATUS(add_file_items(documents, pool, form, examples != nullptr, prompting, data));
  if (file.type == Output::kGenerate && !file.lacks_targets)
    set_accepted_answers(answers::is_list_kind(file.kind), data);
  for (size_t i = 0; i < std::min(file.columns.size(), documents.size); ++i)
    data.items.edit()[i].columns = file.columns[i];
  MUSTER_TRY(data.config, task_config(task, options));
  if (file.lacks_targets && file.type == Output::kMultipleChoice) {
    data.scoring.output = Output::kUnscored;
    data.config.erase("doc_to_target");
    for (Item& item : data.items.edit()) item.target.clear();
  }
  MUSTER_TRY_STATUS(add_images(file, examples, data));
  const Json kwargs = get_or_null(data.config, "generation_kwargs");
  data.file = FileFacts{file.kind, form.plain, !token_limit_keys(kwargs).empty()};
  if (!form.labels.empty()) data.config[kLabelsKey] = form.labels;
  if (file.type == Output::kGenerate && !file.class_names.empty())
    data.config[kClassNamesKey] = file.class_names;
  if (file.has_lost_nulls && file.kind == answers::TargetKind::kJson)
    data.config[kIgnoresNullsKey] = true;
  if (file.has_calls) data.config[kCallsKey] = true;
  if (!settings.scorer.empty() && !file.lacks_targets) data.config[kScorerKey] = settings.scorer;
  return data;
}

}  // namespace muster::eval::files
