#include "web/json/board_json.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <limits>

#include "results/csv_cell.h"
#include "web/board/catalog.h"
#include "web/json/score_json.h"
#include "wire/results/metric_traits.h"

namespace muster::web {
namespace {

constexpr double kMargin = 0.05;                     // Of an axis, at either end.
constexpr size_t kRowBytes = 300, kCellBytes = 500;  // About, as text.

Json axis_of(const Json& chance, const std::vector<BoardRow>& shown, size_t index) {
  double low = std::numeric_limits<double>::infinity(), high = -low;
  const auto take = [&](double from, double to) {
    low = std::min(low, from);
    high = std::max(high, to);
  };
  for (const BoardRow& row : shown) {
    const Cell* cell = row.cells[index];
    if (cell == nullptr) continue;
    take(cell->value, cell->value);
    if (cell->interval) take(cell->interval->wide.low, cell->interval->wide.high);
  }
  if (low > high) return nullptr;
  if (chance.is_number()) take(chance.get<double>(), chance.get<double>());
  const double margin = (high > low ? std::max(high - low, 1e-9) : 1) * kMargin;
  return {{"low", low - margin}, {"high", high + margin}};
}

int64_t documents_of(const ColumnKey& column, const std::vector<BoardRow>& shown, size_t index) {
  if (const int64_t documents = catalog_documents(column.task); documents > 0) return documents;
  for (const BoardRow& row : shown) {
    if (row.cells[index] != nullptr) return row.cells[index]->documents;
  }
  return 0;
}

void add_column_settings(const Board& board, const ColumnKey& column, Json& json) {
  if (column.settings.empty()) return;
  json["settings"] = {{"id", column.settings}, {"label", board.settings_label(column)}};
}

void add_model(const Board::Row& row, JsonText& text) {
  text.open('{');
  text.add("name", row.model.name);
  text.add("commit", row.model.commit);
  text.add("dtype", row.model.dtype);
  text.name("parameters");
  row.parameters > 0 ? text.add(static_cast<int64_t>(row.parameters)) : text.add(nullptr);
  text.add("is_directory", row.is_directory);
  if (row.is_directory) text.add("label", row.label());
  text.close('}');
}

void add_cell(const Cell& cell, JsonText& text) {
  text.open('{');
  text.add("value", cell.value);
  text.add("stderr", cell.stderr_value);
  text.name("interval");
  add_interval(cell.interval, text);
  text.add("n", cell.items);
  text.add("partial", cell.is_partial());
  if (cell.is_subset) text.add("subset", true);
  text.add("votes", int64_t{cell.votes});
  text.add("votes_wanted", int64_t{cell.wanted});
  text.add("items_below", cell.items_below);
  text.name("classes");
  text.open('[');
  for (const std::string& name : cell.classes) text.add(name);
  text.close(']');
  text.add("job", cell.job);
  text.add("run", int64_t{cell.run});
  text.add("ended_at_ms", cell.ended_ms);
  text.add("note", cell.note);
  if (cell.notes && !cell.notes->empty()) {
    text.name("notes");
    text.open('[');
    for (const std::string& note : *cell.notes) text.add(note);
    text.close(']');
  }
  text.close('}');
}

using results::csv_cell;

constexpr const char* kVersus[] = {"verdict", "difference", "items", "p", "test"};
// Of each value.
constexpr const char* kCsvColumns[] = {
    "value",        "stderr",      "low",   "high", "n",   "documents",  "votes",
    "votes_wanted", "items_below", "class", "job",  "run", "ended_at_ms"};

// With as many digits as tell it from any other.
template <typename Number>
void add_csv_number(Number number, std::string& text) {
  char digits[32];
  text += ',';
  text.append(digits, std::to_chars(digits, digits + sizeof digits, number).ptr);
}

void add_if_known(const std::optional<double>& number, std::string& text) {
  if (number) return add_csv_number(*number, text);
  text += ',';
}

void add_csv_cell(const Cell* cell, std::string& text) {
  if (cell == nullptr) {
    text.append(std::size(kCsvColumns), ',');
    return;
  }
  const auto& interval = cell->interval;
  add_csv_number(cell->value, text);
  add_if_known(cell->stderr_value, text);
  add_if_known(interval ? std::optional(interval->wide.low) : std::nullopt, text);
  add_if_known(interval ? std::optional(interval->wide.high) : std::nullopt, text);
  for (const int64_t number : {cell->items, cell->documents, int64_t{cell->votes},
                               int64_t{cell->wanted}, cell->items_below}) {
    add_csv_number(number, text);
  }
  std::string classes;
  for (const std::string& name : cell->classes) classes += (classes.empty() ? "" : ", ") + name;
  text += "," + csv_cell(classes) + "," + csv_cell(cell->job);
  add_csv_number(cell->run, text);
  add_csv_number(cell->ended_ms, text);
}

}  // namespace

Json model_json(const Board::Row& row) {
  JsonText text;
  add_model(row, text);
  return text.json();
}

Json cell_json(const Cell& cell) {
  JsonText text;
  add_cell(cell, text);
  return text.json();
}

Json column_json(Board& board, const ColumnKey& column, const std::vector<BoardRow>& shown,
                 size_t index) {
  const pb::MetricTraits traits = board.traits(column);
  const wire::MetricName name = wire::split_metric_name(column.metric);
  // Marks give an item's value only under a main metric that is a proportion. Groups have no marks.
  const bool is_tested = traits.is_main() && traits.is_proportion() && !board.is_group(column.task);
  const Json chance = chance_json(column.task, traits);
  Json json{{"task", column.task},
            {"metric", name.metric},
            {"filter", name.filter},
            {"shots", column.shots},
            {"higher_is_better", !traits.lower_is_better()},
            {"is_proportion", traits.is_proportion()},
            {"main", traits.is_main()},
            {"is_tested", is_tested},
            {"documents", documents_of(column, shown, index)},
            {"chance", chance},
            {"axis", axis_of(chance, shown, index)},
            {"best", interval_json(board.best(column))},
            {"ranked", board.ranked(column)}};
  add_column_settings(board, column, json);
  if (scorer_column(board, column)) json["has_muster_acc"] = true;
  return json;
}

Json variants_json(const Board& board, const BoardQuery& query) {
  Json variants = Json::array();
  for (const auto& [column, models] :
       columns_of(board, query.columns.front().task, query.with_partial)) {
    const wire::MetricName name = wire::split_metric_name(column.metric);
    variants.push_back({{"metric", name.metric},
                        {"filter", name.filter},
                        {"shots", column.shots},
                        {"models", models}});
    add_column_settings(board, column, variants.back());
  }
  return variants;
}

std::string board_row_text(const BoardRow& row, int64_t ranked) {
  JsonText text(kRowBytes + row.cells.size() * kCellBytes);
  text.open('{');
  text.name("model");
  add_model(*row.row, text);
  text.name("rank");
  add_rank(row.rank, ranked, text);
  text.name("cells");
  text.open('[');
  for (const Cell* cell : row.cells) cell == nullptr ? text.add(nullptr) : add_cell(*cell, text);
  text.close(']');
  text.add("versus", nullptr);
  text.close('}');
  return text.take();
}

Json board_row_json(const BoardRow& row, int64_t ranked) {
  return Json::parse(board_row_text(row, ranked));
}

std::string csv_head(const Board& board, const BoardQuery& query) {
  std::string text = "rank_best,rank_worst,model,commit,dtype,parameters";
  for (const ColumnKey& column : query.columns) {
    const std::string name =
        column.task + " " + column.metric + " " + std::to_string(column.shots) + "-shot " +
        (column.settings.empty() ? "" : "(" + board.settings_label(column) + ") ");
    for (const char* what : kCsvColumns) text += "," + csv_cell(name + what);
  }
  return text;
}

std::string csv_row(const BoardRow& row) {
  std::string text = ",";
  if (row.rank) text = std::to_string(row.rank->best) + "," + std::to_string(row.rank->worst);
  const ModelKey& model = row.row->model;
  const std::string label = row.row->label();
  for (const std::string* name : {&label, &model.commit, &model.dtype}) {
    text += "," + csv_cell(*name);
  }
  text += "," + (row.row->parameters > 0 ? std::to_string(row.row->parameters) : "");
  for (const Cell* cell : row.cells) add_csv_cell(cell, text);
  return text;
}

std::string csv_versus_head(const std::string& run) {
  std::string text;
  for (const char* what : kVersus) text += ",against " + run + " " + what;
  return text;
}

std::string csv_versus(const Json& versus) {
  std::string text;
  for (const char* what : kVersus) {
    const Json& value = get_or_null(versus, what);
    text += ',';
    if (!value.is_null()) text += value.is_string() ? value.get<std::string>() : value.dump();
  }
  return text;
}

}  // namespace muster::web
