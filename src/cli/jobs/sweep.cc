#include "cli/jobs/sweep.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iterator>
#include <numeric>
#include <set>
#include <thread>
#include <utility>

#include "base/printable.h"
#include "cli/comparison/ranking_output.h"
#include "cli/jobs/grouped_scores.h"
#include "cli/jobs/joined_runs.h"
#include "cli/jobs/miss_advice.h"
#include "cli/jobs/sweep_ranking.h"
#include "cli/jobs/sweep_summary.h"
#include "cli/local/borrowed_nodes.h"
#include "cli/local/local_run.h"
#include "cli/output/invocation.h"
#include "cli/output/job_list.h"
#include "cli/output/plot_link.h"
#include "cli/output/result_files.h"
#include "cli/output/results.h"
#include "cli/output/table.h"
#include "cli/output/terminal.h"
#include "cli/summary/summary_text.h"
#include "client/gradings.h"
#include "client/job_pages.h"
#include "compat/phrases.h"
#include "results/ranking/summary.h"
#include "results/summary/summary_json.h"
#include "wire/failure.h"
#include "wire/job_state.h"
#include "wire/pages/pages.h"
#include "wire/results/subset_score.h"
#include "wire/results/unchecked_scores.h"
#include "wire/route.h"
#include "wire/runs/unfinished_run.h"

