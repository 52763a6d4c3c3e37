#include "roles/coordinator/appended_pages.h"

#include <utility>

#include "wire/envelope.h"

namespace muster::roles::coordinator {

AppendedPages::AppendedPages(const pb::JobRow& row, uint64_t first_call)
    : unread_(row.appended().begin(), row.appended().end()),
      assigned_(unread_.size()),
      known_(unread_.size()),
      call_(first_call),
      is_closed_(row.is_closed()) {}

void AppendedPages::on_appended(const pb::Appended& appended, Effects& effects) {
  size_t number = appended.first_page();
  for (const pb::AppendedPage& page : appended.pages()) {
    if (number++ != known_ || is_closed_) continue;
    unread_.push_back(page);
    ++known_;
  }
  is_closed_ |= appended.is_closed() && number == known_;
  pb::Envelope answer = envelope_to_server();
  pb::AppendedSeen& seen = *answer.mutable_appended_seen();
  *seen.mutable_key() = appended.key();
  seen.set_pages(static_cast<uint32_t>(known_));
  seen.set_is_closed(is_closed_);
  effects.send.push_back({std::move(answer)});
}

std::optional<ReadAppended> AppendedPages::next_read(Instant now, Effects& effects) {
  if (reading_ > 0 || unread_.empty()) return std::nullopt;
  if (is_paused_ && !retry_.take_due(now, effects)) return std::nullopt;
  is_paused_ = false;
  reading_ = unread_.size();
  ReadAppended read;
  read.pages = unread_;
  read.call = ++call_;
  return read;
}

size_t AppendedPages::awaited_items() const {
  size_t items = 0;
  for (size_t i = 0; i < reading_; ++i) items += unread_[i].items();
  return items;
}

void AppendedPages::on_read() {
  unread_.erase(unread_.begin(), unread_.begin() + static_cast<std::ptrdiff_t>(reading_));
  reading_ = 0;
  retry_ = {};
}

void AppendedPages::on_failure(Instant now, std::string reason) {
  reading_ = 0;
  is_paused_ = true;
  retry_.on_failure(now, std::move(reason));
}

}  // namespace muster::roles::coordinator
