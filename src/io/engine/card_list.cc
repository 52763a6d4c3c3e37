#include "io/engine/card_list.h"

#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include <cstdlib>
#include "base/byte_size.h"
#include "base/child_process.h"
#include "base/json.h"
#include "base/llama_library.h"
#include "base/printable.h"
#include "wire/bounds.h"
#include "wire/model/model_needs.h"

namespace muster::io {
namespace {

// run_child() cannot be interrupted, and a worker must stop at once.
Result<Json> run_cards_command(const Path& program, const std::stop_token& stop) {
  constexpr size_t kMaxListBytes = 1u << 20;
  const Descriptor output(::memfd_create("cards", MFD_CLOEXEC));
  auto child = ChildProcess::start({.arguments = {program.string(), "cards"},
                                    .descriptors = {{STDOUT_FILENO, output.fd}},
                                    .group = ProcessGroup::kOwn,
                                    .dies_with_parent = true});
  if (!child) return fail(Code::kFailed, "could not be started");
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(2);
  while (!child->try_wait()) {
    if (stop.stop_requested() || std::chrono::steady_clock::now() > deadline) {
      return fail(Code::kFailed, "did not finish within 2 minutes");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  if (child->wait().signal == SIGILL)
    return fail(Code::kFailed, std::string("crashed: ") + kOtherProcessorAdvice);
  if (!child->wait().succeeded()) return fail(Code::kFailed, child->wait().describe());
  std::string text(kMaxListBytes, '\0');
  text.resize(
      static_cast<size_t>(std::max<ssize_t>(0, ::pread(output.fd, text.data(), text.size(), 0))));
  auto listed = parse_json(text, kMaxListBytes);
  if (listed && get_or_null(*listed, "cards").is_array()) return listed;
  return fail(Code::kFailed, "printed no list of cards");
}

std::string card_text(const Json& object, const char* key) {
  return printable(get_string(object, key).value_or(""), 200);
}

Card read_card(const Json& entry) {
  Card card{card_text(entry, "name"), 0, card_text(entry, "problem")};
  card.is_integrated = get_or_null(entry, "is_integrated") == true;
  if (!card.problem.empty()) return card;
  const auto free_bytes =
      static_cast<uint64_t>(std::max<int64_t>(0, get_int(entry, "free_bytes").value_or(0)));
  if (wire::card_room(free_bytes) > 0) {
    card.free_bytes = free_bytes;
  } else {
    card.problem = "less than " + format_bytes(wire::kCardWorkingBytes) + " is free";
  }
  return card;
}

std::vector<std::string> card_list_names(const Json& listed, const char* key) {
  std::vector<std::string> names;
  for (const Json& name : get_or_null(listed, key)) {
    if (name.is_string()) names.push_back(printable(name.get<std::string>(), 40));
  }
  return names;
}

// Whether the user has withheld cards in a way that the engine's backend does not see.
bool ignores_card_choice(const Json& cards) {
  const auto is_set = [](const char* name) { return std::getenv(name) != nullptr; };
  const auto is_vulkan = [](const Json& card) { return get_or_null(card, "backend") == "Vulkan"; };
  return std::any_of(cards.begin(), cards.end(), is_vulkan) &&
         (is_set("CUDA_VISIBLE_DEVICES") || is_set("HIP_VISIBLE_DEVICES")) &&
         !is_set("GGML_VK_VISIBLE_DEVICES");
}

}  // namespace

CardList read_card_list(const Json& listed) {
  CardList list{.runtime = card_text(listed, "runtime"),
                .backends = card_list_names(listed, "backends"),
                .confinement = card_list_names(listed, "confinement")};
  if (ignores_card_choice(get_or_null(listed, "cards"))) {
    list.problem =
        "Vulkan ignores --device cuda:N and CUDA_VISIBLE_DEVICES; also set GGML_VK_VISIBLE_DEVICES";
    return list;
  }
  for (const Json& entry : get_or_null(listed, "cards")) {
    if (list.cards.size() < wire::kMaxCards) list.cards.push_back(read_card(entry));
  }
  if (!list.cards.empty()) return list;
  list.problem = card_text(listed, "problem");
  if (list.problem.empty())
    list.problem = list.backends.empty() ? "PyTorch finds no GPU" : "llama.cpp finds no GPU";
  return list;
}

CardList list_cards(const Path& program, const std::stop_token& stop) {
  const Result<Json> listed = run_cards_command(program, stop);
  if (listed) return read_card_list(*listed);
  return {.problem = "'" + program.filename().string() + " cards' " + listed.error().message};
}

Status check_llama_card(const Path& program, size_t number) {
  const auto checked = run_child({.arguments = {program.string(), "check-card"},
                                  .variables = {{"MUSTER_LLAMA_CARDS", std::to_string(number)}},
                                  .dies_with_parent = true},
                                 {.timeout = std::chrono::minutes(5)});
  if (!checked) return fail(checked.error());
  if (checked->exit.succeeded()) return {};
  // The driver may have printed more before the engine's own message.
  std::string said = checked->err.substr(0, checked->err.find_last_not_of('\n') + 1);
  said.erase(0, said.rfind('\n') + 1);
  return fail(Code::kFailed, "the test " + checked->exit.describe() +
                                 (said.empty() ? "" : ": " + printable(said, 300)));
}

}  // namespace muster::io