namespace muster::cli {
namespace {

// A poll makes one call per running job, so a large sweep polls less often.
constexpr std::chrono::milliseconds kMinPollInterval{500}, kPollIntervalPerJob{50}, kSleepSlice{50};
constexpr const char* kLostServer = "lost the connection to the server";

// One entry per model: its first job with an error, or else one that is unfinished, or else its
// first.
std::vector<const SweepJob*> deciding_jobs(const std::vector<SweepJob>& jobs) {
  std::vector<const SweepJob*> deciding;
  for (const SweepJob& job : jobs) {
    if (job.part == 0) deciding.push_back(&job);
    const bool is_worse = job.error || job.row.state() != pb::JOB_STATE_DONE;
    if (is_worse && !deciding.back()->error) deciding.back() = &job;
  }
  return deciding;
}

std::vector<pb::JobRow> ended_runs(std::span<const SweepJob> jobs) {
  std::vector<pb::JobRow> runs;
  for (const SweepJob& job : jobs) {
    if (wire::is_over(job.row.state())) runs.push_back(job.row);
  }
  return runs;
}

// One is enough to show how the two metrics differ. Null if no job has one.
const SweepJob* job_with_example(const std::vector<SweepJob>& jobs) {
  const auto found =
      std::ranges::find_if(jobs, [](const auto& job) { return !job.example.empty(); });
  return found == jobs.end() ? nullptr : &*found;
}

results::Summary summary_of_jobs(const std::vector<SweepJob>& jobs, wire::Lead lead) {
  std::vector<results::SummaryRow> rows;
  for (const SweepJob* deciding : deciding_jobs(jobs)) {
    const SweepJob& job = *deciding;
    const auto runs = ended_runs({deciding - job.part, jobs.back().part + 1});
    pb::JobRow run = wire::is_over(job.row.state()) ? joined_run(runs) : job.row;
    run.set_job(job.row.job());
    run.set_run(job.row.run());
    const bool is_accepted = !job.row.job().empty();
    rows.push_back({.model = job.model,
                    .state = std::string(is_accepted ? wire::state_word(job.row) : "not submitted"),
                    .reason = job.error ? printable(job.error->message, 4000) : "",
                    .results_file = job.results_file.string(),
                    .run = std::move(run),
                    .grouped = (deciding - job.part)->grouped(),
                    .variant = job.variant});
    if (wire::is_over(job.row.state()) && runs.size() > 1) rows.back().parts = runs;
  }
  return results::Summary(std::move(rows), lead);
}

// A Summary has only the final scores of ended runs, as its files and JSON must. For the table, a
// running job therefore poses as one that was stopped with its latest scores.
void show_provisional_scores(results::SummaryRow& row) {
  row.parts.clear();
  *row.run.mutable_partial() = wire::scores_so_far(row.run);
  for (pb::TaskResult& task : *row.run.mutable_partial()->mutable_tasks()) task.clear_provisional();
  row.run.set_state(pb::JOB_STATE_CANCELLED);
  row.state += ", provisional";
}

std::string summary_text(std::vector<results::SummaryRow> rows, wire::Lead lead) {
  bool has_provisional = false;
  for (results::SummaryRow& row : rows) {
    if (has_provisional_scores(row.run)) {
      show_provisional_scores(row);
      has_provisional = true;
    }
  }
  const results::Summary summary(std::move(rows), lead);
  constexpr size_t kTextColumnsAtEnd = 2;  // Job and State.
  const auto cells = summary.table();
  std::vector<Table::Column> columns;
  for (const std::string& name : cells.front()) {
    const bool is_text =
        columns.empty() || columns.size() + kTextColumnsAtEnd >= cells.front().size();
    columns.push_back({printable(name), is_text ? Table::Align::kLeft : Table::Align::kRight});
  }
  Table table(std::move(columns));
  for (size_t i = 1; i < cells.size(); ++i) table.add_row(cells[i]);
  std::string legend;
  std::vector<std::string> lines = summary.legend();
  if (!invocation().is_brief) std::ranges::move(summary.notes(), std::back_inserter(lines));
  for (const std::string& line : lines) {
    legend.append(legend.empty() ? "\n" : "").append(printable(line, 1000)).append("\n");
  }
  if (has_provisional) legend += "A provisional score can change until its answers are checked.\n";
  return table.text() + legend;
}

// `muster results` learns from the ranking how its runs differ, or from the requests if some still
// run.
std::vector<results::SummaryRow> rows_with_variants(const results::Summary& summary,
                                                    const std::optional<results::Ranking>& ranking,
                                                    const SweepReader& reader) {
  const std::span<const SweepJob> jobs = reader.jobs();
  const size_t parts = jobs.back().part + 1;
  std::vector<results::SummaryRow> rows = summary.rows();
  for (size_t i = 0; i < rows.size(); ++i) rows[i].variant = jobs[i * parts].shown_variant();
  if (!ranking) return rows;
  for (const results::Ranking::Task& task : ranking->tasks) {
    for (const results::Ranking::Row& row : task.rows) {
      if (Json& variant = rows[reader.job_of_run(row.index) / parts].variant; variant.empty())
        variant = row.variant;
    }
  }
  return rows;
}

// Empty unless two of the jobs have answers without a score.
std::string how_to_compare_answers(const std::vector<SweepJob>& jobs) {
  std::vector<std::string> ids;
  for (const size_t index : typed_order(jobs)) {
    if (std::ranges::any_of(jobs[index].row.result().tasks(), wire::is_ungraded))
      ids.push_back(jobs[index].row.job());
  }
  if (ids.size() < 2 || !runs_are_kept()) return "";
  return "questions without targets get no score; to compare the answers: muster compare " +
         ids.front() + " " + ids.back() + invocation().pool_flags + " --show changed";
}

// Empty unless the run has token lists.
std::string how_to_get_divergence(const pb::JobRow& run) {
  const auto has_lists = [](const pb::TaskResult& task) { return task.listed_tokens() > 0; };
  if (std::ranges::none_of(run.result().tasks(), has_lists)) return "";
  std::string advice =
      "a KL divergence needs two models: name the original first, and the others after it";
  if (!runs_are_kept()) return advice;
  return advice + ". This run is reused then. For another such run: muster compare " + run.job() +
         " OTHER" + invocation().pool_flags;
}

// The jobs as one. A job that is not prepared yet counts as the largest with the same tasks.
pb::JobRow combined_progress(const std::vector<SweepJob>& jobs) {
  std::vector<int64_t> largest(jobs.back().part + 1);
  for (const SweepJob& job : jobs)
    largest[job.part] = std::max(largest[job.part], job.row.total_items());
  pb::JobRow sum;
  bool all_wait = true, is_time_known = true;
  for (const SweepJob& job : jobs) {
    if (job.error || !(job.has_run || job.is_unsubmitted())) continue;
    const int64_t total = job.row.total_items() > 0 ? job.row.total_items() : largest[job.part];
    const bool is_done = job.row.state() == pb::JOB_STATE_DONE;
    sum.set_total_items(sum.total_items() + total);
    sum.set_settled_items(sum.settled_items() + (is_done ? total : job.row.settled_items()));
    pb::Activity& activity = *sum.mutable_activity();
    activity.set_machines(activity.machines() + job.row.activity().machines());
    activity.set_open_tokens(activity.open_tokens() + job.row.activity().open_tokens());
    activity.set_tokens_per_second(activity.tokens_per_second() +
                                   job.row.activity().tokens_per_second());
    activity.set_running_texts(activity.running_texts() + job.row.activity().running_texts());
    activity.set_max_texts(activity.max_texts() + job.row.activity().max_texts());
    activity.set_items_done(activity.items_done() + (is_done ? static_cast<double>(total)
                                                             : job.row.activity().items_done()));
    activity.set_answered(activity.answered() + (is_done ? total : job.row.activity().answered()));
    if (activity.limit().empty()) {
      activity.set_limit(job.row.activity().limit());
      activity.set_limit_cause(job.row.activity().limit_cause());
    }
    if (!job.is_running()) continue;
    activity.set_items_per_second(activity.items_per_second() +
                                  job.row.activity().items_per_second());
    // A coordinator withholds the time when its rate says little about the rest.
    is_time_known &=
        job.row.activity().items_per_second() <= 0 || job.row.activity().has_seconds_left();
    all_wait = all_wait && !job.row.reason().empty();
    if (!sum.reason().empty()) continue;
    sum.set_reason(job.row.reason());
    sum.set_cause(job.row.cause());
    sum.set_coordinator(job.row.coordinator());
  }
  if (const double rate = sum.activity().items_per_second(); rate > 0 && is_time_known) {
    sum.mutable_activity()->set_seconds_left(
        (static_cast<double>(sum.total_items()) - sum.activity().items_done()) / rate);
  }
  if (!all_wait) sum.clear_reason();
  if (sum.total_items() == 0)
    sum.mutable_activity()->set_phase(jobs.front().row.activity().phase());
  return sum;
}

bool are_template_notes_due(const SweepJob& job, const pb::JobRow& row) {
  return !job.has_read_notes && row.request().lm_eval().apply_chat_template() &&
         !row.model().has_served() && !wire::manifest_of(row).empty();
}

}  // namespace

std::vector<size_t> typed_order(std::span<const SweepJob> jobs) {
  std::vector<size_t> order(jobs.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&](size_t index) { return jobs[index].typed_place; });
  return order;
}

