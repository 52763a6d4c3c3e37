// What became of a run's items: a character each, a page of them, one whole; and its files.
#include <algorithm>
#include <atomic>
#include <cctype>
#include <charconv>
#include <limits>
#include <utility>

#include "base/lower_case.h"
#include "eval/values/tool_calls.h"
#include "results/results_file.h"
#include "web/accounts/accounts.h"
#include "web/accounts/request_keys.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/api/sample_text.h"
#include "web/http/json_reply.h"
#include "web/http/turn.h"
#include "web/items/group_filter.h"
#include "web/items/item_search.h"
#include "web/items/stored_parts.h"
#include "web/items/stored_task.h"
#include "web/json/citation.h"
#include "web/json/grade_json.h"
#include "web/json/job_json.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"
#include "web/verdicts/cause_cache.h"
#include "web/verdicts/other_grades.h"
#include "web/verdicts/verdict_json.h"
#include "wire/job_state.h"
#include "wire/results/grades.h"
#include "wire/results/item_marks.h"
#include "wire/route.h"

namespace muster::web {
namespace {

namespace mark = wire::item_mark;

constexpr int64_t kItemsOfAPage = 100, kMostItems = 4'294'967'295;
constexpr size_t kShortSearchBytes = size_t{8} << 20U, kLongSearchBytes = size_t{256} << 20U;
constexpr Rate kLongSearches{"long searches at", 0.2, 20};

// Set while a search reads more than kShortSearchBytes.
using LongSearch = std::shared_ptr<std::atomic_flag>;

// With what the requests for items share.
struct ItemSources : ApiSources {
  LongSearch long_search = std::make_shared<std::atomic_flag>();
  std::shared_ptr<CauseCache> causes = std::make_shared<CauseCache>();
};

// A task whose marks follow the verdict that the request asks for.
struct JudgedTask : RunTask {
  VerdictChoice verdict;
  RunGradings gradings;
  std::shared_ptr<const ItemCauses> causes;  // Null unless a scorer decides.

  [[nodiscard]] bool is_not_graded(size_t number) const {
    return causes && causes->at(number) == pb::MISS_NOT_GRADED &&
           wire::is_settled(wire::marks_of(marks[number]));
  }
};

// The task as the caller may see it. It lays the chosen grading over `run`.
tl::expected<JudgedTask, Problem> find_judged_task(const ItemSources& sources,
                                                   const Request& request,
                                                   const VerdictChoice& verdict, pb::JobRow& run,
                                                   const std::string& name,
                                                   const std::optional<Caller>& reader) {
  MUSTER_ANSWER(const wire::JobViewer viewer, job_viewer(sources, request));
  MUSTER_ANSWER(RunGradings gradings, apply_verdict(sources.archive, verdict, viewer, run));
  MUSTER_ANSWER(RunTask found, find_task(sources, run, name, reader));
  JudgedTask task{std::move(found), verdict, std::move(gradings), nullptr};
  if (!verdict.uses_scorer(task.outline.result)) return task;
  MUSTER_ANSWER(task.causes,
                sources.causes->get(sources.archive, run, task.outline.result, task.marks.size()));
  mark_by_causes(*task.causes, task.marks);
  return task;
}

Answer tell_marks(const ItemSources& sources, const Request& request, const Captured& captured) {
  Parameters parameters(request, {"task", "verdict"});
  const VerdictChoice verdict = read_verdict(parameters);
  const auto name = parameters.text("task", kMostTask);
  if (!name) parameters.refuse("task", "This parameter is required. Name a task.");
  MUSTER_ANSWER_CHECK(parameters);
  const std::string event = sources.events.last();
  MUSTER_ANSWER(JobNow job, find_run(sources, captured, request));
  MUSTER_ANSWER(const JudgedTask task,
                find_judged_task(sources, request, verdict, job.row, *name, std::nullopt));
  Json json{{"job", job.row.job()}, {"run", job.row.run()}, {"task", *name}, {"marks", task.marks}};
  if (!wire::is_over(job.row.state())) json["event"] = event;
  for (size_t number = 0; number < task.marks.size(); ++number) {
    if (task.is_not_graded(number)) json["not_graded"].push_back(number);
  }
  Reply reply = json_reply(json);
  set_tag(request, reply);
  return reply;
}

// ---- Pages.

struct ItemQuery {
  std::string only, text;  // Empty: all.
  std::optional<std::string> cursor;
  int64_t from = 0;
  size_t size = 0;
  std::set<pb::Miss> misses;         // The causes that `only` names.
  std::optional<int64_t> cell{};     // Of the confusion matrix.
  std::vector<size_t> cell_items{};  // Sorted. find_selection() sets them and `group_scores`.
  std::optional<GroupFilter> group{};
  GroupScores group_scores{};

