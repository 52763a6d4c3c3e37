#include "web/api/pool_watch.h"

#include <algorithm>
#include <utility>

#include "base/guarded.h"
#include "web/api/run_task.h"
#include "web/json/job_json.h"
#include "web/json/pool_json.h"
#include "web/live/private_topics.h"
#include "wire/job_state.h"

namespace muster::web {
namespace {

// At a look.
constexpr size_t kMostMachinesTold = 400;  // Who missed more reads the map again.
constexpr size_t kMostEndsRead = 200;
constexpr size_t kMostNewRunsRead = 20;

Result<RunCounts> count_runs(io::Archive& archive, const wire::JobViewer& viewer) {
  MUSTER_TRY(const auto counts, archive.count_runs(viewer));
  RunCounts runs;
  for (const auto& count : counts) runs[count.state] = count.runs;
  return runs;
}

}  // namespace

PoolWatch::PoolWatch(Sources sources) : sources_(std::move(sources)) {}

void PoolWatch::begin() {
  thread_ = std::thread([this] { run(); });
}

PoolWatch::~PoolWatch() {
  {
    const std::lock_guard lock(mutex_);
    is_over_ = true;
  }
  end_.notify_all();
  if (thread_.joinable()) thread_.join();
}

std::shared_ptr<const PoolNow> PoolWatch::now() const {
  const std::lock_guard lock(mutex_);
  return now_;
}

std::string PoolWatch::silence() const {
  const std::lock_guard lock(mutex_);
  return silence_;
}

Json PoolWatch::settled() const {
  const std::lock_guard lock(mutex_);
  return settled_;
}

void PoolWatch::run() {
  std::unique_lock lock(mutex_);
  while (!is_over_) {
    lock.unlock();
    const Status looked = guarded([&]() -> Status {
      look(sources_.now_ms());
      return {};
    });
    if (!looked) note_silence(looked.error().message);
    lock.lock();
    end_.wait_for(lock, kEvery, [&] { return is_over_; });
  }
}

void PoolWatch::look(int64_t now_ms) {
  const Status read = read_database();
  const auto status = sources_.status();
  if (!status) return note_unheard(now_ms, status.error().message);
  auto changes = history_.note(now_ms, *status);
  add_unlisted_runs(changes.over);
  note_over(changes.over);
  tell_over();
  {
    const std::lock_guard lock(mutex_);
    now_ = std::make_shared<const PoolNow>(history_.now());
  }
  note_silence(read ? "" : read.error().message);
  note_heard(read.has_value() && !std::exchange(has_read_, true));
  tell(changes);
}

Status PoolWatch::read_database() {
  MUSTER_TRY(const int64_t revision, sources_.archive.recount_revision());
  MUSTER_TRY(auto runs, count_runs(sources_.archive, {}));
  const bool has_new_local_runs = sources_.is_local && revision_ && runs != history_.now().runs;
  MUSTER_TRY_STATUS(sources_.boards.of_members.refresh(sources_.archive, has_new_local_runs));
  RunCounts runs_for_visitors;
  if (!sources_.is_local) {
    MUSTER_TRY(runs_for_visitors, count_runs(sources_.archive, wire::JobViewer::visitor()));
    MUSTER_TRY_STATUS(sources_.boards.of_visitors.refresh(sources_.archive));
  }
  history_.note_runs(std::move(runs), std::move(runs_for_visitors));
  if (has_new_local_runs || revision != revision_.value_or(revision)) note_revised_runs();
  revision_ = revision;
  return {};
}

// A run may have been removed or hidden. This drops the copies of its items, and makes pages read
// everything again, as after the first poll.
void PoolWatch::note_revised_runs() {
  has_told_ = false;
  newest_.reset();
  sources_.events.forget();
  const std::lock_guard lock(mutex_);
  settled_ = nullptr;
}

void PoolWatch::note_silence(const std::string& why) {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(silence_, why) == why) return;
  }
  sources_.on_news(why.empty() ? "the connection to the pool is restored" : why);
}

void PoolWatch::note_unheard(int64_t now_ms, const std::string& why) {
  note_silence(why);
  const auto last = now();
  if (!unheard_) unheard_ = Unheard{.since_ms = last ? last->at_ms : now_ms};
  if (unheard_->is_told || now_ms - unheard_->since_ms < kPatienceMs) return;
  unheard_->is_told = true;
  if (last) {
    auto silent = std::make_shared<PoolNow>(*last);
    silent->silence = why;
    const std::lock_guard lock(mutex_);
    now_ = std::move(silent);
  }
  sources_.events.tell_all("silence", silence_event(unheard_->since_ms, why).dump(), true);
}

// What has changed meanwhile, and when, was told to nobody. Who asked before the first look heard
// of no pool, and before the database was read of an empty board.
void PoolWatch::note_heard(bool is_first_read) {
  const bool was_heard = !std::exchange(unheard_, std::nullopt);
  if (was_heard && has_told_ && !is_first_read) return;
  sources_.events.tell_all("resync", Json{{"topics", Json::array()}}.dump());
}

void PoolWatch::tell(const PoolHistory::Changes& changes) {
  const PoolNow& now = history_.now();
  const bool was_moving = std::exchange(is_moving_, now.items_per_s > 0);
  const bool is_news = !has_told_ || !changes.machines.empty() || !changes.jobs.empty() ||
                       !changes.over.empty() || is_moving_ || was_moving;
  if (!has_told_) tell_last_run();
  has_told_ = true;
  tell_machines(changes.machines);
  for (const std::string& job : changes.jobs) {
    const JobNow& live = now.jobs.at(job);
    sources_.events.tell(topics_to_publish({"pool", "job:" + job}, live.row), "job",
                         job_event(live).dump());
  }
  tell_marks(changes.jobs);
  tell_settled();
  tell_results();
  if (!is_news) return;
  tell_each_audience({"pool"}, "pool",
                     [&](const wire::JobViewer& viewer) { return pool_event(now, viewer); });
}