Result<pb::JobRow> current_row(client::PoolClient& pool, const std::string& job,
                               const std::function<bool(const pb::JobUpdate&)>& keep_watching) {
  Result<pb::JobRow> row = fail(Code::kUnavailable, kLostServer);
  MUSTER_TRY_STATUS(pool.watch(job, [&](const pb::JobUpdate& update) {
    if (!update.has_failure() && keep_watching && keep_watching(update)) return true;
    row = update.row();
    if (update.has_failure()) row = fail(wire::to_error(update.failure()));
    return false;
  }));
  return row;
}

Sweep::Sweep(client::PoolClient& pool, JobOutput output, std::vector<SweepJob> jobs)
    : pool_(pool),
      output_(std::move(output)),
      jobs_(std::move(jobs)),
      earlier_on_news_(pool.on_news) {
  if (!is_single()) interrupt_.emplace(pool_);
  if (is_single() && !shows_summary()) return;
  pool_.on_news = [this](const std::string& news) {
    if (news_.insert(news).second) view_.say("muster: " + news);
  };
}

Sweep::~Sweep() {
  view_.clear();
  pool_.on_news = std::move(earlier_on_news_);
}

size_t Sweep::running() const {
  return static_cast<size_t>(std::ranges::count_if(jobs_, &SweepJob::is_running));
}

bool Sweep::is_one_model() const { return jobs_.back().part + 1 == jobs_.size(); }

std::span<SweepJob> Sweep::jobs_of_model(const SweepJob& job) {
  return std::span(jobs_).subspan(static_cast<size_t>(&job - jobs_.data()) - job.part,
                                  jobs_.back().part + 1);
}

void Sweep::print_event(const SweepJob& job, Json line) const {
  if (!output_.json) return;
  if (is_single()) return print_json_line(line);
  line["model"] = job.model;
  if (!job.variant.is_null()) line["variant"] = job.variant;
  line["job"] = job.row.job().empty() ? Json() : Json(job.row.job());
  print_json_line(line);
}

void Sweep::record_as(const RecordedCommand& command, const std::string& name) {
  recorder_.emplace(pool_, command, name);
  for (const size_t index : typed_order(jobs_)) {
    const SweepJob& job = jobs_[index];
    recorder_->plan(job.model, job.variant, job.part, job.run_name);
  }
}

void Sweep::record(const SweepJob& job, const std::string& id, uint32_t run) {
  if (!recorder_) return;
  const std::vector<size_t> order = typed_order(jobs_);
  const auto place = std::ranges::find(order, static_cast<size_t>(&job - jobs_.data()));
  recorder_->record(static_cast<size_t>(place - order.begin()), id, run);
}

