#include "roles/coordinator/results/job_result.h"

#include <algorithm>
#include <span>

#include "base/check.h"
#include "base/engines.h"
#include "base/printable.h"
#include "base/token_lists.h"
#include "eval/task_data.h"
#include "roles/coordinator/results/item_result.h"
#include "roles/coordinator/voting/list_votes.h"
#include "wire/bounds.h"
#include "wire/records/run_key.h"
#include "wire/results/finished_task.h"
#include "wire/results/merge_scores.h"
#include "wire/route.h"
#include "wire/runs/file_facts.h"
#include "wire/segments.h"

namespace muster::roles::coordinator {
namespace {

void add_tolerance(std::span<const Item> items, const eval::Scoring& scoring, pb::TaskResult& out) {
  std::vector<double> tolerances;
  for (const Item& item : items) {
    if (item.value.tolerance > 0) tolerances.push_back(item.value.tolerance);
    if (is_tie(item, scoring)) out.set_ties(out.ties() + 1);
  }
  if (tolerances.empty()) return;
  std::sort(tolerances.begin(), tolerances.end());
  out.set_tolerance(tolerances[(tolerances.size() - 1) / 2]);
}

// Advice where 16-bit noise could decide at least one item in ten; otherwise empty.
std::string note_on_ties(const pb::TaskResult& task, const std::string& dtype) {
  const auto& classes = task.numeric_classes();
  const bool in_float32 = std::all_of(classes.begin(), classes.end(), [](const std::string& name) {
    return name.find("-float32-") != std::string::npos;
  });
  if (dtype.empty() || dtype == "float32" || in_float32 || 10 * task.ties() < task.items())
    return "";
  const std::string ties = "in " + std::to_string(task.ties()) + " of " +
                           std::to_string(task.items()) + " items the two best choices are within ";
  if (dtype == kPackedDtype)
    return ties +
           "the tolerance for llama.cpp, so a machine that swapped them would not be charged";
  return ties + "the rounding noise of " + dtype + "; use dtype=float32 for a stable score";
}

void add_note(const std::string& note, pb::TaskResult& out) {
  wire::add_notes({wire::make_note(pb::Note::OTHER, note)}, out);
}

// A machine that shifts log-probabilities by d changes a KL divergence by up to about d^2 / 2.
void add_token_lists(std::span<const Item> items, const std::string& dtype, pb::TaskResult& out) {
  constexpr double kSmallDivergence = 1e-3;  // About that of 8-bit weights.
  bool is_checked = false;
  for (const Item& item : items) {
    if (!item.facts->lists_tokens || !item.is_settled()) continue;
    is_checked = is_checked || item.votes_at_settling > 1;
    const size_t positions =
        std::min<size_t>(item.value.responses.front().tokens(), kMaxListedPositions);
    out.set_listed_tokens(out.listed_tokens() + static_cast<int64_t>(positions));
  }
  const double allowed = allowed_list_distance(out.tolerance());
  const bool is_packed = dtype == kPackedDtype;
  if (!is_checked || (!is_packed && allowed * allowed / 2 < kSmallDivergence)) return;
  add_note(
      "the cross-check is weak: its tolerance for " + (is_packed ? "llama.cpp" : dtype) +
          " is far above a small KL divergence, so a dishonest machine could change this figure",
      out);
}

// Votes are not compared by their cuts, so the machine that gave the value may have omitted one.
uint32_t prompt_cut_to(const Item& item) {
  if (!item.is_settled()) return 0;
  const auto reported = [](const Vote& vote) {
    return vote.responses.empty() ? 0 : vote.responses.front().cut_to();
  };
  for (const Vote& vote : item.votes.all()) {
    if (reported(vote) > 0 && item.decision().judge(vote).agrees) return reported(vote);
  }
  return reported(item.value);
}

// The last allowed token may also be the one that ends the text.
bool is_ended_by_limit(const Item& item) {
  if (!item.generates() || item.value.responses.empty()) return false;
  const pb::Ending ending = item.value.responses.front().ending();
  if (ending != pb::ENDING_UNSPECIFIED) return ending == pb::ENDING_LIMIT;
  const pb::Response response = item.value.responses.whole().front();
  if (static_cast<uint32_t>(response.token_ids_size()) < item.max_tokens) return false;
  const eval::Generation asked = item.for_scoring().requests.front().generation;
  const auto is_in_text = [&](const std::string& stop) {
    return response.text().find(stop) != std::string::npos;
  };
  return std::ranges::count(asked.end_tokens, *response.token_ids().rbegin()) == 0 &&
         std::ranges::none_of(asked.until, is_in_text);
}

// Perplexity has no prompt, and the pool cannot tell whether `muster ask` got rendered ones.
pb::Note note_on_template(const pb::JobRow& row, const FrozenTasks& tasks) {
  const bool has_prompts = std::ranges::any_of(tasks, [](const FrozenTask& task) {
    const eval::Output output = task.scoring.external.value_or(task.scoring.output);
    return output != eval::Output::kRolling && output != eval::Output::kUnscored;
  });
  if (!has_prompts || !row.model().has_chat_template() ||
      row.request().lm_eval().apply_chat_template())
    return {};
  // A file gets the template by default, so here its user or its layout has decided against it.
  if (wire::has_files(row.request())) {
    pb::Note note = wire::make_note(pb::Note::CHAT_TEMPLATE, wire::kPlainFileNote);
    note.set_level(pb::Note::SETTING);
    return note;
  }
  return wire::make_note(pb::Note::CHAT_TEMPLATE,
                         "the model has a chat template, which this run does not use; for an "
                         "instruct model, add --apply_chat_template, or --apply_chat_template auto "
                         "beside a base model");
}

std::string note_on_split_markers(const pb::ModelPin& model, const FrozenTask& task) {
  std::string markers;
  for (const std::string& marker : model.tokenizer_traits().split_markers())
    markers.append(markers.empty() ? "" : ", ").append(printable(marker));
  if (markers.empty() ||
      task.scoring.external.value_or(task.scoring.output) == eval::Output::kRolling)
    return "";
  return "the file does not mark " + markers +
         " of its chat template as special, so chat prompts may get other tokens than in training "
         "(convert the model again)";
}

wire::TaskAnswers view_of_items(std::span<const Item> items, bool is_file) {
  wire::TaskAnswers view{
      .items = {},
      .asked = [items](size_t i) { return items[i].for_scoring().requests.front().generation; },
      .text = [items](size_t i) { return items[i].value.responses.text(); },
      .whole = [items](size_t i) { return items[i].value.responses.whole().front(); }};
  view.items.reserve(items.size());
  for (const Item& item : items) {
    const Responses& responses = item.value.responses;
    if (failure_of(item, is_file)) {
      view.items.push_back({.facts = item.facts});
      continue;
    }
    view.items.push_back({.facts = item.facts,
                          .response = responses.empty() ? nullptr : &responses.front(),
                          .is_ended_by_limit = is_ended_by_limit(item),
                          .prompt_cut_to = prompt_cut_to(item)});
  }
  return view;
}

bool has_contested_vote(const Item* item) {
  if (!item->is_settled() || item->is_reused || !item->votes.disputed()) return false;
  const Decision decision = item->decision();
  return std::ranges::any_of(decision.standing,
                             [&](const Vote* vote) { return decision.judge(*vote).is_contested; });
}

void add_contests(std::span<const Item> own, pb::TaskResult& out) {
  int64_t by_one_owner = 0, by_one_vote = 0;
  for (const Item& item : own) {
    const std::vector<const Item*> parts = item.parts();
    const auto part = std::ranges::find_if(parts, has_contested_vote);
    if (part == parts.end() && !(item.was_won_by_one_owner && item.is_settled())) continue;
    ++((part == parts.end() ? item : **part).votes_at_settling == 1 ? by_one_vote : by_one_owner);
  }
  const auto add = [&](int64_t count, const char* words) {
    if (count > 0)
      add_note("in " + std::to_string(count) + " of " + std::to_string(own.size()) + words, out);
  };
  add(by_one_owner,
      " items one owner's machines outvoted another owner, and either may be wrong; add a third "
      "owner's machine and use --force");
  add(by_one_vote,
      " items another machine contradicted the only vote, and either may be wrong; use --force "
      "with --redundancy 2");
}

// The class that gave most values comes first.
void add_classes(std::span<const Item> items, pb::TaskResult& out) {
  std::map<std::string, size_t> values;
  for (const Item& item : items) {
    if (item.is_settled()) ++values[item.value.numeric_class];
  }
  std::vector<std::pair<std::string, size_t>> classes(values.begin(), values.end());
  std::ranges::stable_sort(classes, std::greater(), [](const auto& entry) { return entry.second; });
  classes.resize(std::min(classes.size(), wire::kMostClasses));
  for (const auto& [name, count] : classes) out.add_numeric_classes(name);
}

// The votes of a settled item, with one for all workers of a host.
size_t votes_of_hosts(const Item& item) {
  size_t least = item.votes_at_settling;
  for (const Item* part : item.parts()) {
    if (part->is_reused || part->votes.size() < 2) continue;
    const Decision decision = part->decision();
    std::set<std::string_view> hosts;
    for (const Vote* vote : decision.standing) {
      if (decision.judge(*vote).agrees) hosts.insert(vote->owner);
    }
    least = std::min(least, std::max<size_t>(hosts.size(), 1));
  }
  return least;
}

// An open item counts as having one vote, except in an open job, where it was dropped.
void add_votes(std::span<const Item> items, const pb::JobRequest& request, pb::TaskResult& out) {
  const uint32_t wanted = request.redundancy();
  uint32_t least = UINT32_MAX;
  for (const Item& item : items) {
    if (item.has_failed || (item.is_open() && request.is_open())) continue;
    const auto votes = static_cast<uint32_t>(item.is_open()              ? 1
                                             : are_owners_hosts(request) ? votes_of_hosts(item)
                                                                         : item.votes_at_settling);
    least = std::min(least, votes);
    if (votes < wanted) out.set_items_below(out.items_below() + 1);
    if (item.trusted_alone && request.trusted_alone())
      out.set_items_trusted_alone(out.items_trusted_alone() + 1);
    // The value is not reused if the run itself had stored it before a takeover.
    if (item.is_reused && item.value.is_reused) out.set_reused(out.reused() + 1);
  }
  out.set_wanted_votes(wanted);
  out.set_least_votes(least == UINT32_MAX ? 0 : least);
}

std::string note_on_unanswered(const Items& items) {
  if (!items.can_grow() || items.progress().settled() == items.size()) return "";
  return std::to_string(items.size() - items.progress().settled()) + " of " +
         std::to_string(items.size()) +
         " requests have no answer, because they failed or the job was closed first";
}

}  // namespace

Evaluate evaluation_of(const pb::JobRow& row, std::shared_ptr<const FrozenTasks> tasks,
                       const Items& items, const std::vector<size_t>& selected) {
  auto responses = std::make_shared<SettledResponses>(tasks->size());
  std::vector<std::string> causes(tasks->size());
  for (size_t i = 0; i < (selected.empty() ? tasks->size() : selected.size()); ++i) {
    const size_t task = selected.empty() ? i : selected[i];
    for (const Item& item : items.of_task(task)) {
      const auto failure = failure_of(item, wire::has_files(row.request()));
      (*responses)[task].push_back(failure ? Responses() : items.answer_of(item));
      if (failure && causes[task].empty())
        causes[task] = items.frozen().name_of(item) + ": " + *failure;
    }
  }
  const auto& groups = row.request().groups();
  return {key_of(row), std::move(tasks), std::move(responses), {groups.begin(), groups.end()},
          row,         std::move(causes)};
}

void add_metrics(const pb::JobResult& evaluated, pb::JobResult& result) {
  MUSTER_CHECK(evaluated.tasks_size() == result.tasks_size());
  for (int i = 0; i < result.tasks_size(); ++i) {
    merge_scores(evaluated.tasks(i), *result.mutable_tasks(i));
  }
  *result.mutable_groups() = evaluated.groups();
}

pb::TaskResult task_result(const pb::JobRow& row, const Items& items, size_t index,
                           const wire::Notes& notes) {
  const FrozenTask& task = items.frozen().tasks()[index];
  const std::span<const Item> own = items.of_task(index);
  pb::TaskResult added = wire::describe_task(task);
  added.set_task_digest(items.frozen().task_digest(index));
  added.set_uploaded(wire::route_of(row).is_upload());
  add_votes(own, row.request(), added);
  add_classes(own, added);
  wire::finish_task(row, task, view_of_items(own, wire::has_files(row.request())), added);
  add_contests(own, added);
  add_note(note_on_split_markers(row.model(), task), added);
  add_note(note_on_unanswered(items), added);
  add_tolerance(own, task.scoring, added);
  add_note(note_on_ties(added, row.model().dtype()), added);
  add_token_lists(own, row.model().dtype(), added);
  wire::add_notes(notes, added);
  added.set_provisional(std::ranges::any_of(own, &Item::provisional));
  return added;
}

pb::TaskResult unchecked_result(const pb::JobRow& row, const Items& items, size_t index) {
  pb::TaskResult result = wire::describe_task(items.frozen().tasks()[index]);
  result.set_uploaded(wire::route_of(row).is_upload());
  add_votes(items.of_task(index), row.request(), result);
  result.set_provisional(true);
  return result;
}

pb::JobResult job_result(const pb::JobRow& row, const Items& items, double seconds,
                         const wire::Notes& notes) {
  pb::JobResult out;
  for (size_t index = 0; index < items.frozen().tasks().size(); ++index)
    *out.add_tasks() = task_result(row, items, index, notes);
  wire::set_notes(notes, out);
  wire::add_notes({note_on_template(row, items.frozen().tasks())}, out);
  *out.mutable_model() = row.model();
  out.set_seconds(seconds);
  for (const std::string& name : items.progress().answered_classes()) out.add_numeric_classes(name);
  return out;
}

std::map<std::string, std::string> contested_votes(const Items& items) {
  std::map<std::string, std::string> found;
  for (const Item& whole : items) {
    for (const Item* item : whole.parts()) {
      if (!has_contested_vote(item)) continue;
      const Decision decision = item->decision();
      for (const Vote& vote : item->votes.all()) {
        if (found.contains(vote.machine) || !decision.judge(vote).is_contested) continue;
        found[vote.machine] = items.frozen().name_of(*item) + ", " + difference(vote, item->value);
      }
    }
  }
  return found;
}

}  // namespace muster::roles::coordinator