  [[nodiscard]] bool is_filtered() const { return !only.empty() || !text.empty() || cell || group; }
};

bool is_filter(const std::string& word) {
  constexpr const char* kWords[] = {"right", "wrong",  "disagreed", "below",
                                    "ties",  "failed", "open",      "not_graded"};
  return std::find(std::begin(kWords), std::end(kWords), word) != std::end(kWords);
}

ItemQuery read_item_query(Parameters& parameters) {
  ItemQuery query;
  const auto from = parameters.number("from", 0, kMostItems);
  query.only = parameters.text("only", kMostText).value_or("");
  for (const pb::Miss miss : wire::kMisses) {
    if (query.only == "misses" || query.only == wire::miss_name(miss)) query.misses.insert(miss);
  }
  if (!query.only.empty() && !is_filter(query.only) && query.misses.empty()) {
    std::string words = "right, wrong, disagreed, below, ties, failed, open, misses";
    for (const pb::Miss miss : wire::kMisses) words.append(", ").append(wire::miss_name(miss));
    parameters.refuse("only", "Use one of: " + words + ", not_graded.");
  }
  query.text = lower(parameters.text("q", kMostText).value_or(""));
  query.cell = parameters.number("cell", 0, kMostItems);
  query.group = read_group_filter(parameters);
  query.cursor = parameters.text("cursor", kMostCursor);
  query.from = from.value_or(0);
  query.size =
      static_cast<size_t>(parameters.number("limit", 1, kMostOfAPage).value_or(kItemsOfAPage));
  if (from && (query.is_filtered() || query.cursor)) {
    parameters.refuse("from",
                      "This parameter cannot be combined with only, q, cell, group or cursor.");
  }
  return query;
}

bool is_among(const std::string& only, char its_mark) {
  const uint32_t marks = wire::marks_of(its_mark);
  const bool is_settled = (marks & mark::kSettled) != 0;
  if (only.empty()) return true;
  if (only == "failed" || wire::is_failed(marks)) return only == "failed" && wire::is_failed(marks);
  if (only == "open") return !is_settled;
  if (!is_settled) return false;
  if (only == "right") return (marks & mark::kRight) != 0;
  if (only == "wrong") return (marks & mark::kRight) == 0;
  if (only == "disagreed") return (marks & mark::kDisagreed) != 0;
  if (only == "below") return (marks & mark::kBelow) != 0;
  return (marks & mark::kTie) != 0;
}

// Without the task's causes, every item is a candidate for a cause.
bool takes(const ItemQuery& query, const JudgedTask& task, size_t number) {
  if (query.cell && !std::ranges::binary_search(query.cell_items, number)) return false;
  if (query.group) {
    const auto score = query.group_scores.of(number / static_cast<size_t>(task.outline.samples));
    if (!score) return false;
    if (query.group_scores.are_own && query.only == "right") return *score == 1;
    if (query.group_scores.are_own && query.only == "wrong") return *score < 1;
  }
  if (!query.misses.empty())
    return !task.causes || query.misses.contains(static_cast<pb::Miss>(task.causes->at(number)));
  if (query.only == "not_graded") return task.is_not_graded(number);
  if (!is_among(query.only, task.marks[number])) return false;
  const bool needs_verdict = query.only == "right" || query.only == "wrong";
  return !needs_verdict || (task.verdict.has_verdicts(task.outline) && !task.is_not_graded(number));
}

bool needs_search(const ItemQuery& query, const JudgedTask& task) {
  return !query.text.empty() || (!query.misses.empty() && !task.causes);
}

// It refers to both arguments.
ItemSearch search_for(const ItemQuery& query, const JudgedTask& task) {
  return {.task = task.name(),
          .phrase = query.text,
          .misses = query.misses,
          .is_candidate = [&](size_t number) { return takes(query, task, number); },
          .from = static_cast<size_t>(query.from),
          .end = task.marks.size(),
          .most = query.size,
          .max_bytes = kShortSearchBytes};
}

int64_t count_misses(const ItemQuery& query, const RunTask& task) {
  int64_t count = 0;
  for (const pb::Miss miss : query.misses) count += wire::count_of(miss, task.outline.result);
  return count;
}

Json matching(const ItemQuery& query, const JudgedTask& task) {
  if (!query.text.empty()) return nullptr;
  if (!query.misses.empty() && !query.cell && !query.group) return count_misses(query, task);
  int64_t count = 0;
  for (size_t number = 0; number < task.marks.size(); ++number)
    count += takes(query, task, number) ? 1 : 0;
  return count;
}

// The marks hold neither texts nor causes, so prompts and results are read. Every search may read a
// little. One at a time reads much more, and the other workers stay free for everybody else.
Result<PickedItems> pick_searched(const ApiSources& sources, const Request& request,
                                  const LongSearch& long_search, const pb::JobRow& run,
                                  TaskText& text, ItemSearch search) {
  const ItemRange range{static_cast<int64_t>(search.from), search.end, search.most};
  MUSTER_TRY(FoundItems found, search_items(sources.archive, run, text, search));
  const bool is_unfinished = found.end < search.end && found.numbers.size() <= search.most;
  const auto turn = is_unfinished ? take_turn(long_search) : nullptr;
  if (turn &&
      sources.accounts.spend(kLongSearches, network_of(sources.accounts.client(request).address))) {
    search.from = found.end;
    search.most -= found.numbers.size();
    search.max_bytes = kLongSearchBytes;
    MUSTER_TRY(FoundItems more, search_items(sources.archive, run, text, search));
    found.numbers.merge(more.numbers);
    found.end = more.end;
  }
  PickedItems picked =
      pick_items(range, [&](size_t number) { return found.numbers.contains(number); });
  if (!picked.next && found.end < range.end) picked.next = static_cast<int64_t>(found.end);
  return picked;
}

Result<PickedItems> pick_listed(const ItemSources& sources, const Request& request,
                                const pb::JobRow& run, JudgedTask& task, const ItemQuery& query) {
  const ItemSearch search = search_for(query, task);
  if (!needs_search(query, task))
    return pick_items({query.from, search.end, query.size}, search.is_candidate);
  if (!query.misses.empty() && count_misses(query, task) == 0) return PickedItems();
  return pick_searched(sources, request, sources.long_search, run, task.text, search);
}

tl::unexpected<Problem> text_is_private() {
  return problem(ProblemKind::kForbidden,
                 "The text of an uploaded job, or of one with its own chat template, is available "
                 "only to the job's submitter and to operators. That of a checkpoint needs a "
                 "sign-in. For that of a gated data set, ask an operator.");
}

tl::expected<void, Problem> check_text(const RunTask& task) {
  const TextStatus status = task.text.status();
  if (status == TextStatus::kShown) return {};
  if (status == TextStatus::kPrivate) return text_is_private();
  return problem(ProblemKind::kGone,
                 status == TextStatus::kDropped
                     ? "The text of these items is no longer stored."
                     : "The text of these items is not available, because another release of "
                       "muster built them.");
}

// With its texts, if the caller may read them.
tl::expected<JudgedTask, Problem> task_for(const ItemSources& sources, const Request& request,
                                           const VerdictChoice& verdict, pb::JobRow& run,
                                           const std::string& name) {
  MUSTER_ANSWER(const auto caller, reader_of(sources, request, run));
  return find_judged_task(sources, request, verdict, run, name, caller);
}

// Only those who may read the task's texts get its parts.
tl::expected<results::TaskColumns, Problem> readable_parts(const ApiSources& sources,
                                                           const pb::JobRow& run,
                                                           const JudgedTask& task) {
  if (task.text.status() == TextStatus::kPrivate) return text_is_private();
  if (task.text.status() != TextStatus::kShown) return results::TaskColumns();
  auto parts = read_stored_parts(sources.archive, {run, {}}, task.name(), task.verdict.lead);
  if (!parts && parts.error().code == Code::kUnsupported)
    return problem(ProblemKind::kConflict,
                   "The scores cannot be grouped: " + parts.error().message + ".");
  MUSTER_ANSWER(results::TaskColumns columns, std::move(parts));
  return columns;
}

tl::expected<void, Problem> find_selection(const ApiSources& sources, const pb::JobRow& run,
                                           const JudgedTask& task, ItemQuery& query) {
  if (query.group) {
    MUSTER_ANSWER_DONE(check_text(task));
    MUSTER_ANSWER(query.group_scores, read_group_scores(sources.archive, {run, {}}, task.name(),
                                                        task.verdict.lead, *query.group));
  }
  if (!query.cell) return {};
  MUSTER_ANSWER(const results::TaskColumns parts, readable_parts(sources, run, task));
  const results::TaskColumn* labels =
      results::find_parts(parts, task.name(), results::Part::kLabel);
  if (labels == nullptr || *query.cell >= std::ssize(labels->confusions))
    return problem(ProblemKind::kNotFound,
                   "The confusion matrix of " + task.name() + " has no such cell.");
  query.cell_items = labels->confusions[static_cast<size_t>(*query.cell)].items;
  return {};
}

// The last rows are missing if the first ones have very long prompts.
tl::expected<Json, Problem> item_rows_json(const ApiSources& sources, const pb::JobRow& run,
                                           JudgedTask& task, const std::vector<int64_t>& numbers,
                                           const std::string& phrase = "") {
  std::vector<int64_t> settled;
  for (const int64_t number : numbers) {
    if (task.marks[static_cast<size_t>(number)] != wire::kOpenItem) settled.push_back(number);
  }
  MUSTER_ANSWER(const auto results, results_of(sources.archive, run, task.name(), settled));
  Json rows = Json::array();
  for (const int64_t number : numbers) {
    MUSTER_ANSWER(const ItemView item, view_of(run, task, results, number));
    Json row = item_row_json(item);
    add_verdict_to_row(task.verdict, task.outline, item, row);
    if (Json match = phrase.empty() ? Json() : match_json(item, phrase); !match.is_null())
      row["match"] = std::move(match);
    rows.push_back(std::move(row));
    if (task.text.has_read_enough()) break;
  }
  return rows;
}

Answer list_items(const ItemSources& sources, const Request& request, const Captured& captured) {
  Parameters parameters(request, {"from", "only", "q", "cell", "part", "group_by", "group", "limit",
                                  "cursor", "verdict"});
  ItemQuery query = read_item_query(parameters);
  const VerdictChoice verdict = read_verdict(parameters);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(JobNow job, find_run(sources, captured, request));
  MUSTER_ANSWER(JudgedTask task, task_for(sources, request, verdict, job.row, captured.at("task")));
  if (!query.text.empty() && task.text.status() == TextStatus::kPrivate) return text_is_private();
  MUSTER_ANSWER_DONE(find_selection(sources, job.row, task, query));
  MUSTER_ANSWER(const auto pool, sources.archive.pool());
  const Cursors cursors(pool.pool());
  const std::string list = "items " + job.row.job() + "." + std::to_string(job.row.run()) + " " +
                           task.name() + " " + query.only +
                           (query.cell ? " " + std::to_string(*query.cell) : "") + "\n" +
                           query.text + (query.group ? "\n" + query.group->text() : "");
  if (query.cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *query.cursor, 0));
    query.from = place.get<int64_t>();
  }
  MUSTER_ANSWER(PickedItems picked, pick_listed(sources, request, job.row, task, query));
  MUSTER_ANSWER(Json rows, item_rows_json(sources, job.row, task, picked.numbers, query.text));
  if (rows.size() < picked.numbers.size()) picked.next = picked.numbers[rows.size()];
  Reply reply =
      json_reply({{"items", std::move(rows)},
                  {"next", picked.next ? Json(cursors.make(list, *picked.next)) : Json(nullptr)},
                  {"matching", matching(query, task)},
                  {"text_status", to_string(task.text.status())}});
  set_tag(request, job.row, reply);
  return reply;
}