Status Sweep::submit(SweepJob& job, const pb::JobRequest& request) {
  MUSTER_TRY_STATUS(prepare_local_job(pool_, request));
  if (!interrupt_ && !output_.prints_ids) interrupt_.emplace(pool_);
  auto submitted = pool_.submit(request, job.run_name);
  if (!submitted && is_single()) interrupt_.reset();
  MUSTER_TRY(const pb::SubmitReply reply, std::move(submitted));
  record(job, reply.job(), reply.run());
  on_accepted(job, reply);
  return {};
}

void Sweep::on_accepted(SweepJob& job, const pb::SubmitReply& reply) {
  if (!interrupt_ && !output_.prints_ids) interrupt_.emplace(pool_);
  job.row.Clear();
  job.row.set_job(reply.job());
  job.row.set_run(reply.run());
  job.page = reply.page();
  job.own_page = reply.own_page();
  job.was_finished = reply.attached() && reply.state() == pb::JOB_STATE_DONE;
  job.row.set_state(pb::JOB_STATE_RUNNING);  // poll() fetches the row, even of a finished job.
  print_event(job, accepted_line(reply));
  const std::string text = (is_single() ? "" : job.label() + ": ") + acceptance_text(reply);
  if (output_.prints_ids) {
    view_.say(text);
  } else {
    view_.mention(text);
  }
  if (is_single() && output_.prints_ids)
    view_.say(quoted_command("results " + reply.job() + " --wait") + " prints its table");
  if (output_.prints_ids && !output_.json) std::printf("%s\n", printable(reply.job()).c_str());
  std::fflush(stdout);
  InterruptScope::set_last_words(detach_message());
}

void Sweep::on_progress(SweepJob& job, pb::JobRow row) {
  on_row(job, std::move(row));
  show_progress();
}

void Sweep::on_row(SweepJob& job, pb::JobRow row) {
  const bool has_changed = is_single() ? row.SerializeAsString() != job.row.SerializeAsString()
                                       : row.settled_items() != job.row.settled_items() ||
                                             row.total_items() != job.row.total_items() ||
                                             row.reason() != job.row.reason();
  job.row = std::move(row);
  if (fall_back(job)) return;
  if (wire::is_over(job.row.state())) return finish(job);
  if (const Status possible = check_can_run_locally(job.row); !possible) {
    return on_error(job, possible.error());
  }
  if (!job.has_run && wire::route_of(job.row).needs_lm_eval()) preload_local_model(job.row.model());
  job.has_run = true;
  if (!interrupt_) interrupt_.emplace(pool_);
  if (are_template_notes_due(job, job.row)) show_template_notes(job);
  if (has_changed) print_event(job, progress_line(job.row));
  // Once the only job has scored every task, its table follows at once.
  if (!is_single() || job.row.partial().tasks_size() < wire::count_asked_tasks(job.row))
    show_early_scores(job);
}

// The remedy, such as a fixed date, changes the prompts, so it would come too late with the result.
void Sweep::show_template_notes(SweepJob& job) {
  job.has_read_notes = true;
  const auto tasks = client::read_job_tasks(pool_, job.row, client::kNoTask);
  if (!tasks) return;
  const auto noted = std::ranges::find_if(
      *tasks, [](const eval::TaskData& task) { return compat::is_note_on_template(task.note); });
  if (noted != tasks->end() && news_.insert(noted->note).second)
    view_.mention("muster: " + (is_one_model() ? "" : job.label() + ": ") + noted->note);
}

void Sweep::show_early_scores(SweepJob& job) {
  for (const std::string& line : job.early_scores.take(job.row, is_one_model(), output_.lead))
    view_.mention(is_one_model() ? line : job.label() + ": " + line);
}

void Sweep::on_error(SweepJob& job, const Error& error) {
  job.error = error;
  for (SweepJob& other : jobs_of_model(job)) {
    if (other.is_unsubmitted()) other.error = error;
  }
  // The error of a single model ends the command, which prints it.
  if (!is_one_model() || running() > 0) view_.say(job.label() + ": " + error.message);
  if (!job.row.job().empty()) return;
  print_event(
      job,
      {{"type", "done"}, {"state", "not submitted"}, {"reason", printable(error.message, 4000)}});
}

