#include "roles/coordinator/report.h"

#include "base/check.h"

namespace muster::roles::coordinator {

void Report::note_event(Instant now, const std::string& machine, const std::string& text) {
  if (said_.size() >= kMost) said_.pop_front();
  Said& said = said_.emplace_back(Said{{}, now + kSaidFor});
  said.event.set_number(next_++);
  said.event.set_machine(machine);
  said.event.set_text(text);
}

bool Report::begin(Instant now, Effects& effects) {
  const bool is_due = due_ <= now;
  if (is_due) due_ = now + kEvery;
  effects.wake_by(due_);
  return is_due;
}

void Report::add_events(Instant now, pb::JobProgress& progress) {
  while (!said_.empty() && said_.front().until <= now) said_.pop_front();
  for (const Said& said : said_) *progress.add_events() = said.event;
}

void Report::check() const {
  MUSTER_CHECK(said_.size() <= kMost);
  for (size_t i = 0; i < said_.size(); ++i) {
    MUSTER_CHECK(said_[i].event.number() == next_ - said_.size() + i);
    MUSTER_CHECK(i == 0 || said_[i - 1].until <= said_[i].until);
  }
}

}  // namespace muster::roles::coordinator
