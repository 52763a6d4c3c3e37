#include "wire/runs/experiment.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/digest.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/printable.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"
#include "wire/short_id.h"

namespace muster::wire {
namespace {

constexpr std::string_view kPartSuffix = "/part-";
constexpr int kMaxEntryParts = 16;

// N of a name that ends in "/part-N", or 0.
int part_number_of(const std::string& name) {
  const size_t at = name.rfind(kPartSuffix);
  if (at == std::string::npos) return 0;
  int number = 0;
  const char* end = name.data() + name.size();
  const auto [last, error] = std::from_chars(name.data() + at + kPartSuffix.size(), end, number);
  const bool is_number = error == std::errc() && last == end && name[at + kPartSuffix.size()] > '0';
  return is_number && number <= kMaxEntryParts ? number : 0;
}

std::string name_with_part(const std::string& name, size_t number) {
  return name + std::string(kPartSuffix) + std::to_string(number);
}

// Each model without the leading folders, or the Hub name, that all of them share.
std::vector<std::string> distinct_endings(std::vector<std::string> models) {
  for (std::string& model : models) model.erase(model.find_last_not_of('/') + 1);
  const std::string first = models.front();
  size_t shared = 0;
  for (size_t end = first.find_first_of("/@"); end != std::string::npos;
       end = first.find_first_of("/@", end + 1)) {
    const auto has_it = [&](const std::string& model) {
      return model.starts_with(first.substr(0, end + 1));
    };
    if (std::ranges::all_of(models, has_it)) shared = end + 1;
  }
  for (std::string& model : models) model.erase(0, shared);
  return models;
}

// When a command last gave the run its name. Release 4 did not record that.
int64_t last_named_ms(const pb::JobRow& row) {
  const int64_t recorded = row.submitters().empty() ? 0 : row.submitters(0).named_at_ms();
  return recorded > 0 ? recorded : row.accepted_at_ms();
}

struct DerivedEntry {
  pb::ExperimentEntry entry;
  int64_t named_at_ms = 0;
  size_t generation = 0;  // The number of jobs that were given its name later.
};

void place_named_run(const pb::JobRow& row, pb::ExperimentEntry& entry) {
  const std::string name = own_run_name(row);
  const int part = name == entry.name() ? 0 : part_number_of(name);
  // A command gives a suffix only if it has several jobs. Those that are not found stay removed.
  while (part > 0 && entry.runs_size() < std::max(2, part)) {
    const auto number = static_cast<size_t>(entry.runs_size()) + 1;
    pb::ExperimentRun& lost = *entry.add_runs();
    lost.set_is_removed(true);
    const std::string lost_name = name_with_part(entry.name(), number);
    lost.set_name(check_run_name(lost_name) ? lost_name : entry.name());
  }
  pb::ExperimentRun& run = part > 0 ? *entry.mutable_runs(part - 1) : *entry.add_runs();
  run.set_job(row.job());
  run.set_run(row.run());
  run.set_name(name);
  run.set_is_removed(false);
}

// In the order in which they were named. A job counts once for each name, with its latest run.
std::vector<DerivedEntry> entries_of_names(std::vector<const pb::JobRow*> rows) {
  std::ranges::stable_sort(rows, {}, [](const pb::JobRow* row) { return last_named_ms(*row); });
  std::ranges::reverse(rows);
  std::vector<DerivedEntry> entries;
  std::map<std::string, std::set<std::string>> jobs_of_name;
  std::map<std::tuple<std::string, bool, size_t>, size_t> index_of_entry;
  for (const pb::JobRow* row : rows) {
    const std::string name = own_run_name(*row), stem = name_without_part(name);
    std::set<std::string>& jobs = jobs_of_name[name];
    if (name.empty() || !jobs.insert(row->job()).second) continue;
    const size_t generation = jobs.size() - 1;
    const auto [found, is_new] =
        index_of_entry.try_emplace({stem, stem == name, generation}, entries.size());
    if (is_new) {
      entries.push_back({{}, last_named_ms(*row), generation});
      entries.back().entry.set_name(stem);
      entries.back().entry.set_model(printable(row->model().name()));
    }
    place_named_run(*row, entries[found->second].entry);
  }
  std::ranges::reverse(entries);
  return entries;
}

// The longest name that selects both. They have the same first segment.
std::string common_group(std::string name, const std::string& other) {
  while (!is_selected_by(other, name)) name.erase(name.rfind('/'));
  return name;
}

// The rows whose names no stored experiment accounts for.
std::vector<const pb::JobRow*> unrecorded_rows(const std::vector<pb::Experiment>& stored,
                                               const std::vector<pb::JobRow>& named) {
  std::map<std::pair<std::string, std::string>, int64_t> recorded_at_ms;
  for (const pb::Experiment& experiment : stored) {
    for (const pb::ExperimentEntry& entry : experiment.entries()) {
      for (const pb::ExperimentRun& run : entry.runs()) {
        if (!is_present(run)) continue;
        int64_t& at_ms = recorded_at_ms[{run.job(), run.name()}];
        at_ms = std::max(at_ms, experiment.updated_at_ms());
      }
    }
  }
  std::vector<const pb::JobRow*> rows;
  for (const pb::JobRow& row : named) {
    const auto found = recorded_at_ms.find({row.job(), own_run_name(row)});
    if (found == recorded_at_ms.end() || found->second < last_named_ms(row)) rows.push_back(&row);
  }
  return rows;
}

// A command records each job after submitting it, so a killed one can lack exactly one that exists.
void adopt_unrecorded_run(pb::Experiment& experiment, std::vector<const pb::JobRow*>& rows) {
  const auto is_later = [&](const pb::JobRow* row) {
    return last_named_ms(*row) >= experiment.started_at_ms();
  };
  if (std::ranges::count_if(rows, is_later) != 1) return;
  const auto row = std::ranges::find_if(rows, is_later);
  for (pb::ExperimentEntry& entry : *experiment.mutable_entries()) {
    for (pb::ExperimentRun& run : *entry.mutable_runs()) {
      if (is_present(run) || run.name() != own_run_name(**row)) continue;
      run.set_job((*row)->job());
      run.set_run((*row)->run());
      run.set_is_removed(false);
      rows.erase(row);
      return;
    }
  }
}

// Leaves the runs that `text` selects, and returns whether there are any.
bool keep_selected_runs(const std::string& text, pb::ExperimentEntry& entry) {
  if (is_selected_by(entry.name(), text)) return true;
  auto& runs = *entry.mutable_runs();
  runs.erase(std::remove_if(runs.begin(), runs.end(),
                            [&](const auto& run) { return !is_selected_by(run.name(), text); }),
             runs.end());
  return !runs.empty();
}

Status check_experiment_entry(const pb::ExperimentEntry& entry) {
  constexpr size_t kJobIdDigits = 16;
  const bool has_variant_object =
      entry.variant().empty() ||
      parse_json(entry.variant(), kMaxEntryVariantBytes).value_or(Json()).is_object();
  if (entry.model().size() > kMaxEntryModelBytes || !has_variant_object || entry.runs().empty() ||
      entry.runs_size() > kMaxEntryParts)
    return fail(Code::kInvalidArgument, "an experiment has a malformed entry");
  if (!entry.name().empty()) MUSTER_TRY_STATUS(check_run_name(entry.name()));
  for (const pb::ExperimentRun& run : entry.runs()) {
    if (!run.name().empty()) MUSTER_TRY_STATUS(check_run_name(run.name()));
    if (!run.job().empty() && (!is_hex(run.job(), kJobIdDigits) || run.run() == 0))
      return fail(Code::kInvalidArgument, "an experiment has a malformed job id");
  }
  return {};
}

}  // namespace

Status check_experiment(const pb::Experiment& experiment) {
  if (!experiment.name().empty()) MUSTER_TRY_STATUS(check_run_name(experiment.name()));
  size_t runs = 0, text_bytes = experiment.command().size();
  for (const std::string& key : experiment.varied()) text_bytes += key.size() + 1;
  for (const pb::ExperimentEntry& entry : experiment.entries()) {
    MUSTER_TRY_STATUS(check_experiment_entry(entry));
    runs += static_cast<size_t>(entry.runs_size());
  }
  if (runs > 0 && runs <= kMaxExperimentRuns && text_bytes <= kMaxCommandBytes &&
      experiment.ByteSizeLong() <= kMaxExperimentBytes)
    return {};
  return fail(Code::kInvalidArgument,
              "an experiment has 1 to " + std::to_string(kMaxExperimentRuns) +
                  " runs, a command of up to " + std::to_string(kMaxCommandBytes) +
                  " bytes, and up to " + std::to_string(kMaxExperimentBytes >> 10U) +
                  " KiB in all");
}

std::string experiment_id(const std::string& researcher, std::string_view key) {
  constexpr size_t kIdDigits = 16;
  return sha256(to_hex(key) + " " + researcher).hex().substr(0, kIdDigits);
}

std::vector<std::string> sweep_run_names(const std::string& name,
                                         const std::vector<std::string>& models, size_t parts) {
  if (name.empty()) return std::vector<std::string>(models.size() * parts);
  std::vector<std::string> names;
  for (const std::string& ending : distinct_endings(models)) {
    const std::string of_model = models.size() == 1 ? name : name + "/" + ending;
    for (size_t part = 1; part <= parts; ++part) {
      std::string one = parts == 1 ? of_model : name_with_part(of_model, part);
      if (!check_run_name(one)) one = name + "/" + std::to_string(names.size() + 1);
      names.push_back(std::move(one));
    }
  }
  return names;
}

std::set<std::string> chosen_entry_names(const pb::Experiment& experiment) {
  std::vector<std::string> models;
  std::set<std::string> names;
  for (const pb::ExperimentEntry& entry : experiment.entries()) {
    models.push_back(entry.model());
    if (!entry.name().empty() && entry.variant().empty()) names.insert(entry.name());
  }
  if (names.empty()) return names;
  for (const std::string& made : sweep_run_names(experiment.name(), models, 1)) names.erase(made);
  names.erase(experiment.name());
  return names;
}

std::string experiment_title(const pb::Experiment& experiment) {
  if (!experiment.name().empty()) return experiment.name();
  std::vector<std::string> jobs;
  for (const pb::ExperimentEntry& entry : experiment.entries()) {
    for (const pb::ExperimentRun& run : entry.runs()) {
      if (is_present(run)) jobs.push_back(run.job());
    }
  }
  return short_id(jobs.size() == 1 ? jobs.front() : experiment.id());
}

std::string name_without_part(const std::string& name) {
  if (part_number_of(name) == 0) return name;
  const std::string stem = name.substr(0, name.rfind(kPartSuffix));
  return check_run_name(stem) ? stem : name;
}

std::vector<pb::Experiment> experiments_of_names(const std::vector<pb::JobRow>& rows) {
  std::vector<const pb::JobRow*> all;
  for (const pb::JobRow& row : rows) all.push_back(&row);
  std::map<std::pair<std::string, size_t>, pb::Experiment> by_group;
  for (DerivedEntry& one : entries_of_names(std::move(all))) {
    const std::string name = one.entry.name();
    pb::Experiment& experiment = by_group[{name.substr(0, name.find('/')), one.generation}];
    experiment.set_name(experiment.name().empty() ? name : common_group(experiment.name(), name));
    experiment.set_updated_at_ms(std::max(experiment.updated_at_ms(), one.named_at_ms));
    *experiment.add_entries() = std::move(one.entry);
  }
  std::vector<pb::Experiment> experiments;
  for (auto& [group, experiment] : by_group) {
    int64_t at_ms = experiment.updated_at_ms();
    if (group.second > 0) at_ms = std::min(at_ms, experiments.back().named_at_ms() - 1);
    experiment.set_id("names " + std::to_string(group.second) + " " + group.first);
    experiment.set_started_at_ms(at_ms);
    experiment.set_named_at_ms(at_ms);
    experiments.push_back(std::move(experiment));
  }
  std::ranges::stable_sort(experiments, std::greater(), &pb::Experiment::named_at_ms);
  return experiments;
}

std::vector<pb::ExperimentEntry> resolve_name(const std::string& text,
                                              std::vector<pb::Experiment> stored,
                                              const std::vector<pb::JobRow>& named) {
  const auto order = [](const pb::Experiment& one) {
    return std::pair(one.named_at_ms(), one.started_at_ms());
  };
  std::ranges::stable_sort(stored, std::greater(), order);
  std::vector<const pb::JobRow*> unrecorded = unrecorded_rows(stored, named);
  if (!stored.empty()) adopt_unrecorded_run(stored.front(), unrecorded);
  // An unrecorded name is an experiment of one entry, which has no id.
  std::vector<DerivedEntry> derived = entries_of_names(std::move(unrecorded));
  for (auto one = derived.rbegin(); one != derived.rend(); ++one) {
    if (one->generation > 0) continue;
    pb::Experiment& experiment = stored.emplace_back();
    experiment.set_name(one->entry.name());
    experiment.set_named_at_ms(one->named_at_ms);
    *experiment.add_entries() = std::move(one->entry);
  }
  std::ranges::stable_sort(stored, std::greater(), order);

  std::vector<pb::ExperimentEntry> entries;
  std::vector<const pb::Experiment*> used;
  for (pb::Experiment& experiment : stored) {
    // Nothing says which unrecorded names belong together, so they do not hide each other.
    const auto is_hidden = [&](const std::string& name) {
      return std::ranges::any_of(used, [&](const pb::Experiment* later) {
        return is_selected_by(name, later->name()) &&
               !(later->id().empty() && experiment.id().empty());
      });
    };
    // All checkpoints of a training have one name, which means the last.
    std::set<std::string> first_names;
    auto& own = *experiment.mutable_entries();
    for (auto entry = own.rbegin(); entry != own.rend(); ++entry) {
      if (!keep_selected_runs(text, *entry) || entry->runs().empty() || is_hidden(entry->name()))
        continue;
      if (first_names.insert(entry->runs(0).name()).second) entries.push_back(std::move(*entry));
    }
    if (!first_names.empty()) used.push_back(&experiment);
  }
  std::ranges::reverse(entries);
  const auto is_exact = [&](const auto& entry) { return entry.runs(0).name() == text; };
  if (std::ranges::any_of(entries, is_exact)) std::erase_if(entries, std::not_fn(is_exact));
  return entries;
}

std::vector<std::string> missing_runs(const std::vector<pb::ExperimentEntry>& entries) {
  std::vector<std::string> sentences;
  for (const pb::ExperimentEntry& entry : entries) {
    for (const pb::ExperimentRun& run : entry.runs()) {
      if (is_present(run)) continue;
      const std::string& subject = run.name().empty() ? entry.model() : run.name();
      if (!run.is_removed()) {
        sentences.push_back(subject + " was not submitted; repeat the command to complete it");
      } else {
        sentences.push_back(subject +
                            (run.job().empty() ? " was renamed or removed" : " was removed"));
      }
    }
  }
  return sentences;
}

}  // namespace muster::wire
