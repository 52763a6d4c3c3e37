#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "eval/statistics/rank_range.h"
#include "results/main_scores.h"
#include "results/ranking/ranking.h"
#include "wire/pb.h"
#include "wire/results/leading_metric.h"

// Leaderboards of users' own questions. An upload may call its tasks anything, so the runs of a
// board are found by the digests of their documents.
namespace muster::results {

struct BoardRun {
  pb::JobRow row;            // An upload that is done, as its reader may see it.
  bool is_readable = false;  // The reader may read its questions.
};

struct QuestionBoard {
  struct Row {
    size_t run = 0;  // An index into the runs.
    MainScore score;
    std::string requests;    // A digest of what the model was given, in hex.
    std::string not_ranked;  // Why it has no rank, as a sentence. Empty if it has one.
    std::optional<eval::RankRange> rank{};
  };
  // The rows of one metric. Those with a rank come first, and the better score first.
  using Table = std::vector<Row>;

  std::string id;             // 16 hex digits, from the questions of its latest run.
  std::vector<Table> tables;  // At least one, and none is empty. The longest comes first.

  // The settings that all rows share, as list_settings() gives them.
  [[nodiscard]] std::vector<std::string> shared_settings(std::span<const BoardRun> runs) const;
};

// Whether two runs, which are given as indices, have the same questions and targets in a task.
using HaveSameQuestions = std::function<bool(size_t a, size_t b, const std::string& task)>;

struct BoardSearch {
  wire::Lead lead = wire::Lead::kScorer;
  size_t max_boards = 1;
  std::string id{};  // If set, only this board is returned. A board keeps its earlier ids.
  // Joins runs whose documents differ in their order or template. It is called only for readable
  // runs, because `muster compare` pairs no others in this way. May be null.
  HaveSameQuestions have_same_questions{};
};

// `runs` and the result begin with the latest. Each task or group has a board for each set of
// questions, so a run with --limit is not ranked beside a whole one. Of the runs that gave the same
// weights the same requests, a board has the one with the most votes, and then the latest.
std::vector<QuestionBoard> find_boards(std::span<const BoardRun> runs, const BoardSearch& search);

// Adds the key `prompts` to the variants of rows that were asked in other words although their
// settings read the same, as when a file's `description` was edited. `rows` has the board's row for
// each run of the ranking.
void mark_other_prompts(std::span<const RankedRun> runs,
                        std::span<const QuestionBoard::Row* const> rows, Ranking& ranking);

}  // namespace muster::results
