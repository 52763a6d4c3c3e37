#include "apps/daemon/ability_probe.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "base/byte_size.h"
#include "base/gpu/visible_cards.h"
#include "cli/flags/duration.h"
#include "client/engine_info.h"
#include "engine/cores/gpus.h"
#include "engine/cores/usable_memory.h"
#include "wire/bounds.h"
#include "wire/model/capabilities.h"
#include "wire/model/processor.h"
#include "wire/model/quantization_packages.h"

namespace muster::apps {
namespace {

Result<std::vector<EngineSpec>> chosen_engines(const std::string& engine,
                                               const std::string& device) {
  if (const EngineSpec* named = find_engine(engine)) {
    if (!named->is_installed())
      return fail(Code::kUnsupported,
                  "the " + engine + " engine was not found; " + named->local_advice());
    if (named->uses_gpus || device != "cuda") return std::vector{*named};
    return fail(Code::kInvalidArgument, std::string("--device cuda needs the ") +
                                            kFallbackEngine.name + " engine; remove --engine " +
                                            engine);
  }
  std::vector<EngineSpec> engines;
  for (const EngineSpec& spec : kEngines) {
    if (device == "cuda" && !spec.uses_gpus) continue;
    if (device == "cpu" && spec.is_for_generation) continue;
    if (spec.is_installed()) engines.push_back(spec);
  }
  if (std::ranges::all_of(engines, &EngineSpec::runs_packed))
    engines.push_back(kNativeEngine);  // It gets no card, and so no job.
  return engines;
}

void add_phrase(const std::string& phrase, std::string& text) {
  if (!phrase.empty()) text.append(text.empty() ? "" : "; ").append(phrase);
}

// Engines on PyTorch that are present in a version that muster does not support.
std::string version_conflicts() {
  std::string text;
  for (const EngineSpec& spec : kEngines) {
    if (spec.runs_packed || spec.is_installed() || spec.local_advice() == spec.install_advice)
      continue;
    add_phrase(std::string("the ") + spec.name + " engine is not used: " + spec.local_advice(),
               text);
  }
  return text;
}

std::string describe_cards(const io::CardList& list, uint64_t free_bytes) {
  std::map<std::string, int> counts;
  for (const io::Card& card : list.cards) {
    if (card.problem.empty()) ++counts[card.name];
  }
  std::string text;
  for (const auto& [name, count] : counts) {
    text += (text.empty() ? "" : ", ") + std::to_string(count) + " x " + name;
  }
  return text + " (" + format_bytes(free_bytes) + " free)";
}

pb::Engine gpu_offer(pb::Engine offer, const io::CardList& list) {
  offer.set_on_gpu(true);
  offer.set_host_memory_bytes(offer.memory_bytes());
  offer.clear_memory_bytes();
  for (const io::Card& card : list.cards) {
    offer.add_card_free_bytes(card.free_bytes);
    offer.set_memory_bytes(offer.memory_bytes() + card.free_bytes);
    if (!card.is_integrated || offer.host_memory_bytes() == 0) continue;
    // Its memory counts once. 0 would mean "unknown".
    offer.set_host_memory_bytes(offer.host_memory_bytes() -
                                std::min(offer.host_memory_bytes() - 1, card.free_bytes));
  }
  if (list.cards.empty()) offer.add_card_free_bytes(0);  // An empty list would mean "unknown".
  return offer;
}

}  // namespace

Result<AbilityProbe> AbilityProbe::create(const WorkerOptions& options) {
  MUSTER_TRY(const auto engines, chosen_engines(options.engine, options.device));
  AbilityProbe probe;
  const bool is_cpu_only = options.engine == kNativeEngine.name || options.role == "storage";
  probe.device_ = is_cpu_only ? "cpu" : options.device;
  probe.is_engine_named_ = find_engine(options.engine) != nullptr;
  const uint64_t usable = engine::usable_memory(), limit = options.memory_bytes;
  probe.base_.set_memory_bytes(limit > 0 && (usable == 0 || limit < usable) ? limit : usable);
  probe.base_.set_safetensors_only(options.safetensors_only);
  for (const EngineSpec& spec : engines) {
    pb::Engine offer = wire::offer_of(spec);
    offer.set_memory_bytes(probe.base_.memory_bytes());
    if (spec.runs_packed) {
      // A pool prefers this engine as soon as one worker offers it, so its library must load.
      const io::CardList list = io::list_cards(spec.find_program());
      if (list.backends.empty()) {
        probe.broken_engine_ = "the llama engine does not run: " + list.problem;
        if (probe.is_engine_named_) return fail(Code::kUnsupported, probe.broken_engine_);
        continue;
      }
    } else if (!spec.is_native()) {
      std::set<std::string> optional = wire::quantization_packages();
      optional.insert(std::begin(wire::kImagePackages), std::end(wire::kImagePackages));
      const auto packages = client::installed_packages(spec.find_program(), optional);
      offer.mutable_packages()->Assign(packages.begin(), packages.end());
    }
    probe.engines_.push_back(
        {.spec = spec,
         .offer = std::move(offer),
         .can_use_gpus = spec.runs_packed ? !llama_gpu_backends().empty() : spec.uses_gpus});
  }
  return probe;
}

bool AbilityProbe::may_change() const {
  return device_ != "cpu" && std::ranges::any_of(engines_, &Installed::can_use_gpus);
}

std::string AbilityProbe::update_card_lists(const std::stop_token& stop) {
  // A PyTorch that sees no card although the driver does is rarely repaired, and slow to ask.
  constexpr std::chrono::minutes kRetryWithoutCards{30};
  const bool is_required = device_ == "cuda";
  const auto gpus = engine::find_gpus();
  if (!may_change() && (gpus || is_required)) {
    const std::string subject = gpus ? gpus->name : "--device cuda";
    if (is_engine_named_) return subject + " needs a GPU backend of llama.cpp; see 'muster doctor'";
    return subject + " needs the " + kFallbackEngine.name + " engine; " +
           kFallbackEngine.local_advice();
  }
  const bool asks_engines = gpus || engine::has_amd_driver();
  const auto now = std::chrono::steady_clock::now();
  bool sees_cards = false;
  for (Installed& one : engines_) {
    if (!one.can_use_gpus || now < one.list_again_at) continue;
    // Vulkan needs neither of those drivers.
    const bool has_own_backends = one.spec.runs_packed;
    one.list = asks_engines || has_own_backends ? io::list_cards(one.spec.find_program(), stop)
                                                : io::CardList();
    if (!is_required)
      std::erase_if(one.list.cards, [](const io::Card& card) { return card.is_integrated; });
    sees_cards |= !one.list.cards.empty();
    if (one.list.cards.empty() && !one.list.runtime.empty())
      one.list_again_at = now + kRetryWithoutCards;
    // AMD's driver also serves the graphics of ordinary processors.
    const bool expects_cards = has_own_backends ? asks_engines : gpus.has_value();
    if (!expects_cards && !is_required) one.list.problem.clear();
  }
  if (gpus || sees_cards) return is_engine_named_ ? "" : version_conflicts();
  const bool is_fault = is_required || gpus.error().code != Code::kNotFound;
  return is_fault ? "no GPU is used: " + gpus.error().message : "";
}

std::string AbilityProbe::card_problems() const {
  std::string text;
  // Engines and cards with the same problem share one phrase.
  std::map<std::string, std::string> engines_by_phrase;
  for (const Installed& one : engines_) {
    std::map<std::string, std::vector<int>> cards_by_problem;
    cards_by_problem.try_emplace(one.list.problem);
    for (int number = 0; const io::Card& card : one.list.cards)
      cards_by_problem[card.problem].push_back(number++);
    cards_by_problem.erase("");
    for (const auto& [problem, cards] : cards_by_problem) {
      const std::string which = cards.empty() ? "any GPU" : "GPU " + card_ids(cards);
      std::string& names = engines_by_phrase[" cannot use " + which + ": " + problem];
      names.append(names.empty() ? "" : " and ").append(one.spec.name);
    }
  }
  for (const auto& [phrase, names] : engines_by_phrase) add_phrase(names + phrase, text);
  return text;
}

AbilityProbe::Report AbilityProbe::run(const std::stop_token& stop) {
  Report report{base_, "", ""};
  pb::Abilities& abilities = report.abilities;
  std::string notice = device_ == "cpu" ? "" : update_card_lists(stop);
  add_phrase(card_problems(), notice);
  add_phrase(broken_engine_, notice);
  abilities.set_notice(wire::fit_text(notice, wire::kMaxTextBytes));
  for (const Installed& one : engines_) {
    if (!one.list.runtime.empty())
      add_phrase(one.spec.name + (": " + one.list.runtime), report.runtimes);
    const pb::Engine on_cards = gpu_offer(one.offer, one.list);
    const bool uses_cpu = device_ != "cuda" && (!one.spec.is_for_generation || is_engine_named_);
    const bool uses_cards = device_ == "cuda" || on_cards.memory_bytes() > 0;
    if (uses_cpu) wire::add_offer(one.spec, abilities) = one.offer;
    if (uses_cards) wire::add_offer(one.spec, abilities) = on_cards;
    if (uses_cpu || uses_cards) abilities.add_engines(one.spec.name);
    if (on_cards.memory_bytes() <= abilities.gpu_memory_bytes()) continue;
    abilities.set_gpu_memory_bytes(on_cards.memory_bytes());
    report.cards = describe_cards(one.list, on_cards.memory_bytes());
  }
  return report;
}

Result<std::chrono::seconds> probe_interval() {
  const char* text = std::getenv("MUSTER_GPU_CHECK");
  const auto interval = cli::parse_duration(text == nullptr || *text == '\0' ? "2m" : text);
  if (interval) return *interval;
  return fail(Code::kInvalidArgument, "MUSTER_GPU_CHECK must be a duration such as 30s or 10m");
}

}  // namespace muster::apps
