#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/json.h"

namespace muster::io {

struct Card {
  std::string name;
  uint64_t free_bytes = 0;     // 0 if there is a problem.
  std::string problem;         // Why the engine cannot use it.
  bool is_integrated = false;  // Its memory is the machine's RAM.
};

// The GPUs as one engine sees them.
struct CardList {
  std::string runtime{};  // "torch 2.14.0, CUDA 12.8"
  std::string problem{};  // Why there are no cards.
  std::vector<Card> cards{};
  // Of the llama engine, such as "Vulkan" and "seccomp". Without backends, it cannot run at all.
  std::vector<std::string> backends{}, confinement{};
};

// Reads the output of an engine's `cards` command. A list without cards always has a problem.
CardList read_card_list(const Json& listed);

// Runs an engine's `cards` command, which takes seconds. A failure becomes the list's problem.
CardList list_cards(const Path& program, const std::stop_token& stop = {});

// Has the llama engine compute on one of its cards under a job's confinement, and compare the
// result with the CPU's. The error says what went wrong. It may take minutes to compile the
// kernels.
Status check_llama_card(const Path& program, size_t number);

}  // namespace muster::io
