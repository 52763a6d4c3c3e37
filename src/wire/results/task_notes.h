#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "wire/pb.h"

namespace muster::wire {

// The notes on a task's cut prompts and cut texts, separated by "; ". Empty if nothing was cut.
std::string note_on_cuts(const pb::TaskResult& task);

enum class NoteLevel : uint8_t {
  kExplanation,  // The terminal prints it only with --verbose.
  kDetail,       // How the run went, such as the number of reused items.
  kSetting,      // What the user asked for, such as a subset.
  kWarning       // A score may mislead. Every view shows it.
};

// The kinds that some view treats apart.
enum class NoteKind : uint8_t { kOther, kSubset, kReported, kUnusedTemplate };

// One line below a results table.
struct ResultNote {
  NoteLevel level = NoteLevel::kWarning;
  std::string scope;  // The tasks or the group that it is about. Empty: the whole run.
  std::string text;
  NoteKind kind = NoteKind::kOther;

  [[nodiscard]] std::string line() const;  // It is printable.
};
using ResultNotes = std::vector<ResultNote>;

// The notes of at least this level. Stored notes with the same scope share a line, which has their
// highest level. With `is_imported`, the first stored note only says where the run came from.
ResultNotes result_notes(const pb::JobResult& result, NoteLevel lowest = NoteLevel::kExplanation,
                         bool is_imported = false);

std::vector<std::string> note_lines(const ResultNotes& notes);

// The lines that `muster why` adds: each task's tolerance and whole note, and the numeric classes.
std::vector<std::string> result_details(const pb::JobResult& result);

}  // namespace muster::wire
