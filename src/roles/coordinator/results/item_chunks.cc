#include "roles/coordinator/results/item_chunks.h"

#include <algorithm>

#include "base/check.h"
#include "base/probe.h"
#include "eval/task_data.h"
#include "roles/coordinator/results/item_result.h"
#include "wire/envelope.h"
#include "wire/generation_limits.h"
#include "wire/results/merge_scores.h"

namespace muster::roles::coordinator {
namespace {

// What an item may come to as a message: a value, and as many votes as are kept, each with numbers
// of its own.
size_t most_bytes(const Item& item, const eval::Scoring& scoring) {
  constexpr size_t kVotes = ItemVotes::kMaxVoters + 1, kOfVote = 250, kOfItem = 70;
  constexpr size_t kOfResponse = 32, kOfNumber = sizeof(double);
  constexpr size_t kTextPerToken = 64, kMostText = 48u << 10, kOfTokenId = 5;
  const auto requests = static_cast<size_t>(item.request_count());
  const size_t tokens = item.facts->max_tokens;
  const size_t later_segments = tokens == 0 ? 0 : (tokens - 1) / kSegmentTokens;
  const size_t generated = std::min(kMostText, tokens * kTextPerToken) + tokens * kOfTokenId +
                           later_segments * (kMostText + kVotes * (kOfVote + kOfNumber));
  const size_t lists = item.facts->lists_tokens ? wire::kMaxGeneratedBytes : 0;
  return lists + kOfItem + scoring.metrics.size() * kOfNumber + requests * kOfResponse + generated +
         kVotes * (kOfVote + requests * kOfNumber);
}

}  // namespace

void ItemChunks::cut(const Items& items) {
  changed_.assign(items.size(), 0);
  size_t bytes = 0;
  for (const Item& item : items) {
    const size_t own = most_bytes(item, items.frozen().tasks()[item.task].scoring);
    bytes += own;
    Chunk* last = chunks_.empty() ? nullptr : &chunks_.back();
    const bool is_of_last = last != nullptr && last->task == item.task &&
                            last->end - last->begin < kMostItems && bytes <= kMostBytes;
    if (!is_of_last) {
      Chunk next{.task = item.task, .begin = item.index()};
      if (last != nullptr && last->task == item.task) {
        next.number = last->number + 1;
        next.first = last->first + (last->end - last->begin);
      }
      by_name_[{items.frozen().tasks()[item.task].task, next.number}] = chunks_.size();
      last = &chunks_.emplace_back(next);
      bytes = own;
    }
    last->end = item.index() + 1;
    ++last->open;
  }
}

void ItemChunks::extend(const Items& items) {
  max_in_flight_ = kMaxInFlightOfOpenJob;
  for (auto i = static_cast<uint32_t>(chunks_.size()); i < items.size(); ++i) {
    by_name_[{items.frozen().tasks().front().task, i}] = i;
    chunks_.push_back({.number = i, .first = i, .begin = i, .end = i + 1, .open = 1});
    changed_.push_back(0);
  }
}

ItemChunks::Chunk& ItemChunks::chunk_of(uint32_t item) {
  const auto after =
      std::upper_bound(chunks_.begin(), chunks_.end(), item,
                       [](uint32_t index, const Chunk& chunk) { return index < chunk.begin; });
  return *std::prev(after);
}

void ItemChunks::index_news(const Chunk& chunk) {
  const auto index = static_cast<size_t>(&chunk - chunks_.data());
  whole_news_.erase(index);
  begun_news_.erase(index);
  if (chunk.has_news()) (chunk.is_whole() ? whole_news_ : begun_news_).insert(index);
}

void ItemChunks::note(const ItemIndices& changed) {
  for (const uint32_t item : changed) {
    Chunk& chunk = chunk_of(item);
    if (chunk.is_kept()) --kept_;
    if (chunk.said == chunk.revision) ++chunk.revision;
    const uint64_t before = std::exchange(changed_[item], chunk.revision);
    if (before == 0) {
      if (--chunk.open == 0) chunk.hurry();
    } else if (before <= chunk.said) {
      MUSTER_PROBE("a late vote changes what the server keeps of an item");
    }
    index_news(chunk);
  }
}

void ItemChunks::add_scores(const pb::ItemScores& scores) {
  pb::ItemScores& known = scores_[scores.task()];
  if (known.SerializeAsString() == scores.SerializeAsString()) return;
  known = scores;
  for (auto next = by_name_.find({scores.task(), 0});
       next != by_name_.end() && next->first.first == scores.task(); ++next) {
    Chunk& chunk = chunks_[next->second];
    if (chunk.is_kept()) --kept_;
    ++chunk.revision;
    chunk.hurry();
    index_news(chunk);
  }
}

void ItemChunks::on_committed(const pb::ItemsCommitted& committed) {
  const auto found = by_name_.find({committed.task(), committed.chunk()});
  if (found == by_name_.end()) return;
  Chunk& chunk = chunks_[found->second];
  // More may have been said since: whatever changed later has a higher revision.
  const uint64_t revision = committed.revision();
  if (revision <= std::max(chunk.from, chunk.committed) || revision > chunk.said) return;
  chunk.committed = revision;
  begun_room_ = std::min(begun_room_ + 1, kMostBegun);
  chunk.hurry();
  index_news(chunk);
  if (chunk.is_kept()) ++kept_;
}

void ItemChunks::say_again() {
  for (Chunk& chunk : chunks_) {
    if (chunk.said > 0) chunk.from = chunk.revision++;  // The one before may answer yet.
    chunk.said = chunk.committed = 0;
    index_news(chunk);
    chunk.hurry();
  }
  kept_ = 0;
}

void ItemChunks::send_due(Instant now, const Items& items, Effects& effects) {
  std::erase_if(under_way_, [this](size_t index) { return !whole_news_.contains(index); });
  const auto fill = [this](auto next, const auto& end) {
    for (; next != end && under_way_.size() < max_in_flight_; ++next) under_way_.insert(*next);
  };
  items.can_grow() ? fill(whole_news_.rbegin(), whole_news_.rend())
                   : fill(whole_news_.begin(), whole_news_.end());
  say_first(under_way_, now, items, effects);
  if (has_failed_) return say_first(begun_news_, now, items, effects);
  begun_news_.empty() ? turns_.clear() : say_begun(now, items, effects);
}

void ItemChunks::say_first(const std::set<size_t>& news, Instant now, const Items& items,
                           Effects& effects) {
  for (size_t in_flight = 0; const size_t index : news) {
    if (++in_flight > max_in_flight_) return;
    if (chunks_[index].saying.begin(now, effects)) say(chunks_[index], items, effects);
  }
}

void ItemChunks::say_begun(Instant now, const Items& items, Effects& effects) {
  if (!begun_due_) begun_due_ = now + kBegunEvery;
  if (*begun_due_ <= now) {
    begun_due_ = now + kBegunEvery;
    begun_room_ = kMostBegun;
    if (turns_.empty()) turns_ = begun_news_;
  }
  while (begun_room_ > 0 && !turns_.empty()) {
    Chunk& chunk = chunks_[turns_.extract(turns_.begin()).value()];
    if (chunk.is_whole() || !chunk.has_news() || !chunk.saying.is_due(now)) continue;
    say(chunk, items, effects);
    const uint32_t doublings = std::min(chunk.times - 1, kMostDoublings);
    chunk.saying.put_off(now + kBegunEvery * (1 << doublings));
    --begun_room_;
  }
  effects.wake_by(*begun_due_);
}

void ItemChunks::say_last() {
  has_failed_ = true;
  for (Chunk& chunk : chunks_) chunk.hurry();
}

void ItemChunks::say(Chunk& chunk, const Items& items, Effects& effects) const {
  effects.send.push_back({message_about(chunk, items)});
  chunk.said = chunk.revision;
  ++chunk.times;
}

pb::Envelope ItemChunks::message_about(const Chunk& chunk, const Items& items) const {
  pb::Envelope envelope = envelope_to_server();
  pb::CommitItems& commit = *envelope.mutable_commit_items();
  *commit.mutable_key() = key_;
  commit.set_revision(chunk.revision);
  pb::ItemChunk& out = chunk.is_whole() ? *commit.mutable_chunk() : *commit.mutable_begun();
  const FrozenTask& task = items.frozen().tasks()[chunk.task];
  out.set_task(task.task);
  out.set_chunk(chunk.number);
  out.set_first(chunk.first);
  out.set_items(static_cast<uint32_t>(task.items.size()));
  out.set_task_digest(items.frozen().task_digest(chunk.task));
  for (uint32_t i = chunk.begin; i < chunk.end; ++i) {
    pb::ItemResult& result = *out.add_results();
    const bool is_new = changed_[i] > chunk.committed;
    if (chunk.is_whole() || is_new)
      result = item_result(items.outcome(i), task.scoring, wanted_, has_files_);
    if (const auto scores = scores_.find(task.task); scores != scores_.end()) {
      merge_scores(scores->second.items(static_cast<int>(chunk.first + i - chunk.begin)), result);
    }
  }
  return envelope;
}

bool ItemChunks::is_unheard() const {
  return std::ranges::any_of(whole_news_, [this](size_t i) { return chunks_[i].times > 1; });
}

void ItemChunks::check() const {
  size_t kept = 0;
  uint32_t next = 0;
  for (const Chunk& chunk : chunks_) {
    MUSTER_CHECK(chunk.begin == next && chunk.end > chunk.begin);
    MUSTER_CHECK(chunk.committed <= chunk.said && chunk.said <= chunk.revision);
    MUSTER_CHECK(chunk.committed == 0 || chunk.from < chunk.committed);
    uint32_t open = 0;
    for (uint32_t i = chunk.begin; i < chunk.end; ++i) {
      MUSTER_CHECK(changed_[i] <= chunk.revision);
      open += changed_[i] == 0 ? 1 : 0;
    }
    MUSTER_CHECK(open == chunk.open);
    kept += chunk.is_kept() ? 1 : 0;
    next = chunk.end;
  }
  MUSTER_CHECK(kept == kept_ && next == changed_.size());
}

}  // namespace muster::roles::coordinator
