// How many jobs a second a server can accept, give away and finish, with the database that it is
// told: the role and its database as in production, a coordinator that finishes whatever it is
// given at once, and clients of which so many wait at a time. What a network costs is not in it.
// As in production, whatever is not answered is said again, so that the database may go and come.
//
//   bench_submits DATABASE JOBS WINDOW    DATABASE as for muster server; empty tables, please
#include <chrono>
#include <cstdio>
#include <iostream>
#include <map>
#include <set>

#include "host/driver.h"
#include "io/database/server_database.h"
#include "io/loop.h"
#include "io/mesh/ticker.h"
#include "roles/server/server.h"
#include "wire/envelope.h"
#include "wire/records/run_key.h"
#include "wire/release.h"

namespace muster::bench {
namespace {

using Clock = std::chrono::steady_clock;

const std::string kCoordinator(16, 'c');
constexpr std::chrono::milliseconds kRepeatEvery{2'000};

int64_t unix_ms() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(since).count();
}

// Says the first warning: a database that goes away makes one of each job under way.
class Quiet final : public host::Console {
 public:
  void note(pb::Role, const roles::Note& note) override {
    if (note.level != roles::Note::Level::kWarning || std::exchange(warned_, true)) return;
    std::cerr << note.text << "\n";
  }

 private:
  bool warned_ = false;
};

// The world around the server: `jobs` clients, `window` of them at a time, and a coordinator.
class World final : public host::Net {
 public:
  World(io::Loop& loop, size_t jobs, size_t window) : loop_(loop), jobs_(jobs), window_(window) {}

  void begin() {
    roles::NodeJoined joined{kCoordinator, {}, {}};
    joined.hello.set_role_flag(pb::ROLE_FLAG_COORDINATOR);
    joined.hello.set_release(wire::kRelease);
    joined.holder.set_role(pb::POOL_ROLE_COORDINATOR);
    loop_.post(pb::ROLE_SERVER, joined);
    while (asked_ < std::min(jobs_, window_)) submit();
  }
  void send(pb::Envelope envelope) override {
    if (envelope.has_submit_reply()) return on_reply(envelope.to(), envelope.submit_reply());
    if (envelope.has_assign()) return freeze(wire::key_of(envelope.assign().row()));
    if (envelope.has_frozen_committed()) return finish(envelope.frozen_committed().key());
    if (envelope.has_finished()) on_finished(envelope.finished().key().job());
  }
  // Whatever has waited too long.
  void repeat() {
    const auto now = Clock::now();
    for (auto& [of, open] : open_) {
      if (now - open.said < kRepeatEvery) continue;
      open.said = now;
      loop_.offer(open.envelope, [] {});
    }
  }
  [[nodiscard]] size_t accepted() const { return accepted_; }
  // In which no job was finished.
  [[nodiscard]] double longest_pause() const {
    return std::chrono::duration<double>(longest_pause_).count();
  }

