#include "web/board/board.h"

#include <cmath>

#include "eval/statistics/coverage.h"
#include "eval/statistics/normal_interval.h"
#include "eval/statistics/wilson_interval.h"
#include "wire/model_needs.h"

namespace muster::web {
namespace {

// A coordinator says how many items there were; of more a double has not all digits.
constexpr int64_t kMostCounted = int64_t{1} << 53;

bool is_newer(const Cell& cell, const Cell& than) {
  return std::tie(cell.ended_ms, cell.job, cell.run) > std::tie(than.ended_ms, than.job, than.run);
}

Cell cell_of(const pb::JobRow& row, const pb::TaskResult& task, const pb::Metric& metric) {
  Cell cell{.job = row.job(),
            .run = row.run(),
            .ended_ms = row.ended_at_ms(),
            .value = metric.value(),
            .interval = interval_of(metric.name(), metric, task.items()),
            .items = task.items(),
            .documents = task.documents(),
            .items_below = task.items_below(),
            .votes = task.least_votes(),
            .wanted = task.wanted_votes(),
            .classes = {task.numeric_classes().begin(), task.numeric_classes().end()},
            .note = task.note()};
  if (metric.has_stderr() && std::isfinite(metric.stderr())) cell.stderr_value = metric.stderr();
  return cell;
}

}  // namespace

bool is_proportion(const std::string& metric) { return metric.starts_with("acc"); }

std::optional<ScoreInterval> interval_of(const std::string& metric, const pb::Metric& value,
                                         int64_t items) {
  const double score = value.value();
  if (!std::isfinite(score)) return std::nullopt;
  const bool is_counted = items > 0 && items <= kMostCounted;
  if (is_proportion(metric) && is_counted && score >= 0 && score <= 1) {
    const int64_t right = std::llround(score * static_cast<double>(items));
    return ScoreInterval{eval::wilson_interval(right, items, eval::kCoverage95.z),
                         eval::wilson_interval(right, items, eval::kCoverage50.z), true};
  }
  if (!value.has_stderr() || !std::isfinite(value.stderr()) || value.stderr() < 0) {
    return std::nullopt;
  }
  return ScoreInterval{eval::normal_interval(score, value.stderr(), eval::kCoverage95.z),
                       eval::normal_interval(score, value.stderr(), eval::kCoverage50.z), false};
}

void Board::add(const pb::JobRow& job) {
  const pb::ModelPin& pin = job.model();
  // An adapter, another tokenizer or any other option changes the score, so it is not this model's.
  if (wire::has_options(pin.options())) return;
  Row& row = rows_[{pin.name(), pin.commit(), pin.dtype()}];
  row.model = {pin.name(), pin.commit(), pin.dtype()};
  row.parameters = pin.parameters();
  row.is_directory = !pin.path().empty();
  for (const pb::TaskResult& task : job.result().tasks()) {
    for (const pb::Metric& metric : task.metrics()) {
      if (!std::isfinite(metric.value())) continue;
      put(row, {task.task(), metric.name(), task.num_fewshot()}, cell_of(job, task, metric));
    }
  }
}

void Board::put(Row& row, const ColumnKey& column, Cell cell) {
  const bool is_partial = cell.is_partial();
  if (is_partial && row.full.contains(column)) return;
  auto& cells = is_partial ? row.partial : row.full;
  const auto [at, is_new] = cells.try_emplace(column, cell);
  if (!is_new && !is_newer(cell, at->second)) return;
  at->second = std::move(cell);
  ++revision_;
  if (is_partial) return;
  row.partial.erase(column);
  ranks_.erase(column);
  if (is_new) ++columns_[column];
}

std::vector<ColumnKey> Board::changed() const {
  std::vector<ColumnKey> changed;
  for (const auto& [column, models] : columns_) {
    if (!ranks_.contains(column)) changed.push_back(column);
  }
  return changed;
}

std::shared_ptr<const Board::Ranks> Board::ranks_of(const ColumnKey& column) const {
  const auto ranks = std::make_shared<Ranks>();
  std::vector<const ModelKey*> models;
  std::vector<std::optional<eval::Interval>> intervals;
  for (const auto& [model, row] : rows_) {
    const auto cell = row.full.find(column);
    if (cell == row.full.end()) continue;
    const auto& interval = cell->second.interval;
    models.push_back(&model);
    intervals.push_back(interval ? std::optional(interval->wide) : std::nullopt);
    const bool is_best = interval && (!ranks->best || interval->wide.low > ranks->best->wide.low);
    if (is_best) ranks->best = interval;
  }
  const auto ranges = eval::rank_ranges(intervals, eval::BetterIs::kHigher);
  for (size_t i = 0; i < models.size(); ++i) {
    if (ranges[i]) ranks->ranges.emplace_hint(ranks->ranges.end(), *models[i], *ranges[i]);
  }
  return ranks;
}

void Board::put(const ColumnKey& column, std::shared_ptr<const Ranks> ranks) {
  ranks_[column] = std::move(ranks);
}

const Board::Ranks& Board::ranks(const ColumnKey& column) {
  static const Ranks kNone;
  if (!columns_.contains(column)) return kNone;  // Anybody may ask for any name.
  const auto kept = ranks_.find(column);
  if (kept != ranks_.end()) return *kept->second;
  return *ranks_.emplace(column, ranks_of(column)).first->second;
}

std::optional<eval::RankRange> Board::rank(const ColumnKey& column, const ModelKey& model) {
  const auto& ranges = ranks(column).ranges;
  const auto found = ranges.find(model);
  return found == ranges.end() ? std::nullopt : std::optional(found->second);
}

std::optional<eval::RankRange> Board::rank(const ColumnKey& column, const pb::JobRow& job) {
  const ModelKey model{job.model().name(), job.model().commit(), job.model().dtype()};
  const auto row = rows_.find(model);
  if (row == rows_.end()) return std::nullopt;
  const auto cell = row->second.full.find(column);
  const bool is_its = cell != row->second.full.end() && cell->second.job == job.job() &&
                      cell->second.run == job.run();
  return is_its ? rank(column, model) : std::nullopt;
}

int64_t Board::ranked(const ColumnKey& column) {
  return static_cast<int64_t>(ranks(column).ranges.size());
}

std::optional<ScoreInterval> Board::best(const ColumnKey& column) { return ranks(column).best; }

}  // namespace muster::web
