#pragma once

#include <string>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "served/journal.h"

// The journals of this command. Each is in a LocalRunFolder, so it expires after 7 days without
// use.
namespace muster::cli {

struct JournalUse {
  Digest key;              // Of the model, its settings and the requests.
  bool is_forced = false;  // As in served::Journal::open().
  bool outlasts_command = false;
};

// The journal lives as long as the process. Equal keys give the same one.
Result<served::Journal*> open_reply_journal(const JournalUse& use);

// Call it when the whole command has succeeded. Until then, repeating the command must not ask
// again, not even for those of its jobs that have finished.
void remove_reply_journals();

// For a model of unknown version: how many of these requests an earlier command has answered, and
// when. Empty if it has answered none.
std::string warning_on_old_replies(const served::Journal& journal,
                                   const std::vector<Digest>& requests);

}  // namespace muster::cli
