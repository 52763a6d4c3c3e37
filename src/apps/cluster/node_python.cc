#include "apps/cluster/node_python.h"

#include <cstdlib>

#include "base/child_process.h"
#include "base/engines.h"
#include "base/json.h"
#include "base/printable.h"
#include "cli/local/daemon_process.h"
#include "cli/local/run_setup.h"

namespace muster::apps {
namespace {

// Any Python can read this. It must not import from the working directory.
constexpr const char* kAskPython = R"(import sys
if sys.version_info < (3, 11): sys.exit("it is Python %d.%d" % sys.version_info[:2])
sys.path = [sys.argv[1]] + [entry for entry in sys.path if entry]
from muster.node.report import main
main())";

Result<Json> ask_node_python(const std::string& python, const Path& package) {
  constexpr size_t kMaxReportBytes = 64 << 10;
  const auto asked = run_child({.arguments = {python, "-c", kAskPython, package.string()}},
                               {.timeout = std::chrono::minutes(1)});
  if (!asked) return fail(Code::kUnsupported, "it is not installed there");
  const auto last_line = [](std::string text) {
    text.erase(text.find_last_not_of('\n') + 1);
    return text.substr(text.rfind('\n') + 1);
  };
  if (!asked->exit.succeeded()) return fail(Code::kUnsupported, printable(last_line(asked->err)));
  return parse_json(last_line(asked->out), kMaxReportBytes);
}

NodePython installed_python() {
  const std::string remedy =
      find_transformers_engine().empty() ? "it is missing; " + transformers_engine_advice() : "";
  return {cli::local_setup({"cpu", {}}), remedy, remedy};
}

}  // namespace

Result<NodePython> use_node_python(const std::string& named) {
  const Path bin = cli::own_program().parent_path(), package = bin.parent_path() / "lib/python";
  if (std::error_code error; !std::filesystem::exists(package / "muster/node/report.py", error))
    return installed_python();
  std::string python = named.empty() ? "python3" : expanded(named).string();
  if (python.find('/') != std::string::npos) python = expanded("~") / python;
  const auto asked = ask_node_python(python, package);
  const Json report = asked.value_or(Json());
  const auto text = [&](const char* key) { return get_string(report, key).value_or(""); };
  NodePython found{text("packages"), text("engine_remedy"), text("images_remedy")};
  if (!asked) {
    found.engine_remedy = found.images_remedy =
        python + " cannot be used (" + asked.error().message +
        "); pass --remote_python with the path of a Python 3.11 or later that has PyTorch";
    if (!named.empty()) return fail(Code::kUnsupported, found.engine_remedy);
  }
  // An engine that the node's environment names stays, unless the user has named a Python.
  const auto offer = [&](const char* variable, const char* program, bool works) {
    ::setenv(variable, works ? (bin / program).c_str() : "", named.empty() ? 0 : 1);
  };
  offer("MUSTER_TRANSFORMERS_ENGINE", "muster-engine-transformers", found.engine_remedy.empty());
  offer("MUSTER_VLLM_ENGINE", "muster-engine-vllm", get_or_null(report, "has_vllm") == true);
  if (!asked) return found;
  ::setenv("MUSTER_NODE_PYTHON", text("python").c_str(), 1);
  // The environment's programs and its llama.cpp are found as if it were activated.
  const char* path = std::getenv("PATH");
  const std::string folder = Path(text("python")).parent_path();
  ::setenv("PATH", (folder + ":" + (path != nullptr ? path : "/usr/bin:/bin")).c_str(), 1);
  return found;
}

}  // namespace muster::apps
