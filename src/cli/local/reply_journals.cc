#include "cli/local/reply_journals.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "cli/local/local_run_folder.h"

namespace muster::cli {
namespace {

struct OpenJournal {
  LocalRunFolder folder;
  std::unique_ptr<served::Journal> journal;
  bool outlasts_command;
  int64_t opened_ms;
};

std::map<Digest, OpenJournal>& open_journals() {
  static std::map<Digest, OpenJournal> journals;
  return journals;
}

int64_t journal_clock_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

std::string age_in_words(int64_t ms) {
  const int64_t minutes = ms / 60'000 + 1;
  if (minutes < 120) return std::to_string(minutes) + " min";
  const int64_t hours = minutes / 60 + 1;
  return hours < 48 ? std::to_string(hours) + " hours" : std::to_string(hours / 24 + 1) + " days";
}

}  // namespace

Result<served::Journal*> open_reply_journal(const JournalUse& use) {
  constexpr size_t kKeyDigits = 16;
  if (const auto found = open_journals().find(use.key); found != open_journals().end())
    return found->second.journal.get();
  MUSTER_TRY(auto folder, LocalRunFolder::open({"replies-" + use.key.hex().substr(0, kKeyDigits)},
                                               LocalRunFolder::Place::kAnywhere,
                                               [](const Path&) { return true; }));
  MUSTER_TRY(auto journal, served::Journal::open(folder.path() / "replies.jsonl", use.is_forced));
  OpenJournal opened{std::move(folder), std::move(journal), use.outlasts_command && !use.is_forced,
                     journal_clock_ms()};
  return open_journals().emplace(use.key, std::move(opened)).first->second.journal.get();
}

void remove_reply_journals() {
  for (const auto& [key, open] : open_journals()) {
    if (!open.outlasts_command) open.folder.remove();
  }
}

std::string warning_on_old_replies(const served::Journal& journal,
                                   const std::vector<Digest>& requests) {
  const OpenJournal& open = std::ranges::find_if(open_journals(), [&](const auto& entry) {
                              return entry.second.journal.get() == &journal;
                            })->second;
  int64_t count = 0, oldest_ms = open.opened_ms;
  for (const Digest& request : requests) {
    const auto found = journal.replies().find(request);
    if (found == journal.replies().end() || found->second.at_ms >= open.opened_ms) continue;
    ++count;
    oldest_ms = std::min(oldest_ms, found->second.at_ms);
  }
  if (count == 0) return "";
  return "resumed with " + std::to_string(count) + (count == 1 ? " answer" : " answers") +
         " from up to " + age_in_words(open.opened_ms - oldest_ms) +
         " ago, and the server does not identify its model's version; if the model has changed, "
         "give it a new revision=NAME";
}

}  // namespace muster::cli