// An error fails a job that was done.
Status Sweep::score_locally(SweepJob& job) {
  if (!output_.scorer) return {};
  if (wire::route_of(job.row).scored_by == wire::ScoredBy::kClient)
    show_step("computing the scores with lm-eval");
  auto scored = client::score_local_tasks(pool_, *output_.scorer, job.row);
  if (scored) {
    job.row = std::move(scored->row);
    job.item_scores = std::move(scored->item_scores);
  } else if (job.row.state() == pb::JOB_STATE_DONE) {
    job.row.set_state(pb::JOB_STATE_FAILED);
    job.row.set_reason(scored.error().message);
    job.row.clear_result();
    return fail(scored.error());
  } else {
    view_.say(scored.error().message);
  }
  return {};
}

// After an error, the job keeps the pool's scores.
Status Sweep::grade_locally(SweepJob& job) {
  host::Grading grading = output_.answer_scorer.on(pool_, &job.row);
  if (grading.is_automatic() && job.row.has_result() &&
      output_.kept_grading != wire::kDefaultGrading)
    MUSTER_TRY_STATUS(client::show_grading(pool_, job.row, output_.kept_grading));
  if (grading.is_automatic() && client::lacks_requested_math(job.row))
    grading.scorer = eval::answers::Scorer::kMath;
  if (grading.is_automatic()) {
    const bool is_run_command =
        output_.grading_leads && output_.kept_grading == wire::kDefaultGrading;
    if (const std::string note =
            is_run_command ? settle_leading_grading(pool_, job.row, !job.run_name.empty()) : "";
        !note.empty())
      view_.say("muster: " + note);
    return {};
  }
  if (job.row.state() != pb::JOB_STATE_DONE) {
    view_.say("muster: --scorer was not applied, because job " + job.row.job() +
              " is not done; 'muster score' also scores the answers of such a job");
    return {};
  }
  show_step("scoring the answers");
  auto scored = client::grade_run(pool_, job.row,
                                  {.grading = grading,
                                   .rubric = output_.answer_scorer.rubric,
                                   .shows_images = output_.answer_scorer.shows_images(),
                                   .leads = output_.grading_leads});
  if (!scored) {
    return fail(scored.error().code,
                scored.error().message + ". Job " + job.row.job() +
                    " keeps its answers, and the same command scores them again");
  }
  job.row = std::move(scored->row);
  job.item_scores = std::move(scored->item_scores);
  return {};
}

// Does nothing until all jobs of the model have ended.
Status Sweep::write_model_files(const SweepJob& job) {
  const std::span<SweepJob> parts = jobs_of_model(job);
  const std::vector<pb::JobRow> runs = ended_runs(parts);
  if (runs.size() < parts.size()) return {};
  MUSTER_TRY_STATUS(check_same_model(runs));
  const bool is_done =
      std::ranges::none_of(parts, [](const SweepJob& part) { return part.error.has_value(); });
  if (is_done && !is_one_model() && !output_.json && !invocation().hides_pool())
    view_.mention(job.label() + ": " + summary_line(job.row, job.page));
  std::vector<pb::ItemScores> item_scores;
  for (const SweepJob& part : parts)
    item_scores.insert(item_scores.end(), part.item_scores.begin(), part.item_scores.end());
  Status status;  // The files are written even if the scores cannot be grouped.
  if (has_scores(runs)) {
    status =
        read_run_columns(pool_, runs, item_scores,
                         job.lacks_columns ? std::vector<std::string>() : output_.group_by,
                         output_.lead)
            .map([&](results::TaskColumns&& read) { parts.front().columns = std::move(read); });
  }
  if (output_.output_path.empty()) return status;
  MUSTER_TRY(const Path file, write_job_files(pool_, runs, item_scores, parts.front().grouped(),
                                              job.names, output_, view_));
  for (SweepJob& part : parts) part.results_file = file;
  return status;
}

// Whether another job has taken this one's place. Otherwise this one's outcome remains.
bool Sweep::fall_back(SweepJob& job) {
  std::function<Status()> submit;
  if (job.row.state() == pb::JOB_STATE_FAILED && job.row.total_items() == 0)
    submit = std::exchange(job.submit_fallback, nullptr);
  const bool has_ended =
      job.row.state() == pb::JOB_STATE_DONE || job.row.state() == pb::JOB_STATE_FAILED;
  for (const pb::TaskResult& task : wire::scores_of(job.row).tasks()) {
    if (!has_ended || !job.submit_for_thinking || task.unexpected_think_end().empty()) continue;
    if (!job.was_finished)
      view_.say("muster: " + job.label() + " thinks, so it is asked again with room for that");
    submit = std::bind_front(std::exchange(job.submit_for_thinking, nullptr),
                             task.unexpected_think_end());
  }
  if (!submit) return false;
  view_.clear();
  const Status submitted = submit();
  if (!submitted) view_.say(submitted.error().message);
  return submitted.has_value();
}

