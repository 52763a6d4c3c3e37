#include "results/ranking/question_boards.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/digest.h"
#include "eval/scoring.h"
#include "results/ranking/ranking_columns.h"
#include "results/ranking/run_variants.h"
#include "results/run_settings.h"
#include "wire/model/option_values.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/result_outline.h"
#include "wire/results/thinking_notes.h"
#include "wire/route.h"

namespace muster::results {
namespace {

constexpr size_t kBoardIdDigits = 16, kPromptsTagDigits = 8;

// The scores of one task or group on equal documents, the latest first.
struct QuestionSet {
  std::string id;
  std::vector<QuestionBoard::Row> rows{};
  bool is_readable = true;  // Each of its runs is, and it is no group.
  bool is_taken = false;

  [[nodiscard]] const pb::TaskResult& task() const { return rows.front().score.task; }
};

std::string why_no_board_rank(const pb::JobRow& run, const MainScore& score) {
  if (score.task.reported() || wire::route_of(run).is_reported ||
      wire::route_of(run).answered_by != wire::AnsweredBy::kPool)
    return "The submitter reported this score.";
  const bool has_kept_grading = std::ranges::any_of(
      run.result().tasks(), [](const auto& task) { return !task.grading().id().empty(); });
  if (has_kept_grading && score.metric.traits().is_of_scorer())
    return "The submitter graded these answers.";
  if (wire::lacked_room_to_think(run)) return wire::kLackedRoomToThink;
  if (wire::has_outdated_rules(score.metric)) return "It was scored by earlier rules.";
  if (score.task.items_revoked() > 0 && score.task.least_votes() == 0)
    return "Some answers came only from machines that were later quarantined or removed.";
  return score_bounds(score) ? "" : "The score has no confidence interval.";
}

std::vector<QuestionSet> find_question_sets(std::span<const BoardRun> runs, wire::Lead lead) {
  std::vector<QuestionSet> sets;
  std::map<std::string, size_t> places;
  for (size_t index = 0; index < runs.size(); ++index) {
    const pb::JobRow& run = runs[index].row;
    std::map<std::string, wire::OutlineEntry> entries;
    for (const wire::OutlineEntry& entry : wire::result_outline(run.result()))
      entries[entry.group != nullptr ? entry.group->group() : entry.tasks.front()->task()] = entry;
    for (MainScore& score : leading_scores(run, lead)) {
      const auto entry = entries.find(score.task.task());
      if (entry == entries.end() || score.task.listed_tokens() > 0) continue;
      Hasher questions, requests;
      questions.add_field(score.task.task());
      for (const pb::TaskResult* task : entry->second.tasks) {
        // Release 1 has no digest of the documents, and the earliest runs have neither digest.
        const std::string& digest =
            task->documents_digest().empty() ? task->task_digest() : task->documents_digest();
        questions.add_field(task->task());
        questions.add_field(std::to_string(wire::document_count(*task)));
        questions.add_field(digest.empty() ? run.job() : digest);
        requests.add_field(task->task_digest());
      }
      const std::string id = questions.finish_sha256().hex().substr(0, kBoardIdDigits);
      const auto [place, is_new] = places.try_emplace(id, sets.size());
      if (is_new) sets.push_back({.id = id});
      QuestionSet& set = sets[place->second];
      if (!runs[index].is_readable || entry->second.group != nullptr) set.is_readable = false;
      std::string not_ranked = why_no_board_rank(run, score);
      set.rows.push_back({.run = index,
                          .score = std::move(score),
                          .requests = requests.finish_sha256().hex(),
                          .not_ranked = std::move(not_ranked)});
    }
  }
  return sets;
}

std::string board_weights_key(const pb::JobRow& run) {
  const pb::ModelPin& model = run.model();
  // Nothing identifies the weights of a served or an imported run.
  if (wire::route_of(run).answered_by != wire::AnsweredBy::kPool) return run.job();
  return model.name() + "\n" + model.commit() + "\n" + model.dtype() + "\n" +
         wire::options_digest(model.options());
}

void drop_repeated_rows(std::span<const BoardRun> runs, std::vector<QuestionBoard::Row>& rows) {
  std::ranges::sort(rows, {}, [](const QuestionBoard::Row& row) {
    return std::pair(-int64_t{row.score.task.least_votes()}, row.run);
  });
  std::set<std::vector<std::string>> seen;
  std::vector<QuestionBoard::Row> kept;
  for (QuestionBoard::Row& row : rows) {
    const pb::JobRow& run = runs[row.run].row;
    std::vector key{board_weights_key(run),
                    row.requests,
                    settings_id(score_settings(run, row.score.task)),
                    std::to_string(row.score.task.num_fewshot()),
                    row.score.metric.name(),
                    row.score.task.grading().version(),
                    row.not_ranked};
    if (seen.insert(std::move(key)).second) kept.push_back(std::move(row));
  }
  rows = std::move(kept);
}

void rank_board_table(QuestionBoard::Table& table) {
  const bool is_lower = table.front().score.metric.traits().lower_is_better();
  std::ranges::sort(table, {}, [&](const QuestionBoard::Row& row) {
    const double value = row.score.metric.value(), cost = is_lower ? value : -value;
    return std::tuple(!row.not_ranked.empty(), std::isnan(cost) ? HUGE_VAL : cost, row.run);
  });
  std::vector<std::optional<eval::Interval>> intervals;
  intervals.reserve(table.size());
  for (const QuestionBoard::Row& row : table)
    intervals.push_back(row.not_ranked.empty() ? score_bounds(row.score) : std::nullopt);
  const auto ranks =
      eval::rank_ranges(intervals, is_lower ? eval::BetterIs::kLower : eval::BetterIs::kHigher);
  for (size_t i = 0; i < table.size(); ++i) table[i].rank = ranks[i];
}

QuestionBoard make_question_board(std::span<const BoardRun> runs, const std::string& id,
                                  std::vector<QuestionBoard::Row> rows) {
  drop_repeated_rows(runs, rows);
  std::map<std::string, QuestionBoard::Table> by_metric;
  for (QuestionBoard::Row& row : rows) {
    QuestionBoard::Table& table = by_metric[row.score.metric.name()];
    table.push_back(std::move(row));
  }
  QuestionBoard board{.id = id, .tables = {}};
  for (auto& [metric, table] : by_metric) {
    rank_board_table(table);
    board.tables.push_back(std::move(table));
  }
  std::ranges::stable_sort(board.tables, std::greater<>(),
                           [](const QuestionBoard::Table& table) { return table.size(); });
  return board;
}

bool can_join_sets(const QuestionSet& a, const QuestionSet& b, const BoardSearch& search) {
  return a.is_readable && b.is_readable && search.have_same_questions &&
         a.task().task() == b.task().task() &&
         wire::document_count(a.task()) == wire::document_count(b.task()) &&
         search.have_same_questions(a.rows.front().run, b.rows.front().run, a.task().task());
}

// A chat template and the defaults for generation belong to the model, and change its requests.
bool requests_depend_on_model(const pb::JobRow& run, const pb::TaskResult& task) {
  return run.request().lm_eval().apply_chat_template() ||
         eval::to_output(task.output_type()) == eval::Output::kGenerate;
}

}  // namespace

std::vector<std::string> QuestionBoard::shared_settings(std::span<const BoardRun> runs) const {
  const auto settings_of = [&](const Row& row) {
    return list_scored_settings(runs[row.run].row, row.score.task);
  };
  std::vector<std::string> shared = settings_of(tables.front().front());
  for (const Table& table : tables) {
    for (const Row& row : table) keep_shared_phrases(settings_of(row), shared);
  }
  return shared;
}

std::vector<QuestionBoard> find_boards(std::span<const BoardRun> runs, const BoardSearch& search) {
  std::vector<QuestionSet> sets = find_question_sets(runs, search.lead);
  std::vector<QuestionBoard> boards;
  for (QuestionSet& first : sets) {
    if (boards.size() == search.max_boards) break;
    if (first.is_taken || (!search.id.empty() && first.id != search.id)) continue;
    first.is_taken = true;
    std::vector<QuestionBoard::Row> rows = first.rows;
    for (QuestionSet& other : sets) {
      if (other.is_taken || !can_join_sets(first, other, search)) continue;
      other.is_taken = true;
      std::ranges::copy(other.rows, std::back_inserter(rows));
    }
    boards.push_back(make_question_board(runs, first.id, std::move(rows)));
  }
  return boards;
}

void mark_other_prompts(std::span<const RankedRun> runs,
                        std::span<const QuestionBoard::Row* const> rows, Ranking& ranking) {
  const auto were_asked_differently = [&](const Ranking::Row& a, const Ranking::Row& b) {
    const pb::JobRow &of_a = runs[a.index].row, &of_b = runs[b.index].row;
    return rows[a.index]->requests != rows[b.index]->requests &&
           (!requests_depend_on_model(of_a, a.score.task) ||
            board_weights_key(of_a) == board_weights_key(of_b));
  };
  for (Ranking::Task& task : ranking.tasks) {
    std::map<std::string, std::vector<Ranking::Row*>> by_label;
    for (Ranking::Row& row : task.rows) {
      if (wire::route_of(runs[row.index].row).answered_by == wire::AnsweredBy::kPool)
        by_label[describe_variant(row.variant)].push_back(&row);
    }
    for (const auto& [label, alike] : by_label) {
      bool differ = false;
      for (const Ranking::Row* a : alike) {
        for (const Ranking::Row* b : alike) differ = differ || were_asked_differently(*a, *b);
      }
      if (!differ) continue;
      for (Ranking::Row* row : alike)
        row->variant["prompts"] = "#" + rows[row->index]->requests.substr(0, kPromptsTagDigits);
    }
  }
}

}  // namespace muster::results
