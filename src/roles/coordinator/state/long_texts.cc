#include "roles/coordinator/state/long_texts.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"
#include "eval/task_data.h"
#include "wire/segments.h"

namespace muster::roles::coordinator {
namespace {

// A text is as well checked as its weakest segment.
void make_whole(const Item& last, pb::Response text, Item& whole) {
  whole.value = last.value;
  whole.value.responses = {std::move(text)};
  whole.votes_at_settling = last.votes_at_settling;
  for (const Item* segment = &last; segment != nullptr; segment = segment->previous) {
    whole.segments.insert(whole.segments.begin(), segment);
    whole.votes_at_settling = std::min(whole.votes_at_settling, segment->votes_at_settling);
  }
  whole.trusted_alone = std::ranges::all_of(whole.segments, [&](const Item* segment) {
    return segment->trusted_alone || segment->votes_at_settling > whole.votes_at_settling;
  });
}

// An item of the same text, without requests or votes.
Item of_same_text(const Item& segment) {
  return {.source = segment.source,
          .facts = segment.facts,
          .task_index = segment.task_index,
          .task = segment.task,
          .prefix = segment.prefix,
          .position = segment.position,
          .block = segment.block,
          .is_check = segment.is_check};
}

std::string digest_after(const Item& segment, const pb::Response& text) {
  return wire::segment_digest(std::string(segment.facts->digest.view()), text.token_ids());
}

// `text` ends with `last`.
Item segment_after(const Item& last, const pb::Response& text, uint32_t job_items) {
  Item next = of_same_text(last);
  next.segment = last.segment + 1;
  next.previous = &last;
  next.set_requests(last.index() + job_items, *Digest::from_bytes(digest_after(last, text)));
  next.earlier_tokens.assign(text.token_ids().begin(), text.token_ids().end());
  return next;
}

}  // namespace

void LongTexts::advance(Item& item, uint32_t job_items) {
  MUSTER_CHECK(item.is_settled_segment());
  const uint32_t index = item.index(), place = index % job_items;
  Item& last = segments_.emplace(index, std::move(item)).first->second;
  // Keeping each segment's prefix would take quadratic memory.
  last.earlier_tokens = std::vector<uint32_t>();
  pb::Response& text = open_texts_[place];
  wire::append_segment(last.value.responses.whole().front(), text);
  if (auto kept = segments_.extract(index + job_items)) {
    if (text.continues() && digest_after(last, text) == kept.mapped().digest()) {
      item = std::move(kept.mapped());
      item.previous = &last;
      return pause(place);
    }
    drop_after(kept.key(), job_items);
  }
  if (!text.continues()) {
    item = of_same_text(last);
    item.set_requests(place, last.facts->digest);
    make_whole(last, std::move(text), item);
    open_texts_.erase(place);
    return;
  }
  item = segment_after(last, text, job_items);
  auto ahead = ahead_.extract(item.index());
  if (ahead.empty()) return;
  MUSTER_CHECK(ahead.mapped().request_digest == item.request_digest);
  item.votes = std::move(ahead.mapped().votes);
  item.had_reused_vote = ahead.mapped().had_reused_vote;
  item.continued_text = ahead.mapped().continued_text;
  item.waits_to_settle = ahead.mapped().waits_to_settle;
  if (const auto next = ahead_.find(item.index() + job_items); next != ahead_.end())
    next->second.previous = &item;
}

void LongTexts::rewind(Item& item, uint32_t index, uint32_t job_items) {
  const uint32_t place = index % job_items;
  pb::Response& text = open_texts_[place];
  for (uint32_t earlier = place; earlier < index; earlier += job_items)
    wire::append_segment(segments_.at(earlier).value.responses.whole().front(), text);
  item = std::move(segments_.extract(index).mapped());
  item.earlier_tokens.assign(text.token_ids().begin(), text.token_ids().end());
  item.continued_text.reset();
  item.waits_to_settle = true;
  for (uint32_t later = index + job_items; segments_.contains(later); later += job_items)
    segments_.at(later).previous = nullptr;
}

void LongTexts::drop_after(uint32_t index, uint32_t job_items) {
  while (segments_.erase(index += job_items) > 0) continue;
}

pb::Response LongTexts::settled_text(uint32_t place) const {
  const auto found = open_texts_.find(place);
  return found == open_texts_.end() ? pb::Response() : found->second;
}

// Whether `segment.continued_text` still holds, and `next` can stay if there is one.
bool LongTexts::leads_to(const Item& segment, const Item* next, uint32_t job_items) const {
  if (next != nullptr && next->votes.size() == 0 && next->earlier_tokens.empty()) return false;
  if (segment.is_open()) return segment.first_answer() != nullptr;
  if (!segment.is_settled_segment() || next == nullptr) return false;
  pb::Response text = settled_text(segment.index() % job_items);
  wire::append_segment(segment.value.responses.whole().front(), text);
  return text.continues() && digest_after(segment, text) == next->digest();
}

Item& LongTexts::last_valid(Item& item, uint32_t job_items) {
  for (Item* segment = &item;;) {
    if (!segment->continued_text) return *segment;
    const auto found = ahead_.find(segment->index() + job_items);
    Item* next = found == ahead_.end() ? nullptr : &found->second;
    segment->waits_to_settle = next != nullptr && !next->failures.empty();
    if (segment->waits_to_settle || !leads_to(*segment, next, job_items))
      segment->continued_text.reset();
    if (next == nullptr || !segment->continued_text) return *segment;
    segment = next;
  }
}

Item* LongTexts::open_ahead(Item& item, Item& last, uint32_t job_items) {
  if (!item.is_open() || last.continued_text || last.waits_to_settle || !last.continues())
    return nullptr;
  last.continued_text = last.first_answer()->text;
  const pb::Response text = text_so_far(item, job_items);
  if (!text.continues()) return nullptr;
  Item next = segment_after(last, text, job_items);
  next.is_ahead = true;
  const uint32_t index = next.index();
  return &ahead_.emplace(index, std::move(next)).first->second;
}

const Item* LongTexts::next_ahead(const Item& segment, uint32_t job_items) const {
  const auto found = ahead_.find(segment.index() + job_items);
  return found == ahead_.end() ? nullptr : &found->second;
}

pb::Response LongTexts::text_so_far(const Item& item, uint32_t job_items) const {
  pb::Response text = settled_text(item.index() % job_items);
  for (const Item* segment = &item; segment != nullptr; segment = next_ahead(*segment, job_items)) {
    const Vote* answer = segment->first_answer();
    if (answer == nullptr) break;
    wire::append_segment(answer->responses.whole().front(), text);
  }
  return text;
}

const Item* LongTexts::find(uint32_t index) const {
  if (const auto found = segments_.find(index); found != segments_.end()) return &found->second;
  const auto found = ahead_.find(index);
  return found == ahead_.end() ? nullptr : &found->second;
}

uint64_t LongTexts::open_tokens() const {
  uint64_t tokens = 0;
  for (const auto& [place, text] : open_texts_) tokens += text.tokens();
  return tokens;
}

}  // namespace muster::roles::coordinator
