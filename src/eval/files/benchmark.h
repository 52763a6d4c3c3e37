#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "eval/files/documents.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"
#include "eval/task_data.h"
#include "eval/tasks/task.h"

// Turns a user's benchmark file into a task (docs/reference/benchmark-files.md). The steps are
// read_table(), read_documents() and build_benchmark(). No message names the file.
namespace muster::eval::files {

// What a file's extension says about its format.
enum class Extension : uint8_t { kOther, kJson, kJsonLines, kText };

// Reads CSV, TSV or JSON rows in any supported encoding. The content decides which, except that
// JSON's extensions rule out CSV. A kText file without a header has one `text` per line. The bytes
// may be compressed with gzip. The table is that of with_known_columns().
Result<Table> read_table(std::string_view bytes, Extension extension, const Settings& settings);

// The task's name for a file called `stem` without its extension. It has at most 64 letters,
// digits and characters of "_-.", and is never the name of a built-in task or group.
std::string benchmark_name(std::string_view stem);

// Whether a model with a chat template gets it, and one without it gets plain_form(). That holds
// for a file that generates text, if muster chooses. By default, a file that spells out its prompts
// is sent as it is, because many base models ship a template.
bool has_form_for_each_model(const FileDocuments& file, const Settings& settings);

// The task with its prompts. Few-shot examples come from `examples`, or if that is null from the
// file's other rows. `given` overrides the settings.
//
// kUnsupported or kDataLoss: too few examples, prompts over a limit, or an invalid pattern or
// generation setting.
Result<TaskData> build_benchmark(const std::string& name, const FileDocuments& file,
                                 const FileDocuments* examples, const Settings& settings,
                                 const TaskOptions& given);

}  // namespace muster::eval::files
