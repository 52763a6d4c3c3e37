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
  whole.trusted_alone = last.trusted_alone;
  for (const Item* segment = &last; segment != nullptr; segment = segment->previous) {
    whole.segments.insert(whole.segments.begin(), segment);
    whole.votes_at_settling = std::min(whole.votes_at_settling, segment->votes_at_settling);
  }
}

}  // namespace

void LongTexts::advance(Item& item, uint32_t job_items) {
  MUSTER_CHECK(item.is_settled_segment());
  const uint32_t index = item.index(), place = index % job_items;
  Item& last = segments_.emplace(index, std::move(item)).first->second;
  item = {.source = last.source,
          .facts = last.facts,
          .task_index = last.task_index,
          .task = last.task,
          .prefix = last.prefix,
          .position = last.position,
          .block = last.block,
          .is_check = last.is_check};
  // Keeping each segment's prefix would take quadratic memory.
  last.earlier_tokens = std::vector<uint32_t>();
  pb::Response& text = open_texts_[place];
  wire::append_segment(last.value.responses.whole().front(), text);
  if (text.continues()) {
    item.segment = last.segment + 1;
    item.previous = &last;
    const std::string digest =
        wire::segment_digest(std::string(last.facts->digest.view()), text.token_ids());
    item.set_requests(index + job_items, *Digest::from_bytes(digest));
    item.earlier_tokens.assign(text.token_ids().begin(), text.token_ids().end());
  } else {
    item.set_requests(place, last.facts->digest);
    make_whole(last, std::move(text), item);
    open_texts_.erase(place);
  }
}

const Item* LongTexts::find(uint32_t index) const {
  const auto found = segments_.find(index);
  return found == segments_.end() ? nullptr : &found->second;
}

uint64_t LongTexts::open_tokens() const {
  uint64_t tokens = 0;
  for (const auto& [place, text] : open_texts_) tokens += text.tokens();
  return tokens;
}

}  // namespace muster::roles::coordinator
