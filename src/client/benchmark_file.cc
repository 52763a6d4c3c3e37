#include "client/benchmark_file.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <string_view>

#include "base/file.h"
#include "base/lower_case.h"
#include "client/images/file_images.h"
#include "client/images/image_files.h"
#include "client/workbook_sheets.h"
#include "eval/files/benchmark.h"
#include "eval/files/images/image_columns.h"
#include "eval/files/known_columns.h"
#include "eval/files/lettered_choices.h"
#include "eval/files/limits.h"
#include "eval/files/parquet/parquet_values.h"
#include "eval/tasks/item_flaws.h"
#include "host/tasks/parquet_limits.h"
#include "host/tasks/parquet_rows.h"
#include "wire/job_limits.h"

namespace muster::client {
namespace {

static_assert(eval::files::kMaxItemBytes == wire::kMaxItemTextBytes);
static_assert(std::string_view(eval::files::kBinaryValueKey) ==
              host::parquet_limits::kBinaryValueKey);

namespace files = eval::files;

constexpr std::string_view kTaskFileSuffix = ".task.json";
constexpr std::string_view kJsonExtensions[] = {".jsonl", ".json", ".ndjson"};
// Some of these are only recognized in order to be refused with advice.
constexpr std::string_view kOtherExtensions[] = {".csv",     ".tsv",  ".tab",  ".txt", ".parquet",
                                                 ".pq",      ".xlsx", ".xlsm", ".xls", ".ods",
                                                 ".numbers", ".gz",   ".zst",  ".xz",  ".zip"};

std::string extension_of(const Path& path) { return lower(path.extension().string()); }

// "a.jsonl" for "a.jsonl.gz". pandas' "a.parquet.gz" is compressed inside, and keeps its name.
Path unpacked_name(const Path& path) {
  const Path shorter = Path(path).replace_extension();
  return extension_of(path) == ".gz" && extension_of(shorter) != ".parquet" ? shorter : path;
}

bool has_json_extension(const Path& path) {
  return std::ranges::count(kJsonExtensions, extension_of(path)) > 0;
}

files::Extension kind_of_extension(const Path& path) {
  if (extension_of(path) == ".json") return files::Extension::kJson;
  if (extension_of(path) == ".txt") return files::Extension::kText;
  return has_json_extension(path) ? files::Extension::kJsonLines : files::Extension::kOther;
}

template <typename T>
Result<T> naming_file(const Path& path, Result<T> result) {
  if (result) return result;
  return fail(result.error().in(path.string()));
}

Status check_is_data_file(const Path& path, size_t max_bytes) {
  std::error_code error;
  const auto refuse = [&](const std::string& why) {
    return fail(Error{Code::kUnsupported, why}.in(path.string()));
  };
  if (std::filesystem::is_directory(path, error)) return refuse("it is a folder; name its files");
  if (path.string().ends_with(kTaskFileSuffix)) {
    return refuse("it is a task file; name the data file beside it");
  }
  if (extension_of(path) == ".yaml" || extension_of(path) == ".yml") {
    return refuse(
        "this is lm-eval's YAML; pass its folder with --include_path and its task's name with "
        "--tasks");
  }
  const uintmax_t size = std::filesystem::file_size(path, error);
  if (error || size <= max_bytes) return {};
  return refuse("it has " + std::to_string(size) + " bytes, but at most " +
                std::to_string(max_bytes) + " are allowed; split the file");
}

// "a.csv.gz.task.json", "a.csv.task.json" or "a.task.json"; empty if there is none.
Result<Path> find_task_file(const Path& path) {
  Path found;
  for (Path file : {path, unpacked_name(path), unpacked_name(path).replace_extension()}) {
    file.concat(kTaskFileSuffix);
    std::error_code error;
    if (file == found || !std::filesystem::exists(std::filesystem::symlink_status(file, error))) {
      continue;
    }
    if (!found.empty()) {
      return fail(Code::kUnsupported,
                  "both " + found.string() + " and " + file.string() + " exist; remove one");
    }
    found = file;
  }
  return found;
}

Result<files::Settings> read_benchmark_settings(const Path& task_file, const Json& overrides) {
  Json object = Json::object();
  if (!task_file.empty()) {
    MUSTER_TRY(const std::string bytes, read_file(task_file, files::kMaxTaskFileBytes));
    MUSTER_TRY(object, naming_file(task_file, files::parse_task_file(bytes)));
    MUSTER_TRY_STATUS(naming_file(task_file, files::to_settings(object)));
  }
  object.update(overrides);
  return files::to_settings(object);
}

Result<files::Table> table_of_parquet(const Path& path, const files::Settings& settings,
                                      host::ParquetExtras* extras) {
  MUSTER_TRY(files::Table table,
             host::read_parquet(path, extras).and_then(files::table_of_parquet_rows));
  return files::with_known_columns(std::move(table), settings);
}

Result<files::Table> table_of_file(const Path& path, const std::string& bytes,
                                   const files::Settings& settings, host::ParquetExtras* extras) {
  if (files::is_workbook(bytes)) {
    MUSTER_TRY(const auto sheets, read_workbook_sheets(bytes));
    MUSTER_TRY(files::Table table, files::table_of_sheets(sheets, settings));
    // A zip file lists its names as plain text.
    if (!settings.has_responses && !settings.use.images.is_off() &&
        bytes.find("xl/media/") != std::string::npos) {
      table.notes.emplace_back(
          "warning: the model does not see the workbook's pictures; save them as files, and put "
          "their paths into a column 'image'");
    }
    return files::with_known_columns(std::move(table), settings);
  }
  if (bytes.starts_with("PAR1")) return table_of_parquet(path, settings, extras);
  return files::read_table(bytes, kind_of_extension(unpacked_name(path)), settings);
}

// `extras` as in host::read_parquet(). Binary values do not count towards the file's size.
Result<files::Table> read_any_table(const Path& path, const files::Settings& settings,
                                    host::ParquetExtras* extras) {
  const bool is_parquet = extension_of(path) == ".parquet";
  MUSTER_TRY_STATUS(
      check_is_data_file(path, is_parquet ? wire::kMaxJobBytes : settings.max_file_bytes()));
  if (std::error_code error; is_parquet && std::filesystem::exists(path, error))
    return naming_file(path, table_of_parquet(path, settings, extras));
  MUSTER_TRY(const std::string bytes, read_input(path, settings.max_file_bytes()));
  return naming_file(path, table_of_file(path, bytes, settings, extras));
}

struct TableWithImages {
  files::Table table;
  eval::ImageMap images;
  std::map<Digest, std::string> places;
};

Result<TableWithImages> read_table_with_images(const Path& path, const files::Settings& settings) {
  host::ParquetExtras extras;
  MUSTER_TRY(files::Table table, read_any_table(path, settings, &extras));
  files::ImageSources sources{.open = image_opener(path), .binary_values = extras.binary_values};
  MUSTER_TRY_STATUS(naming_file(path, files::take_images(table, settings, sources)));
  MUSTER_TRY_STATUS(naming_file(path, files::name_classes(extras.hub_metadata, settings, table)));
  for (auto& [digest, place] : sources.places) place.insert(0, path.string() + ": ");
  return TableWithImages{std::move(table), std::move(sources.images), std::move(sources.places)};
}

Result<files::FileDocuments> read_document_file(const Path& path, const files::Settings& settings,
                                                std::optional<files::GoldFormat> preferred) {
  MUSTER_TRY(TableWithImages read, read_table_with_images(path, settings));
  MUSTER_TRY(auto file, naming_file(path, files::read_documents(read.table, settings, preferred)));
  file.images = std::move(read.images);
  file.image_places = std::move(read.places);
  return file;
}

void add_file_notes(const Path& path, const std::vector<std::string>& notes,
                    std::vector<std::string>& all) {
  for (const std::string& note : notes) all.push_back(path.string().append(": ").append(note));
}

// Nothing if the examples come from the benchmark file itself.
Result<std::optional<files::FileDocuments>> read_example_file(const Path& path,
                                                              const files::FileDocuments& file,
                                                              const files::Settings& settings,
                                                              std::vector<std::string>& notes) {
  if (settings.fewshot_file.empty()) return std::nullopt;
  const Path examples_path = path.parent_path() / expanded(settings.fewshot_file);
  std::error_code error;
  if (std::filesystem::equivalent(examples_path, path, error)) return std::nullopt;
  MUSTER_TRY(auto examples, read_document_file(examples_path, settings, file.gold_format));
  add_file_notes(examples_path, examples.notes, notes);
  return examples;
}

// Tells the user about options that change nothing.
std::vector<std::string> unused_option_notes(const eval::TaskData& task,
                                             const files::Settings& settings,
                                             const eval::TaskOptions& options) {
  std::vector<std::string> notes;
  if (task.scoring.output == eval::Output::kRolling && options.num_fewshot > 0) {
    notes.emplace_back("--num_fewshot has no effect on perplexity");
  }
  const Json& kwargs = get_or_null(task.config, "generation_kwargs");
  if (get_or_null(kwargs, "do_sample") == false && get_or_null(kwargs, "temperature") > 0) {
    notes.emplace_back("temperature has no effect without do_sample=True, as in lm-eval");
  }
  if (!settings.fewshot_file.empty() && task.num_fewshot == 0 && !options.num_fewshot) {
    notes.emplace_back("the fewshot_file is not used without --num_fewshot");
  }
  return notes;
}

Result<BenchmarkFile> read_benchmark_file(const std::string& typed, const Json& overrides,
                                          bool has_chat_template, const files::ColumnUse& use) {
  const Path path = expanded(typed);
  MUSTER_TRY(const Path task_file, find_task_file(path));
  MUSTER_TRY(files::Settings settings, read_benchmark_settings(task_file, overrides));
  settings.has_chat_template = has_chat_template;
  settings.use = use;
  settings.use.images.needs_columns &= settings.fewshot_file.empty();  // That file may have them.
  MUSTER_TRY(auto file, read_document_file(path, settings, std::nullopt));
  // The rest does not apply to the examples.
  settings.use = {.asking = use.asking, .images = use.images};
  settings.use.images.needs_columns = false;
  // A few examples are too few to show that they have labels.
  if (file.kind == eval::answers::TargetKind::kLabels) settings.task_type = file.type;
  // The first line of a text may happen to be a word such as "Context".
  if (file.lacks_targets && !use.needs_no_targets &&
      kind_of_extension(unpacked_name(path)) == files::Extension::kText) {
    return fail(Code::kDataLoss,
                path.string() +
                    ": it seems to have questions without targets; pass --predict_only to generate "
                    "answers, or --task_type perplexity");
  }
  std::vector<std::string> notes;
  if (!task_file.empty()) add_file_notes(path, {"settings from " + task_file.string()}, notes);
  add_file_notes(path, file.notes, notes);
  MUSTER_TRY(auto examples, read_example_file(path, file, settings, notes));
  if (use.asks_with_letters || file.has_images || (examples && examples->has_images)) {
    MUSTER_TRY_STATUS(naming_file(path, files::ask_with_letters(file)));
    if (examples) MUSTER_TRY_STATUS(files::ask_with_letters(*examples));
  }
  if (!file.warning.empty()) add_file_notes(path, {"warning: " + file.warning}, notes);
  std::string name = files::benchmark_name(
      settings.name.empty() ? unpacked_name(path).stem().string() : settings.name);
  return BenchmarkFile{typed,           std::move(name),     std::move(settings),
                       std::move(file), std::move(examples), std::move(notes),
                       !use.keeps_all};
}

Status add_benchmark(const BenchmarkFile& file, eval::TaskOptions options, Benchmarks& all) {
  const Path path = expanded(file.typed);
  options.num_fewshot =
      options.fewshot_of(options.task_fewshot.contains(file.name) ? file.name : file.typed);
  MUSTER_TRY(eval::TaskData task,
             naming_file(path, files::build_benchmark(file.name, file.documents,
                                                      file.examples ? &*file.examples : nullptr,
                                                      file.settings, options)));
  const ImagesOfFile source{path, file.documents, file.examples ? *file.examples : file.documents,
                            file.settings.use.images, file.sends_columns};
  MUSTER_TRY(const std::string images, prepare_file_images(source, options.subset, task));
  const std::string summary = path.string() + ": " + file.documents.summary;
  for (const std::string& note : file.notes)
    all.notes.push_back(note == summary && !images.empty() ? summary + "; " + images : note);
  add_file_notes(path, unused_option_notes(task, file.settings, options), all.notes);
  for (const eval::ItemFlaw& flaw : eval::find_item_flaws(task)) {
    add_file_notes(path, {file.documents.places[flaw.first_item] + ": warning: " + flaw.text},
                   all.notes);
  }
  all.prompts.insert(file.settings.prompt.value_or(""));
  all.tasks.push_back(std::move(task));
  return {};
}

}  // namespace

bool names_benchmark_file(const std::string& word) {
  return word.find('/') != std::string::npos || has_json_extension(word) ||
         std::ranges::count(kOtherExtensions, extension_of(word)) > 0;
}

Result<files::Table> read_file_table(const std::string& typed, const files::Settings& settings,
                                     eval::ImageMap* images) {
  const Path path = expanded(typed);
  if (images != nullptr) {
    MUSTER_TRY(TableWithImages read, read_table_with_images(path, settings));
    *images = std::move(read.images);
    return std::move(read.table);
  }
  host::ParquetExtras extras;
  extras.keeps_binary = false;
  MUSTER_TRY(files::Table table, read_any_table(path, settings, &extras));
  MUSTER_TRY_STATUS(naming_file(path, files::name_classes(extras.hub_metadata, settings, table)));
  return table;
}

Result<std::vector<BenchmarkFile>> read_benchmark_files(const std::vector<std::string>& paths,
                                                        const Json& overrides,
                                                        bool has_chat_template,
                                                        const files::ColumnUse& use) {
  std::vector<BenchmarkFile> all;
  bool has_images = false;
  for (const std::string& path : paths) {
    // Among several files, only some may have the columns of --image_column.
    files::ColumnUse own = use;
    own.images.needs_columns = &path == &paths.back() && !has_images;
    MUSTER_TRY(BenchmarkFile file, read_benchmark_file(path, overrides, has_chat_template, own));
    if (std::ranges::count(all, file.name, &BenchmarkFile::name) > 0) {
      return fail(Code::kUnsupported, expanded(path).string() +
                                          ": an earlier file has the task name " + file.name +
                                          " too; rename one, or set 'name' in its task file");
    }
    has_images |= file.has_images();
    all.push_back(std::move(file));
  }
  return all;
}

Result<Benchmarks> build_benchmarks(std::span<const BenchmarkFile> files,
                                    const eval::TaskOptions& options) {
  Benchmarks all;
  for (const BenchmarkFile& file : files) MUSTER_TRY_STATUS(add_benchmark(file, options, all));
  return all;
}

}  // namespace muster::client
