#include "cli/local/resume_command.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/file.h"
#include "base/printable.h"
#include "cli/output/shell_word.h"

namespace muster::cli {
namespace {

constexpr const char* kResumeScript = "resume.sh";
constexpr size_t kMaxResumeCommandBytes = 4U << 20;
constexpr size_t kMaxResumeLineBytes = 300;  // It is part of a run's reason.

// A Hub token, or a URL with a password.
bool may_have_credential(const std::string& word) {
  const auto has = [&](const char* part) { return word.find(part) != std::string::npos; };
  return (has("token") && has("hf_")) || (has("://") && has("@"));
}

std::string own_resume_command() {
  std::error_code error;
  std::string line = "cd " + shell_word(std::filesystem::current_path(error).string()) + " &&";
  for (const char* name : {"CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES",
                           "MUSTER_ATTENTION", "MUSTER_DATA_DIR", "MUSTER_IRT_FILE"}) {
    if (const char* value = std::getenv(name))
      line.append(" ").append(name).append("=").append(shell_word(value));
  }
  std::istringstream words(read_file("/proc/self/cmdline", kMaxResumeCommandBytes).value_or(""));
  size_t count = 0;
  for (std::string word; std::getline(words, word, '\0'); ++count) {
    if ((count == 1 && word != "run") || may_have_credential(word)) return "";
    line.append(" ").append(shell_word(word));
  }
  return !error && count > 1 ? line : "";
}

}  // namespace

void record_resume_command(const Path& folder) {
  std::ofstream(folder / kResumeScript) << own_resume_command();
}

std::string read_resume_command(const Path& folder) {
  const Path script = folder / kResumeScript;
  const std::string line = read_file(script, kMaxResumeCommandBytes).value_or("");
  return printable(line, kMaxResumeLineBytes) == line ? line : "sh " + shell_word(script.string());
}

}  // namespace muster::cli
