#include "host/lm_eval/task_process.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <thread>

#include "base/cause.h"
#include "base/child_process.h"
#include "base/disk/spool.h"
#include "base/printable.h"
#include "host/lm_eval/standby_child.h"
#include "wire/release.h"

namespace muster::host {
namespace {

constexpr size_t kMaxTaskLogBytes = size_t{64} << 20;
// Enough for the extracted answers of a job with the most items.
constexpr size_t kMaxTaskReplyBytes = size_t{2} << 30;

bool is_passed_to_lm_eval(std::string_view name, bool stock_only) {
  constexpr std::string_view kNeededPrefixes[] = {"PATH",
                                                  "HOME",
                                                  "LANG",
                                                  "LC_",
                                                  "TZ",
                                                  "TMPDIR",
                                                  "HF_",
                                                  "XDG_CACHE_HOME",
                                                  "SSL_CERT_",
                                                  "REQUESTS_CA_BUNDLE",
                                                  "CURL_CA_BUNDLE",
                                                  "PYTHON",
                                                  "NLTK_",
                                                  "LD_LIBRARY_PATH"};
  if (name.starts_with("MUSTER_")) return name == "MUSTER_TEMPLATE_DATE";
  return !stock_only || name.ends_with("_proxy") || name.ends_with("_PROXY") ||
         std::ranges::any_of(kNeededPrefixes,
                             [&](auto prefix) { return name.starts_with(prefix); });
}

ChildOptions task_child_options(const LmEvalSettings& settings, int log) {
  ChildOptions options{
      .arguments = {settings.program.string()},
      .descriptors = {{STDIN_FILENO, kNullDevice}, {STDOUT_FILENO, log}, {STDERR_FILENO, log}},
      .group = ProcessGroup::kOwnSession,
      .dies_with_parent = true};
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string name(*entry, std::strcspn(*entry, "="));
    if (!is_passed_to_lm_eval(name, settings.stock_only)) options.variables[name] = std::nullopt;
  }
  // The child has this program read GGUF headers.
  std::error_code unknown;
  options.variables["MUSTER_BIN"] =
      std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path().string();
  options.variables["PYTHONHASHSEED"] = "0";  // Otherwise the child restarts itself to set it.
  if (!settings.proxy.empty()) {
    options.variables["https_proxy"] = options.variables["http_proxy"] =
        settings.proxy == "none" ? "" : settings.proxy;
  }
  return options;
}

Result<ChildProcess> start_task_child(ChildOptions options, const std::string& step,
                                      const Path& folder) {
  if (auto woken = wake_standby_child(options, step, folder)) return *std::move(woken);
  options.arguments.insert(options.arguments.end(), {step, folder.string()});
  return ChildProcess::start(options);
}

// Changes when the child reads or writes a file, as in imports and downloads, or reports progress.
std::string progress_mark(const ChildProcess& child, const Path& folder) {
  std::string counters;
  std::ifstream file("/proc/" + std::to_string(child.pid()) + "/io");
  std::getline(file, counters, '\0');
  std::error_code error;
  return counters + std::to_string(std::filesystem::file_size(folder / "progress", error));
}

Result<ChildExit> wait_for_task_child(ChildProcess& child, const LmEvalSettings& settings,
                                      const Path& log, std::chrono::seconds timeout) {
  if (const char* text = std::getenv("MUSTER_LM_EVAL_TIMEOUT")) {
    const int64_t given = std::strtoll(text, nullptr, 10);
    if (given > 0) timeout = std::chrono::seconds(std::min<int64_t>(given, INT32_MAX));
  }
  std::string mark;
  for (auto end = std::chrono::steady_clock::now() + timeout;
       std::chrono::steady_clock::now() < end;) {
    if (const auto exit = child.try_wait()) return *exit;
    if (settings.is_stopped && settings.is_stopped())
      return fail(Code::kInterrupted, "it was stopped");
    if (std::error_code error;
        std::filesystem::file_size(log, error) > kMaxTaskLogBytes && !error) {
      return fail(Code::kFailed, "it printed more than 64 MiB");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    if (std::string latest = progress_mark(child, log.parent_path()); latest != mark) {
      mark = std::move(latest);
      end = std::chrono::steady_clock::now() + timeout;
    }
  }
  return fail(Code::kFailed, "it made no progress for " + std::to_string(timeout.count()) +
                                 " s; MUSTER_LM_EVAL_TIMEOUT sets that limit");
}

std::string last_log_line(const Path& log) {
  std::string text = read_file(log, kMaxTaskLogBytes).value_or("");
  text.resize(text.find_last_not_of("\r\n ") + 1);
  return text.empty() ? ""
                      : " after: " + printable(text.substr(text.find_last_of("\r\n") + 1), 200);
}

Error task_child_error(const Json& error) {
  const std::string name = get_string(error, "code").value_or("");
  const Code code = name == "try later" ? Code::kTryLater
                    : name == "failed"  ? Code::kFailed
                                        : Code::kUnsupported;
  return {code, printable(get_string(error, "message").value_or("lm-eval failed"), 1000),
          get_or_null(error, "needs_client") == true ? Cause::kNeedsClient : Cause::kNone};
}

}  // namespace

Result<TaskProcess> TaskProcess::prepare() {
  std::string folder = spool_folder() + "/muster-lm-eval-XXXXXX";
  if (::mkdtemp(folder.data()) != nullptr) return TaskProcess(folder);
  return fail(Code::kDisk,
              "cannot create " + folder + ": " + std::strerror(errno) + "; set TMPDIR");
}

TaskProcess::TaskProcess(TaskProcess&& other) noexcept
    : folder_(std::exchange(other.folder_, {})) {}

TaskProcess::~TaskProcess() {
  std::error_code error;
  if (!folder_.empty()) std::filesystem::remove_all(folder_, error);
}

Result<Json> TaskProcess::run(const LmEvalSettings& settings, const std::string& step,
                              const Json& request, std::chrono::seconds timeout) const {
  const std::string subject = "lm-eval's step '" + step + "' failed";
  MUSTER_TRY_STATUS(write_file_atomically(
      file("request.json"), request.dump(-1, ' ', true, Json::error_handler_t::replace)));
  const Descriptor log(
      ::open(file("log").c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  const ChildOptions options = task_child_options(settings, log.fd);
  MUSTER_TRY(ChildProcess child, start_task_child(options, step, folder_));
  if (step == "resolve" || step == "build") start_standby_child(options);  // Another step follows.
  const auto exit = wait_for_task_child(child, settings, file("log"), timeout);
  ::kill(-child.pid(), SIGKILL);
  if (!exit) return fail(exit.error().in(subject));
  const auto text = read_file(file("reply.json"), kMaxTaskReplyBytes);
  auto reply = text.and_then([](const std::string& json) { return parse_json(json, json.size()); });
  // Another release would silently ignore or misread parts of the request.
  if (reply && get_or_null(*reply, "release") != wire::kRelease) {
    return fail(Code::kUnsupported,
                settings.program.string() +
                    " belongs to another release of muster; install the Python package of "
                    "muster " MUSTER_VERSION " there");
  }
  if (reply) reply->erase("release");
  if (reply && reply->contains("error")) return fail(task_child_error((*reply)["error"]));
  if (exit->succeeded())
    return reply ? std::move(reply) : fail(Code::kFailed, subject + ": " + reply.error().message);
  // A service manager stops the child together with its coordinator, which must not fail the job.
  return fail(exit->signal == SIGTERM ? Code::kTryLater : Code::kFailed,
              subject + ": it " + exit->describe() + last_log_line(file("log")));
}

}  // namespace muster::host
