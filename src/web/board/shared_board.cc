#include "web/board/shared_board.h"

#include <algorithm>
#include <atomic>

#include "wire/route.h"

namespace muster::web {

Board& SharedBoard::changeable() {
  if (board_.use_count() > 1) board_ = std::make_shared<Board>(*board_);
  // Who had it until just now has read what he read before it changes.
  std::atomic_thread_fence(std::memory_order_acquire);
  return *board_;
}

// The board keeps only each model's strongest run, so it cannot tell which one comes next.
Status SharedBoard::rebuild(io::Archive& archive) {
  auto board = std::make_shared<Board>(revision() + 1);
  io::Archive::Place place;
  for (size_t count = kPiece; count == kPiece;) {
    MUSTER_TRY(const auto rows, archive.done_runs(place, kPiece, audience_));
    count = rows.size();
    for (const pb::JobRow& row : rows) {
      place = {row.ended_at_ms(), row.job(), row.run()};
      board->add(row);
    }
  }
  const std::lock_guard lock(mutex_);
  board_.swap(board);
  return {};
}

Status SharedBoard::refresh(io::Archive& archive, bool reads_all) {
  MUSTER_TRY(const int64_t recounts, archive.recount_revision());
  if (reads_all || recounts != recounts_.value_or(recounts)) MUSTER_TRY_STATUS(rebuild(archive));
  recounts_ = recounts;
  io::Archive::Place place{.ms = std::max<int64_t>(0, latest_ms_ - kOverlapMs)};
  for (size_t count = kPiece; count == kPiece;) {
    MUSTER_TRY(const auto rows, archive.done_runs(place, kPiece, audience_));
    count = rows.size();
    const std::lock_guard lock(mutex_);
    for (const pb::JobRow& row : rows) {
      place = {row.ended_at_ms(), row.job(), row.run()};
      const bool is_new = recent_.emplace(std::pair(row.job(), row.run()), place.ms).second;
      if (!is_new) continue;
      changeable().add(row);
      if (is_read_ && wire::route_of(row).is_rankable && news_.size() < kMostNews)
        news_.push_back(row);
    }
    latest_ms_ = std::max(latest_ms_, place.ms);
  }
  std::erase_if(recent_, [&](const auto& run) { return run.second < latest_ms_ - kOverlapMs; });
  rank();
  const std::lock_guard lock(mutex_);
  is_read_ = true;
  return {};
}

// Nobody else adds to it: without the lock only its rows are read.
void SharedBoard::rank() {
  const auto board = with_kept([](std::shared_ptr<const Board> now) { return now; });
  for (const ColumnKey& column : with([](Board& now) { return now.changed(); })) {
    const auto ranks = board->ranks_of(column);
    with([&](Board& now) { now.put(column, ranks); });
  }
}

uint64_t SharedBoard::revision() const {
  const std::lock_guard lock(mutex_);
  return board_->revision();
}

std::vector<pb::JobRow> SharedBoard::take_news() {
  const std::lock_guard lock(mutex_);
  return std::exchange(news_, {});
}

}  // namespace muster::web
