#include "io/engine/engine_group.h"

#include <poll.h>
#include <signal.h>

#include <algorithm>
#include <set>
#include <thread>
#include <tuple>
#include <utility>

#include "base/cause.h"
#include "base/engines.h"
#include "base/llama_library.h"
#include "base/printable.h"
#include "wire/bounds.h"
#include "wire/pages/item_requests.h"

namespace muster::io {
namespace {

constexpr std::chrono::milliseconds kWatchInterval{1000};
constexpr std::chrono::seconds kLoadProbeInterval{10};
constexpr std::chrono::minutes kWaitForSlowCopies{1};  // After the first copy has loaded.
constexpr size_t kMaxPausedTexts = 4096;
constexpr uint64_t kDefaultMaxTexts = 32;  // For an engine that reports no `max_texts`.
constexpr int kMaxCardFaults = 3, kMaxItemFaultsOnGpus = 2;

// The native engine omits generation for a tokenizer that it can encode with but not decode.
bool cannot_generate(const Json& ready) {
  const Json& kinds = get_or_null(ready, "kinds");
  return kinds.is_array() && std::find(kinds.begin(), kinds.end(), "generate") == kinds.end();
}

std::string first_prompt(const roles::ScoreItem& item) {
  const auto requests = wire::unpack_requests(item.requests.requests());
  if (requests.empty()) return "";
  // The questions on one image belong to one engine, which then encodes it once.
  const std::vector<eval::Image>& images = requests.front().images;
  return images.empty() ? requests.front().context : images.back().digest.hex();
}

// 0 if the message lacks it.
uint64_t count_in(const Json& message, const char* key) {
  const Json& value = get_or_null(message, key);
  return value.is_number_unsigned() ? value.get<uint64_t>() : 0;
}

bool has_outgrown_cache(const Json& scores) {
  const Json& results = get_or_null(scores, "results");
  return results.is_array() && !results.empty() && get_or_null(results[0], "ending") == "room";
}

// Raises `total` to `reported`, and returns the increase.
uint64_t advance(uint64_t& total, uint64_t reported) {
  return reported > total ? reported - std::exchange(total, reported) : 0;
}

// Empty if the cards have all weights, or the engine does not say. The output head counts as a
// layer.
std::string describe_weights_in_ram(const Json& ready) {
  const uint64_t on_cards = count_in(ready, "gpu_layers"), layers = count_in(ready, "layers") + 1;
  const uint64_t experts = count_in(ready, "expert_layers_in_ram");
  if (!ready.contains("gpu_layers") || (on_cards >= layers && experts == 0)) return "";
  return std::to_string(on_cards) + " of " + std::to_string(layers) + " layers on the GPUs" +
         (experts == 0 ? "" : ", the experts of " + std::to_string(experts) + " in RAM");
}

std::string engine_and_cards(const std::string& engine, const std::vector<int>& cards) {
  return engine + (cards.empty() ? " on the CPU" : " on GPU " + card_ids(cards));
}

const EngineSpec& spec_or_fallback(const std::string& engine) {
  const EngineSpec* spec = find_engine(engine);
  return spec != nullptr ? *spec : kFallbackEngine;
}

// llama.cpp numbers the cards of all its backends in one list, which no variable of CUDA selects
// from.
CardVariables variables_for_cards(const std::string& engine, const std::vector<int>& cards) {
  if (cards.empty()) return {};
  if (engine != kLlamaEngine.name) return card_variables(cards);
  CardVariables variables;
  std::string& numbers = variables["MUSTER_LLAMA_CARDS"];
  for (const int card : cards)
    numbers.append(numbers.empty() ? "" : ",").append(std::to_string(card));
  return variables;
}

}  // namespace

bool EngineGroup::Item::generates() const {
  const auto& requests = item.requests.requests();
  return !requests.empty() && requests[0].kind() == pb::REQUEST_KIND_GENERATE;
}

EngineGroup::EngineGroup(Settings settings, Model model, const wire::Placement& placement)
    : settings_(std::move(settings)),
      model_(std::move(model)),
      engine_(placement.engine),
      on_gpu_(placement.on_gpu()),
      copies_(placement.copies.size()) {
  for (size_t i = 0; i < size(); ++i) copies_[i].cards = placement.copies[i];
  settings_.limits.memory_bytes /= size();
  if (settings_.max_load_stall.count() == 0)
    settings_.max_load_stall =
        std::chrono::minutes(spec_or_fallback(engine_).max_load_stall_minutes);
  if (settings_.threads > 0)
    settings_.threads = std::max(1, settings_.threads / static_cast<int>(size()));
}

std::string EngineGroup::describe() const {
  size_t cards = 0;
  for (const Copy& copy : copies_) cards += copy.cards.size();
  if (!on_gpu_) return engine_ + " on the CPU";
  return engine_ + " on " + std::to_string(cards) + (cards == 1 ? " GPU" : " GPUs");
}

std::string EngineGroup::describe_setup() const {
  std::vector<int> cards;
  for (const Copy& copy : copies_) cards.insert(cards.end(), copy.cards.begin(), copy.cards.end());
  std::ranges::sort(cards);
  const std::string copies = size() > 1 ? " (" + std::to_string(size()) + " copies)" : "";
  return engine_and_cards(engine_, cards) + copies + ", dtype=" + dtype_;
}

std::string EngineGroup::parts_in_ram() const {
  if (weights_in_ram_.empty() && !has_cache_in_ram_) return "";
  return weights_in_ram_ + (weights_in_ram_.empty() ? "" : ", ") + "a KV cache of " +
         std::to_string(capacity_.cache_tokens()) + " tokens" +
         (has_cache_in_ram_ ? " that a longer text has moved to RAM" : "");
}

bool EngineGroup::cuts_texts() const {
  return settings_.cuts_texts && engine_ != kLlamaEngine.name &&
         std::ranges::none_of(copies_, &Copy::may_spread);
}

std::string EngineGroup::Fault::place() const { return engine_and_cards(engine, cards); }

bool EngineGroup::has_loading_copy() const {
  return std::ranges::any_of(copies_, &Copy::is_loading);
}

bool EngineGroup::has_ready_copy() const { return std::ranges::any_of(copies_, &Copy::is_ready); }

bool EngineGroup::has_items() const {
  return !unassigned_.empty() ||
         std::ranges::any_of(copies_, [](const Copy& copy) { return !copy.items.empty(); });
}

std::vector<int> EngineGroup::busy_cards() const {
  std::vector<int> cards;
  for (const Copy& copy : copies_) {
    if (copy.is_loading() || !copy.items.empty())
      cards.insert(cards.end(), copy.cards.begin(), copy.cards.end());
  }
  return cards;
}

uint32_t EngineGroup::running_texts() const {
  uint32_t texts = 0;
  for (const Copy& copy : copies_) texts += copy.items.empty() ? 0 : copy.running_texts;
  return texts;
}

void EngineGroup::add(roles::ScoreItems lease) {
  const uint64_t number = next_lease_++;
  for (roles::ScoreItem& item : lease.items) {
    const uint64_t id = item.id;
    unassigned_[number].emplace(id, Item{std::move(item), number});
  }
}

void EngineGroup::withdraw(uint64_t id) {
  for (auto& [lease, items] : unassigned_) items.erase(id);
  for (Copy& copy : copies_) {
    const auto item = copy.items.extract(id);
    if (item.empty() || !item.mapped().is_sent) continue;
    copy.withdrawn.push_back(id);
    copy.is_hung |= Clock::now() - copy.progress_at >= settings_.hung_after;
  }
}

std::vector<roles::ScoreItems> EngineGroup::take_leases() {
  std::vector<roles::ScoreItems> leases;
  for (auto& [lease, items] : std::exchange(unassigned_, {})) {
    leases.emplace_back();
    for (auto& [id, pending] : items) leases.back().items.push_back(std::move(pending.item));
  }
  return leases;
}

void EngineGroup::end_children() {
  for (Copy& copy : copies_) end_child(copy);
}

EngineGroup::Events EngineGroup::step(int wake_fd) {
  assign_leases();
  move_waiting_texts();
  bool may_wait = true;
  for (Copy& copy : copies_) {
    Status running;
    if (copy.is_hung) running = fail(Code::kFailed, "the engine made no progress");
    if (!copy.child && (copy.must_start || !copy.items.empty())) running = start(copy);
    if (!running) on_failure(copy, running.error());
    may_wait &= running.has_value();
    if (is_loaded_ && copy.is_ready) send_changes(copy);
  }
  if (may_wait) wait(wake_fd);
  for (Copy& copy : copies_) receive(copy);
  watch();
  std::erase_if(copies_, [](const Copy& copy) { return copy.is_dropped; });
  is_loaded_ |= !numeric_class_.empty() && (std::ranges::all_of(copies_, &Copy::is_ready) ||
                                            Clock::now() - first_ready_at_ > kWaitForSlowCopies);
  return std::exchange(events_, {});
}

// The samples of one prompt stay together, because they share its cache.
void EngineGroup::assign_leases() {
  if (has_failed()) return;
  for (auto& [lease, items] : std::exchange(unassigned_, {})) {
    assign_paused_texts(items);
    while (size() > 1 && !items.empty() && items.begin()->second.generates()) {
      const std::string prompt = first_prompt(items.begin()->second.item);
      Items samples;
      while (!items.empty() && first_prompt(items.begin()->second.item) == prompt)
        samples.insert(items.extract(items.begin()));
      assign(std::move(samples));
    }
    if (!items.empty()) assign(std::move(items));
  }
}

// They go to the copy with the fewest items, and among those to the one whose cache has the most of
// their prompt. A copy that is still loading while others compute comes last.
void EngineGroup::assign(Items items) {
  const std::string prompt = first_prompt(items.begin()->second.item);
  Copy& best = *std::ranges::min_element(copies_, {}, [&](const Copy& copy) {
    const auto uncached = prompt.end() - std::ranges::mismatch(prompt, copy.last_prompt).in1;
    return std::tuple(copy.is_loading(), copy.items.size(), uncached);
  });
  if (best.items.empty()) best.progress_at = Clock::now();
  best.last_prompt = first_prompt(items.rbegin()->second.item);
  best.items.merge(items);
}

// An engine starts texts in order, so those beyond its batch are its latest. The KV cache may keep
// a batch below `max_texts`, which shows in the largest one so far.
void EngineGroup::move_waiting_texts() {
  if (size() < 2) return;
  const auto spare_places = [this](const Copy& copy) {
    const uint32_t batch =
        largest_batch_ > 0 ? std::min(largest_batch_, copy.max_texts) : copy.max_texts;
    const auto is_new_text = [](const auto& entry) { return entry.second.is_new_text(); };
    return copy.is_ready ? int64_t{batch} - std::ranges::count_if(copy.items, is_new_text) : 0;
  };
  std::vector<int64_t> spare;
  std::ranges::transform(copies_, std::back_inserter(spare), spare_places);
  while (true) {
    const auto [least, most] = std::ranges::minmax_element(spare);
    if (*least >= 0 || *most <= 0) return;
    Copy &from = copies_[least - spare.begin()], &to = copies_[most - spare.begin()];
    auto latest = std::prev(from.items.end());
    while (!latest->second.is_new_text()) --latest;
    if (std::exchange(latest->second.is_sent, false)) from.withdrawn.push_back(latest->first);
    if (to.items.empty()) to.progress_at = Clock::now();
    to.items.insert(from.items.extract(latest));
    ++*least;
    --*most;
  }
}

// The next segment of a long text leaves its lease for the copy that has the earlier ones.
void EngineGroup::assign_paused_texts(Items& lease) {
  for (Copy& copy : copies_) {
    for (auto next = lease.begin(); next != lease.end();) {
      const auto current = next++;
      if (copy.paused_texts.erase(current->second.item.requests.digest()) == 0) continue;
      if (copy.items.empty()) copy.progress_at = Clock::now();
      copy.items.insert(lease.extract(current));
    }
  }
}

Status EngineGroup::start(Copy& copy) {
  copy.must_start = false;
  MUSTER_TRY_STATUS(model_.check_files());
  MUSTER_TRY(copy.child, EngineChild::start(settings_.program, engine_, settings_.limits,
                                            variables_for_cards(engine_, copy.cards)));
  Json message = load_message(model_.pin, model_.folders);
  message["device"] = on_gpu_ ? "cuda" : "cpu";
  message["threads"] = settings_.threads;
  if (settings_.kv_cache_bytes > 0) message["kv_cache_bytes"] = settings_.kv_cache_bytes;
  if (settings_.cache_share_bytes > 0) message["cache_share_bytes"] = settings_.cache_share_bytes;
  copy.may_spread = on_gpu_ && model_.can_spread(copy.cards);
  if (copy.may_spread) message["may_spread"] = true;
  if (settings_.safetensors_only) message["safetensors_only"] = true;
  copy.child->send(message);
  copy.load_probed_at = Clock::now();
  copy.load_deadline = copy.load_probed_at + settings_.max_load_stall;
  return {};
}

void EngineGroup::send_changes(Copy& copy) {
  if (!copy.withdrawn.empty()) {
    copy.child->send({{"type", "withdraw"}, {"ids", std::exchange(copy.withdrawn, {})}});
  }
  std::map<uint64_t, Json> by_lease;
  for (auto& [id, pending] : copy.items) {
    if (std::exchange(pending.is_sent, true)) continue;
    add_to_score_message(pending.item, by_lease[pending.lease]);
    for (const pb::Request& request : pending.item.requests.requests()) {
      if (tight_room_ == 0 && request.generation().max_tokens() >= copy.room_tokens)
        tight_room_ = copy.room_tokens;
    }
  }
  for (const auto& [lease, message] : by_lease) copy.child->send(message);
}

// Answers that follow each other closely share one wake-up and one check of the model's files,
// which would otherwise cost more than a small model's item on a GPU.
void EngineGroup::wait(int wake_fd) const {
  constexpr std::chrono::milliseconds kGatherTime{4};
  constexpr size_t kMinItemsToGather = 8;
  const auto started = Clock::now();
  std::vector<pollfd> watched = {{wake_fd, POLLIN, 0}};
  size_t pending = 0;
  for (const Copy& copy : copies_) {
    if (copy.child) watched.push_back(copy.child->poll_request());
    pending += copy.items.size();
  }
  (void)::poll(watched.data(), watched.size(), static_cast<int>(kWatchInterval.count()));
  if (watched.front().revents == 0 && pending >= kMinItemsToGather) {
    std::this_thread::sleep_until(started + kGatherTime);
  }
}

void EngineGroup::receive(Copy& copy) {
  constexpr size_t kMaxMessagesAtOnce = 256;
  if (!copy.child) return;
  std::vector<Json> messages;
  auto next = copy.child->receive({}, -1);
  while (next && *next) {
    messages.push_back(std::move(**next));
    if (messages.size() == kMaxMessagesAtOnce) break;
    next = copy.child->receive({}, -1);
  }
  std::optional<Status> files;
  for (const Json& message : messages) {
    if (copy.is_ready) {
      on_item_message(copy, message, files);
    } else if (const Status loaded = on_load_reply(copy, message); !loaded) {
      on_failure(copy, loaded.error());
    }
    if (!copy.child) return;
  }
  if (next) return;
  if (engine_ == kLlamaEngine.name && copy.child->fatal_signal() == SIGILL)
    return on_failure(copy, {Code::kFailed, kOtherProcessorAdvice});
  if (blames_file() && copy.child->has_crashed())
    return on_failure(copy,
                      {Code::kUnsupported,
                       "llama.cpp crashed while it loaded the file; download or convert it again"});
  on_failure(copy, next.error());
}

// Whether a crash or a stall is most likely due to the model's file. The job then fails once other
// machines confirm it, instead of trying again forever. On GPUs, the driver is as likely a cause.
bool EngineGroup::blames_file() const {
  return engine_ == kLlamaEngine.name && !on_gpu_ && !is_loaded_;
}

Status EngineGroup::on_load_reply(Copy& copy, const Json& reply) {
  const auto type = get_string(reply, "type");
  if (type == "progress") {
    copy.load_deadline = Clock::now() + settings_.max_load_stall;
    return {};
  }
  if (type != "ready") return fail(read_failure(reply, model_.folders));
  if (model_.must_generate && cannot_generate(reply)) {
    return fail(Code::kUnsupported,
                "the " + engine_ + " engine cannot generate text with this model");
  }
  const std::string reported = get_string(reply, "numeric_class").value_or("");
  if (reported.empty()) return fail(Code::kFailed, "the engine reported no numeric class");
  if (numeric_class_.empty()) {
    note_ = printable(get_string(reply, "note").value_or(""));
    dtype_ = printable(get_string(reply, "dtype").value_or(model_.pin.dtype()));
    first_ready_at_ = Clock::now();
  } else if (reported != numeric_class_ && size() > 1) {
    return fail(Code::kFailed, "it computes in another numeric class than the other cards");
  }
  numeric_class_ = reported;
  if (on_gpu_ && weights_in_ram_.empty()) weights_in_ram_ = describe_weights_in_ram(reply);
  copy.tolerance = get_number(reply, "tolerance").value_or(0);
  copy.room_tokens = static_cast<uint64_t>(get_int(reply, "room_tokens").value_or(0));
  const uint64_t max_texts = count_in(reply, "max_texts");
  copy.max_texts = static_cast<uint32_t>(
      std::min<uint64_t>(max_texts > 0 ? max_texts : kDefaultMaxTexts, wire::kMaxEngineTexts));
  capacity_.set_texts(std::max(capacity_.texts(), copy.max_texts));
  capacity_.set_cache_tokens(std::max(capacity_.cache_tokens(), count_in(reply, "cache_tokens")));
  copy.is_ready = true;
  copy.progress_at = Clock::now();
  return {};
}

void EngineGroup::note_load(Copy& copy, const Json& message) {
  events_.computed_tokens += advance(copy.computed_tokens, count_in(message, "computed_tokens"));
  events_.generated_tokens += advance(copy.generated_tokens, count_in(message, "generated_tokens"));
  has_cache_in_ram_ |= get_or_null(message, "cache_in_ram") == true;
  if (!message.contains("running_texts")) return;
  copy.running_texts =
      static_cast<uint32_t>(std::min<uint64_t>(count_in(message, "running_texts"), copy.max_texts));
  largest_batch_ = std::max(largest_batch_, copy.running_texts);
}

// `files` is the result of check_files(), if that has run since the message arrived.
void EngineGroup::on_item_message(Copy& copy, const Json& message, std::optional<Status>& files) {
  note_load(copy, message);
  const auto type = get_string(message, "type");
  const auto id = static_cast<uint64_t>(get_int(message, "id").value_or(0));
  const auto found = copy.items.find(id);
  copy.has_worked = true;
  copy.progress_at = Clock::now();  // A running batch may still name a withdrawn item.
  if (found == copy.items.end() || !found->second.is_sent) return;
  if (type == "progress") return;
  if (type == "failed") {
    const Error error = read_failure(message, model_.folders);
    const Cause cause = to_cause(get_string(message, "cause").value_or(""));
    if (cause == Cause::kCacheTooSmall) return on_small_cache(copy, id, error.message);
    return cause == Cause::kGpuFault ? on_failure(copy, error, id) : answer(copy, id, fail(error));
  }
  const bool is_cut = has_outgrown_cache(message);
  if (is_cut && (!settings_.cuts_texts || copy.may_spread)) {
    return on_small_cache(
        copy, id,
        "a text outgrew the room for " + std::to_string(copy.room_tokens) +
            " tokens; use more GPUs or max_length=" + std::to_string(copy.room_tokens));
  }
  if (!files) files = model_.check_files();
  if (!*files) {
    end_child(copy);
    return answer(copy, id, fail(files->error()));
  }
  auto scores = read_scores(message, found->second.item.requests);
  if (scores) scores->tolerance = copy.tolerance;
  if (scores && is_cut) {  // See wire::is_cut_by_cache().
    scores->responses.front().set_cut_to(static_cast<uint32_t>(copy.room_tokens));
    if (tight_room_ == 0) tight_room_ = copy.room_tokens;
  }
  if (scores && std::ranges::any_of(scores->responses, &pb::Response::continues)) {
    // Texts that continue on other machines would accumulate.
    if (copy.paused_texts.size() == kMaxPausedTexts) copy.paused_texts.clear();
    copy.paused_texts.insert(found->second.item.requests.digest());
  }
  copy.faults = 0;
  answer(copy, id, std::move(scores));
}

void EngineGroup::on_small_cache(Copy& copy, uint64_t id, const std::string& message) {
  if (on_gpu_ && model_.can_spread(copy.cards)) {
    faults_.push_back({engine_, copy.cards, {Code::kFailed, message, Cause::kCacheTooSmall}});
    return drop_all_copies();
  }
  // The other cards have failed since the load. Its next child may move the cache to RAM.
  if (copy.may_spread) return end_child(copy);
  // With another code, the coordinator would take it for a crash of the whole batch.
  answer(copy, id, fail(Code::kUnsupported, message));
}

void EngineGroup::watch() {
  const auto elapsed = Clock::now() - watched_at_;
  if (elapsed < kWatchInterval) return;
  watched_at_ += elapsed;
  is_starved_ = false;
  for (Copy& copy : copies_) {
    if (!copy.child) continue;
    if (const Status healthy = watch(copy, elapsed); !healthy) on_failure(copy, healthy.error());
  }
}

// Applies the limits, and keeps the leases of a child alive while it works, loads or is starved.
Status EngineGroup::watch(Copy& copy, Clock::duration elapsed) {
  MUSTER_TRY_STATUS(copy.child->check_memory());
  const bool starves = copy.child->is_starved() && (!copy.is_ready || !copy.items.empty());
  if (starves) {
    is_starved_ = true;
    copy.load_deadline += elapsed;
    copy.progress_at = watched_at_;
  }
  if (!copy.is_ready && watched_at_ - copy.load_probed_at >= kLoadProbeInterval) {
    copy.load_probed_at = watched_at_;
    if (copy.child->has_load_advanced())
      copy.load_deadline = watched_at_ + settings_.max_load_stall;
  }
  if (!copy.is_ready && watched_at_ > copy.load_deadline) {
    return fail(blames_file() ? Code::kUnsupported : Code::kFailed,
                "the engine made no progress loading the model for " +
                    std::to_string(settings_.max_load_stall.count() / 60) + " minutes");
  }
  if (!std::exchange(copy.has_worked, false) && !starves && copy.is_ready && is_loaded_) return {};
  std::set<uint64_t> leases;
  for (const auto& [id, pending] : copy.items) {
    if (leases.insert(pending.lease).second) events_.progress.push_back(id);
  }
  return {};
}

// `item` is the one that the child blames. After a crash, the oldest is the most likely cause.
void EngineGroup::on_failure(Copy& copy, const Error& error, std::optional<uint64_t> item) {
  const bool was_ready = copy.is_ready, was_hung = copy.is_hung;
  end_child(copy);
  // A child that dies while idle is replaced when it is needed.
  copy.must_start = was_ready && (was_hung || !copy.items.empty());
  copy.is_dropped = !is_loaded_ || (on_gpu_ && (!was_ready || ++copy.faults >= kMaxCardFaults));
  if (on_gpu_ || copy.is_dropped) record_fault(copy, error);
  if (!copy.is_dropped && !was_hung && !copy.items.empty()) {
    const uint64_t id = item.value_or(copy.items.begin()->first);
    if (!on_gpu_ || ++copy.items.at(id).faults >= kMaxItemFaultsOnGpus) {
      answer(copy, id, fail(Code::kFailed, error.message));
    }
  }
  unassign_items(copy);
}

void EngineGroup::record_fault(const Copy& copy, const Error& error) {
  const Fault fault{engine_, copy.cards, error, copy.is_dropped};
  if (on_gpu_) events_.gpu_faults.push_back(fault);
  const auto earlier = std::ranges::find(faults_, copy.cards, &Fault::cards);
  if (earlier == faults_.end()) return faults_.push_back(fault);
  earlier->is_dropped = copy.is_dropped;
}

void EngineGroup::drop_all_copies() {
  for (Copy& copy : copies_) {
    end_child(copy);
    unassign_items(copy);
    copy.is_dropped = true;
  }
}

void EngineGroup::unassign_items(Copy& copy) {
  for (auto& [id, pending] : std::exchange(copy.items, {})) {
    Items& lease = unassigned_[pending.lease];
    lease.emplace(id, std::move(pending));
  }
}

void EngineGroup::answer(Copy& copy, uint64_t id, Result<roles::Scores> scores) {
  copy.items.erase(id);
  events_.answers.push_back({id, std::move(scores)});
}

void EngineGroup::end_child(Copy& copy) {
  copy.child.reset();
  copy.is_ready = copy.is_hung = false;
  copy.computed_tokens = copy.generated_tokens = copy.running_texts = 0;
  copy.withdrawn.clear();
  copy.paused_texts.clear();
  for (auto& [id, pending] : copy.items) pending.is_sent = false;
}

}  // namespace muster::io
