#include "results/ranking/ranking.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <utility>

#include "base/printable.h"
#include "results/comparison/model_distance.h"
#include "results/comparison/setup_differences.h"
#include "results/ranking/ranking_columns.h"
#include "results/ranking/run_variants.h"
#include "results/run_settings.h"
#include "results/score_notes.h"
#include "wire/job_options.h"
#include "wire/results/document_count.h"
#include "wire/route.h"
#include "wire/runs/file_facts.h"
#include "wire/runs/submitters.h"

namespace muster::results {
namespace {

using RankedRows = std::vector<Ranking::Row>;

bool has_same_weights(const pb::ModelPin& a, const pb::ModelPin& b) {
  return a.commit() == b.commit() && a.bytes() == b.bytes() &&
         a.options().gguf_file() == b.options().gguf_file();
}

// Whether `test` holds for some scored task and the first run that has a task of its name.
bool any_later_task(std::span<const RankedRun> runs, const auto& test) {
  std::map<std::string, std::pair<const pb::JobRow*, const pb::TaskResult*>> first;
  for (const RankedRun& run : runs) {
    for (const pb::TaskResult& task : run.row.result().tasks()) {
      const auto [found, is_new] = first.try_emplace(task.task(), &run.row, &task);
      if (!is_new && test(*found->second.first, *found->second.second, run.row, task)) return true;
    }
  }
  return false;
}

Json variant_settings(const pb::JobRow& run, const pb::TaskResult& task) {
  Json settings =
      wire::route_of(run).records_settings() ? shown_settings(run) : stated_settings(run);
  settings.erase("lm_eval_version");  // It follows from the other settings.
  settings["num_fewshot"] = task.num_fewshot();
  if (wire::has_files(run.request())) {
    // Their defaults depend on the model.
    const pb::LmEvalOptions& chat = run.request().lm_eval();
    settings["apply_chat_template"] = chat.apply_chat_template();
    settings.erase("fewshot_as_multiturn");
    if (chat.apply_chat_template() && !chat.fewshot_as_multiturn())
      settings["fewshot_as_multiturn"] = false;
  }
  for (const wire::JobOption& option : wire::kJobOptions) {  // The seeds.
    if (option.comparison != wire::JobOption::Comparison::kUnranks || !option.applies_to(task))
      continue;
    const Json value = option.get(run.request());
    if (!value.is_null() && (!option.fallback || value != *option.fallback))
      settings[option.key] = value;
  }
  return settings;
}

bool have_own_forms(const pb::JobRow& a, const pb::JobRow& b, const std::string& task) {
  if (a.request().lm_eval().apply_chat_template() == b.request().lm_eval().apply_chat_template())
    return false;
  const std::vector<MainScore> of_a = main_scores(a), of_b = main_scores(b);
  return std::ranges::any_of(of_a, [&](const MainScore& one) {
    return one.task.task() == task &&
           std::ranges::any_of(of_b, std::bind_front(differ_only_in_form, std::cref(one)));
  });
}

void mark_unknown_settings(const pb::JobRow& run, Json& variant) {
  if (wire::route_of(run).records_settings()) return;
  const Json stated = stated_settings(run);
  for (const auto& setting : variant.items()) {
    if (stated.contains(setting.key())) continue;
    if (setting.value().is_object()) {
      for (Json& inner : setting.value()) inner = kUnknownSetting;
    } else {
      setting.value() = kUnknownSetting;
    }
  }
}

void set_row_variants(std::span<const RankedRun> runs, RankedRows& rows) {
  std::vector<Json> settings;
  for (const Ranking::Row& row : rows)
    settings.push_back(variant_settings(runs[row.index].row, row.score.task));
  keep_differing_keys(settings);
  for (size_t i = 0; i < rows.size(); ++i) {
    rows[i].variant = std::move(settings[i]);
    mark_unknown_settings(runs[rows[i].index].row, rows[i].variant);
  }
}

// The rows are in the order of the runs. A run that is named twice gets one.
std::vector<Ranking::Task> unpaired_tasks(std::span<const RankedRun> runs, wire::Lead lead) {
  std::vector<Ranking::Task> tasks;
  std::map<std::pair<std::string, std::string>, size_t> places;
  for (size_t index = 0; index < runs.size(); ++index) {
    const pb::JobRow& run = runs[index].row;
    if (run.state() != pb::JOB_STATE_DONE) continue;
    for (MainScore& score : leading_scores(run, lead)) {
      const auto [place, is_new] =
          places.try_emplace({score.task.task(), score.metric.name()}, tasks.size());
      if (is_new) {
        tasks.push_back({.name = score.task.task(),
                         .metric = score.metric.name(),
                         .lower_is_better = score.metric.traits().lower_is_better()});
      }
      RankedRows& rows = tasks[place->second].rows;
      const auto is_same_run = [&](const Ranking::Row& row) {
        return row.job == run.job() && row.run == run.run();
      };
      if (std::ranges::any_of(rows, is_same_run)) continue;
      const pb::JobRow& first = runs[runs[index].first_part.value_or(index)].row;
      rows.push_back({.index = index,
                      .model = runs[index].model,
                      .job = run.job(),
                      .name = wire::own_run_name(run),
                      .dtype = run.model().dtype(),
                      .run = run.run(),
                      .bytes = run.model().bytes(),
                      .score = std::move(score),
                      .is_baseline = is_new,
                      .first_job = first.job(),
                      .first_run = first.run()});
    }
  }
  for (Ranking::Task& task : tasks) set_row_variants(runs, task.rows);
  return tasks;
}

Status add_paired_difference(const MainScore& baseline,
                             const std::vector<TaskComparison>& comparisons, Ranking::Row& row) {
  const Error no_mean{Code::kUnsupported, "the score is not a mean of stored per-document values"};
  row.has_other_inputs = std::ranges::any_of(
      comparisons, [](const TaskComparison& one) { return one.other_inputs > 0; });
  const auto found = std::ranges::find(comparisons, baseline.task.task(), &TaskComparison::task);
  if (found == comparisons.end()) return fail(no_mean);
  if (found->tokens_differ) return fail(Code::kInvalidArgument, found->obstacle);
  if (found->common == 0 || found->left_out_a() + found->left_out_b() > 0)
    return fail(Code::kFailed, "the items differ; 'muster compare' pairs the common ones");
  if (!found->result) return fail(Code::kFailed, found->obstacle);
  row.divergence = found->divergence;
  const double base = baseline.metric.value(), score = row.score.metric.value();
  const double difference = found->is_reweighted ? found->result->difference : score - base;
  const auto convert = [&](double value) { return in_score_units(value, *found, base); };
  // The interval must be about the two scores that it is shown with.
  const double error = std::abs(convert(found->result->difference) - difference);
  if (!std::isfinite(error) || error > 1e-6 * std::max(1.0, std::abs(score))) return fail(no_mean);
  row.difference = difference;
  row.counts = found->result->counts;
  if (found->bits) row.bits = found->bits->result;
  if (found->changed_texts)
    row.changed =
        static_cast<double>(*found->changed_texts) / static_cast<double>(found->pair_count());
  if (const auto& interval = found->result->interval) {
    const double one = convert(interval->low), other = convert(interval->high);
    if (std::isfinite(one - other)) row.interval = {std::min(one, other), std::max(one, other)};
  }
  return {};
}

bool is_reweighted(const std::vector<TaskComparison>& comparisons, const std::string& task) {
  return std::ranges::any_of(comparisons, [&](const TaskComparison& one) {
    return one.task == task && one.is_reweighted;
  });
}

void warn_of_row(const Ranking::Row& row, const std::string& text, SharedNotes& warnings) {
  warnings.add(label_with_variant(row.model, row.variant), {text});
}

// A model may have several jobs, whose rows have the same label.
std::vector<std::string> notes_of_ranked_runs(std::span<const RankedRun> runs,
                                              const std::vector<Ranking::Task>& tasks) {
  const bool is_one_model = std::ranges::all_of(
      runs, [&](const RankedRun& run) { return run.model == runs.front().model; });
  std::map<size_t, std::set<std::string>> names;
  std::map<size_t, std::string> labels;
  std::set<std::string> distinct;
  for (const Ranking::Task& task : tasks) {
    for (const Ranking::Row& row : task.rows) {
      names[row.index].insert(task.name);
      const std::string label = !is_one_model          ? label_with_variant(row.model, row.variant)
                                : !row.variant.empty() ? describe_variant(row.variant)
                                : !row.name.empty()    ? row.name
                                                       : row.job;
      distinct.insert(labels.try_emplace(row.index, printable(label, 400)).first->second);
    }
  }
  SharedNotes notes;
  for (const auto& [index, label] : labels)
    notes.add(label, run_warnings(runs[index].row, names.at(index)));
  return notes.lines(distinct.size(), "All runs");
}

// Each model is checked against the baseline's model under the same variant, if that was run.
void check_quantized_rows(std::span<const RankedRun> runs, const RankedRows& rows,
                          SharedNotes& warnings) {
  const Ranking::Row& baseline = rows.front();
  const auto model_of = [&](const Ranking::Row& row) -> const pb::ModelPin& {
    return runs[row.index].row.model();
  };
  for (const Ranking::Row& row : rows) {
    if (has_same_weights(model_of(baseline), model_of(row))) continue;
    const auto alike = std::ranges::find_if(rows, [&](const Ranking::Row& other) {
      return other.variant == row.variant && has_same_weights(model_of(baseline), model_of(other));
    });
    const Ranking::Row& reference = alike == rows.end() ? baseline : *alike;
    const std::string differences =
        setup_differences(runs[reference.index].row, runs[row.index].row, row.has_other_inputs);
    if (differences.empty()) continue;
    warn_of_row(row,
                "not only the weights differ from " + baseline.model + ", but also " + differences +
                    ". That can look like a loss from quantization",
                warnings);
  }
  const Ranking::Row& largest = *std::ranges::max_element(rows, {}, &Ranking::Row::bytes);
  if (has_quantized_weights(model_of(baseline)) && largest.bytes > baseline.bytes) {
    warn_of_row(baseline,
                "it is the baseline because it is named first, but " + largest.model +
                    " is larger. Name the original model first",
                warnings);
  }
}

void sort_by_size(RankedRows& rows) {
  std::ranges::stable_sort(rows, std::greater<>(), [](const Ranking::Row& row) {
    return std::pair(row.is_baseline, row.bytes);
  });
}

void sort_by_score(Ranking::Task& task) {
  std::ranges::stable_sort(task.rows, std::less<>(), [&](const Ranking::Row& row) {
    const double value = row.score.metric.value();
    if (std::isnan(value)) return HUGE_VAL;
    return task.lower_is_better ? value : -value;
  });
}

Json ranked_row_json(const Ranking::Row& row) {
  return {{"model", row.model},
          {"job", row.job},
          {"dtype", row.dtype},
          {"bytes", row.bytes},
          {"score", row.score.metric.value()},
          {"difference", row.difference ? Json(*row.difference) : Json()},
          {"low", row.interval ? Json(row.interval->low) : Json()},
          {"high", row.interval ? Json(row.interval->high) : Json()},
          {"flipped", row.counts ? Json(*row.flipped()) : Json()},
          {"changed", row.changed ? Json(*row.changed) : Json()},
          {"run", row.run},
          {"name", row.name.empty() ? Json() : Json(row.name)},
          {"variant", row.variant},
          {"is_baseline", row.is_baseline}};
}

}  // namespace

std::optional<double> Ranking::Row::flipped() const {
  if (!counts) return std::nullopt;
  return static_cast<double>(counts->only_a + counts->only_b) /
         static_cast<double>(counts->items());
}

const Ranking::Row& Ranking::Task::baseline() const {
  return *std::ranges::find_if(rows, &Row::is_baseline);
}

std::vector<std::string> Ranking::notes_on(const Task& task) const {
  const std::vector<Row>& rows = task.rows;
  if (task.measures_divergence()) {
    const auto is_bound = [](const Row& row) {
      return row.divergence && row.divergence->is_lower_bound;
    };
    if (std::ranges::none_of(rows, is_bound)) return {};
    return {
        "A model with ≥ is too far from the baseline for an estimate, so its figure is a lower "
        "bound."};
  }
  const auto may_be_equal = [](const Row& row) {
    return row.is_baseline || (row.interval && row.interval->low <= 0 && row.interval->high >= 0);
  };
  if (rows.size() < 2) return {};
  const int64_t documents = wire::document_count(task.baseline().score.task);
  if (documents != 1 && !std::ranges::all_of(rows, may_be_equal)) return {};
  std::vector<std::string> all{documents == 1
                                   ? "One item cannot tell any run from the baseline."
                                   : "Each difference's interval includes 0, so these " +
                                         std::to_string(documents) +
                                         " items cannot tell any run's score from the baseline's."};
  if (is_quantized && task.baseline().variant.empty() &&
      std::ranges::none_of(tasks, &Task::measures_divergence))
    all.emplace_back("To choose a file, use more questions or --tasks kl_divergence.");
  return all;
}

Json Ranking::json() const {
  Json out{{"tasks", Json::array()}, {"warnings", warnings}, {"run_notes", run_notes}};
  for (const Task& task : tasks) {
    Json entry{
        {"task", task.name}, {"metric", task.metric}, {"higher_is_better", !task.lower_is_better}};
    for (const Row& row : task.rows) {
      Json& added = entry["models"].emplace_back(ranked_row_json(row));
      if (row.score.task.listed_tokens() > 0 || task.measures_divergence())
        added.update(divergence_json(row.divergence));
    }
    entry.update(ranking_columns(*this, task).json());
    out["tasks"].push_back(std::move(entry));
  }
  return out;
}

Json Ranking::quantization_json() const {
  Ranking paired = *this;
  std::erase_if(paired.tasks, [](const Task& task) { return task.rows.size() < 2; });
  for (Task& task : paired.tasks) sort_by_size(task.rows);
  Json out = paired.json();
  // Here, `job` is the model's first job, as in the summary's `models`.
  for (size_t task = 0; task < paired.tasks.size(); ++task) {
    for (size_t i = 0; i < paired.tasks[task].rows.size(); ++i) {
      const Row& row = paired.tasks[task].rows[i];
      out["tasks"][task]["models"][i].update({{"job", row.first_job},
                                              {"run", row.first_run},
                                              {"task_job", row.job},
                                              {"task_run", row.run}});
    }
  }
  return out;
}

bool has_quantized_model(std::span<const RankedRun> runs) {
  return std::ranges::any_of(runs.subspan(std::min<size_t>(1, runs.size())), [](const auto& run) {
    return run.row.has_result() && has_quantized_weights(run.row.model());
  });
}

bool has_divergence(std::span<const RankedRun> runs) {
  return any_later_task(runs, [](const pb::JobRow&, const pb::TaskResult& of_a, const pb::JobRow&,
                                 const pb::TaskResult& of_b) {
    return of_a.listed_tokens() > 0 && of_b.listed_tokens() > 0;
  });
}

bool has_variants(std::span<const RankedRun> runs) {
  return any_later_task(runs, [](const pb::JobRow& a, const pb::TaskResult& of_a,
                                 const pb::JobRow& b, const pb::TaskResult& of_b) {
    if (have_own_forms(a, b, of_a.task())) return false;
    const Json first = variant_settings(a, of_a), later = variant_settings(b, of_b);
    return std::ranges::any_of(kVariedSettings, [&](const char* key) {
      return get_or_null(first, key) != get_or_null(later, key);
    });
  });
}

std::string describe_variant(const Json& variant) {
  constexpr size_t kMaxValueBytes = 60;
  std::string line;
  for (const auto& setting : variant.items()) {
    const Json& value = setting.value();
    line.append(line.empty() ? "" : ", ");
    if (value.is_object()) {
      line += describe_variant(value);
      continue;
    }
    const std::string text = value.is_null() ? "(default)"
                             : value == kUnknownSetting
                                 ? kUnknownSetting
                                 : value.dump(-1, ' ', false, Json::error_handler_t::replace);
    line += printable(setting.key()) + "=" + printable(text, kMaxValueBytes);
  }
  return line;
}

std::string label_with_variant(const std::string& model, const Json& variant) {
  return variant.empty() ? model : model + " with " + describe_variant(variant);
}

Ranking pair_with_baseline(std::span<const RankedRun> runs, const PairRuns& pair, wire::Lead lead) {
  Ranking ranking{.tasks = unpaired_tasks(runs, lead)};
  SharedNotes warnings;
  std::map<std::pair<size_t, size_t>, Result<std::vector<TaskComparison>>> pairs;
  for (Ranking::Task& task : ranking.tasks) {
    const Ranking::Row& baseline = task.rows.front();
    for (Ranking::Row& row : std::span(task.rows).subspan(1)) {
      const std::pair key(baseline.index, row.index);
      if (!pairs.contains(key)) pairs.emplace(key, pair(baseline.index, row.index));
      const Status paired = pairs.at(key).and_then([&](const std::vector<TaskComparison>& tasks) {
        return add_paired_difference(baseline.score, tasks, row);
      });
      if (paired && is_reweighted(*pairs.at(key), task.name)) {
        warn_of_row(row,
                    "rows of " + task.name +
                        " repeat a question; the difference is a mean over the questions, and the "
                        "scores are over the rows",
                    warnings);
      }
      if (paired) continue;
      const std::string why = task.name + " was not compared: " + paired.error().message;
      warn_of_row(row, why, warnings);
      if (task.measures_divergence() && paired.error().code == Code::kInvalidArgument &&
          ranking.refusal.empty())
        ranking.refusal = row.model + ": " + why;
    }
  }
  ranking.warnings = warnings.lines();
  ranking.run_notes = notes_of_ranked_runs(runs, ranking.tasks);
  return ranking;
}

Ranking rank_runs(std::span<const RankedRun> runs, const PairRuns& pair, wire::Lead lead) {
  Ranking ranking = pair_with_baseline(runs, pair, lead);
  ranking.is_quantized = has_quantized_model(runs);
  SharedNotes warnings;
  for (Ranking::Task& task : ranking.tasks) {
    if (ranking.is_quantized) check_quantized_rows(runs, task.rows, warnings);
    if (!task.baseline().variant.empty()) {
      sort_by_score(task);
    } else if (ranking.is_quantized || task.measures_divergence()) {
      sort_by_size(task.rows);
    }
  }
  for (std::string& line : warnings.lines()) ranking.warnings.push_back(std::move(line));
  return ranking;
}

}  // namespace muster::results
