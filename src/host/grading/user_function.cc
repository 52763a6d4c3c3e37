// Runs the user's own scorer (docs/reference/scorers.md) in the user's Python.

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <set>
#include <utility>

#include "base/child_process.h"
#include "base/printable.h"
#include "host/grading/grader.h"
#include "wire/score_limits.h"

namespace muster::host {
namespace {

constexpr size_t kMaxFunctionTextBytes = 400;

// It needs only the standard library, because muster's Python package may be absent. It writes one
// line after loading the function and one per sample, so the line count locates a crash.
constexpr const char* kFunctionRunner = R"python(
import sys
sys.path[:] = [folder for folder in sys.path if folder]
sys.dont_write_bytecode = True
import importlib.machinery, importlib.util, inspect, json, numbers, os, reprlib, signal, traceback

path, name, samples, verdicts = sys.argv[1:]
sys.argv = [path]
signal.signal(signal.SIGINT, signal.SIG_DFL)
output = open(verdicts, "wb", buffering=0)

class Misuse(Exception):
    pass

def send(**fields):
    output.write(json.dumps(fields, ensure_ascii=False).encode(errors="replace") + b"\n")

def load():
    sys.path.insert(0, os.path.dirname(os.path.realpath(path)))
    stem = os.path.splitext(os.path.basename(path))[0]
    loader = importlib.machinery.SourceFileLoader(stem + "_" * (stem in sys.modules), path)
    module = importlib.util.module_from_spec(importlib.util.spec_from_file_location(loader.name, path, loader=loader))
    sys.modules[loader.name] = module
    loader.exec_module(module)
    function = getattr(module, name, None)
    if not callable(function):
        raise Misuse("the file has no function " + name)
    try:
        signature = inspect.signature(function)
    except ValueError:
        return function, []
    takes_all = any(each.kind is each.VAR_KEYWORD for each in signature.parameters.values())
    extras = [key for key in ("question", "choices") if takes_all or key in signature.parameters]
    try:
        signature.bind("", "", **dict.fromkeys(extras))
    except TypeError:
        raise Misuse("it must take (response, target), and may also take question and choices") from None
    return function, extras

def share(value):
    if getattr(value, "shape", None) == ():  # A scalar of NumPy or PyTorch.
        value = value.item()
    return float(value) if isinstance(value, numbers.Real) and 0 <= value <= 1 else None

def verdict(result):
    fields = result if isinstance(result, dict) else {"correct": result}
    others = {key: value for key, value in fields.items() if key not in ("correct", "answer", "reason")}
    if isinstance(others.get("scores"), dict):
        others.update(others.pop("scores"))
    named = [(str(key), share(value)) for key, value in others.items() if value is not None]
    shares = [value for _, value in named]
    score = share(fields.get("correct"))
    if "correct" not in fields and shares and None not in shares:
        score = sum(shares) / len(shares)
    if score is None:
        raise Misuse("it returned " + reprlib.repr(result)
                     + "; return a bool, a number from 0 to 1, or a dict of these under 'correct' or other names")
    texts = {key: str(fields[key])[:1000] for key in ("answer", "reason") if fields.get(key) is not None}
    return dict(texts, score=score, named=named)

def describe(error):
    if isinstance(error, Misuse):
        return str(error)
    lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == path]
    text = type(error).__name__ + (": " + str(error)[:300] if str(error) else "")
    return text + (" ({}, line {})".format(os.path.basename(path), lines[-1]) if lines else "")

try:
    function, extras = load()
    send()
    with open(samples, "rb") as lines:
        for line in lines:
            sample = json.loads(line)
            send(**verdict(function(sample["response"], sample["target"], **{key: sample[key] for key in extras})))
except BaseException as error:
    send(error=describe(error))
)python";

// A system's /usr/bin/python3 does not count as muster's environment, so that an activated one
// wins.
std::string users_python() {
  if (const char* named = std::getenv("MUSTER_PYTHON"); named != nullptr && *named != '\0') {
    return expanded(named).string();
  }
  std::error_code error;
  for (Path folder = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
       folder.has_relative_path(); folder = folder.parent_path()) {
    const bool is_environment = std::filesystem::exists(folder / "pyvenv.cfg", error) ||
                                std::filesystem::exists(folder / "conda-meta", error);
    const Path python = folder / "bin/python3";
    if (is_environment && ::access(python.c_str(), X_OK) == 0) return python.string();
  }
  return "python3";
}

