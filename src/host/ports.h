#pragma once

#include <memory>

#include "roles/role.h"

namespace muster::host {

// What the Driver needs of the outside world. Production's are in io/, the simulator's in sim/.
// None blocks: what takes time answers later, with an event through the Inbox.

// Where events for this process's roles go in. Safe from any thread.
class Inbox {
 public:
  virtual ~Inbox() = default;
  virtual void post(pb::Role role, roles::Event event) = 0;
  // An envelope from another process; `from` is vouched for.
  virtual void receive(pb::Envelope envelope) = 0;
};

// A line that ends, or on which the server does not answer, is opened anew: the roles hear LineDown
// and LineUp.
class Net {
 public:
  virtual ~Net() = default;
  // Towards envelope.to. May be lost; never blocks.
  virtual void send(pb::Envelope envelope) = 0;
};

// What the server keeps.
class Database {
 public:
  virtual ~Database() = default;
  // All of it or nothing; answered by Stored to `owner`.
  virtual void commit(pb::Role owner, roles::Commit commit) = 0;
  // Answered by JobsFound, after every commit that was asked for before it. Sees all that were
  // answered before it, and none that is answered later.
  virtual void find(pb::Role owner, const roles::FindJobs& find) = 0;
};

// What a storage node keeps. A read sees every write that was asked for before it.
class Records {
 public:
  virtual ~Records() = default;
  virtual void write(pb::Role owner, roles::RecordWrite write) = 0;               // Stored
  virtual void read(pb::Role owner, const roles::ReadRecords& read) = 0;          // RecordsRead
  virtual void read_digests(pb::Role owner, const roles::ReadDigests& read) = 0;  // DigestsRead
};

class Engine {
 public:
  virtual ~Engine() = default;
  virtual void load(pb::Role owner, const roles::LoadModel& load) = 0;  // ModelLoading, ModelLoaded
  virtual void unload(const pb::ModelPin& model) = 0;
  virtual void score(pb::Role owner, const roles::ScoreItems& score) = 0;  // Scoring, ItemScored
  virtual void stop_scoring(const roles::StopScoring& stop) = 0;
  // What the machine can run now: a new object after each change, and null before the first.
  virtual std::shared_ptr<const pb::Abilities> changed_abilities() { return nullptr; }
};

class Prefetcher {
 public:
  virtual ~Prefetcher() = default;
  virtual void prefetch(const pb::ModelPin& model) = 0;
};

class Hub {
 public:
  virtual ~Hub() = default;
  virtual void pin(pb::Role owner, const roles::PinModel& pin) = 0;  // ModelPinned
};

class Compute {
 public:
  virtual ~Compute() = default;
  virtual void freeze(pb::Role owner, const roles::FreezeRequests& freeze) = 0;  // RequestsFrozen
  virtual void evaluate(pb::Role owner, const roles::Evaluate& evaluate) = 0;    // Evaluated
  // AppendedRead
  virtual void read_appended(pb::Role, const roles::ReadAppended&) {}
  virtual void spill(const roles::SpillTexts&) {}
};

// What waits to be sent by a mailer.
class MailQueue {
 public:
  virtual ~MailQueue() = default;
  virtual void take(pb::Role owner, const roles::TakeMails& take) = 0;        // MailsTaken
  virtual void settle(pb::Role owner, const roles::SettleMails& settle) = 0;  // Stored
};

class Smtp {
 public:
  virtual ~Smtp() = default;
  virtual void send(pb::Role owner, const roles::SendMail& mail) = 0;  // MailSent
};

// Where notes go: the console of the process, a test's transcript.
class Console {
 public:
  virtual ~Console() = default;
  virtual void note(pb::Role role, const roles::Note& note) = 0;
};

// A process has those its roles use; the others are null. All outlive the Driver.
struct Ports {
  Net* net = nullptr;
  Console* console = nullptr;
  Database* database = nullptr;
  Engine* engine = nullptr;
  Records* records = nullptr;
  Hub* hub = nullptr;
  Compute* compute = nullptr;
  MailQueue* mails = nullptr;
  Smtp* smtp = nullptr;
  Prefetcher* prefetcher = nullptr;  // Optional.
};

}  // namespace muster::host
