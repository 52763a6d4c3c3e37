#include <algorithm>
#include <atomic>
#include <memory>
#include <set>

#include "base/digest.h"
#include "eval/tasks/task_sets.h"
#include "web/accounts/accounts.h"
#include "web/accounts/hub_copies.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/api/pinned_run.h"
#include "web/board/catalog.h"
#include "web/http/json_reply.h"
#include "web/http/long_text.h"
#include "web/http/turn.h"
#include "web/json/board_json.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"
#include "wire/results/grades.h"
#include "wire/results/metric_traits.h"

namespace muster::web {
namespace {

constexpr size_t kMostColumns = 8, kUsualColumns = 4, kMostMetric = 128, kMostExported = 100'000;
constexpr int64_t kMostShots = 1000;
constexpr Rate kPinned{"pinned at", 2, 20}, kFiles{"files at", 1, 10};
constexpr const char* kMark = "\xef\xbb\xbf";  // Without it Excel takes UTF-8 for something else.

// What was asked for of the leaderboard, before it is known what there is.
struct Asked {
  std::vector<std::string> tasks;
  std::optional<std::string> metric, filter;
  std::optional<int64_t> shots;
  std::string text;
  std::string pin;  // "JOB.RUN"; empty: none.
  bool with_partial = false;
  std::optional<bool> by_scorer;        // muster's metric replaces the main one where there is one.
  std::optional<std::string> settings;  // As in ColumnKey.
};

Asked read_asked(Parameters& parameters) {
  Asked asked{.tasks = parameters.list("task", kMostColumns),
              .metric = parameters.text("metric", kMostMetric),
              .filter = parameters.text("filter", kMostText),
              .shots = parameters.number("shots", 0, kMostShots),
              .text = parameters.text("q", kMostText).value_or(""),
              .with_partial = parameters.word("show", {"full", "all"}) == "all"};
  const bool by_scorer = parameters.word("by", {"main", "muster"}) == "muster";
  if (parameters.text("by", kMostText)) asked.by_scorer = by_scorer;
  const std::set<std::string> tasks(asked.tasks.begin(), asked.tasks.end());
  if (tasks.size() < asked.tasks.size()) parameters.refuse("task", "List each task only once.");
  asked.settings = parameters.text("settings", kMostText);
  if (asked.settings == "default") asked.settings = "";
  asked.pin = parameters.text("pin", kMostText).value_or("");
  if (!asked.pin.empty() && !read_run_name(asked.pin)) {
    parameters.refuse("pin", "Name a run as JOB.RUN.");
  }
  return asked;
}

bool has_filter(const Board& board, const std::string& task, const std::string& filter) {
  for (const eval::Metric& metric : catalog_metrics(task)) {
    if (metric.filter.name == filter) return true;
  }
  const auto columns = columns_of(board, task, true);
  return std::any_of(columns.begin(), columns.end(), [&](const auto& column) {
    return wire::split_metric_name(column.first.metric).filter == filter;
  });
}

tl::expected<BoardQuery, Problem> to_query(const Board& board, const Asked& asked) {
  BoardQuery query{.text = asked.text, .with_partial = asked.with_partial};
  for (const std::string& task :
       asked.tasks.empty() ? usual_tasks(board, kUsualColumns) : asked.tasks) {
    if (!is_task(board, task)) {
      return problem(ProblemKind::kNotFound, "This pool has no task named '" + task + "'.");
    }
    query.columns.push_back(
        main_column(board, task, query.columns.empty() ? asked.settings : std::nullopt));
  }
  ColumnKey& first = query.columns.front();
  if (asked.shots) first.shots = static_cast<int32_t>(*asked.shots);
  wire::MetricName name = wire::split_metric_name(first.metric);
  if (asked.metric && *asked.metric != name.metric) name = {*asked.metric, "none"};
  name.filter = asked.filter.value_or(name.filter);
  first.metric = name.filter == "none" ? name.metric : name.metric + "," + name.filter;
  if (!first.settings.empty() && board.settings_label(first).empty()) {
    return problem(ProblemKind::kNotFound, "No result has the settings '" + first.settings + "'.");
  }
  // A link that names a column without settings means the default ones, if any run has those.
  const ColumnKey plain{first.task, first.metric, first.shots, ""};
  if (!asked.settings && (asked.metric || asked.shots) && board.all_columns().contains(plain))
    first = plain;
  for (ColumnKey& column : query.columns) {
    const bool is_named = &column == &first && (asked.metric || asked.filter);
    const bool by_scorer = asked.by_scorer.value_or(eval::is_chat_task(column.task));
    if (is_named ? column.metric == wire::kScorerMetric : by_scorer)
      column = scorer_column(board, column).value_or(column);
  }
  if (name.filter != "none" && !has_filter(board, first.task, name.filter)) {
    return problem(ProblemKind::kNotFound, "No result has the filter '" + name.filter + "'.");
  }
  return query;
}

// Which list it is, to its cursors: whatever orders and picks its rows.
std::string list_name(const BoardQuery& query) {
  std::string list = query.with_partial ? "board all" : "board full";
  for (const ColumnKey& column : query.columns) {
    list += "\n" + column.task + " " + column.metric + " " + std::to_string(column.shots) +
            column.settings;
  }
  return list + "\n" + query.text;
}

// Of the rows the first kMostTested: a page has no more, and in a file the others are written
// behind them. `shown` is ranked by it.
Json board_json(Board& board, const BoardQuery& query, std::vector<BoardRow>& shown, size_t before,
                size_t matching) {
  add_ranks(board, query, shown);
  Json columns = Json::array(), items = Json::array();
  for (size_t index = 0; index < query.columns.size(); ++index) {
    columns.push_back(column_json(board, query.columns[index], shown, index));
  }
  const int64_t ranked = board.ranked(query.columns.front());
  for (size_t i = 0; i < std::min(shown.size(), kMostTested); ++i) {
    items.push_back(board_row_json(shown[i], ranked));
  }
  return {{"revision", board.revision()},
          {"columns", std::move(columns)},
          {"items", std::move(items)},
          {"next", nullptr},
          {"first", before + 1},
          {"matching", matching},
          {"models", board.rows().size()},
          {"pinned", nullptr},
          {"variants", variants_json(board, query)}};
}

Json place_of(const BoardRow& row) {
  const ModelKey& model = row.row->model;
  return Json::array({model.name, model.commit, model.dtype});
}

// Behind the row that ended the page before. That row may have moved since; one that is gone makes
// the page begin anew.
size_t begin_of_page(const std::vector<BoardRow>& rows, const std::optional<Json>& place) {
  if (!place) return 0;
  const auto last = std::find_if(rows.begin(), rows.end(),
                                 [&](const BoardRow& row) { return place_of(row) == *place; });
  return last == rows.end() ? 0 : static_cast<size_t>(last - rows.begin()) + 1;
}

// Each row of it is two questions to the database, so whoever asks for many of them waits.
tl::expected<void, Problem> add_pinned(const ApiSources& sources, const Request& request,
                                       const std::string& pin, Json& board) {
  if (pin.empty()) return {};
  const std::string network = network_of(sources.accounts.client(request).address);
  MUSTER_ANSWER_DONE(sources.accounts.spend(kPinned, network));
  return test_against(sources, pin, viewer_or_visitor(sources, request), board);
}

// What an answer is kept by: the board's revision and what was asked for. Names and values have any
// character but those of control, so only between these nothing passes for something else.
std::string name_of(uint64_t revision, const Request& request,
                    const std::optional<Caller>& caller) {
  std::string asked = may_see_hub_copies(caller) ? "\t\t" : caller ? "\t" : "";
  for (const auto& [name, value] : request.target.query) asked += name + "\n" + value + "\n";
  return "b" + std::to_string(revision) + "-" + sha256(asked).hex().substr(0, 16);
}

Answer make_board(const ApiSources& sources, const Request& request,
                  const std::optional<Caller>& caller) {
  Parameters parameters(request, {"task", "metric", "filter", "shots", "settings", "q", "show",
                                  "by", "pin", "limit", "cursor"});
  const Asked asked = read_asked(parameters);
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto pool, sources.archive.pool());
  const Cursors cursors(pool.pool());
  const auto make = [&](Board& board) -> tl::expected<Json, Problem> {
    MUSTER_ANSWER(const BoardQuery query, to_query(board, asked));
    std::optional<Json> place;
    if (cursor) {
      MUSTER_ANSWER(place, cursors.read(list_name(query), *cursor, Json::array({"", "", ""})));
    }
    const auto rows = rows_of(board, query);
    const size_t begin = begin_of_page(rows, place), end = std::min(rows.size(), begin + size);
    std::vector<BoardRow> shown(rows.begin() + static_cast<std::ptrdiff_t>(begin),
                                rows.begin() + static_cast<std::ptrdiff_t>(end));
    Json json = board_json(board, query, shown, begin, rows.size());
    for (size_t i = 0; i < json["items"].size(); ++i)
      label_hub_copy(caller, shown[i].row->hub_name, json["items"][i]["model"]);
    if (end < rows.size()) json["next"] = cursors.make(list_name(query), place_of(shown.back()));
    return json;
  };
  MUSTER_ANSWER(Json json, sources.boards.of(job_viewer(caller)).with(make));
  MUSTER_ANSWER_DONE(add_pinned(sources, request, asked.pin, json));
  return sources.kept.keep(name_of(json["revision"].get<uint64_t>(), request, caller),
                           json_reply(json));
}

Answer tell_board(const ApiSources& sources, const Request& request) {
  // Visitors have a board too, so it does not depend on a valid token or on the database of
  // accounts.
  const std::optional<Caller> caller = sources.accounts.who(request).value_or(std::nullopt);
  std::optional<Reply> kept =
      sources.kept.find(name_of(sources.boards.of(job_viewer(caller)).revision(), request, caller));
  if (!kept) {
    MUSTER_ANSWER(kept, make_board(sources, request, caller));
  }
  set_tag(request, *kept);
  return *kept;
}

// ---- As a file: all rows, written one by one. Meanwhile others look at the board, and it may
// change.

struct Exported {
  std::shared_ptr<const Board> board;  // As it was: the rows are its.
  BoardQuery query;
  std::vector<BoardRow> rows;
  Json json;  // With the first of them.
};

tl::expected<Exported, Problem> find_exported(const ApiSources& sources, const Request& request,
                                              const Asked& asked) {
  const auto make = [&](std::shared_ptr<Board> board) -> tl::expected<Exported, Problem> {
    MUSTER_ANSWER(BoardQuery query, to_query(*board, asked));
    auto rows = rows_of(*board, query);
    const size_t matching = rows.size();
    rows.resize(std::min(rows.size(), kMostExported));
    Json json = board_json(*board, query, rows, 0, matching);
    return Exported{std::move(board), std::move(query), std::move(rows), std::move(json)};
  };
  MUSTER_ANSWER(Exported exported,
                sources.boards.of(viewer_or_visitor(sources, request)).with_kept(make));
  MUSTER_ANSWER_DONE(add_pinned(sources, request, asked.pin, exported.json));
  return exported;
}

void write_json(const Exported& exported, LongText& text) {
  const auto write = [&](const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
  };
  const Json& first = exported.json["items"];
  const auto ranked = exported.json["columns"][0]["ranked"].get<int64_t>();
  Json others = exported.json;
  others.erase("items");
  text.add("{\"items\":[");
  for (size_t i = 0; i < exported.rows.size(); ++i) {
    if (i > 0) text.add(",");
    text.add(i < first.size() ? write(first[i]) : board_row_text(exported.rows[i], ranked));
  }
  text.add("]," + write(others).substr(1));
}

void write_csv(const Exported& exported, const std::string& pin, LongText& text) {
  const Json& first = exported.json["items"];
  const std::string end = "\r\n";
  text.add(csv_head(*exported.board, exported.query) + (pin.empty() ? "" : csv_versus_head(pin)) +
           end);
  for (size_t i = 0; i < exported.rows.size(); ++i) {
    std::string line = csv_row(exported.rows[i]);
    if (!pin.empty()) line += csv_versus(i < first.size() ? first[i]["versus"] : Json());
    text.add(line + end);
  }
}

// One at a time: that of a large board keeps a worker for a while.
Answer export_board(const ApiSources& sources, const Request& request, bool is_csv,
                    const std::shared_ptr<std::atomic_flag>& exporting) {
  Parameters parameters = is_csv
                              ? Parameters(request, {"task", "metric", "filter", "shots",
                                                     "settings", "q", "show", "by", "pin", "bom"})
                              : Parameters(request, {"task", "metric", "filter", "shots",
                                                     "settings", "q", "show", "by", "pin"});
  const Asked asked = read_asked(parameters);
  const bool has_mark = is_csv && parameters.flag("bom");
  MUSTER_ANSWER_CHECK(parameters);
  const auto turn = take_turn(exporting);
  if (!turn) {
    return problem(ProblemKind::kUnavailable,
                   "Another leaderboard export is in progress. Try again in a moment.");
  }
  // Else whoever asks for one after the other leaves nobody a turn.
  const std::string network = network_of(sources.accounts.client(request).address);
  MUSTER_ANSWER_DONE(sources.accounts.spend(kFiles, network));
  MUSTER_ANSWER(Exported found, find_exported(sources, request, asked));
  const auto exported = std::make_shared<const Exported>(std::move(found));
  const auto write = [=, pin = asked.pin, turn = turn](LongText& text) {
    if (has_mark) text.add(kMark);
    is_csv ? write_csv(*exported, pin, text) : write_json(*exported, text);
  };
  Reply reply = long_reply(request, is_csv ? "text/csv; charset=utf-8" : "application/json", write);
  reply.fields.emplace_back("Cache-Control", "no-cache");
  if (is_csv) {
    reply.fields.emplace_back("Content-Disposition", "attachment; filename=\"leaderboard.csv\"");
  }
  return reply;
}

}  // namespace

void add_board_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/leaderboard",
             [=](const Request& request, const Captured&) { return tell_board(sources, request); });
  const auto exporting = std::make_shared<std::atomic_flag>();
  for (const bool is_csv : {true, false}) {
    routes.add("GET", is_csv ? "/leaderboard.csv" : "/leaderboard.json",
               [=](const Request& request, const Captured&) {
                 return export_board(sources, request, is_csv, exporting);
               });
  }
}

}  // namespace muster::web
