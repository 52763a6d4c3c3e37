#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "roles/role.h"

namespace muster::roles::server {

class JobTable;
class Loans;

// Which machines have the shared weights of unfinished jobs, and which are downloading them.
// lending/download_turns.h decides from this who downloads next.
//
// A machine that is lent without the weights has a turn. The turn ends when the machine has asked
// for every chunk, has loaded the model, or has left the job. A download that stalls loses its turn
// and may continue without one.
//
// Nothing is stored. After a restart, workers say which weights they have. That claim lets them
// keep the files, but gives them no precedence.
class WeightCopies {
 public:
  // Each chunk of 1 MiB extends a turn by kTimePerChunk, to at most kMaxSilence from now.
  static constexpr Duration kMaxSilence = seconds(15), kTimePerChunk = seconds(4);

  // The files that one or more unfinished jobs share.
  struct Files {
    std::string first_run;  // That needed them. It seeds the order of the downloads.
    std::set<std::string> jobs;
    uint64_t chunks = 0;
    size_t whole_copies = 0;
    bool is_downloaded = false;             // Some machine has asked for a chunk.
    std::optional<Duration> download_time;  // The shortest so far.
  };
  struct SharedJob {
    std::string files;                     // As wire::shared_files_id() names them.
    std::optional<Duration> helps_within;  // As in pb::WantWorkers.
  };
  struct Download {
    std::string job, files;
    Instant began{}, deadline{};
    bool has_turn = true;
    bool is_resumed = false;  // Its duration then says nothing about a whole download.
  };
  // Whether a machine is connected and may work for a job.
  using MayServe = std::function<bool(const std::string& machine, const std::string& job)>;

  // Follows the unfinished jobs and the loans. Returns the machines that must now delete weights.
  std::set<std::string> update(const JobTable& jobs, const Loans& loans, const MayServe& may_serve);
  // A worker has connected.
  void on_holding(const std::string& machine, const pb::Holding& holding,
                  const MayServe& may_serve);
  void on_lent(Instant now, const std::string& machine, const std::string& job);
  void on_chunk(Instant now, const std::string& machine);
  void on_want(const std::string& job, const pb::WantWorkers& want);
  // Ends the turns that are overdue. Returns those of their machines that had begun to download;
  // the others may be loading a copy of their own.
  std::vector<std::string> end_stalled_turns(Instant now);
  void wake(Effects& effects) const;
  // Whether a turn has ended, or a job has changed `helps_within`, since the last call.
  [[nodiscard]] bool take_changed() { return std::exchange(changed_, false); }
  [[nodiscard]] bool has_changed() const { return changed_; }

  // Null if the job shares no weights.
  [[nodiscard]] const SharedJob* find(const std::string& job) const;
  [[nodiscard]] const Files& files_of(const SharedJob& job) const { return files_.at(job.files); }
  [[nodiscard]] const std::map<std::string, Download>& downloads() const { return downloads_; }
  [[nodiscard]] bool has_whole(const std::string& machine, const SharedJob& job) const;
  // It has lost a turn for these files, and still lacks them.
  [[nodiscard]] bool has_stalled(const std::string& machine, const SharedJob& job) const;
  // It is lent, and has lost the turn of this loan.
  [[nodiscard]] bool is_stalled(const std::string& machine) const;
  [[nodiscard]] size_t stalled_machines(const std::string& job) const;
  // As in pb::PoolState.needed_weights.
  [[nodiscard]] std::vector<std::string> needed_on(const std::string& machine) const;

 private:
  struct Copy {
    std::string job;  // The last one that borrowed the machine.
    uint64_t chunks = 0;
    bool is_whole = false, has_stalled = false;
  };
  using Copies = std::map<std::string, Copy>;  // By files.

  // Returns whether a job has ended.
  bool follow_jobs(const JobTable& jobs);
  [[nodiscard]] bool is_needed(const std::string& machine, const std::string& files,
                               const MayServe& may_serve) const;
  // Returns whether it has forgotten any.
  bool forget_copies(Copies& copies,
                     const std::function<bool(const std::string& files, const Copy&)>& is_gone);
  void finish_download(const std::string& machine);
  [[nodiscard]] const Copy* find_copy(const std::string& machine, const SharedJob& job) const;

  std::map<std::string, SharedJob> jobs_;
  std::map<std::string, Files> files_;
  std::map<std::string, Copies> copies_;       // By machine.
  std::map<std::string, Download> downloads_;  // By machine. Each has a Copy that is not whole.
  bool changed_ = false;
};

}  // namespace muster::roles::server
