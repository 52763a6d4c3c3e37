#include "web/board/board.h"

#include <algorithm>
#include <cmath>

#include "eval/tasks/published_sizes.h"
#include "eval/tasks/task.h"
#include "eval/tasks/task_group.h"
#include "results/run_settings.h"
#include "results/score_notes.h"
#include "web/board/catalog.h"
#include "wire/model/model_label.h"
#include "wire/model/model_needs.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"
#include "wire/results/group_scores.h"
#include "wire/results/metric_traits.h"
#include "wire/results/notes.h"
#include "wire/results/subset_score.h"
#include "wire/results/thinking_notes.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/visibility.h"

namespace muster::web {
namespace {

// Orders runs by their items, then by their votes, and only then by time.
auto strength_of(const Cell& cell) {
  const int64_t items_above_least = cell.items_below > 0 ? cell.samples - cell.items_below : 0;
  return std::tuple(cell.items, cell.votes, items_above_least, cell.ended_ms,
                    std::string_view(cell.job), cell.run);
}

Cell cell_of(const pb::JobRow& row, const pb::TaskResult& task, const pb::Metric& metric) {
  Cell cell{.job = row.job(),
            .run = row.run(),
            .ended_ms = row.ended_at_ms(),
            .value = metric.value(),
            .interval = interval_of(task, metric),
            .items = wire::document_count(task),
            .documents = task.documents(),
            .items_below = task.items_below(),
            .votes = task.least_votes(),
            .wanted = task.wanted_votes(),
            .classes = {task.numeric_classes().begin(), task.numeric_classes().end()},
            .note = wire::whole_note(task),
            .samples = task.items()};
  if (metric.has_stderr() && std::isfinite(metric.stderr())) cell.stderr_value = metric.stderr();
  cell.is_subset = wire::is_subset(task);
  return cell;
}

}  // namespace

bool is_of_plain_model(const pb::JobRow& run) {
  return wire::route_of(run.request()).is_rankable && !wire::has_options(run.model().options());
}

std::string why_not_ranked(const pb::JobRow& run, const pb::TaskResult& task) {
  if (const wire::Route route = wire::route_of(run.request(), task); !route.is_rankable) {
    return route.is_reported ? "The submitter reported this score."
                             : "The submitter uploaded this task.";
  }
  if (!is_of_plain_model(run)) return "The model ran with options, such as an adapter.";
  if (run.request().is_private()) return "The run is private.";
  // Checkouts with one version, such as 0.4.13.dev0, can have different tasks and metrics.
  if (run.request().lm_eval().version().find_first_not_of("0123456789.") != std::string::npos)
    return "The tasks come from an unreleased version of lm-eval.";
  if (task.items_revoked() > 0 && task.least_votes() == 0) {
    return "Some answers came only from machines that were later quarantined or removed.";
  }
  const int64_t published =
      std::max(catalog_documents(task.task()), eval::lm_eval_documents(task.task()));
  if (published > 0 && task.documents() > 0 && task.documents() != published) {
    return "The run's data has " + std::to_string(task.documents()) +
           " documents instead of the published " + std::to_string(published) + ".";
  }
  if (wire::lacked_room_to_think(run)) return wire::kLackedRoomToThink;
  return results::why_not_default(run.request(), task);
}

std::string Board::Row::label() const {
  return is_directory ? wire::folder_label(model.name, model.commit) : model.name;
}

void Board::add(const pb::JobRow& job) {
  if (!is_of_plain_model(job) || !wire::may_see({}, job)) return;
  const pb::ModelPin& pin = job.model();
  Row& row = rows_[{pin.name(), pin.commit(), pin.dtype()}];
  row.model = {pin.name(), pin.commit(), pin.dtype()};
  row.parameters = pin.parameters();
  row.is_directory = !pin.path().empty();
  if (row.hub_name.empty()) row.hub_name = wire::shared_hub_name(pin, pin.path());
  const auto add_scores = [&](const pb::TaskResult& task) {
    if (!why_not_ranked(job, task).empty()) return;
    const Json settings = results::score_settings(job, task);
    const std::string id = results::settings_id(settings);
    if (!settings_labels_.contains(id) ||
        (!wire::has_owner_texts(job) && !job.has_published_scores()))
      settings_labels_[id] = results::describe_settings(settings);
    if (!wire::route_of(job).is_built_in() && first_task_of(task.task()) == nullptr) {
      int64_t& documents = other_tasks_[task.task()].documents;
      documents = std::max(documents, task.documents());
    }
    const auto notes =
        std::make_shared<const std::vector<std::string>>(results::score_notes(job, task));
    for (const pb::Metric& metric : task.metrics()) {
      if (!std::isfinite(metric.value()) || wire::has_outdated_rules(metric)) continue;
      const ColumnKey column{task.task(), metric.name(), task.num_fewshot(), id};
      traits_[column] = wire::traits_of(task.task(), metric);
      Cell cell = cell_of(job, task, metric);
      cell.notes = notes;
      put(row, column, std::move(cell));
    }
  };
  for (const pb::TaskResult& task : job.result().tasks()) add_scores(task);
  for (const pb::TaskResult& group : wire::group_scores(job.result())) add_scores(group);
  for (const pb::GroupResult& group : job.result().groups()) {
    const auto other = other_tasks_.find(group.group());
    if (other == other_tasks_.end()) continue;
    other->second.children.assign(group.children().begin(), group.children().end());
    for (const std::string& child : group.children()) parents_[child] = group.group();
  }
}

std::string Board::parent(const std::string& name) const {
  std::string built_in = parent_of(name);
  const auto other = parents_.find(name);
  return built_in.empty() && other != parents_.end() ? other->second : built_in;
}

bool Board::is_group(const std::string& name) const {
  const auto other = other_tasks_.find(name);
  return other != other_tasks_.end() ? !other->second.children.empty()
                                     : eval::find_group(name) != nullptr;
}

std::string Board::settings_label(const ColumnKey& column) const {
  const auto label = settings_labels_.find(column.settings);
  return label == settings_labels_.end() ? "" : label->second;
}

pb::MetricTraits Board::traits(const ColumnKey& column) const {
  if (const auto stored = traits_.find(column); stored != traits_.end()) return stored->second;
  pb::MetricTraits traits;
  for (const eval::Metric& metric : catalog_metrics(column.task)) {
    if (metric.key() != column.metric) continue;
    traits.set_is_main(metric.is_main);
    traits.set_lower_is_better(!metric.higher_is_better());
    traits.set_is_proportion(metric.is_proportion());
  }
  return traits;
}

int64_t Board::grow_to(const ColumnKey& column, int64_t documents) {
  int64_t& known = documents_.try_emplace(column, documents).first->second;
  if (documents <= known) return known;
  known = documents;
  for (auto& [model, row] : rows_) {
    if (auto cell = row.full.extract(column)) row.partial.insert(std::move(cell));
    if (row.partial.contains(column)) row.partial.at(column).documents = documents;
  }
  columns_.erase(column);
  ranks_.erase(column);
  ++revision_;
  return documents;
}

void Board::put(Row& row, const ColumnKey& column, Cell cell) {
  cell.documents = grow_to(column, cell.documents);
  const bool is_partial = cell.is_partial();
  if (is_partial && row.full.contains(column)) return;
  if (!row.full.contains(column) && !row.partial.contains(column)) ++all_columns_[column];
  auto& cells = is_partial ? row.partial : row.full;
  const auto [at, is_new] = cells.try_emplace(column, cell);
  if (!is_new && strength_of(cell) <= strength_of(at->second)) return;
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
  const bool is_lower = traits(column).lower_is_better();
  std::vector<const ModelKey*> models;
  std::vector<std::optional<eval::Interval>> intervals;
  for (const auto& [model, row] : rows_) {
    const auto cell = row.full.find(column);
    if (cell == row.full.end()) continue;
    const auto& interval = cell->second.interval;
    models.push_back(&model);
    intervals.push_back(interval ? std::optional(interval->wide) : std::nullopt);
    const bool is_best = interval && (!ranks->best || merit_of(interval->wide, is_lower) >
                                                          merit_of(ranks->best->wide, is_lower));
    if (is_best) ranks->best = interval;
  }
  const auto ranges =
      eval::rank_ranges(intervals, is_lower ? eval::BetterIs::kLower : eval::BetterIs::kHigher);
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