 private:
  void submit() {
    pb::Envelope call = wire::envelope_to_server();
    call.mutable_from()->set_role(pb::ROLE_CLIENT);
    const std::string client = "client-" + std::to_string(++asked_);
    call.mutable_from()->set_machine(client);
    call.mutable_holder()->set_role(pb::POOL_ROLE_OPERATOR);
    call.mutable_submit()->set_idempotency_key(client);
    pb::JobRequest& request = *call.mutable_submit()->mutable_request();
    request.set_model("/models/bench");
    request.add_tasks("tinyHellaswag");
    pb::ModelPin& pin = *request.mutable_directory_pin();
    pin.set_name("bench");
    pin.set_path("/models/bench");
    pin.set_dtype("float32");
    char digest[65];
    std::snprintf(digest, sizeof digest, "%064zx", asked_);  // Another model, so another job.
    pin.set_commit(digest);
    say(client, std::move(call));
  }
  void on_reply(const pb::Address& client, const pb::SubmitReply& reply) {
    if (reply.failure().code() == to_string(Code::kTryLater)) return;
    if (reply.has_failure()) {
      std::cerr << "refused: " << reply.failure().message() << "\n";
      std::exit(1);
    }
    accepted_ += open_.erase(client.machine());
  }
  void freeze(const pb::JobKey& key) {
    if (open_.contains(key.job()) || done_.contains(key.job())) return;
    pb::Envelope commit = from_coordinator();
    *commit.mutable_commit_frozen()->mutable_key() = key;
    commit.mutable_commit_frozen()->set_digest(std::string(32, 'd'));
    commit.mutable_commit_frozen()->set_items(100);
    say(key.job(), std::move(commit));
  }
  void finish(const pb::JobKey& key) {
    const auto open = open_.find(key.job());
    if (open == open_.end() || !open->second.envelope.has_commit_frozen()) return;
    pb::Envelope finish = from_coordinator();
    *finish.mutable_finish()->mutable_key() = key;
    pb::TaskResult& task = *finish.mutable_finish()->mutable_result()->add_tasks();
    task.set_task("tinyHellaswag");
    task.add_metrics()->set_name("acc");
    say(key.job(), std::move(finish));
  }
  void on_finished(const std::string& job) {
    if (!done_.insert(job).second) return;
    open_.erase(job);
    const auto now = Clock::now();
    longest_pause_ = std::max(longest_pause_, now - std::exchange(last_finished_, now));
    if (++finished_ == jobs_) return loop_.stop();
    if (asked_ < jobs_) submit();
  }
  static pb::Envelope from_coordinator() {
    pb::Envelope envelope = wire::envelope_to_server();
    envelope.mutable_from()->set_role(pb::ROLE_COORDINATOR);
    envelope.mutable_from()->set_machine(kCoordinator);
    return envelope;
  }
  // `of`: a client or a job, of which only what was said last is still to be answered.
  void say(const std::string& of, pb::Envelope envelope) {
    Open& open = open_[of];
    open = {std::move(envelope), Clock::now()};
    loop_.offer(open.envelope, [] {});
  }

  io::Loop& loop_;
  const size_t jobs_, window_;
  size_t asked_ = 0, accepted_ = 0, finished_ = 0;
  struct Open {
    pb::Envelope envelope;
    Clock::time_point said;
  };
  std::map<std::string, Open> open_;  // What was not answered yet.
  std::set<std::string> done_;
  Clock::time_point last_finished_ = Clock::now();
  Clock::duration longest_pause_{};
};

int run(const std::string& database, size_t jobs, size_t window) {
  const auto address = io::DatabaseAddress::parse(database);
  if (!address) return std::cerr << address.error().message << "\n", 2;
  io::Loop loop;
  auto opened = io::ServerDatabase::open(*address, loop, {}, unix_ms());
  if (!opened) return std::cerr << opened.error().message << "\n", 1;
  World world(loop, jobs, window);
  Quiet console;
  host::Driver driver("", {.net = &world, .console = &console, .database = opened->get()});
  roles::server::ServerOptions options;
  options.started_at_ms = unix_ms();
  driver.add_role(pb::ROLE_SERVER, std::make_unique<roles::server::Server>(
                                       options, (*opened)->take_state(), io::Loop::now()));
  world.begin();
  const auto began = Clock::now();
  io::Ticker repeater(kRepeatEvery / 4, [&](auto) { loop.ask([&] { world.repeat(); }); });
  loop.run(driver);
  const std::chrono::duration<double> took = Clock::now() - began;
  std::printf(
      "%s: %zu jobs accepted and finished in %.2f s: %.0f a second, %zu at a time; the "
      "longest time without one %.2f s\n",
      address->text().c_str(), world.accepted(), took.count(),
      static_cast<double>(jobs) / took.count(), window, world.longest_pause());
  return 0;
}

}  // namespace
}  // namespace muster::bench

int main(int argc, char** argv) {
  if (argc != 4) return std::cerr << "bench_submits DATABASE JOBS WINDOW\n", 2;
  return muster::bench::run(argv[1], std::stoul(argv[2]), std::stoul(argv[3]));
}
