// The leaderboards of the lab's own questions, which only signed-in users see.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "results/ranking/question_boards.h"
#include "results/ranking/ranking_columns.h"
#include "results/ranking/ranking_view.h"
#include "results/ranking/run_variants.h"
#include "web/accounts/hub_copies.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/http/json_reply.h"
#include "web/items/stored_task.h"
#include "web/json/job_json.h"
#include "web/json/score_json.h"
#include "wire/job_state.h"
#include "wire/model/hidden_paths.h"
#include "wire/model/model_label.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/subset_score.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/runs/submitters.h"

namespace muster::web {
namespace {

using results::QuestionBoard;

constexpr size_t kMaxLabRuns = 1000, kMaxLabBoardRows = 50, kMaxLabLeaders = 3;
// As many rows as a ranking has are always paired. Further ones are while the marks stay this few.
constexpr size_t kAlwaysPairedRows = 16, kMaxPairedMarks = 1'000'000;
constexpr size_t kMaxQuestionReads = 64, kMaxMatchedQuestions = 500'000;

// The latest uploads that the caller may see, without what the caller may not see of them.
struct LabRuns {
  std::vector<results::BoardRun> runs;
  std::vector<Json> labels;  // The keys of the schema BoardRun that do not depend on the task.
  bool is_complete = true;
};

tl::expected<LabRuns, Problem> read_lab_runs(const ApiSources& sources, const Caller& caller,
                                             const VerdictChoice& verdict) {
  io::Archive::Filter filter;
  filter.states = {std::string(wire::to_word(pb::JOB_STATE_DONE))};
  filter.viewer = job_viewer(caller);
  filter.is_abridged = filter.may_be_upload = true;
  MUSTER_ANSWER(auto rows, sources.archive.runs(filter, {}, kMaxLabRuns));
  MUSTER_ANSWER(const pb::PoolRow pool, sources.archive.pool());
  LabRuns lab;
  lab.is_complete = rows.size() < kMaxLabRuns;
  for (pb::JobRow& row : rows) {
    if (!wire::route_of(row).is_upload() || row.has_abridged()) continue;
    MUSTER_ANSWER_DONE(apply_verdict(sources.archive, verdict, filter.viewer, row));
    const bool is_readable = wire::text_access(filter.viewer, row, pool) == wire::TextAccess::kAll;
    const std::string hub_name = wire::shared_hub_name(row.model(), row.model().path());
    hide_path(caller, row);
    Json label{{"job", row.job()},
               {"run", row.run()},
               {"model", model_json(row.model())},
               {"ended_at_ms", row.ended_at_ms()},
               {"private", row.request().is_private()}};
    if (!row.model().path().empty() && wire::may_see_paths(filter.viewer, row))
      label["model"]["label"] = wire::public_model_name(row.model());
    label_hub_copy(caller, hub_name, label["model"]);
    add_name(filter.viewer, row, label);
    wire::hide_other_submitters(filter.viewer, row);  // A ranking's notes quote the first's name.
    lab.labels.push_back(std::move(label));
    lab.runs.push_back({std::move(row), is_readable});
  }
  return lab;
}

// Reads the questions of each run once. All reads share the limits of one comparison, and runs that
// exceed them stay on boards of their own.
class QuestionMatcher {
 public:
  QuestionMatcher(io::Archive& archive, std::span<const results::BoardRun> runs)
      : runs_(runs), sources_(compare_sources(archive, "", [](const auto&) { return true; })) {}

  bool have_same_questions(size_t a, size_t b, const std::string& task) {
    const results::TaskQuestions *of_a = read(a, task), *of_b = read(b, task);
    if (of_a == nullptr || of_b == nullptr || matched_ > kMaxMatchedQuestions) return false;
    matched_ += of_a->documents.size();
    const results::QuestionPairs found = results::pair_questions(*of_a, *of_b);
    return found.pairs.size() == of_a->documents.size() && !found.targets_differ;
  }