void Sweep::finish(SweepJob& job) {
  view_.clear();
  if (is_single()) interrupt_.reset();
  const Status scored = score_locally(job);
  if (const Status graded = grade_locally(job); !graded) on_error(job, graded.error());
  if (!invocation().is_brief && job_with_example(jobs_) == nullptr)
    job.example = quoted_disagreement(pool_, job.row, job.item_scores);
  if (!is_one_model()) print_event(job, done_line(job.row));
  if (job.has_run && running() > 0) show_early_scores(job);
  if (job.row.state() != pb::JOB_STATE_DONE)
    on_error(job, !scored && is_single() ? scored.error() : job_failure(job.row));
  const Status written = write_model_files(job);
  if (written) return;
  if (!job.error) return on_error(job, written.error());
  view_.say(written.error().message);  // The job's failure remains the command's error.
}

// Shows each update as it arrives, and returns the row with which the job ends.
Result<pb::JobRow> Sweep::stream(SweepJob& job) {
  pool_.on_unchanged = [this] { show_progress(); };
  auto last = current_row(pool_, job.row.job(), [&](const pb::JobUpdate& update) {
    if (!check_can_run_locally(update.row())) return false;
    is_offline_ = false;
    if (!update.message().empty()) view_.say(update.message());
    // Reading the notes is a call of its own, which cannot overlap with this one.
    if (wire::is_over(update.row().state()) || are_template_notes_due(job, update.row()))
      return false;
    on_row(job, update.row());
    show_progress();
    return true;
  });
  pool_.on_unchanged = nullptr;
  if (last) MUSTER_TRY_STATUS(check_can_run_locally(*last));
  if (!last && last.error().code == Code::kUnavailable) last.error().message = kLostServer;
  return last;
}

Status Sweep::poll() {
  for (SweepJob& job : jobs_) {
    if (InterruptScope::is_interrupted()) break;
    if (!job.is_running()) continue;
    auto row = is_single() ? stream(job) : current_row(pool_, job.row.job());
    if (row) {
      is_offline_ = false;
      on_row(job, std::move(*row));
      continue;
    }
    const Code code = row.error().code;
    if (code == Code::kInterrupted) break;
    if (code != Code::kUnavailable && code != Code::kTryLater) {
      on_error(job, row.error());
      continue;
    }
    const char* ending = is_single() && code == Code::kTryLater ? "" : "; retrying";
    if (!std::exchange(is_offline_, true)) view_.say(row.error().message + ending);
    break;
  }
  if (InterruptScope::is_interrupted()) return detach();
  InterruptScope::set_last_words(detach_message());
  if (!is_single()) show_progress();
  return {};
}

void Sweep::show_progress() {
  if (output_.json) return;
  if (borrows_nodes()) view_.set_transfer(weights_in_transit(own_fleet_folder()));
  if (is_single()) return view_.show(jobs_.front().row);
  const auto open = std::ranges::count_if(
      jobs_, [](const SweepJob& job) { return job.is_running() || job.is_unsubmitted(); });
  if (open == 0) return;
  view_.set_prefix(
      std::to_string(std::ssize(jobs_) - open) + " of " + std::to_string(jobs_.size()) +
      (jobs_.back().plan + jobs_.back().part > 0 ? " jobs finished  " : " models finished  "));
  view_.show(combined_progress(jobs_));
}

Status Sweep::pause() {
  const std::chrono::milliseconds interval = kPollIntervalPerJob * static_cast<int64_t>(running());
  const auto end = std::chrono::steady_clock::now() + std::max(kMinPollInterval, interval);
  while (!InterruptScope::is_interrupted()) {
    if (std::chrono::steady_clock::now() >= end) return {};
    std::this_thread::sleep_for(kSleepSlice);
  }
  return detach();
}

Status Sweep::wait() {
  while (true) {
    MUSTER_TRY_STATUS(poll());
    if (running() == 0) return {};
    MUSTER_TRY_STATUS(pause());
  }
}

Status Sweep::detach() {
  if (is_single() && !runs_locally() && !output_.detaches_silently) {
    view_.say("detached; the job keeps running. Run the same command to attach again, or " +
              quoted_command("cancel " + jobs_.front().row.job()) + " to stop the job");
  }
  return fail(Code::kInterrupted, detach_message());
}

