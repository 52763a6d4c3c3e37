#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "io/database/jobs/archive.h"
#include "web/board/shared_board.h"
#include "web/live/event_log.h"
#include "web/live/marks_history.h"
#include "web/live/pool_history.h"

namespace muster::web {

// Looks at the pool for all who look at the website: one question every kEvery, however many pages
// are open. What has changed goes into the log of events; what is over, what it scored, and the
// item that settled last are read in the database. When the pool's server was not heard for
// kPatienceMs, everybody is told so (`silence`), and once it is, as at the first look and when the
// database is first read, to read all again (`resync`). A thread of its own.
class PoolWatch {
 public:
  static constexpr std::chrono::seconds kEvery{2};
  static constexpr int64_t kPatienceMs = 5'000;  // A server that is started anew is back by then.

  struct Sources {
    std::function<Result<pb::PoolStatus>()> status;  // May block.
    io::Archive& archive;
    Boards& boards;
    EventLog& events;
    std::function<void(const std::string& news)> on_news;  // For the log.
    std::function<int64_t()> now_ms;                       // Unix time.
    // The database is the store of local runs, which arrive after their end and in any order.
    bool is_local = false;
  };
  // What is named outlives the object.
  explicit PoolWatch(Sources sources);
  ~PoolWatch();
  PoolWatch(const PoolWatch&) = delete;
  PoolWatch& operator=(const PoolWatch&) = delete;

  void begin();
  // The last look; null before the first. Any thread.
  [[nodiscard]] std::shared_ptr<const PoolNow> now() const;
  // Why the pool's server was not heard at the last look; empty: it was. Any thread.
  [[nodiscard]] std::string silence() const;
  // The settled item that pages were told of last; null: none. Any thread.
  [[nodiscard]] Json settled() const;

  // One look, as the thread does it.
  void look(int64_t now_ms);

 private:
  void run();
  Status read_database();
  void note_revised_runs();
  void tell(const PoolHistory::Changes& changes);
  void tell_each_audience(const std::vector<std::string>& topics, std::string_view name,
                          const std::function<Json(const wire::JobViewer&)>& event);
  void tell_machines(const std::vector<std::string>& machines);
  void tell_marks(const std::vector<std::string>& moved);
  void tell_marks(const pb::JobRow& row);
  void add_unlisted_runs(std::vector<std::string>& over);
  void note_over(const std::vector<std::string>& jobs);
  void tell_over();
  bool tell_end(const std::string& job);
  void tell_last_run();
  void tell_settled();
  void tell_results();
  void note_silence(const std::string& why);
  void note_unheard(int64_t now_ms, const std::string& why);
  void note_heard(bool is_first_read);

  const Sources sources_;
  PoolHistory history_;
  MarksHistory marks_;
  std::set<std::string> over_;  // Jobs whose end is to be read in the database, and told.
  std::string asked_;           // The last of them that was looked for.
  using Runs = std::set<std::pair<std::string, uint32_t>>;  // Job ids and run numbers.
  std::optional<Runs> latest_runs_;  // The newest runs in the database at the last poll.
  std::optional<int64_t> revision_;  // Archive::recount_revision() at the last poll.
  // The item that settled last, until pages are told of it.
  struct Settled {
    pb::JobRow run;
    std::string task;
    int64_t number = 0;
  };
  std::optional<Settled> newest_;
  bool has_told_ = false;
  bool has_read_ = false;   // The database, once at least.
  bool is_moving_ = false;  // Some item settled in the minute before the last look.
  struct Unheard {
    int64_t since_ms = 0;  // The last look that was answered, else the first one.
    bool is_told = false;
  };
  std::optional<Unheard> unheard_;  // The pool's server, at the last look.
  mutable std::mutex mutex_;        // Guards what follows.
  std::shared_ptr<const PoolNow> now_;
  std::string silence_;
  Json settled_;
  bool is_over_ = false;
  std::condition_variable end_;
  std::thread thread_;  // Last: it uses all of the above.
};

}  // namespace muster::web
