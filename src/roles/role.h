#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "base/time.h"
#include "roles/counts.h"
#include "roles/database.h"
#include "roles/mail.h"
#include "roles/records.h"
#include "roles/reusable_answers.h"
#include "roles/text_store.h"
#include "wire/envelope.h"

namespace muster::eval {
class ItemList;
struct TaskData;
}  // namespace muster::eval

namespace muster::roles {

using namespace wire;  // Roles speak the wire's words.

// ---- What a role may ask to have done. Each is answered by an event of the same name.

// Look up which commit a model's name means.
struct PinModel {
  uint64_t call = 0;
  pb::JobRequest request;  // Its model, and the Hub repositories in its options.
};
// Build every request of a job, in lm-eval's order.
struct FreezeRequests {
  RunKey run;
  pb::JobRow row;
};
// Read further pages of an open job, and look up their reusable answers. An assignment has one such
// command in flight at a time.
struct ReadAppended {
  pb::JobKey run;
  pb::JobRow row;  // Without `appended`.
  std::vector<pb::AppendedPage> pages;
  // The items of all earlier pages, for those that name a parent. The result must not keep this
  // list, because the list keeps the result.
  std::shared_ptr<const eval::ItemList> earlier;
  uint64_t call = 0;
};
// The settled responses of a job: per task, per item, per request.
using SettledResponses = std::vector<std::vector<Responses>>;
// The items of each task of a job, in document order.
using FrozenTask = eval::TaskData;
using FrozenTasks = std::vector<FrozenTask>;
using ScoredTasks = std::vector<std::shared_ptr<const pb::TaskResult>>;
// Compute the metrics of the tasks whose list of responses is not empty. An item without responses
// has failed. The command may interrupt an earlier one of the same job.
struct Evaluate {
  pb::JobKey run;  // With its epoch: another assignment may settle other values.
  std::shared_ptr<const FrozenTasks> tasks;
  std::shared_ptr<const SettledResponses> responses;
  std::vector<std::string> groups;  // As in pb::JobRequest.
  pb::JobRow row;
  std::vector<std::string> causes;  // By task, as in pb::IncompleteScore. May be empty.
  ScoredTasks earlier;              // Other tasks of the job, which may complete a group.
  bool is_early = false;            // Other items of the job are still open.
};
// Move these bytes of a TextStore to disk, if possible. It has no answer.
struct SpillTexts {
  std::vector<std::shared_ptr<MovableBytes>> pieces;
};
// Have the weights on this machine and in the engine; the one loaded before is dropped. The events
// that answer it name the model by load_key() (wire/model/model_needs.h).
struct LoadModel {
  pb::ModelPin model;
};
// Deletes a model's shared files, and drops the loaded model if it uses them. Not answered.
struct UnloadModel {
  pb::ModelPin model;
};
// Obtains a model's files in the background, so that a later LoadModel is quick. It has no answer.
// It cancels the previous one, which is all that it does without a model.
struct PrefetchModel {
  pb::ModelPin model;
};
// The requests of one item.
struct ScoreItem {
  uint64_t id = 0;
  pb::ItemRequests
      requests;  // As granted, with its digest and drafts (wire/pages/item_requests.h).
  // The files of its grant, by their SHA-256. Null if there are none.
  std::shared_ptr<const std::map<std::string, std::string>> images{};
};
// Score these items with the loaded model, in addition to those that were requested before. Each is
// answered by its own ItemScored, in any order.
struct ScoreItems {
  std::vector<ScoreItem> items;
};
// Withdraw these items. An answer that is in flight may still arrive.
struct StopScoring {
  std::vector<uint64_t> ids;
  bool ends_loan = false;    // The machine is no longer lent, so no further items are expected.
  bool ends_engine = false;  // Also cancels any load, drops all items, and frees all memory.
};
using Command = std::variant<PinModel, FreezeRequests, ReadAppended, Evaluate, SpillTexts,
                             LoadModel, UnloadModel, PrefetchModel, ScoreItems, StopScoring,
                             ReadRecords, ReadDigests, FindJobs, TakeMails, SettleMails, SendMail>;

// ---- What can happen to a role.

// Time has come: no later than the last wake_at, possibly sooner.
struct Tick {};
// A message for this role. `from` is true: the transport vouches for it.
struct Received {
  pb::Envelope envelope;
};
enum class Outcome { kDone, kFailed, kUnknown };
struct Stored {
  WriteId id = 0;
  Outcome outcome = Outcome::kDone;
  std::string why;  // When it failed, in words a person can act on.
};
// On the server: a node has proven who it is, or its line has closed.
struct NodeJoined {
  std::string machine;
  pb::Hello hello;
  pb::Holder holder;  // No role: no certificate is demanded here.
};
struct NodeLeft {
  std::string machine;
};
// On the server: a node said what it may not say, or at a length that nobody may; it was not passed
// on.
struct Misspoken {
  std::string machine;
  std::string what;  // For a person.
  uint32_t times = 1;
};
// On the server, once a minute: how full the disk is that its state is on.
struct DiskUse {
  uint32_t percent = 0;
};
// On the server: what time it is for people. Said at first, and when that has moved otherwise than
// `now` did: the machine slept, or its clock was set. Comes before anything that has queued.
struct ClockSet {
  int64_t now_ms = 0;  // Unix time.
};
// On a node: the line to the server is up, or down.
struct LineUp {};
struct LineDown {};
// This process stood still for a while (stopped, swapped out): what it did not hear meanwhile was
// not silence. Comes before anything that has queued.
struct Resumed {};

struct ModelPinned {
  uint64_t call = 0;
  Result<pb::ModelPin> model;
  std::optional<pb::ResolvedTasks> tasks;
};
struct RequestsFrozen {
  RunKey run;
  Result<std::shared_ptr<const FrozenTasks>> tasks;
  std::string manifest;  // As in pb::JobRow.
  ReusableAnswers reusable;
};
// Answers ReadAppended. Indices, including ItemFacts::parent, count from the job's first item.
struct AppendedRead {
  pb::JobKey run;
  // The items of all its pages, whole, with the model's generation defaults and keep_facts(). After
  // kTryLater the command is repeated. Any other error fails the job.
  Result<std::shared_ptr<const eval::ItemList>> items;
  ReusableAnswers reusable{};
  std::map<uint32_t, std::string> refused{};  // Why these items cannot run. They fail alone.
  uint64_t call = 0;                          // As in the command, also after an error.
};
// Has the metrics and the note of each task, and the groups.
struct Evaluated {
  pb::JobKey run;
  Result<pb::JobResult> metrics;
  std::vector<pb::ItemScores> items;  // Of the tasks whose items cannot be judged one by one.
  bool is_early = false;              // As in Evaluate.
};
// Something to tell about a LoadModel that is under way.
struct ModelLoading {
  std::string commit;
  std::string what;  // "fetching 12 of 98 MB"
  Cause cause{};
};
struct ModelLoaded {
  std::string commit;
  Result<std::string> numeric_class;
  std::string note;        // What whoever compares its scores should know; empty: nothing.
  uint32_t engines = 1;    // As in pb::Ready.
  std::string fallback{};  // As in pb::Ready.
  bool depends_on_generation = false;  // Jobs with and without generation get different engines.
  pb::TextCapacity capacity{};         // Of each engine. Without texts: unknown.
};
struct Scoring {  // A ScoreItem is under way and has moved on.
  uint64_t id = 0;
  pb::EngineLoad load{};
};
struct Scores {
  std::vector<pb::Response> responses;  // One per request.
  std::string model_digest;             // In hex: of the weights and files that they come from.
  double tolerance = 0;                 // As in pb::Answer.
};
struct ItemScored {
  uint64_t id = 0;
  Result<Scores> scores;
};
struct RecordsRead {
  pb::Address reader;
  Result<pb::Feed> feed;
  std::vector<Digest> damaged;  // Names whose bytes are not there or not theirs; not in the feed.
};
struct DigestsRead {
  pb::Envelope about;
  Result<std::vector<Digest>> digests;  // In no order.
};

using Event = std::variant<Tick, Received, Stored, NodeJoined, NodeLeft, Misspoken, DiskUse,
                           ClockSet, LineUp, LineDown, Resumed, ModelPinned, RequestsFrozen,
                           AppendedRead, Evaluated, ModelLoading, ModelLoaded, Scoring, ItemScored,
                           RecordsRead, DigestsRead, JobsFound, MailsTaken, MailSent>;

// ---- What one step asks the outside world to do. Plain data: the daemon executes it, the
// simulator executes it under faults, a test simply reads it.

struct Send {
  pb::Envelope envelope;
  WriteId after = 0;  // Leaves only after this write is durable; 0: at once.
};
// What a sentence is about, by whole ids; empty: about nothing of that kind.
struct About {
  std::string job, machine;
  std::string lease;  // As name_of() (wire/lease_id.h) has it; a job's own.
};
// A sentence for the console of the process.
struct Note {
  // kDetail is for a step that recurs many times in a job, such as a lease on a worker.
  enum class Level { kInfo, kWarning, kDetail } level = Level::kInfo;
  std::string text;
  About about;
};

// Order is part of the contract: a message in `send` that names a write leaves only after that
// write is durable. A crash in between loses messages, never promises. A write that failed, or
// whose outcome is unknown, comes back as an event, and the messages that waited for it are
// dropped. What is read was asked for after the writes of the same step.
struct Effects {
  std::vector<Commit> commits;      // Of the server, to its database.
  std::vector<RecordWrite> writes;  // Of a storage node, to its records.
  std::vector<Send> send;
  std::vector<Command> run;
  std::vector<Note> notes;
  std::vector<Count> counts;
  // Records that all stores of the view have now: how long each took since it was first sent.
  std::vector<Duration> acknowledged;
  std::optional<Instant> wake_at;  // Step with a Tick no later than this.