 private:
  const results::TaskQuestions* read(size_t run, const std::string& name) {
    const std::pair key(run, name);
    if (!read_.contains(key)) {
      if (read_.size() == kMaxQuestionReads) return nullptr;
      const results::RunItems items{runs_[run].row, {}};
      const auto task = std::ranges::find(items.row.result().tasks(), name, &pb::TaskResult::task);
      read_.emplace(key, sources_.questions(items, *task));
    }
    const Result<results::TaskQuestions>& questions = read_.at(key);
    return questions ? &*questions : nullptr;
  }

  std::span<const results::BoardRun> runs_;
  results::CompareSources sources_;
  std::map<std::pair<size_t, std::string>, Result<results::TaskQuestions>> read_;
  size_t matched_ = 0;
};

std::vector<QuestionBoard> find_lab_boards(const ApiSources& sources, const LabRuns& lab,
                                           results::BoardSearch search) {
  QuestionMatcher matcher(sources.archive, lab.runs);
  search.have_same_questions = [&](size_t a, size_t b, const std::string& task) {
    return matcher.have_same_questions(a, b, task);
  };
  return results::find_boards(lab.runs, search);
}

Json lab_run_json(const LabRuns& lab, const QuestionBoard::Table& table,
                  const QuestionBoard::Row& row, const std::vector<std::string>& shared_settings) {
  std::vector<std::string> settings =
      results::list_scored_settings(lab.runs[row.run].row, row.score.task);
  std::erase_if(settings,
                [&](const auto& one) { return std::ranges::count(shared_settings, one) > 0; });
  const auto ranked =
      std::ranges::count_if(table, [](const auto& one) { return one.rank.has_value(); });
  Json json = lab.labels[row.run];
  json.update({{"value", finite(row.score.metric.value())},
               {"interval", results::bounds_json(results::score_bounds(row.score))},
               {"rank", rank_json(row.rank, ranked)},
               {"settings", settings},
               {"votes", row.score.task.least_votes()}});
  if (!row.not_ranked.empty()) json["not_ranked"] = row.not_ranked;
  return json;
}

// The schema BoardSummary. Its `runs` are the first `max_rows` of the first `max_tables` tables.
Json lab_board_json(const LabRuns& lab, const QuestionBoard& board, size_t max_tables,
                    size_t max_rows) {
  const results::MainScore& first = board.tables.front().front().score;
  const std::vector<std::string> settings = board.shared_settings(lab.runs);
  Json runs = Json::array();
  size_t count = 0;
  int64_t latest_ms = 0;
  for (size_t i = 0; i < board.tables.size(); ++i) {
    for (const QuestionBoard::Row& row : board.tables[i]) {
      ++count;
      latest_ms = std::max(latest_ms, lab.runs[row.run].row.ended_at_ms());
      if (i < max_tables && runs.size() < max_rows)
        runs.push_back(lab_run_json(lab, board.tables[i], row, settings));
    }
  }
  return {{"id", board.id},
          {"task", first.task.task()},
          {"n", wire::document_count(first.task)},
          {"documents", first.task.documents()},
          {"is_subset", wire::is_subset(first.task)},
          {"metric", first.metric.name()},
          {"higher_is_better", !first.metric.traits().lower_is_better()},
          {"settings", settings},
          {"run_count", count},
          {"latest_ms", latest_ms},
          {"runs", std::move(runs)}};
}

// Pairs each row with the first of its table. All pairs share the limits of one comparison.
results::Ranking pair_lab_rows(const ApiSources& sources, const LabRuns& lab,
                               std::span<const QuestionBoard::Row* const> rows, wire::Lead lead) {
  const std::string& task = rows.front()->score.task.task();
  std::vector<results::RankedRun> shown;
  for (const QuestionBoard::Row* row : rows) {
    const pb::JobRow& run = lab.runs[row->run].row;
    shown.push_back({wire::model_label(run.model()), run});
    results::keep_named_tasks({task}, *shown.back().row.mutable_result());
  }
  bool is_readable = false;  // Both runs of the current pair are.
  results::CompareSources compared =
      compare_sources(sources.archive, task, [&](const pb::TaskResult&) { return is_readable; });
  compared.with_groups = true;
  compared.lead = lead;
  std::map<size_t, results::RunItems> items;
  size_t marks_read = 0;
  const auto pair = [&](size_t a, size_t b) -> Result<std::vector<results::TaskComparison>> {
    for (const size_t index : {a, b}) {
      if (items.contains(index)) continue;
      if (items.size() >= kAlwaysPairedRows && marks_read > kMaxPairedMarks)
        return fail(Code::kUnsupported, "a board pairs no more items; use 'muster compare'");
      const pb::JobRow& run = shown[index].row;
      MUSTER_TRY(auto marks, sources.archive.marks(run.job(), run.run()));
      for (const pb::TaskMarks& one : marks) marks_read += one.marks().size();
      items.emplace(index, results::RunItems{run, std::move(marks)});
    }
    is_readable = lab.runs[rows[a]->run].is_readable && lab.runs[rows[b]->run].is_readable;
    return results::compare_runs(items.at(a), items.at(b), compared);
  };
  results::Ranking ranking = results::pair_with_baseline(shown, pair, lead);
  results::mark_other_prompts(shown, rows, ranking);
  return ranking;
}

Answer list_lab_boards(const ApiSources& sources, const Request& request, const Caller& caller) {
  Parameters parameters(request, {"limit", "verdict"});
  const auto size = static_cast<size_t>(page_size(parameters));
  const VerdictChoice verdict = read_verdict_of_list(parameters);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const LabRuns lab, read_lab_runs(sources, caller, verdict));
  const auto boards = find_lab_boards(sources, lab, {.lead = verdict.lead, .max_boards = size + 1});
  Json items = Json::array();
  for (size_t i = 0; i < std::min(size, boards.size()); ++i)
    items.push_back(lab_board_json(lab, boards[i], 1, kMaxLabLeaders));
  return json_reply(
      {{"items", std::move(items)}, {"is_complete", lab.is_complete && boards.size() <= size}});
}

Answer get_lab_board(const ApiSources& sources, const Request& request, const Caller& caller,
                     const std::string& id) {
  Parameters parameters(request, {"verdict"});
  const VerdictChoice verdict = read_verdict_of_list(parameters);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const LabRuns lab, read_lab_runs(sources, caller, verdict));
  const auto boards = find_lab_boards(sources, lab, {.lead = verdict.lead, .id = id});
  if (boards.empty()) {
    return problem(ProblemKind::kNotFound,
                   "None of the latest runs that you may see has the questions of this board.");
  }
  const QuestionBoard& board = boards.front();
  std::vector<const QuestionBoard::Row*> rows;
  for (const QuestionBoard::Table& table : board.tables) {
    for (const QuestionBoard::Row& row : table) rows.push_back(&row);
  }
  rows.resize(std::min(rows.size(), kMaxLabBoardRows));
  const bool has_scorer = std::ranges::any_of(rows, [](const QuestionBoard::Row* row) {
    return wire::scorer_metric(row->score.task.metrics()) != nullptr;
  });
  const results::Ranking ranking = pair_lab_rows(sources, lab, rows, verdict.lead);
  return json_reply({{"board", lab_board_json(lab, board, board.tables.size(), kMaxLabBoardRows)},
                     {"tasks", results::ranked_tasks_json(ranking, true)},
                     {"has_muster_acc", has_scorer},
                     {"warnings", ranking.warnings},
                     {"run_notes", ranking.run_notes}});
}

Answer answer_lab_member(const ApiSources& sources, const Request& request,
                         const Accounts::Then& then) {
  MUSTER_ANSWER(const auto caller, sources.accounts.who(request));
  if (!caller)
    return problem(ProblemKind::kSignIn, "Sign in to see the boards of the lab's own questions.");
  MUSTER_ANSWER(Reply reply, then(*caller));
  make_private(reply);
  return reply;
}

}  // namespace

void add_lab_board_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/boards", [=](const Request& request, const Captured&) {
    return answer_lab_member(sources, request, [&](const Caller& caller) {
      return list_lab_boards(sources, request, caller);
    });
  });
  routes.add("GET", "/boards/{id}", [=](const Request& request, const Captured& captured) {
    return answer_lab_member(sources, request, [&](const Caller& caller) {
      return get_lab_board(sources, request, caller, captured.at("id"));
    });
  });
}

}  // namespace muster::web
