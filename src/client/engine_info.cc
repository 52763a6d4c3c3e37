#include "client/engine_info.h"

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <vector>

#include "wire/failure.h"

extern char** environ;

namespace muster::client {
namespace {

constexpr size_t kMaxOutput = 1 << 20;

std::string read_all(int fd) {
  std::string text;
  char buffer[4096];
  for (ssize_t n = 0; (n = ::read(fd, buffer, sizeof buffer)) > 0 && text.size() < kMaxOutput;) {
    text.append(buffer, static_cast<size_t>(n));
  }
  ::close(fd);
  return text;
}

// "muster-engine: DIR: what\n" without the program's name.
std::string sentence(std::string words) {
  const std::string name = "muster-engine: ";
  if (words.starts_with(name)) words.erase(0, name.size());
  while (words.ends_with('\n')) words.pop_back();
  return words;
}

// Runs an engine's command that prints JSON.
Result<Json> query_engine(const Path& engine, std::vector<std::string> command) {
  int out[2], errors[2];
  if (::pipe(out) != 0) return fail(Code::kFailed, std::strerror(errno));
  if (::pipe(errors) != 0) return fail(Code::kFailed, std::strerror(errno));
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, out[1], STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, errors[1], STDERR_FILENO);
  for (int fd : {out[0], out[1], errors[0], errors[1]}) {
    posix_spawn_file_actions_addclose(&actions, fd);
  }
  std::string program = engine.string(), report = "MUSTER_ENGINE_REPORT_CODE=1";
  std::vector<char*> arguments = {program.data()};
  for (std::string& word : command) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  std::vector<char*> variables = {report.data()};
  for (char** variable = environ; *variable != nullptr; ++variable) variables.push_back(*variable);
  variables.push_back(nullptr);
  pid_t child = -1;
  const int error =
      ::posix_spawn(&child, program.c_str(), &actions, nullptr, arguments.data(), variables.data());
  posix_spawn_file_actions_destroy(&actions);
  ::close(out[1]);
  ::close(errors[1]);
  const std::string text = read_all(out[0]), words = read_all(errors[0]);
  if (error != 0) return fail(Code::kFailed, program + ": " + std::strerror(error));
  int status = 0;
  ::waitpid(child, &status, 0);
  if (WIFSIGNALED(status)) {  // Without a word of its own.
    return fail(Code::kFailed, program + " was ended by signal " +
                                   std::to_string(WTERMSIG(status)) + " while it read " +
                                   command.back() + "; it may have run out of memory");
  }
  if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) {
    return fail(wire::to_code(sentence(text)), sentence(words));
  }
  return parse_json(text, kMaxOutput);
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
  std::vector<std::string> command = {"installed"}, installed;
  command.insert(command.end(), packages.begin(), packages.end());
  const Json reply = query_engine(engine, std::move(command)).value_or(nullptr);
  for (const std::string& package : packages) {
    if (get_or_null(reply, package) == true) installed.push_back(package);
  }
  return installed;
}

}  // namespace muster::client