Status write_function_samples(const Path& path, std::span<const Sample> samples) {
  return write_file_atomically(path, [&](const Sink& sink) -> Status {
    for (const auto& [problem, response] : samples) {
      const Json line = {{"response", response},
                         {"target", problem->targets.size() == 1 ? Json(problem->targets[0])
                                                                 : Json(problem->targets)},
                         {"question", problem->question},
                         {"choices", problem->choices}};
      MUSTER_TRY_STATUS(sink(line.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"));
    }
    return {};
  });
}

Result<ChildExit> run_function(const std::string& function, const TaskProcess& folder) {
  const size_t colon = function.rfind(':');
  if (colon == std::string::npos || colon == 0 || colon + 1 == function.size()) {
    return fail(Code::kInvalidArgument, "expected FILE.py:NAME, such as grade.py:check");
  }
  std::error_code error;
  const Path file = std::filesystem::absolute(expanded(function.substr(0, colon)), error);
  if (!std::filesystem::is_regular_file(file, error)) {
    return fail(Code::kInvalidArgument, "there is no file " + printable(file.string()));
  }
  auto child = ChildProcess::start(
      {.arguments = {users_python(), "-u", "-c", kFunctionRunner, file.string(),
                     function.substr(colon + 1), folder.file("samples").string(),
                     folder.file("verdicts").string()},
       .descriptors = {{STDIN_FILENO, kNullDevice}, {STDOUT_FILENO, STDERR_FILENO}},
       .dies_with_parent = true});
  if (!child) {
    return fail(Code::kInvalidArgument, "cannot start " + child.error().message +
                                            "; install Python 3, or set MUSTER_PYTHON");
  }
  const ChildExit exit = child->wait();
  if (exit.signal == SIGINT) return fail(Code::kInterrupted, "it was interrupted");
  return exit;
}

// The runner's next line, or the error that it reports instead.
Result<Json> next_function_line(std::istream& lines, const ChildExit& exit) {
  std::string line;
  std::getline(lines, line);
  auto fields = parse_json(line, line.size());
  if (!fields) return fail(Code::kFailed, "Python " + exit.describe());
  if (const auto error = get_string(*fields, "error")) {
    return fail(Code::kFailed, printable(*error, 2 * kMaxFunctionTextBytes));
  }
  return fields;
}

// `other_keys` gets the names whose values are no scores.
eval::answers::Reading function_reading(const Json& verdict, std::string_view response,
                                        std::set<std::string>& other_keys) {
  eval::answers::Reading reading;
  reading.score = get_number(verdict, "score").value_or(0);
  const std::string answer = get_string(verdict, "answer").value_or("");
  reading.vote = reading.answer = printable(answer, kMaxFunctionTextBytes);
  reading.reason = printable(get_string(verdict, "reason").value_or(""), kMaxFunctionTextBytes);
  for (const Json& pair : get_or_null(verdict, "named")) {
    if (pair.size() != 2 || !pair[0].is_string()) continue;
    std::string name = printable(pair[0].get<std::string>(), wire::kMaxScoreNameBytes - 3);
    if (!pair[1].is_number()) {
      other_keys.insert(std::move(name));
    } else if (std::ranges::count(reading.named_scores, name,
                                  &std::pair<std::string, double>::first) == 0 &&
               reading.named_scores.size() <= wire::kMaxNamedScores) {
      reading.named_scores.emplace_back(std::move(name), pair[1].get<double>());
    }
  }
  if (const size_t at = response.rfind(answer); !answer.empty() && at != std::string_view::npos) {
    reading.begin = at;
    reading.end = at + answer.size();
  }
  return reading;
}

}  // namespace

Result<Readings> grade_with_function(const std::string& function, std::span<const Sample> samples,
                                     const SampleName& name_of) {
  const std::string subject = "the scorer " + printable(function);
  MUSTER_TRY(const TaskProcess folder, TaskProcess::prepare());
  MUSTER_TRY_STATUS(write_function_samples(folder.file("samples"), samples));
  const auto exit = run_function(function, folder);
  if (!exit) return fail(exit.error().in(subject));
  std::ifstream lines(folder.file("verdicts"));
  if (const auto loaded = next_function_line(lines, *exit); !loaded) {
    return fail(Code::kInvalidArgument, "cannot load " + subject + ": " + loaded.error().message);
  }
  Readings readings;
  std::set<std::string> other_keys;
  for (const Sample& sample : samples) {
    const auto verdict = next_function_line(lines, *exit);
    if (!verdict)
      return fail(verdict.error().in(subject + " failed on " + name_of(readings.size())));
    readings.push_back(function_reading(*verdict, sample.response, other_keys));
    if (readings.back().named_scores.size() > wire::kMaxNamedScores) {
      return fail(Code::kFailed, subject + " returned more than " +
                                     std::to_string(wire::kMaxNamedScores) + " named scores for " +
                                     name_of(readings.size() - 1) + "; return fewer");
    }
  }
  // A length or a count is 0 or 1 in some rows too.
  for (eval::answers::Reading& reading : readings)
    std::erase_if(reading.named_scores,
                  [&](const auto& one) { return other_keys.contains(one.first); });
  return readings;
}

Status check_function(const std::string& function) {
  MUSTER_TRY_STATUS(grade_with_function(function, {}, nullptr));
  return {};
}

}  // namespace muster::host
