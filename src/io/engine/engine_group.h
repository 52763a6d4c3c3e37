#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/engine/engine_child.h"
#include "io/engine/engine_messages.h"
#include "wire/model/placement.h"

namespace muster::io {

// The child processes that run one model with one engine: one for each copy of a placement. A lease
// goes to one child as a whole, so that its items share their prompts there. Texts are spread over
// the children instead, and move while they wait behind a full batch. Not thread-safe.
//
// A child that crashes, hangs or reports a GPU fault is restarted. On the CPU, a crash fails the
// child's oldest item. On GPUs its items move to the other children, and an item fails at its
// second fault. A copy is dropped if its first load fails, and on GPUs also after a failed reload
// or three faults without an answer in between. The group has failed when no copy is left.
class EngineGroup {
 public:
  struct Settings {
    Path program;
    int threads = 0;              // For all children together. 0: their share of the cores.
    uint64_t kv_cache_bytes = 0;  // 0: the engine's default.
    uint64_t cache_share_bytes =
        0;  // The most for a batch of texts, beside other models. 0: default.
    bool safetensors_only = false;
    // Shorter than a lease lasts without progress, so that the lease's withdrawal ends the child.
    std::chrono::milliseconds hung_after = std::chrono::seconds(8);
    EngineChild::Limits limits{};           // For all children together.
    std::chrono::seconds max_load_stall{};  // 0: as in the engine's EngineSpec.
    // A text that outgrows the KV cache ends there, instead of failing. Such a text is no vote.
    bool cuts_texts = false;
  };
  struct Model {
    pb::ModelPin pin;
    ModelFolders folders;
    bool must_generate = false;  // A load fails if the engine cannot generate with this model.
    // Called before a load, and before answers are accepted.
    std::function<Status()> check_files = [] { return Status(); };
    // Whether a copy can get more room than these cards have. If so, a request that exceeds their
    // KV cache fails the group instead of its item.
    std::function<bool(const std::vector<int>&)> can_spread = [](const auto&) { return false; };
  };
  struct Fault {
    std::string engine;
    std::vector<int> cards;
    Error error;
    bool is_dropped = false;

    // "vllm on GPU 3" or "native on the CPU".
    [[nodiscard]] std::string place() const;
  };
  struct Events {
    std::vector<Fault> gpu_faults;
    std::vector<uint64_t> progress;  // Items that are being computed, or wait for a busy child.
    std::vector<roles::ItemScored> answers;
    uint64_t computed_tokens = 0, generated_tokens = 0;
  };

  EngineGroup(Settings settings, Model model, const wire::Placement& placement);

  void add(roles::ScoreItems lease);
  void withdraw(uint64_t id);
  // Starts children, sends items and reads messages. Waits for at most a second, or until `wake_fd`
  // is readable. No item is answered until the step after is_loaded() has become true.
  Events step(int wake_fd);
  // Frees the memory. A child is restarted when it gets an item.
  void end_children();
  // The unanswered items of a group that has failed.
  std::vector<roles::ScoreItems> take_leases();

  [[nodiscard]] bool is_loaded() const { return is_loaded_; }
  // is_loaded() waits only a minute for slow copies, and stays true while copies restart.
  [[nodiscard]] bool has_loading_copy() const;
  [[nodiscard]] bool has_ready_copy() const;
  [[nodiscard]] bool has_items() const;
  // The cards of the copies that are loading or have items.
  [[nodiscard]] std::vector<int> busy_cards() const;
  // The tokens that a copy has room for, once it got a text that may grow longer. Otherwise 0.
  [[nodiscard]] uint64_t tight_room() const { return tight_room_; }
  // Whether a text that exceeds that room is cut.
  [[nodiscard]] bool cuts_texts() const;
  // "20 of 37 layers on the GPUs" or the like, if a copy keeps something in RAM. Otherwise empty.
  [[nodiscard]] std::string parts_in_ram() const;
  [[nodiscard]] bool has_failed() const { return copies_.empty(); }
  // Whether other programs keep a child that has work from running.
  [[nodiscard]] bool is_starved() const { return is_starved_; }
  [[nodiscard]] bool on_gpu() const { return on_gpu_; }
  [[nodiscard]] size_t size() const { return copies_.size(); }
  [[nodiscard]] const std::string& numeric_class() const { return numeric_class_; }
  [[nodiscard]] const std::string& note() const { return note_; }
  // The largest that a copy has reported.
  [[nodiscard]] const pb::TextCapacity& capacity() const { return capacity_; }
  [[nodiscard]] uint32_t running_texts() const;
  // "vllm on 8 GPUs" or "native on the CPU".
  [[nodiscard]] std::string describe() const;
  // "vllm on GPU 0,1,2,3 (2 copies), dtype=bfloat16", once it is loaded.
  [[nodiscard]] std::string describe_setup() const;