// ---- One item.

tl::expected<int64_t, Problem> item_number(const RunTask& task, const std::string& text) {
  int64_t number = -1;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_number = error == std::errc() && end == text.data() + text.size() && number >= 0;
  if (is_number && number < static_cast<int64_t>(task.marks.size())) return number;
  if (task.marks.empty()) {
    return problem(ProblemKind::kNotFound, "This run has no items of " + task.name() + " yet.");
  }
  return problem(ProblemKind::kNotFound, task.name() + " has no item '" + text +
                                             "' in this run. Use a number from 0 to " +
                                             std::to_string(task.marks.size() - 1) + ".");
}

// The items of the same document. Texts can be long, so only those near `number` are read.
std::vector<int64_t> sample_numbers(const RunTask& task, int64_t number) {
  constexpr int64_t kMaxListedSamples = 64;
  const int64_t index = number % task.outline.samples, first = number - index % kMaxListedSamples;
  const auto end = std::min<int64_t>(
      {first + kMaxListedSamples, number - index + task.outline.samples, std::ssize(task.marks)});
  std::vector<int64_t> numbers;
  for (int64_t one = first; one < end; ++one) numbers.push_back(one);
  return numbers;
}

// The last item before `end` that the query takes, or null. A search reads forward, so it tries
// growing stretches, until one is too long for a short search.
Result<Json> previous_match(io::Archive& archive, const pb::JobRow& run, JudgedTask& task,
                            const ItemQuery& query, size_t end) {
  if (!needs_search(query, task)) {
    while (end > 0 && !takes(query, task, end - 1)) --end;
    return end > 0 ? Json(end - 1) : Json();
  }
  ItemSearch search = search_for(query, task);
  for (search.most = kItemsOfAPage; end > 0; search.most *= 4) {
    search.end = end;
    search.from = end - std::min(end, search.most);
    MUSTER_TRY(const FoundItems found, search_items(archive, run, task.text, search));
    if (found.end < end) break;
    if (!found.numbers.empty()) return Json(*found.numbers.rbegin());
    end = search.from;
  }
  return Json();
}

