#include "io/database/server_database.h"

#include <soci/sqlite3/soci-sqlite3.h>

#include <algorithm>
#include <stdexcept>
#include <thread>
#include <utility>

#include "base/overloaded.h"
#include "io/database/accounts/mail_rows.h"
#include "io/database/connection/connection.h"
#include "io/database/connection/reach.h"
#include "io/database/jobs/recount.h"
#include "io/database/jobs/revise_job.h"
#include "io/database/schema/schema.h"
#include "io/database/tables.h"
#include "wire/job_state.h"

namespace muster::io {
namespace {

constexpr auto kRemovesRuns = [](const auto& one) {
  return std::ranges::any_of(one.commit.changes, [](const roles::Change& change) {
    const auto* revision = std::get_if<roles::ReviseJob>(&change);
    return revision != nullptr && !revision->removed.empty();
  });
};

std::string advice_for_full_disk(const std::exception& error, const auto& batch) {
  constexpr int kSqliteFull = 13;
  const auto* known = dynamic_cast<const soci::sqlite3_soci_error*>(&error);
  if (known == nullptr || known->result() != kSqliteFull) return "";
  if (std::ranges::none_of(batch, kRemovesRuns)) return "";
  return "; removing a run needs about as much free space as the run takes, so delete other "
         "files on that disk or remove a smaller run first";
}

// For another server, while there is nothing to write.
constexpr std::chrono::seconds kLookEvery{2};
constexpr std::chrono::minutes kPatienceAtStart{2};
constexpr std::chrono::seconds kAskFor{3};
constexpr std::chrono::milliseconds kAskEvery{50};
constexpr std::chrono::milliseconds kRecountSlice{200};

bool may_need_recount(const roles::Change& change) {
  if (const auto* job = std::get_if<roles::SaveJob>(&change)) return job->row.has_result();
  const auto* machine = std::get_if<roles::SaveMachine>(&change);
  return machine != nullptr && (machine->row.quarantined() || machine->row.removed_at_ms() != 0);
}

}  // namespace

ServerDatabase::ServerDatabase(const DatabaseAddress& address, host::Inbox& inbox,
                               Listener listener)
    : inbox_(inbox),
      listener_(std::move(listener)),
      connection_(Connection::to(address)),
      reach_(std::make_unique<Reach>(*connection_, listener_.news)),
      tables_(std::make_unique<ServerTables>(*connection_)) {}

Result<std::unique_ptr<ServerDatabase>> ServerDatabase::open(const DatabaseAddress& address,
                                                             host::Inbox& inbox, Listener listener,
                                                             int64_t unix_ms,
                                                             EndedRunStore* ended_runs,
                                                             DiskReserve* reserve) {
  std::unique_ptr<ServerDatabase> database(new ServerDatabase(address, inbox, std::move(listener)));
  database->ended_runs_ = ended_runs;
  database->reserve_ = reserve;
  MUSTER_TRY_STATUS(database->begin(std::chrono::milliseconds(unix_ms)));
  database->thread_ = std::make_unique<WorkThread<Work>>(
      [raw = database.get()](std::deque<Work> work) { raw->work_through(std::move(work)); },
      kMostWaiting, kLookEvery);
  return database;
}

ServerDatabase::~ServerDatabase() = default;

bool ServerDatabase::is_reachable() const {
  return reach_->is_there() && Clock::now() - reached_.load() <= kAnswersWithin;
}

Status ServerDatabase::begin(std::chrono::milliseconds clock) {
  MUSTER_TRY_STATUS(connection_->open());
  Status begun;
  try {
    connection_->within(kPatienceAtStart, [&] {
      begun = bring_up_to_date(*connection_);
      if (!begun) return;
      tables_->take_over();
      clock_.begin(connection_->session(), clock);
      if (ended_runs_ != nullptr) ended_runs_->take_ended_runs(*connection_);
      begun = read();
    });
  } catch (const std::exception& error) {
    return fail(connection_->passes(error) ? Code::kUnavailable : Code::kDisk,
                connection_->name() + ": " + reason_of(error));
  }
  return begun;
}

Status ServerDatabase::read() {
  reached_ = Clock::now();
  is_recount_due_ = next_run_to_recount(connection_->session()).has_value();
  MUSTER_TRY(state_, tables_->load(clock_.counted().count() - roles::server::Limits::kDayMs));
  return {};
}

void ServerDatabase::commit(pb::Role owner, roles::Commit commit) {
  const roles::WriteId id = commit.id;
  if (thread_->put(ToCommit{owner, std::move(commit)})) return;
  inbox_.post(owner, roles::Stored{id, roles::Outcome::kFailed, kTooSlow});
}

void ServerDatabase::find(pb::Role owner, const roles::FindJobs& find) {
  const size_t most = find.named.empty() ? kMostLists : kMostSearches;
  if (searches_.fetch_add(1) < most && thread_->put(ToFind{owner, find})) return;
  searches_.fetch_sub(1);
  inbox_.post(owner, roles::JobsFound{find.call, fail(Code::kTryLater, kTooSlow)});
}

// However much there is to do, it looks every now and then.
void ServerDatabase::work_through(std::deque<Work> work) {
  std::vector<ToCommit> commits;
  std::vector<ToFind> searches;
  const auto sort = overloaded{[&](ToCommit& commit) {
                                 if (pass_to_store(commit)) commits.push_back(std::move(commit));
                               },
                               [&](ToFind& search) { searches.push_back(std::move(search)); }};
  for (Work& one : work) std::visit(sort, one);
  for (size_t from = 0; from < commits.size(); from += kMostTogether) {
    commit_together(
        std::span(commits).subspan(from, std::min(kMostTogether, commits.size() - from)));
    look_if_due();
  }
  recount();
  for (const ToFind& one : searches) {
    searches_.fetch_sub(1);
    inbox_.post(one.owner, roles::JobsFound{one.find.call, search(one.find)});
    look_if_due();
  }
  if (work.empty()) look();
}

// False if the commit has failed there.
bool ServerDatabase::pass_to_store(ToCommit& one) {
  if (ended_runs_ == nullptr) return true;
  const Status taken = ended_runs_->take_changes(one.commit);
  if (!taken) answer({&one, 1}, {roles::Outcome::kFailed, taken.error().message});
  return taken.has_value();
}

void ServerDatabase::commit_together(std::span<const ToCommit> batch) {
  while (reserve_ != nullptr && !batch.empty()) {
    const auto removal = std::ranges::find_if(batch, kRemovesRuns);
    if (removal == batch.end()) break;
    commit_together({batch.begin(), removal});
    commit_removal(*removal);
    batch = {removal + 1, batch.end()};
  }
  if (batch.empty()) return;
  const Attempt together = attempt(batch);
  if (!together.again) return answer(batch, together);
  for (size_t i = 0; i < batch.size(); ++i)
    answer(batch.subspan(i, 1), attempt(batch.subspan(i, 1)));
}

// It has a transaction of its own, so that no other write uses up the reserve.
void ServerDatabase::commit_removal(const ToCommit& removal) {
  const std::span<const ToCommit> batch(&removal, 1);
  Attempt tried;
  {
    const DiskReserve::Release release(*reserve_);
    tried = attempt(batch);
    if (tried.again) tried = attempt(batch);
    // The log of a failed transaction would keep the reserve's space.
    if (tried.outcome == roles::Outcome::kFailed && reach_->is_there()) reclaim_space(*connection_);
  }
  answer(batch, tried);
}

void ServerDatabase::answer(std::span<const ToCommit> batch, const Attempt& attempt) {
  const auto ends_run = [](const ToCommit& one) {
    return std::ranges::any_of(one.commit.changes, [](const roles::Change& change) {
      const auto* job = std::get_if<roles::SaveJob>(&change);
      return job != nullptr && wire::is_over(job->row.state());
    });
  };
  if (ended_runs_ != nullptr && attempt.outcome == roles::Outcome::kDone &&
      std::ranges::any_of(batch, ends_run))
    ended_runs_->take_ended_runs(*connection_);
  for (const ToCommit& one : batch) {
    inbox_.post(one.owner, roles::Stored{one.commit.id, attempt.outcome, attempt.why});
  }
}

ServerDatabase::Attempt ServerDatabase::attempt(std::span<const ToCommit> batch) {
  const Status there = reach_->try_now();
  if (!there) return {roles::Outcome::kFailed, there.error().message};
  return carry_out(batch);
}

ServerDatabase::Attempt ServerDatabase::carry_out(std::span<const ToCommit> batch) {
  std::string name;
  bool is_ending = false;
  Status refused;
  const auto work = [&] {
    Transaction transaction(*connection_);
    auto fenced = tables_->fence();
    if (!fenced) return void(refused = fail(fenced.error()));
    name = *fenced;
    apply(batch);
    refused = connection_->still_there();
    if (!refused) return;
    is_ending = true;
    transaction.commit();
  };
  try {
    connection_->within(kPatience, work);
    if (!refused) return {roles::Outcome::kFailed, refused.error().message};
    if (const auto keys = tables_->finish_removals(); !keys.empty()) listener_.unused_weights(keys);
    return {roles::Outcome::kDone, ""};
  } catch (const std::exception& error) {
    const bool may_be_done = is_ending && connection_->may_be_done(error);
    const bool is_lost = connection_->is_lost(error);
    if (is_lost) reach_->lose(error);
    only_reads_ |= connection_->only_reads(error);
    const auto outcome = may_be_done ? ask_after(name) : roles::Outcome::kFailed;
    const bool again = outcome == roles::Outcome::kFailed && (is_lost || batch.size() > 1);
    return {outcome, reason_of(error) + advice_for_full_disk(error, batch), again};
  }
}

void ServerDatabase::apply(std::span<const ToCommit> batch) {
  JobRows jobs(connection_->session());
  for (const ToCommit& one : batch) {
    for (const roles::Change& change : one.commit.changes) {
      tables_->apply(change, jobs);
      is_recount_due_ |= may_need_recount(change);
      connection_->got_on();
      reached_ = Clock::now();
    }
  }
  jobs.flush();
}

// The old session may still be at it.
roles::Outcome ServerDatabase::ask_after(const std::string& transaction) {
  if (transaction.empty()) return roles::Outcome::kUnknown;
  auto outcome = roles::Outcome::kUnknown;
  const auto until = Clock::now() + kAskFor;
  while (outcome == roles::Outcome::kUnknown && Clock::now() < until) {
    if (!reach_->try_now()) {
      std::this_thread::sleep_for(kAskEvery);
      continue;
    }
    try {
      connection_->within(kPatience, [&] { outcome = connection_->outcome(transaction); });
    } catch (const std::exception& error) {
      if (!connection_->is_lost(error)) return outcome;
      reach_->lose(error);
    }
    if (outcome == roles::Outcome::kUnknown) std::this_thread::sleep_for(kAskEvery);
  }
  return outcome;
}

Result<roles::FoundJobs> ServerDatabase::search(const roles::FindJobs& find) {
  if (const Status there = reach_->try_now(); !there) {
    return fail(Code::kTryLater, there.error().message);
  }
  try {
    Result<roles::FoundJobs> found;
    connection_->within(kPatience, [&] { found = tables_->find(find); });
    if (!found || ended_runs_ == nullptr) return found;
    return ended_runs_->complete(find, *std::move(found));
  } catch (const std::exception& error) {
    if (connection_->is_lost(error)) reach_->lose(error);
    return fail(Code::kTryLater, reason_of(error));
  }
}

// A machine may have voted in thousands of runs, so they are recounted in slices between commits.
void ServerDatabase::recount() {
  const auto until = Clock::now() + kRecountSlice;
  const auto recount_next = [&] {
    const auto run = next_run_to_recount(connection_->session());
    is_recount_due_ = run.has_value();
    if (!run) return;
    Transaction transaction(*connection_);
    is_recount_due_ = tables_->fence().has_value();  // Otherwise it is the new server's task.
    if (!is_recount_due_) return;
    recount_run(*connection_, *run);
    transaction.commit();
  };
  try {
    while (is_recount_due_ && reach_->is_there() && Clock::now() < until) {
      connection_->within(kPatience, recount_next);
    }
  } catch (const std::exception& error) {
    if (connection_->is_lost(error)) reach_->lose(error);
  }
}

void ServerDatabase::look_if_due() {
  if (Clock::now() - looked_ >= kLookEvery) look();
}

// Whether the pool is still this server's. A database that cannot be read is nobody else's yet.
// What is to be done now and then is done here.
void ServerDatabase::look() {
  looked_ = Clock::now();
  if (reserve_ != nullptr) reserve_->adjust();
  if (!reach_->try_now()) return;
  if (std::exchange(only_reads_, false)) {
    const Status opened = connection_->open();
    if (!opened) return reach_->lose(std::runtime_error(opened.error().message));
  }
  bool is_mine = true;
  try {
    connection_->within(kPatience, [&] {
      is_mine = tables_->is_mine();
      if (!is_mine) return;
      clock_.count_on(connection_->session());
      drop_old_mails(connection_->session(), clock_.counted().count());
    });
    reached_ = Clock::now();
  } catch (const std::exception& error) {
    if (connection_->is_lost(error)) reach_->lose(error);
    only_reads_ |= connection_->only_reads(error);
  }
  if (!is_mine) listener_.superseded();
}

}  // namespace muster::io
