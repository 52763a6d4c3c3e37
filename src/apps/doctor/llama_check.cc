#include <algorithm>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "apps/doctor/checks.h"
#include "base/byte_size.h"
#include "base/engines.h"
#include "base/llama_library.h"
#include "engine/cores/gpus.h"
#include "io/engine/card_list.h"

namespace muster::apps::doctor {
namespace {

std::string names_or_none(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text.append(text.empty() ? "" : ", ").append(name);
  return text.empty() ? "none" : text;
}

std::string describe_llama(const io::CardList& list) {
  std::vector<std::string> cards;
  for (const io::Card& card : list.cards) {
    const std::string state =
        card.problem.empty() ? format_bytes(card.free_bytes) + " free" : card.problem;
    cards.push_back(card.name + " (" + state + ")");
  }
  return list.runtime + "; backends: " + names_or_none(list.backends) +
         "; GPUs: " + names_or_none(cards) + "; confinement: " + names_or_none(list.confinement);
}

// `backend` is its name for `./dev setup llama`.
std::string backend_install_advice(const std::string& backend, const std::string& cmake_option) {
  return "run CMAKE_ARGS=-D" + cmake_option +
         "=ON pip install --force-reinstall --no-deps --no-cache-dir " +
         std::string(kLlamaRequirement) + ", or in a checkout './dev setup llama " + backend + "'";
}

// For an engine that lists no card.
void add_llama_gpu_advice(const io::CardList& list, bool is_gpu_required, Check& check) {
  std::error_code error;
  if (!llama_gpu_backends().empty()) {
    // The container image has the Vulkan backend on every machine, with or without a card.
    if (is_gpu_required || engine::find_gpus() || engine::has_amd_driver())
      check.outcome = kWarning;
    check.fix =
        list.problem + "; Vulkan needs a driver such as mesa-vulkan-drivers and access to /dev/dri";
  } else if (const auto gpus = engine::find_gpus()) {
    check.outcome = kWarning;
    check.fix = "to use " + gpus->name + ", install the CUDA toolkit and " +
                backend_install_advice("cuda", "GGML_CUDA");
  } else if (std::filesystem::exists("/dev/dri/renderD128", error)) {
    check.fix = "to use a graphics card, install the Vulkan SDK and " +
                backend_install_advice("vulkan", "GGML_VULKAN");
  }
}

// A driver can list a card and still fail under the confinement, or compute wrong values.
void test_llama_cards(const io::CardList& list, bool is_gpu_required, Check& check) {
  for (size_t number = 0; number < list.cards.size(); ++number) {
    const io::Card& card = list.cards[number];
    if (!card.problem.empty()) continue;
    const auto add_fix = [&](const std::string& text) {
      check.fix.append(check.fix.empty() ? "" : "; ").append(text);
    };
    if (card.is_integrated && !is_gpu_required) {
      add_fix("to use the integrated " + card.name + ", pass --device cuda");
    } else if (const Status works = io::check_llama_card(kLlamaEngine.find_program(), number)) {
      check.detail += "; GPU " + std::to_string(number) + " agrees with the CPU";
    } else {
      check.outcome = is_gpu_required ? kFailed : kWarning;
      add_fix("GPU " + std::to_string(number) + " does not compute: " + works.error().message +
              "; update its driver, or pass --device cpu");
    }
  }
}

}  // namespace

Check check_llama_engine(const WorkerOptions& options) {
  const bool is_named = options.engine == kLlamaEngine.name;
  if (options.role == "storage") return {"gguf", kSkipped, "not needed with --role storage"};
  if (!is_named && find_engine(options.engine) != nullptr)
    return {"gguf", kSkipped, "the llama engine is not used with --engine " + options.engine};
  if (!kLlamaEngine.is_installed()) {
    return {"gguf", is_named ? kFailed : kOk, "the llama engine is not installed",
            "it runs GGUF files in about their own size of memory; " + kLlamaEngine.local_advice()};
  }
  const io::CardList list = io::list_cards(kLlamaEngine.find_program());
  if (list.backends.empty()) {
    return {"gguf", is_named ? kFailed : kWarning, "the llama engine does not run: " + list.problem,
            kLlamaEngine.local_advice()};
  }
  Check check{"gguf", kOk, describe_llama(list)};
  if (list.cards.empty() && options.device != "cpu")
    add_llama_gpu_advice(list, options.device == "cuda", check);
  if (options.device != "cpu") test_llama_cards(list, options.device == "cuda", check);
  if (std::count(list.confinement.begin(), list.confinement.end(), "Landlock") == 0) {
    if (check.outcome != kFailed) check.outcome = kWarning;
    check.fix.append(check.fix.empty() ? "" : "; ")
        .append(
            "without Landlock (Linux 5.13), a malicious GGUF file could reach this user's files, "
            "so run the worker as its own user or in a container");
  }
  return check;
}

}  // namespace muster::apps::doctor
