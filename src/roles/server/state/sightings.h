#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "roles/role.h"
#include "roles/server/state/write_ids.h"

namespace muster::roles::server {

// Which machines were here: since when, until when, whose, and in which numeric class they answer.
//
// A row is written when its machine comes, leaves or answers in another class: those of many
// machines in one commit, which is said again until it is there. So a server that starts knows who
// was here when the one before it ended.
//
// Bounds: of more than kMost machines the one that left longest ago is forgotten; while as many are
// still to be written, or nobody has left, the next one is not remembered. kMostTogether rows in a
// commit, one commit at a time.
//
// Invariants: rows are under way while a commit is, and only then.
class Sightings {
 public:
  static constexpr size_t kMost = 100'000, kMostTogether = 500, kMostLately = 10'000;
  static constexpr int64_t kLatelyMs = 7 * int64_t{86'400'000};

  explicit Sightings(WriteIds& ids) : ids_(ids) {}
  // As it was written by a server before.
  void restore(pb::Sighting row);

  // ---- What is seen. `now_ms`: Unix time.

  void note_joined(int64_t now_ms, const std::string& machine, const pb::Holder& holder,
                   const std::string& host = "");
  // Or it says that it will: should it stay all the same, it joins again.
  // `is_lost`: it gave no notice, and was not told to leave.
  void note_left(int64_t now_ms, const std::string& machine, bool is_lost = false);
  // Each vote says in which class its machine gave it.
  void note_classes(const pb::ItemChunk& chunk);
  void note_classes(const pb::CommitVotes& commit);

  // ---- How things stand.

  // Who was here when the server before ended, and has not joined since.
  [[nodiscard]] std::vector<pb::Sighting> missing() const;
  // Who has left within kLatelyMs, or is missing: the last of them first, and no more than
  // kMostLately. Valid until something is seen.
  [[nodiscard]] std::vector<std::string_view> lately(int64_t now_ms) const;
  // The machines that have ever answered, and have left since this Unix time or are missing. The
  // latest comes first.
  [[nodiscard]] std::vector<const pb::Sighting*> voters_since(int64_t since_ms) const;
  // Null: it was never here, or is forgotten.
  [[nodiscard]] const pb::Sighting* find(const std::string& machine) const;
  [[nodiscard]] size_t size() const { return rows_.size(); }
  // What is known of the machine that is named there.
  void describe(pb::Machine& machine) const;

  // ---- What is written.

  // Writes what is due, or wakes for it.
  void keep(Instant now, Effects& effects);
  // Whether the write was one of these.
  bool settle(Instant now, const Stored& stored);
  [[nodiscard]] size_t writing() const { return unwritten_.size() + under_way_.size(); }

  void check() const;

 private:
  bool make_room();
  void note_class(const std::string& machine, const std::string& numeric_class);
  [[nodiscard]] Change change_of(const std::string& machine) const;

  WriteIds& ids_;
  std::map<std::string, pb::Sighting> rows_;  // By machine; as known. kMost.
  // {when, machine}: who is not here. Whom no server saw leave comes last.
  std::set<std::pair<int64_t, std::string>> left_;
  // Machines whose rows the database does not have so; of the latter kMostTogether.
  std::set<std::string> unwritten_, under_way_;
  std::optional<WriteId> write_;
  Instant due_{};  // After a commit that failed.
};

}  // namespace muster::roles::server