void PoolWatch::tell_each_audience(const std::vector<std::string>& topics, std::string_view name,
                                   const std::function<Json(const wire::JobViewer&)>& event) {
  const wire::JobViewer member, visitor = wire::JobViewer::visitor();
  const std::string to_members = event(member).dump(), to_visitors = event(visitor).dump();
  if (to_members == to_visitors) return sources_.events.tell(topics, name, to_members);
  sources_.events.tell(topics_of_audience(topics, member), name, to_members);
  sources_.events.tell(topics_of_audience(topics, visitor), name, to_visitors);
}

void PoolWatch::tell_machines(const std::vector<std::string>& machines) {
  const PoolNow& now = history_.now();
  const bool are_many = machines.size() > kMostMachinesTold;
  for (const std::string& id : machines) {
    const auto machine = now.machines.find(id);
    if (machine == now.machines.end()) continue;
    std::vector<std::string> topics{"machine:" + id};
    if (!are_many) topics.emplace_back("pool");
    tell_each_audience(topics, "machine", [&](const wire::JobViewer& viewer) {
      return machine_event(now, machine->second, viewer);
    });
  }
  if (are_many) {
    sources_.events.tell({"pool"}, "resync", Json{{"topics", Json::array({"map"})}}.dump());
  }
}

// What is settled is in the database some seconds after the server says so, of a large run minutes:
// until all of it is there, it is looked for.
void PoolWatch::tell_marks(const std::vector<std::string>& moved) {
  const auto& jobs = history_.now().jobs;
  for (const auto& [id, job] : jobs) {
    const bool has_moved = std::binary_search(moved.begin(), moved.end(), id);
    if (has_moved || marks_.settled(id) < job.row.settled_items()) tell_marks(job.row);
  }
  marks_.keep([&](const std::string& job) { return jobs.contains(job); });
}

void PoolWatch::tell_marks(const pb::JobRow& row) {
  const auto marks = sources_.archive.marks(row.job(), row.run());
  if (!marks) return;  // Said by read_database().
  for (const MarksHistory::Change& change : marks_.note(row.job(), row.run(), *marks)) {
    sources_.events.tell(topics_to_publish({"job:" + row.job()}, row), "marks",
                         marks_event(row, change).dump());
    if (change.settled >= 0 && wire::may_see(wire::JobViewer::visitor(), row))
      newest_ = {row, change.task, change.settled};
  }
}

// A short run can start and end between two polls, so that only the database lists it.
void PoolWatch::add_unlisted_runs(std::vector<std::string>& over) {
  const auto rows = sources_.archive.runs(
      {.viewer = wire::JobViewer::all_seeing(), .is_abridged = true}, {}, kMostNewRunsRead);
  if (!rows) return;  // read_database() reports the error.
  Runs latest;
  for (const pb::JobRow& row : *rows) {
    latest.emplace(row.job(), row.run());
    const bool is_new = latest_runs_ && !latest_runs_->contains({row.job(), row.run()});
    if (is_new && !history_.now().jobs.contains(row.job())) over.push_back(row.job());
  }
  latest_runs_ = std::move(latest);
}

// One that has begun anew is told as it goes.
void PoolWatch::note_over(const std::vector<std::string>& jobs) {
  std::erase_if(over_, [&](const std::string& job) { return history_.now().jobs.contains(job); });
  over_.insert(jobs.begin(), jobs.end());
}

// In turn: of a very large pool many may only have been left out.
void PoolWatch::tell_over() {
  for (size_t left = std::min(over_.size(), kMostEndsRead); left > 0; --left) {
    auto next = over_.upper_bound(asked_);
    if (next == over_.end()) next = over_.begin();
    asked_ = *next;
    if (tell_end(asked_)) over_.erase(next);
  }
}

// False: it goes on, or cannot be read now. It is looked for again.
bool PoolWatch::tell_end(const std::string& job) {
  const auto row = sources_.archive.run(job, std::nullopt, wire::JobViewer::all_seeing());
  if (!row) return false;
  if (!*row) return true;
  if (!wire::is_over((*row)->state())) return false;
  history_.note_end(**row);
  tell_marks(**row);
  sources_.events.tell(topics_to_publish({"pool", "job:" + job}, **row), "job",
                       job_event({.row = **row}).dump());
  return true;
}

// Until something settles the newest item is one of the last run that is done.
void PoolWatch::tell_last_run() {
  const auto runs =
      sources_.archive.runs({.states = {"done"}, .viewer = wire::JobViewer::visitor()}, {}, 1);
  if (runs && !runs->empty()) tell_marks(runs->front());
}

// One a look, however many have settled. It is read only while somebody listens.
void PoolWatch::tell_settled() {
  if (!newest_ || sources_.events.readers() == 0) return;
  const Settled newest = std::move(*newest_);
  newest_.reset();
  const auto item = settled_item(sources_.archive, newest.run, newest.task, newest.number);
  if (!item || item->is_null()) return;
  {
    const std::lock_guard lock(mutex_);
    settled_ = *item;
  }
  sources_.events.tell({"pool"}, "settled", item->dump());
}

void PoolWatch::tell_results() {
  for (const wire::JobViewer& audience : {wire::JobViewer(), wire::JobViewer::visitor()}) {
    SharedBoard& board = sources_.boards.of(audience);
    const uint64_t revision = board.revision();
    for (const pb::JobRow& row : board.take_news()) {
      sources_.events.tell(topics_of_audience({"pool", "board"}, audience), "result",
                           result_event(revision, row).dump());
    }
  }
}

}  // namespace muster::web