  void wake_by(Instant at) {
    if (!wake_at || at < *wake_at) wake_at = at;
  }
  void note(std::string text, About about = {}) {
    notes.push_back({Note::Level::kInfo, std::move(text), std::move(about)});
  }
  void detail(std::string text, About about = {}) {
    notes.push_back({Note::Level::kDetail, std::move(text), std::move(about)});
  }
  void warn(std::string text, About about = {}) {
    notes.push_back({Note::Level::kWarning, std::move(text), std::move(about)});
  }
  void count(Count::What what, std::string of = "") { counts.push_back({what, std::move(of)}); }
};

// What every role is: takes in one event and returns what to do about it. `now` never moves back
// between calls. Never blocks, never throws, and no message from a peer can make it crash: a
// malformed or stale one is dropped.
class Role {
 public:
  virtual ~Role() = default;
  [[nodiscard]] virtual Effects step(Instant now, const Event& event) = 0;
  // How many things it keeps that go away by themselves once nothing is going on: leases, records
  // on their way, waiting readers, jobs in hand.
  [[nodiscard]] virtual size_t pending() const = 0;
  // Adds how many there are now of what it has.
  virtual void measure(Gauges&) const {}
  // Counts anew what it keeps derived, and stops the process where that is wrong. Slow: for the
  // simulator.
  virtual void check() const {}
};

// ---- Numbers that several roles hold in common (design: section 5 and 6).

// The server counts any traffic as a heartbeat. It sends heartbeats only to nodes that are leaving:
// HTTP/2 already acknowledges each message, and replies would nearly double the cost of an idle
// machine. It also pings every 20 s (io/mesh/mesh_server.cc).
// A node pings after 4 s without input, and reconnects after 8 s more. A client reconnects after 10
// s of silence, and Watch repeats its last update every 2 s.
// A process that wakes up kPauseNoticed late assumes that it was suspended, and resets all peer and
// lease timeouts before it reads its queue.
constexpr Duration kHeartbeatEvery = seconds(3);  // Of a node, to the server.
constexpr Duration kSilence = seconds(8);         // Without any traffic: gone.
constexpr Duration kServerGrace = seconds(15);    // After its start, for nodes to come back.
constexpr Duration kRepeatEvery = seconds(2);     // Unanswered requests are sent again.
constexpr Duration kPauseNoticed = seconds(2);    // A tick so late means the process stood still.
constexpr size_t kMaxPutBytes = 192u << 10;       // Of records in one Put or Feed.

}  // namespace muster::roles
