#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "base/file.h"
#include "host/ports.h"
#include "io/engine/ability_watch.h"
#include "io/engine/engine_group.h"
#include "io/engine/engine_plan.h"
#include "io/model_source.h"

namespace muster::io {

// The worker's engine: obtains a model's files, runs an EngineGroup and passes items and answers
// between it and the worker. One thread does all of this; answers go to the inbox, and an exception
// becomes the answer's error.
//
// When a group fails, at the load or later, the next one of the EnginePlan gets its items. Every
// change of the engine or the cards is reported by another ModelLoaded, before the next answer. A
// slow reload is reported by ModelLoading, and its end by ModelLoaded.
//
// Another load, or an unload of its files, cancels a load without an answer and drops all items. At
// most kMostWaiting items per copy of the model are pending, or eight of its batches if that is
// more; further ones fail with kTryLater.
//
// With `max_models` above 1, an idle model on the CPU keeps its child while another one runs, if
// there is memory for both. Its next load then ends at once, and its KV cache is still there.
//
// Yielding to the machine's owner (wire/yielding.h): the children exit when they have been idle for
// `unload_after`, and whenever the machine is not available. Each is reported by a failed
// ModelLoaded that no load asked for. StopScoring::ends_engine kills them without a report.
class EngineProcess final : public host::Engine {
 public:
  static constexpr size_t kMostWaiting = 256;

  struct Options {
    EngineGroup::Settings children;
    pb::Abilities abilities{};
    AbilityWatch::Probe probe{};
    std::chrono::milliseconds probe_interval{};
    std::chrono::milliseconds unload_after = std::chrono::milliseconds::max();
    std::chrono::milliseconds slow_load = std::chrono::seconds(10);
    bool keeps_slow_model = false;  // Whether such a model stays loaded until the loan ends.
    size_t max_models = 1;
    std::function<void(const std::string&)> warn = [](const auto&) {};
    // Gets EngineGroup::describe_setup() before a model's first answer, unless it is unchanged.
    std::function<void(const std::string&, bool on_gpu)> on_setup = [](const auto&, bool) {};
    // Called at the load of a job with long texts, if EnginePlan::misses_vllm(). At most once.
    std::function<void()> on_missing_vllm = [] {};
    // Fails while the machine is not lent. Called about once a second on the engine's thread.
    std::function<Status()> check_available = [] { return Status(); };
    // While it holds, no process is started to list the GPUs. Called on the engine's thread.
    std::function<bool()> is_paused = [] { return false; };
  };
  // `models` and `inbox` outlive the object.
  EngineProcess(Options options, ModelSource& models, host::Inbox& inbox);
  ~EngineProcess() override;

  void load(pb::Role owner, const roles::LoadModel& load) override;
  void unload(const pb::ModelPin& model) override;
  void score(pb::Role owner, const roles::ScoreItems& score) override;
  void stop_scoring(const roles::StopScoring& stop) override;
  std::shared_ptr<const pb::Abilities> changed_abilities() override { return abilities_.changed(); }

  // Begins to load a model that the first load() is expected to name, and reports no outcome. That
  // load takes over the children if it would start the same ones. Does nothing after a load().
  void preload(const pb::ModelPin& model);

  // The sum of what all children have reported.
  [[nodiscard]] uint64_t computed_tokens() const { return computed_tokens_; }

 private:
  using Clock = std::chrono::steady_clock;
  struct Model {
    pb::ModelPin pin;
    std::string key;
    ModelFolders folders;
    std::optional<EnginePlan> plan;
    std::optional<roles::ModelLoaded> reported;
    std::optional<Error> change{};  // Set once check_files() has failed.
    bool is_slow = false, has_reported_reload = false;
    bool is_preloaded = false;  // No load() has asked for it yet.
  };
  struct ParkedModel {
    Model model;
    EngineGroup group;
    Clock::time_point busy_at;
  };

  void run();
  void wake() const;
  void sleep(std::chrono::milliseconds timeout) const;
  void drop_items();
  bool take_model_change();
  [[nodiscard]] bool is_cancelled();

  void park_model();
  bool resume_parked(const pb::ModelPin& pin);
  void make_room();
  void end_idle_parked();

  bool adopt_preloaded(const pb::ModelPin& pin);
  void do_load(const pb::ModelPin& pin, bool is_preload);
  Status obtain_files();
  void start_group();
  void check_for_vllm();
  void fall_back();
  void give_up(const Error& error);
  void release_files();
  Status check_files();

  void serve();
  void take_items();
  void free_memory_if_due();
  [[nodiscard]] bool is_loading() const;
  void report_waiting();
  void report_loaded();
  void deliver(EngineGroup::Events events);

  const Options options_;
  ModelSource& models_;
  host::Inbox& inbox_;
  const Descriptor wake_;  // An eventfd that interrupts the thread's wait.
  AbilityWatch abilities_;
  std::optional<Model> model_;
  std::optional<EngineGroup> group_;
  std::list<ParkedModel> parked_;  // The least recently used is first.
  bool is_unloaded_ = false;       // The group was idle, and has no children.
  bool has_missed_vllm_ = false;
  std::string setup_;  // The latest for on_setup.
  uint64_t generated_tokens_ = 0;
  Clock::time_point started_at_, busy_at_, waiting_reported_at_;

  std::atomic<pb::Role> owner_ = pb::ROLE_WORKER;
  std::atomic<uint64_t> computed_tokens_ = 0;
  std::atomic<size_t> max_pending_ = kMostWaiting;

  std::mutex mutex_;  // Guards the members below.
  std::optional<pb::ModelPin> next_model_;
  std::string shared_files_;            // The shared_files_id() of the latest load.
  std::vector<pb::ModelPin> released_;  // Their files are still to be deleted.
  bool must_unload_ = false, stopped_ = false, is_lent_ = false;
  bool must_end_parked_ = false;
  bool has_had_load_ = false;  // Until then, `next_model_` is from preload().
  std::set<uint64_t> pending_;
  // The group has not seen these yet.
  std::vector<roles::ScoreItems> arrived_;
  std::vector<uint64_t> withdrawn_;
  std::thread thread_;
};

}  // namespace muster::io