  // The first failed load or GPU fault of each copy. If the group failed in order to be spread, the
  // last one has the cause kCacheTooSmall.
  [[nodiscard]] const std::vector<Fault>& faults() const { return faults_; }

 private:
  using Clock = std::chrono::steady_clock;
  struct Item {
    roles::ScoreItem item;
    uint64_t lease = 0;
    int faults = 0;
    bool is_sent = false;

    [[nodiscard]] bool generates() const;
    [[nodiscard]] bool is_new_text() const { return generates() && item.requests.drafts().empty(); }
  };
  using Items = std::map<uint64_t, Item>;  // By id, and so by age.
  struct Copy {
    std::vector<int> cards;
    std::unique_ptr<EngineChild> child;
    bool must_start = true, is_ready = false, is_dropped = false;
    bool has_worked = false;  // Since the last watch().
    bool is_hung = false;
    bool may_spread = false;  // What its child was told at the load.
    int faults = 0;           // Since its last answer.
    Clock::time_point load_deadline, load_probed_at, progress_at;
    double tolerance = 0;
    uint64_t room_tokens = 0;                            // 0: the model's whole context.
    uint64_t computed_tokens = 0, generated_tokens = 0;  // The child's totals.
    uint32_t max_texts = 1, running_texts = 0;
    Items items;
    std::vector<uint64_t> withdrawn;  // The child has them and has not been notified.
    std::string last_prompt;
    std::set<std::string> paused_texts;  // By item digest. The child has their earlier segments.

    [[nodiscard]] bool is_loading() const { return !is_ready && (child || must_start); }
  };

  void assign_leases();
  void assign(Items items);
  void assign_paused_texts(Items& lease);
  void move_waiting_texts();
  void note_load(Copy& copy, const Json& message);
  Status start(Copy& copy);
  void send_changes(Copy& copy);
  void wait(int wake_fd) const;
  void receive(Copy& copy);
  Status on_load_reply(Copy& copy, const Json& reply);
  void on_item_message(Copy& copy, const Json& message, std::optional<Status>& files);
  void on_small_cache(Copy& copy, uint64_t id, const std::string& message);
  [[nodiscard]] bool blames_file() const;
  void watch();
  Status watch(Copy& copy, Clock::duration elapsed);
  void on_failure(Copy& copy, const Error& error, std::optional<uint64_t> item = {});
  void record_fault(const Copy& copy, const Error& error);
  void drop_all_copies();
  void unassign_items(Copy& copy);
  void answer(Copy& copy, uint64_t id, Result<roles::Scores> scores);
  static void end_child(Copy& copy);

  Settings settings_;
  const Model model_;
  const std::string engine_;
  const bool on_gpu_;
  std::vector<Copy> copies_;
  std::map<uint64_t, Items> unassigned_;  // By lease.
  uint64_t next_lease_ = 0, tight_room_ = 0;
  std::string numeric_class_, dtype_, note_, weights_in_ram_;
  bool has_cache_in_ram_ = false;
  pb::TextCapacity capacity_;
  uint32_t largest_batch_ = 0;  // That a copy has run.
  bool is_loaded_ = false, is_starved_ = false;
  Clock::time_point first_ready_at_, watched_at_ = Clock::now();
  std::vector<Fault> faults_;
  Events events_;
};

}  // namespace muster::io