// The text of the command's error.
std::string Sweep::detach_message() const {
  if (runs_locally() && !output_.detaches_silently) return kLocalRunInterrupted;
  if (is_single()) return "";
  std::string ids;
  for (const SweepJob& job : jobs_) {
    if (job.is_running()) ids.append(" ").append(job.row.job().substr(0, 8));
  }
  const auto unsubmitted = std::ranges::count_if(deciding_jobs(jobs_), &SweepJob::is_unsubmitted);
  std::string text = "detached; jobs that keep running: " + std::to_string(running());
  if (unsubmitted > 0) text += "; models not submitted yet: " + std::to_string(unsubmitted);
  text += ". Run the same command to continue";
  return ids.empty() ? text : text + ", or stop the jobs with " + quoted_command("cancel" + ids);
}

// One line with the results, or else one for each job that is not done. The last of those has the
// partial results.
void Sweep::print_model_lines() {
  const std::vector<pb::JobRow> runs = ended_runs(jobs_);
  std::vector<const SweepJob*> failed;
  for (const SweepJob& job : jobs_) {
    if (wire::is_over(job.row.state()) && job.row.state() != pb::JOB_STATE_DONE)
      failed.push_back(&job);
  }
  for (const SweepJob* job : failed) {
    Json line = done_line(job->row);
    if (job == failed.back() && has_scores(runs))
      line["partial"] = results_fields(pool_, runs, jobs_.front().names, jobs_.front().grouped());
    print_event(*job, std::move(line));
  }
  if (!failed.empty() || runs.size() < jobs_.size()) return;
  Json line{{"type", "done"}, {"state", "done"}};
  const SweepJob* quoted = job_with_example(jobs_);
  line.update(results_fields(pool_, runs, jobs_.front().names, jobs_.front().grouped(),
                             quoted != nullptr ? quoted->example : ""));
  print_json_line(line);
}

void Sweep::print_model_results() {
  if (output_.json) return print_model_lines();
  const std::vector<pb::JobRow> runs = ended_runs(jobs_);
  if (!has_scores(runs)) return;
  if (SweepReader reader(pool_, jobs_, output_); ends_with_summary(reader)) {
    print_terminal_summary(reader, std::nullopt, output_, experiment_id());
    return;
  }
  const pb::JobRow joined = joined_run(runs);
  std::printf("%s", results_table(joined).c_str());
  if (const SweepJob* job = job_with_example(jobs_)) std::printf("%s\n", job->example.c_str());
  std::printf("%s", grouped_scores_text(jobs_.front().grouped()).c_str());
  std::fflush(stdout);
  for (const std::string& advice : partial_run_advice(joined)) view_.say(advice);
  for (const SweepJob& job : jobs_) {
    for (const std::string& advice : grading_advice(pool_, job.row, output_)) view_.say(advice);
    if (const std::string advice = how_to_get_divergence(job.row); !advice.empty()) {
      view_.say(advice);
      invocation().has_named_next_step = true;
    }
    if (job.row.state() == pb::JOB_STATE_DONE && !invocation().hides_pool())
      view_.say(summary_line(job.row, job.page));
  }
}

void Sweep::name_next_steps() {
  if (const std::vector<pb::JobRow> runs = ended_runs(jobs_); runs.size() == jobs_.size()) {
    for (const std::string& advice : partial_run_advice(joined_run(runs))) view_.say(advice);
  }
  if (const std::string advice = how_to_compare_answers(jobs_); !advice.empty()) {
    view_.say(advice);
    invocation().has_named_next_step = true;
  }
  const auto linked =
      std::ranges::find_if(jobs_, [](const SweepJob& job) { return !job.page.empty(); });
  const std::string page = linked == jobs_.end() ? "" : linked->page;
  const std::string link = sweep_link_line(page, experiment_id(), ended_runs(jobs_), output_.lead);
  if (!link.empty()) view_.say(link);
}