Result<Json> neighbours_json(const ItemSources& sources, const Request& request,
                             const pb::JobRow& run, JudgedTask& task, const ItemQuery& query,
                             int64_t number) {
  const auto next_in = [&](ItemQuery list) -> Result<Json> {
    list.from = number + 1;
    list.size = 1;
    MUSTER_TRY(const PickedItems picked, pick_listed(sources, request, run, task, list));
    return picked.numbers.empty() ? Json() : Json(picked.numbers.front());
  };
  Json json;
  MUSTER_TRY(json["previous"],
             previous_match(sources.archive, run, task, query, static_cast<size_t>(number)));
  MUSTER_TRY(json["next"], next_in(query));
  MUSTER_TRY(json["next_wrong"], next_in({.only = "wrong"}));
  return json;
}

Answer tell_item(const ItemSources& sources, const Request& request, const Captured& captured) {
  Parameters parameters(request,
                        {"whole", "verdict", "only", "q", "cell", "part", "group_by", "group"});
  const bool whole = parameters.flag("whole");
  ItemQuery query = read_item_query(parameters);
  const VerdictChoice verdict = read_verdict(parameters);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(JobNow job, find_run(sources, captured, request));
  MUSTER_ANSWER(JudgedTask task, task_for(sources, request, verdict, job.row, captured.at("task")));
  if (!query.text.empty() && task.text.status() == TextStatus::kPrivate) return text_is_private();
  MUSTER_ANSWER_DONE(find_selection(sources, job.row, task, query));
  MUSTER_ANSWER(const int64_t number, item_number(task, captured.at("number")));
  MUSTER_ANSWER(const auto results, results_of(sources.archive, job.row, task.name(), {number}));
  MUSTER_ANSWER(const ItemView item, view_of(job.row, task, results, number));
  Json json = item_json(item, whole);
  json.update(run_task_json(job.row, task));
  if (task.outline.samples > 1) {
    MUSTER_ANSWER(json["samples"],
                  item_rows_json(sources, job.row, task, sample_numbers(task, number)));
  }
  if (verdict.is_asked) {
    add_verdict_to_item(verdict, task.outline, item, json);
    MUSTER_ANSWER(json["other_grades"],
                  other_grades_json(sources.archive, job.row, task.gradings, item));
    MUSTER_ANSWER(json["neighbours"],
                  neighbours_json(sources, request, job.row, task, query, number));
  }
  Reply reply = json_reply(json);
  set_tag(request, job.row, reply);
  return reply;
}

