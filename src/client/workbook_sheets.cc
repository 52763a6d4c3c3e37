#include "client/workbook_sheets.h"

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "base/child_process.h"
#include "base/file.h"
#include "base/json.h"
#include "base/printable.h"
#include "base/python_program.h"

namespace muster::client {
namespace {

constexpr const char* kWorkbookScript =
#include <read_workbook.inc>
    ;
// `python -c` would otherwise import modules from the working directory.
constexpr const char* kWorkbookLauncher =
    "import sys; sys.path = [folder for folder in sys.path if folder]; exec(sys.argv[1])";
constexpr int kWorkbookRefused = 65;  // As in read_workbook.py.

std::vector<Path> workbook_pythons() {
  if (const char* named = std::getenv("MUSTER_PYTHON")) return {named};
  std::vector<Path> pythons = python_program_folders("transformers");
  for (Path& python : pythons) python /= "python3";
  return pythons;
}

Result<std::vector<eval::files::Sheet>> parse_sheets(const std::string& output) {
  MUSTER_TRY(const Json list, parse_json(output, SIZE_MAX));
  std::vector<eval::files::Sheet> sheets;
  for (const Json& entry : list) {
    eval::files::Sheet& sheet = sheets.emplace_back();
    MUSTER_TRY(sheet.name, get_string(entry, "name"));
    MUSTER_TRY(sheet.csv, get_string(entry, "csv"));
    MUSTER_TRY(sheet.is_hidden, get_bool(entry, "hidden"));
    MUSTER_TRY(sheet.notes, eval::files::texts_of(get_or_null(entry, "notes")));
  }
  return sheets;
}

}  // namespace

Result<std::vector<eval::files::Sheet>> read_workbook_sheets(const std::string& bytes) {
  const CaptureOptions capture{
      .input = bytes, .timeout = std::chrono::minutes(10), .max_output_bytes = size_t{1} << 30};
  for (const Path& python : workbook_pythons()) {
    // openpyxl imports NumPy if it is installed, whose threads would count as memory.
    const auto ended = run_child({.arguments = {python, "-c", kWorkbookLauncher, kWorkbookScript},
                                  .variables = {{"OPENBLAS_NUM_THREADS", "1"}},
                                  .dies_with_parent = true},
                                 capture);
    if (!ended) {
      if (ended.error().code == Code::kNotFound || ended.error().code == Code::kFailed) continue;
      return fail(Code::kDataLoss, "reading the workbook: " + ended.error().message);
    }
    if (ended->exit.succeeded()) return parse_sheets(ended->out);
    if (ended->exit.code == kWorkbookRefused) return fail(Code::kDataLoss, printable(ended->out));
    if (ended->exit.signal != 0) {
      return fail(Code::kDataLoss,
                  "Python " + ended->exit.describe() +
                      " while it read the workbook; save the sheet as 'CSV UTF-8'");
    }
  }
  return fail(Code::kUnsupported,
              "reading a workbook requires Python with openpyxl; install it with 'pip install "
              "openpyxl' or 'apt install python3-openpyxl', or save the sheet as 'CSV UTF-8'");
}

}  // namespace muster::client
