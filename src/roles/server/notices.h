#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "roles/server/mail_facts.h"
#include "roles/server/state/nodes.h"
#include "roles/server/state/pending.h"
#include "roles/server/state/standings.h"
#include "roles/server/state/tokens.h"

namespace muster::roles::server {

// What people are to be told by mail. What a row says is posted in the very commit that writes the
// row; the rest in one of its own, which is repeated until it is there.
//
// Who is silent and which runs wait is in memory alone: after a restart the time counts anew. Who
// was here until then and does not come back is told of, who had left before is not. Bounds:
// kMostSilent machines, kMostPosts posts on their way; what finds no room is not told.
//
// Invariants: each that is silent has one timer; each run that waits, until it was told of, which
// is once a wait, whatever it waits for meanwhile.
class Notices {
 public:
  static constexpr Duration kSilentFor = seconds(600), kWaitsFor = seconds(900),
                            kShortFor = seconds(600);
  static constexpr Duration kBlip = seconds(60);  // So soon back is not away.
  static constexpr Duration kForgotten = seconds(30 * 86400);
  static constexpr size_t kMostSilent = 10'000, kMostPosts = 1000;

  explicit Notices(WriteIds& ids) : posts_(ids) {}

  // ---- What happens. `now_ms`: Unix time.

  // `is_known`: this server has just started, and it has coordinated before.
  void note_joined(Instant now, int64_t now_ms, const std::string& machine, bool coordinates,
                   bool is_known, Effects& effects);
  // `as_told`: it had said that it would, or was told to.
  void note_left(Instant now, int64_t now_ms, const std::string& machine, const Nodes::Node& node,
                 bool as_told);
  // It has not been here since then, and nobody was told that it would leave.
  void note_silent(Instant now, int64_t since_ms, const std::string& machine,
                   const std::string& owner);
  // What a run that goes on waits for now; empty: for nothing.
  void note_reason(Instant now, int64_t now_ms, const pb::JobRow& run, const std::string& reason);
  void end_run(const std::string& job);
  void note_copies(Instant now, int64_t now_ms, size_t copies, size_t wanted, Effects& effects);
  // How full the disk is that the server's state is on.
  void note_disk(Instant now, int64_t now_ms, uint32_t percent, Effects& effects);
  // Warns once a day of the tokens that are about to expire.
  void note_tokens(int64_t now_ms, const Tokens& tokens, Effects& effects);

  // ---- What is posted.

  // Posts what is due of what has lasted.
  void keep(Instant now, int64_t now_ms, Effects& effects);
  // Adds to each commit what is to be told of the rows in it.
  static void add_to(std::vector<Commit>& commits, Standings& standings, const Nodes& nodes,
                     int64_t now_ms);
  // Whether the write was one of these.
  bool settle(Instant now, const Stored& stored);
  [[nodiscard]] size_t writing() const { return posts_.size(); }

  void check() const;

 private:
  struct Silence {
    std::string owner;
    int64_t since_ms = 0;
    bool is_told = false;
    Instant due{};  // To be told, or forgotten.
  };
  struct Wait {
    pb::JobRow run;
    int64_t since_ms = 0;
    Instant due{};
  };
  void post(PostMail mail, Effects& effects);
  void end_silence(const std::string& machine);

  Pending<PostMail> posts_;
  std::map<std::string, Silence> silent_;  // By machine.
  std::map<std::string, Wait> waits_;      // By job; one that was told of has no timer.
  std::set<std::pair<Instant, std::string>> silences_due_, waits_due_;
  std::map<std::string, Instant> coordinators_left_;  // Within kBlip.
  std::optional<Instant> short_since_;                // Of copies.
  Instant disk_due_{};                                // Before it nobody is told of that again.
  int64_t tokens_checked_ms_ = 0;
};

}  // namespace muster::roles::server