// ---- Files, and how to cite it.

tl::expected<JobNow, Problem> find_done(const ApiSources& sources, const Captured& captured,
                                        const Request& request) {
  MUSTER_ANSWER(JobNow job, find_run(sources, captured, request));
  if (job.row.state() == pb::JOB_STATE_DONE) return job;
  return problem(ProblemKind::kConflict,
                 "This run has no results. Its state is " + job_state(job.row) + ".");
}

// The run whose file is asked for. One that failed or was cancelled requires `partial`.
tl::expected<JobNow, Problem> find_with_files(const ApiSources& sources, const Captured& captured,
                                              const Request& request) {
  Parameters parameters(request, {"partial", "verdict"});
  const VerdictChoice verdict = read_verdict(parameters);
  const bool partial = parameters.flag("partial");
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(JobNow job, partial ? find_run(sources, captured, request)
                                    : find_done(sources, captured, request));
  MUSTER_ANSWER(const wire::JobViewer viewer, job_viewer(sources, request));
  MUSTER_ANSWER_DONE(apply_verdict(sources.archive, verdict, viewer, job.row));
  if (wire::is_over(job.row.state())) return job;
  return problem(ProblemKind::kConflict, "This run has no files until it has ended.");
}

// The configuration of each task in the run's manifest. It may quote the task's prompts.
Result<Json> task_configs(const ApiSources& sources, const pb::JobRow& run,
                          wire::TextAccess access) {
  Json configs = Json::object();
  MUSTER_TRY(const auto outlines, read_outlines(sources.archive, run));
  for (const TaskOutline& task : outlines) {
    if (!wire::may_read(access, task.is_gated)) continue;
    if (auto config = parse_json(task.config, task.config.size())) {
      configs[task.task] = eval::values::without_call_format(*std::move(config));
    }
  }
  return configs;
}

