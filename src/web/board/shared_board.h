#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/database/jobs/archive.h"
#include "web/board/board.h"

namespace muster::web {

// The board as one thread reads it out of the database and others look at it.
class SharedBoard {
 public:
  // It has the runs that `audience` may see.
  explicit SharedBoard(wire::JobViewer audience = {}) : audience_(std::move(audience)) {}

  // Reads what is done since it was called last. Rows may be committed a little later than they
  // say they ended, so the last kOverlap are read again. With `reads_all`, all rows are.
  Status refresh(io::Archive& archive, bool reads_all = false);
  // Calls `look` while nobody changes it.
  template <typename Look>
  auto with(Look&& look) {
    const std::lock_guard lock(mutex_);
    return look(*board_);
  }
  // The same for who needs it for longer than others may wait. `look` is given a pointer: as long
  // as somebody has that, the board stays as it is, and what comes goes to a copy. Its ranks are
  // for `look` alone.
  template <typename Look>
  auto with_kept(Look&& look) {
    const std::lock_guard lock(mutex_);
    return look(std::shared_ptr<Board>(board_));
  }
  [[nodiscard]] uint64_t revision() const;
  // Runs that came since this was called last, the first kMostNews; none of those that were there
  // at the first refresh, and no uploads.
  [[nodiscard]] std::vector<pb::JobRow> take_news();

 private:
  static constexpr int64_t kOverlapMs = 60'000;
  static constexpr size_t kPiece = 500, kMostNews = 100;

  // The board, or a copy in its place where somebody has it still.
  Board& changeable();
  // The columns that have changed: else the first who looks at one waits for that.
  void rank();
  // Reads all runs again, after some have lost votes.
  Status rebuild(io::Archive& archive);

  const wire::JobViewer audience_;
  mutable std::mutex mutex_;  // Guards what follows.
  std::shared_ptr<Board> board_ = std::make_shared<Board>();
  std::vector<pb::JobRow> news_;  // kMostNews; further ones are on the board, and no news.
  bool is_read_ = false;

  // Of the thread that refreshes.
  std::optional<int64_t> recounts_;
  int64_t latest_ms_ = 0;
  std::map<std::pair<std::string, uint32_t>, int64_t>
      recent_;  // Runs that were read, by their end.
};

// A rank would reveal the rows above it, so visitors have a board of their own.
struct Boards {
  SharedBoard of_members, of_visitors{wire::JobViewer::visitor()};

  SharedBoard& of(const wire::JobViewer& viewer) {
    return viewer.is_visitor ? of_visitors : of_members;
  }
};

}  // namespace muster::web
