#include "roles/coordinator/record_intake.h"

#include <utility>

namespace muster::roles::coordinator {

void RecordIntake::on_feed(Instant now, const std::string& store, const pb::Feed& feed,
                           Effects& effects) {
  if (!parts_.journal.take_batch(now, store, feed)) return;
  for (const pb::SignedRecord& record : feed.records()) {
    auto taken = parts_.journal.take(now, store, record, parts_.row.assignments(), parts_.grants);
    if (!taken) continue;
    const std::string author = taken->record.machine;
    const auto entries = parts_.journal.entries_of(std::move(taken->record), parts_.grants);
    if (!entries) {
      parts_.report.note_event(now, author, "a record is ignored: " + entries.error().message);
      continue;
    }
    for (const OpenedRecord& entry : *entries) {
      if (entry.record.has_answer()) on_answer(now, entry, taken->owner, effects);
      if (entry.record.has_settled()) parts_.settling.take_settled(entry);
    }
  }
}

void RecordIntake::on_answer(Instant now, const OpenedRecord& opened, const std::string& owner,
                             Effects& effects) {
  if (parts_.settling.take_answer(now, opened, owner, effects)) return;
  parts_.report.note_event(
      now, opened.machine,
      "an answer to " + parts_.items.frozen().name_of(parts_.items[opened.record.answer().item()]) +
          " does not match its requests and is ignored");
}

}  // namespace muster::roles::coordinator