// As `muster run --output_path` writes it, to the last byte, but for the path of a model in
// somebody else's directory.
Answer tell_results(const ApiSources& sources, const Request& request, const Captured& captured) {
  MUSTER_ANSWER(const auto caller, sources.accounts.who(request));
  MUSTER_ANSWER(JobNow job, find_with_files(sources, captured, request));
  hide_path(caller, job.row);
  wire::hide_private_options(job_viewer(sources, caller, request.field(kLinkKeysField)), job.row);
  MUSTER_ANSWER(
      const wire::TextAccess access,
      text_access_of(sources, with_link_keys(caller, request.field(kLinkKeysField)), job.row));
  MUSTER_ANSWER(const Json configs, task_configs(sources, job.row, access));
  const std::string text =
      results::results_json(job.row, results::typed_names(job.row), configs).dump(2) + "\n";
  Reply reply{.type = "application/json", .body = std::make_shared<const std::string>(text)};
  reply.fields.emplace_back("Content-Disposition", "attachment; filename=\"results_" +
                                                       job.row.job() + "_" +
                                                       std::to_string(job.row.run()) + ".json\"");
  set_tag(request, reply);
  if (caller) make_private(reply);
  return reply;
}

// An upload's task name may have any character; a file name in a header may not.
std::string file_name_part(std::string name) {
  const auto is_unsafe = [](unsigned char byte) {
    return byte >= 0x80 || (std::isalnum(byte) == 0 && byte != '-' && byte != '.');
  };
  std::replace_if(name.begin(), name.end(), is_unsafe, '_');
  return name;
}

// lm-eval's samples of a task.
Answer tell_samples(const ApiSources& sources, const Request& request, const Captured& captured) {
  MUSTER_ANSWER(const JobNow job, find_with_files(sources, captured, request));
  MUSTER_ANSWER(const auto reader, reader_of(sources, request, job.row));
  MUSTER_ANSWER(const RunTask task, find_task(sources, job.row, captured.at("task"), reader));
  if (!task.is_kept)
    return problem(ProblemKind::kConflict, "This run has no answers for " + task.name() + ".");
  MUSTER_ANSWER_DONE(check_text(task));
  MUSTER_ANSWER(Reply reply, samples_reply(sources.archive, job.row, task));
  reply.fields.emplace_back("Content-Disposition",
                            "attachment; filename=\"samples_" + file_name_part(task.name()) + "_" +
                                job.row.job() + "_" + std::to_string(job.row.run()) + ".jsonl\"");
  reply.body ? set_tag(request, job.row, reply) : make_private(reply);
  return reply;
}