Status Sweep::print_summary() {
  const results::Summary summary = summary_of_jobs(jobs_, output_.lead);
  SweepReader reader(pool_, jobs_, output_);
  const auto ranking = read_sweep_ranking(reader);
  Json json = summary.json();
  if (ranking) json["ranking"] = ranking->json();
  if (ranking && ranking->is_quantized) json["quantization"] = ranking->quantization_json();
  const bool is_ranked = ranking && !ranking->tasks.empty();
  const bool ranks_all = is_ranked && std::ranges::all_of(jobs_, [](const SweepJob& job) {
                           return job.row.has_result() && !job.error &&
                                  std::ranges::none_of(job.row.result().tasks(), wire::is_ungraded);
                         });
  const auto rows = rows_with_variants(summary, ranking, reader);
  const std::string scores = summary_text(rows, output_.lead);
  const std::string ranks = is_ranked ? ranking_text(*ranking) : "";
  // Write the files before the table, because stdout may be a closed pipe.
  Status written;
  if (!output_.output_path.empty()) {
    const std::string plot = is_ranked ? ranking_svg(*ranking) : "";
    written =
        write_summary_files(expanded(output_.output_path), summary, json, plot).map([&](Path csv) {
          view_.say("summary written to " + csv.string());
          if (!plot.empty()) view_.say("plot written to " + csv.replace_extension(".svg").string());
        });
  }
  const bool is_summarized = ends_with_summary(reader);
  if (ranking && (!is_summarized || reader.compares_files())) {
    for (const std::string& warning : ranking->warnings) {
      if (warning != ranking->refusal || !written) view_.say("muster: warning: " + warning);
    }
  }
  if (output_.json) {
    Json line{{"type", "summary"}};
    line.update(json);
    line["table"] = ranks_all ? ranks : scores + "\n" + ranks;
    line["summary"] = results::summary_json(reader.models(), reader.summary());
    if (reader.models().size() == 1 && exit_status())
      line["joined"] =
          results_fields(pool_, ended_runs(jobs_), jobs_.back().names, jobs_.back().grouped());
    print_json_line(line);
  } else if (is_summarized) {
    print_terminal_summary(reader, ranking, output_, experiment_id());
  } else {
    if (!ranks_all || !invocation().is_brief) {
      std::printf("%s", scores.c_str());
      if (const SweepJob* job = job_with_example(jobs_))
        std::printf("%s, %s\n", printable(job->label()).c_str(), job->example.c_str());
      if (is_ranked) std::printf("\n");
    }
    std::printf("%s%s", ranks.c_str(), grouped_summary_text(rows).c_str());
    std::fflush(stdout);
    const results::ExperimentSummary whole = reader.summary();
    std::printf("%s%s", value_changes_paragraph(whole).c_str(),
                verdict_paragraph(whole, invocation().is_brief && !ranks_all).c_str());
    std::fflush(stdout);
    name_next_steps();
  }
  if (written && ranking && !ranking->refusal.empty()) return fail(Code::kFailed, ranking->refusal);
  return written;
}

Status Sweep::conclude() {
  view_.clear();
  if (output_.table) {
    SweepReader reader(pool_, jobs_, output_);
    Status printed = print_paper_table(reader, *output_.table);
    return exit_status().and_then([&] { return printed; });
  }
  if (is_one_model()) {
    print_model_results();
    return exit_status();
  }
  const Status written = print_summary();
  Status status = exit_status();
  if (!status && !written) view_.say(written.error().message);
  // After a success, the caller prints this.
  if (computes_alone() && !invocation().hides_pool() && !(status && written))
    view_.say(kNotCrossChecked);
  return status ? written : status;
}

Status Sweep::exit_status() const {
  std::vector<const SweepJob*> failed = deciding_jobs(jobs_);
  const size_t models = failed.size();
  // `muster results` has a row for each job, also if they are of one model.
  std::set<std::string> labels;
  for (const SweepJob* job : failed) labels.insert(job->label());
  const char* rows = jobs_.front().shown_variant().empty() ? " models" : " variants";
  std::erase_if(failed, [](const SweepJob* job) { return !job->error; });
  if (failed.empty()) return {};
  const Error& first = *failed.front()->error;
  if (is_one_model()) return fail(first);
  const bool is_one_kind = std::ranges::all_of(
      failed, [&](const SweepJob* job) { return job->error->code == first.code; });
  const bool keeps_code =
      failed.size() == models || first.code == Code::kTryLater || first.code == Code::kDisk;
  const Code code = is_one_kind && keeps_code ? first.code : Code::kFailed;
  const std::string count = std::to_string(failed.size()) + " of " + std::to_string(models) +
                            (labels.size() < models ? " jobs" : rows);
  const bool all_run = std::ranges::all_of(
      failed, [](const SweepJob* job) { return job->row.state() == pb::JOB_STATE_RUNNING; });
  if (all_run && code == Code::kTryLater)
    return fail(code, count + (failed.size() == 1 ? " is" : " are") +
                          " still running; add --wait to wait for the results");
  // The reasons are still on the screen, above the short summary.
  if (shows_summary()) return fail(code, count + " did not complete");
  return fail(code, count + " did not complete, the first being " + failed.front()->label() + ": " +
                        first.message);
}

}  // namespace muster::cli
