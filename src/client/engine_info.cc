#include "client/engine_info.h"

#include <vector>

#include "base/child_process.h"
#include "base/python_program.h"
#include "wire/failure.h"

namespace muster::client {
namespace {

constexpr size_t kMaxOutput = 1 << 20;

// "muster-engine: DIR: what\n" without the program's name.
std::string sentence(std::string words) {
  const std::string name = "muster-engine: ";
  if (words.starts_with(name)) words.erase(0, name.size());
  while (words.ends_with('\n')) words.pop_back();
  return words;
}

// Runs an engine's command that prints JSON.
Result<Json> query_engine(const Path& engine, std::vector<std::string> command) {
  command.insert(command.begin(), engine.string());
  const auto output = run_child({.arguments = command,
                                 .variables = {{"MUSTER_ENGINE_REPORT_CODE", "1"}},
                                 .inherits_signals = true});
  if (!output) return fail(Code::kFailed, output.error().message);
  if (output->exit.signal != 0) {  // Without a word of its own.
    return fail(Code::kFailed, engine.string() + " was ended by signal " +
                                   std::to_string(output->exit.signal) + " while it read " +
                                   command.back() + "; it may have run out of memory");
  }
  if (!output->exit.succeeded()) {
    return fail(wire::to_code(sentence(output->out)), sentence(output->err));
  }
  return parse_json(output->out, kMaxOutput);
}

}  // namespace

Result<Json> engine_info(const Path& engine, const Path& model, const Path& tokenizer) {
  std::vector<std::string> command = {"info", "--engine=native"};
  if (!tokenizer.empty()) command.push_back("--tokenizer=" + tokenizer.string());
  command.insert(command.end(), {"--model", model.string()});
  return query_engine(engine, std::move(command));
}

std::vector<std::string> installed_packages(const Path& engine,
                                            const std::set<std::string>& packages) {
  std::vector<std::string> command = {engine.string(), "installed"}, installed;
  command.insert(command.end(), packages.begin(), packages.end());
  const auto output = run_python_query({.arguments = std::move(command), .inherits_signals = true});
  if (!output || !output->exit.succeeded()) return installed;
  const Json reply = parse_json(output->out, kMaxOutput).value_or(nullptr);
  for (const std::string& package : packages) {
    if (get_or_null(reply, package) == true) installed.push_back(package);
  }
  return installed;
}

}  // namespace muster::client