tl::expected<Json, Problem> column_scores_json(io::Archive& archive, const pb::JobRow& run,
                                               const JudgedTask& task, const std::string& column) {
  const pb::Metric* metric = wire::leading_metric(task.outline.result, task.verdict.lead);
  if (metric == nullptr || !metric->traits().has_value_index())
    return problem(ProblemKind::kConflict, "The items of " + task.name() + " have no scores.");
  auto read = read_column_values(archive, run, task.outline.result, *metric, column);
  if (!read && (read.error().code == Code::kUnsupported || read.error().code == Code::kNotFound)) {
    return problem(
        read.error().code == Code::kNotFound ? ProblemKind::kNotFound : ProblemKind::kConflict,
        "The scores cannot be grouped: " + read.error().message + ".");
  }
  MUSTER_ANSWER(ColumnValues values, std::move(read));
  const auto samples = static_cast<size_t>(task.outline.samples);
  for (size_t i = 0; i < std::min(task.marks.size(), values.scores.size() * samples); ++i) {
    if (task.is_not_graded(i))
      values.scores[i / samples] = std::numeric_limits<double>::quiet_NaN();
  }
  Json items = Json::array();
  for (const results::ValueScore& score : results::scores_by_value(values.cells, values.scores)) {
    items.push_back(results::value_score_json(score));
    items.back()["key"] = results::group_key(score.value);
  }
  const wire::MetricName name = wire::split_metric_name(metric->name());
  return Json{{"column", values.cells.name},
              {"metric", name.metric},
              {"filter", name.filter},
              {"items", std::move(items)}};
}

Answer get_column_scores(const ItemSources& sources, const Request& request,
                         const Captured& captured) {
  Parameters parameters(request, {"task", "group_by", "verdict"});
  const auto name = parameters.text("task", kMostTask),
             column = parameters.text("group_by", kMostText);
  if (!name) parameters.refuse("task", "This parameter is required. Name a task.");
  if (!column) parameters.refuse("group_by", "This parameter is required. Name a column.");
  const VerdictChoice verdict = read_verdict(parameters);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(JobNow job, find_done(sources, captured, request));
  MUSTER_ANSWER(const JudgedTask task, task_for(sources, request, verdict, job.row, *name));
  MUSTER_ANSWER_DONE(check_text(task));
  if (!wire::route_of(job.row).is_upload())
    return problem(ProblemKind::kNotFound, "Only a user's own file has columns.");
  MUSTER_ANSWER(const Json json, column_scores_json(sources.archive, job.row, task, *column));
  Reply reply = json_reply(json);
  make_private(reply);
  return reply;
}

Answer get_parts(const ItemSources& sources, const Request& request, const Captured& captured) {
  Parameters parameters(request, {"task", "verdict"});
  const auto name = parameters.text("task", kMostTask);
  if (!name) parameters.refuse("task", "This parameter is required. Name a task.");
  const VerdictChoice verdict = read_verdict(parameters);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(JobNow job, find_done(sources, captured, request));
  MUSTER_ANSWER(const JudgedTask task, task_for(sources, request, verdict, job.row, *name));
  MUSTER_ANSWER(const results::TaskColumns parts, readable_parts(sources, job.row, task));
  Reply reply = json_reply(parts_json(parts));
  make_private(reply);
  return reply;
}

// As whoever asks has it: nobody else is told.
std::optional<std::string> site_of(const ApiSources& sources, const Request& request) {
  if (sources.accounts.policy().is_local()) return std::nullopt;
  const std::string_view host = request.field("host");
  if (host.empty()) return "";
  const bool is_secure = sources.accounts.client(request).is_secure;
  return (is_secure ? "https://" : "http://") + std::string(host);
}

Answer cite_run(const ApiSources& sources, const Request& request, const Captured& captured) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const JobNow job, find_done(sources, captured, request));
  if (wire::route_of(job.row).is_upload() && !sources.accounts.policy().is_local()) {
    return problem(ProblemKind::kConflict,
                   "An uploaded job has no citation, because the pool cannot confirm what its "
                   "tasks are.");
  }
  MUSTER_ANSWER(const auto marks, sources.archive.marks(job.row.job(), job.row.run()));
  return json_reply(citation_json(job.row, marks, site_of(sources, request)));
}

}  // namespace

void add_item_routes(Routes& routes, const ApiSources& sources) {
  const ItemSources shared{sources};
  const auto add = [&](const char* path, const auto& answer) {
    routes.add("GET", std::string("/jobs/{job}/runs/{run}") + path,
               [=](const Request& request, const Captured& captured) {
                 return answer(shared, request, captured);
               });
  };
  add("/marks", tell_marks);
  add("/scores", get_column_scores);
  add("/parts", get_parts);
  add("/items/{task}", list_items);
  add("/items/{task}/{number}", tell_item);
  add("/files/results.json", tell_results);
  add("/files/samples/{task}.jsonl", tell_samples);
  add("/cite", cite_run);
}

}  // namespace muster::web
