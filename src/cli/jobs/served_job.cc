#include "cli/jobs/served_job.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "base/cause.h"
#include "base/printable.h"
#include "cli/local/reply_journals.h"
#include "cli/output/run_note.h"
#include "client/ended_run.h"
#include "eval/text.h"
#include "served/chat/chat_request.h"
#include "served/chat/reply_text.h"
#include "served/chat/token_limit.h"
#include "served/collect.h"
#include "served/served_run.h"
#include "wire/bounds.h"
#include "wire/pages/pages.h"
#include "wire/results/grades.h"
#include "wire/results/partial_result.h"
#include "wire/results/thinking_notes.h"
#include "wire/runs/file_facts.h"
#include "wire/token_limit.h"

namespace muster::cli {
namespace {

using ServedTasks = std::vector<eval::TaskData>;

constexpr size_t kServedJobDigits = 16, kServedCommitDigits = 40;
constexpr size_t kMaxSearchedRuns = 16;

int64_t served_clock_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

Digest hash_of_fields(const std::vector<std::string>& fields) {
  Hasher hasher;
  for (const std::string& field : fields) hasher.add_field(field);
  return hasher.finish_sha256();
}

// With a chat template, the contexts become messages as JSON. No request awaits a marker, since
// only the replies show whether the model thinks.
Result<ServedTasks> build_served_tasks(const RunPlan& plan, int64_t context_tokens,
                                       pb::JobRequest& request) {
  pb::JobRequest building = request;
  building.clear_think_end_token();
  building.mutable_directory_pin()->mutable_served();
  building.mutable_options()->set_max_length(
      context_tokens > 0 && context_tokens < INT32_MAX ? context_tokens : INT32_MAX);
  client::LocalLmEval local = plan.chat.local;
  local.pin = nullptr;
  if (!plan.files.empty()) return client::complete_files(local, building, plan.files);
  MUSTER_TRY_STATUS(client::check_has_lm_eval("lm-eval builds the prompts of its tasks"));
  show_step("preparing the tasks with lm-eval");
  building.mutable_lm_eval()->mutable_selection()->Assign(plan.run.tasks.begin(),
                                                          plan.run.tasks.end());
  MUSTER_TRY(ServedTasks tasks, client::build_local_tasks(local, building));
  *request.mutable_lm_eval() = building.lm_eval();
  return tasks;
}

pb::ModelPin served_pin(const served::Endpoint& endpoint, const served::ServerInfo& info,
                        const std::string& commit) {
  pb::ModelPin pin;
  pin.set_name(endpoint.model);
  pin.set_typed_name(endpoint.model);
  pin.set_commit(commit);
  pin.set_revision(wire::fit_text(endpoint.revision, 100));
  pb::ServedModel& served = *pin.mutable_served();
  served.set_backend(endpoint.backend);
  served.set_url(endpoint.url.of());
  served.set_version(info.version);
  served.set_server(info.software);
  served.set_settings(endpoint.settings());
  return pin;
}

// The job's id covers whatever can change its scores, like a pool's.
Result<pb::JobRow> served_row(pb::JobRequest request, pb::ModelPin model,
                              const ServedTasks& tasks) {
  pb::JobRow row;
  MUSTER_TRY(const wire::PackedJob pages, wire::pack_pages(tasks));
  request.set_model(model.name());
  request.set_manifest(pages.manifest);
  request.set_keeps_token_limit(true);
  request.add_kinds(pb::REQUEST_KIND_GENERATE);
  wire::set_file_facts(tasks, request);
  for (const eval::TaskData& task : tasks) {
    request.add_tasks(task.task);
    row.set_total_items(row.total_items() + std::ssize(task.items));
  }
  row.set_job(hash_of_fields({"served", model.commit(), model.served().settings(),
                              request.SerializeAsString(), std::to_string(wire::kMetricsEdition),
                              std::to_string(wire::kRulesEdition)})
                  .hex()
                  .substr(0, kServedJobDigits));
  row.set_state(pb::JOB_STATE_RUNNING);
  row.set_accepted_at_ms(served_clock_ms());
  *row.mutable_request() = std::move(request);
  *row.mutable_model() = std::move(model);
  return row;
}

Status reuse_answers_of(client::PoolClient& pool, const pb::JobRow& earlier, const pb::JobRow& row,
                        std::set<Digest>& missing, served::ReusedAnswers& reused) {
  MUSTER_TRY(const auto run, client::EndedRun::open(pool, earlier));
  const auto& names = row.request().tasks();
  const size_t before = missing.size();
  for (const pb::TaskResult& task : run.tasks()) {
    if (std::find(names.begin(), names.end(), task.task()) == names.end()) continue;
    wire::ItemCursor answers = run.answers(task.task());
    for (int64_t i = 0; i < task.items() && !missing.empty(); ++i) {
      MUSTER_TRY(const pb::ItemResult* item, answers.at(static_cast<size_t>(i), 1));
      const auto request = Digest::from_bytes(item->request_digest());
      // Release 6 has kept a server's failures as empty answers.
      if (!request || item->responses().empty() || eval::strip(item->responses(0).text()).empty() ||
          missing.erase(*request) == 0)
        continue;
      pb::Response& response = reused.responses[*request] = item->responses(0);
      if (!item->unusual_ending().empty())
        reused.unusual_endings[*request] = item->unusual_ending();
      if (earlier.request().think_end_token().empty()) response.set_answer_offset(0);
    }
  }
  if (missing.size() == before) return {};
  const pb::ServedModel& server = earlier.model().served();
  reused.dropped.insert(server.dropped_settings().begin(), server.dropped_settings().end());
  reused.providers.insert(server.providers().begin(), server.providers().end());
  return {};
}

// A run of an unknown version has a commit of its own, so it matches no other.
Result<served::ReusedAnswers> find_reusable_answers(client::PoolClient& pool, const pb::JobRow& row,
                                                    std::set<Digest> missing) {
  served::ReusedAnswers reused;
  MUSTER_TRY(const pb::JobList jobs, pool.list());
  const std::string& marker = row.request().think_end_token();
  size_t searched = 0;
  for (const pb::JobRow& listed : jobs.rows()) {
    if (listed.model().commit() != row.model().commit() ||
        listed.model().served().settings() != row.model().served().settings() ||
        (!marker.empty() && marker != listed.request().think_end_token()))
      continue;
    if (missing.empty() || ++searched > kMaxSearchedRuns) break;
    MUSTER_TRY(const pb::ItemsReply whole, pool.items(listed.job(), listed.run()));
    MUSTER_TRY_STATUS(reuse_answers_of(pool, whole.row(), row, missing, reused));
  }
  return reused;
}

// Whether an interrupted command or a kept run of this version shows that the model thinks.
Result<bool> has_thought(client::PoolClient& pool, const pb::JobRow& row,
                         const served::Journal& journal) {
  const std::string& typed = row.request().think_end_token();
  for (const auto& [request, recorded] : journal.replies()) {
    if (served::shows_thinking(recorded.reply, served::thinking_marker(typed))) return true;
  }
  MUSTER_TRY(const pb::JobList jobs, pool.list());
  return std::ranges::any_of(jobs.rows(), [&](const pb::JobRow& kept) {
    return kept.model().commit() == row.model().commit() &&
           kept.model().served().settings() == row.model().served().settings() &&
           std::ranges::any_of(wire::scores_of(kept).tasks(), wire::has_thought);
  });
}

// A reply that has ended by itself also answers its request with a higher limit. `earlier` may have
// the reply to one of those too.
Status take_over(const served::Journal& earlier, const std::vector<Digest>& before,
                 const std::vector<Digest>& now, served::Journal& journal) {
  const auto& replies = earlier.replies();
  for (size_t i = 0; i < now.size(); ++i) {
    auto found = replies.find(now[i]);
    if (found == replies.end()) found = replies.find(before[i]);
    if (found == replies.end() || journal.replies().contains(now[i]) ||
        (found->first != now[i] && found->second.reply.ending == pb::ENDING_LIMIT))
      continue;
    MUSTER_TRY_STATUS(journal.add(now[i], found->second));
  }
  return {};
}

// One job, from its built tasks to its kept run.
class ServedJob {
 public:
  ServedJob(client::PoolClient& pool, Sweep& sweep, SweepJob& job, const RunPlan& plan,
            ServedTasks tasks)
      : pool_(pool), sweep_(sweep), job_(job), plan_(plan), tasks_(std::move(tasks)) {
    std::vector<eval::ItemList> lists;
    for (eval::TaskData& task : tasks_) {
      task.items.keep_facts();
      lists.push_back(task.items);
      for (const eval::ItemFacts& facts : *task.items.facts()) {
        digests_.push_back(facts.digest);
        limits_.push_back(facts.max_tokens);
      }
    }
    items_ = eval::ItemList::joined(std::move(lists));
  }

  [[nodiscard]] const ServedTasks& tasks() const { return tasks_; }
  [[nodiscard]] const std::vector<Digest>& digests() const { return digests_; }

  // Whether a kept run answers the job. A user's own task can change its scoring unseen.
  Result<bool> attach(pb::JobRow& row, bool is_resumed) {
    const auto stored = pool_.items(row.job(), 0);
    if (!stored && stored.error().code != Code::kNotFound) return fail(stored.error());
    const bool is_reused = stored && stored->row().state() == pb::JOB_STATE_DONE &&
                           !plan_.run.force && plan_.chat.local.include_path.empty();
    row.set_run((stored ? stored->row().run() : 0) + (is_reused ? 0 : 1));
    pb::SubmitReply reply;
    reply.set_job(row.job());
    reply.set_run(row.run());
    reply.set_attached(is_reused || is_resumed);
    reply.set_state(is_reused ? pb::JOB_STATE_DONE : pb::JOB_STATE_RUNNING);
    sweep_.on_accepted(job_, reply);
    if (!is_reused) return false;
    if (!job_.run_name.empty()) {
      pb::ChangeJob change;
      change.set_job(row.job());
      change.set_run(row.run());
      change.set_name(job_.run_name);
      change.set_is_reuse(true);
      MUSTER_TRY_STATUS(pool_.change_job(change));
    }
    sweep_.record(job_, row.job(), row.run());
    return true;
  }

  served::Collected collect(const served::Endpoint& endpoint, served::Dialect dialect,
                            const pb::JobRow& row, const served::ReusedAnswers& reused,
                            std::optional<uint32_t> thinking_limit, served::Journal& journal) {
    served::ChatList chats{.digests = {}, .thinking_limit = thinking_limit};
    std::vector<size_t> indices;
    for (size_t i = 0; i < digests_.size(); ++i) {
      if (!reused.responses.contains(digests_[i])) indices.push_back(i);
    }
    const auto highest =
        std::ranges::max_element(indices, {}, [&](size_t i) { return limits_[i]; });
    if (highest != indices.end()) std::rotate(indices.begin(), highest, highest + 1);
    for (const size_t i : indices) chats.digests.push_back(digests_[i]);
    chats.read = [&](size_t i) {
      return items_.read(indices[i], eval::Detail::kRequests).requests.front();
    };
    const auto on_progress = [&](const served::CollectProgress& progress) {
      pb::JobRow shown = row;
      served::show_progress(progress, digests_.size() - indices.size(), shown);
      sweep_.on_progress(job_, std::move(shown));
    };
    return served::collect_replies(endpoint, dialect, chats, row.request().think_end_token(),
                                   journal,
                                   {.is_interrupted = InterruptScope::is_interrupted,
                                    .on_progress = on_progress,
                                    .on_note = [&](const auto& note) { sweep_.say(note); }});
  }

  Status keep(pb::JobRow row, const served::ServedAnswers& answers) {
    host::LmEvalSettings lm_eval = client::lm_eval_settings(plan_.chat.local);
    lm_eval.is_stopped = InterruptScope::is_interrupted;
    served::ServedRun made = served::make_served_run(std::move(row), tasks_, answers, lm_eval);
    if (made.error) job_.row = made.run.row;
    if (made.error && made.run.row.settled_items() == 0) return fail(*made.error);
    const auto kept = plan_.keep(made.run, job_.run_name);
    if (!kept)
      return fail(kept.error().in("the answers stay until the same command can keep them"));
    sweep_.record(job_, kept->job(), kept->run());
    if (made.error) return fail(*made.error);
    return {};
  }

 private:
  client::PoolClient& pool_;
  Sweep& sweep_;
  SweepJob& job_;
  const RunPlan& plan_;
  ServedTasks tasks_;
  eval::ItemList items_;
  std::vector<Digest> digests_;
  std::vector<uint32_t> limits_;
};

bool has_tools(const eval::TaskData& file) {
  return std::ranges::any_of(file.items, [](const eval::Item& item) {
    return !item.messages.is_null() && item.doc.contains(eval::kToolsKey);
  });
}

// Ollama loads a model by its name for each request.
void check_version_stayed(const served::Endpoint& endpoint, const served::ServerInfo& before,
                          served::Collected& collected) {
  if (collected.stop || before.dialect != served::Dialect::kOllama) return;
  const auto after = served::examine_server(endpoint);
  if (!after || after->version == before.version) return;
  collected.stop = {Code::kDataLoss, "Ollama's model " + endpoint.model +
                                         " was replaced during the run; run the command again"};
}

}  // namespace

Result<ServedJobs::Model*> ServedJobs::examine(const served::Endpoint& endpoint) {
  const auto [entry, is_new] = models_.try_emplace(endpoint.model);
  Model& model = entry->second;
  if (is_new) {
    auto info =
        served::examine_server(endpoint, {.is_interrupted = InterruptScope::is_interrupted,
                                          .on_note = [&](const auto& note) { sweep_.say(note); }});
    if (!info) model.stop = info.error();
    if (info) model.info = *std::move(info);
    for (const std::string& warning : model.info.warnings)
      sweep_.say("muster: warning: " + warning);
  }
  if (model.stop) return fail(*model.stop);
  return &model;
}

Status ServedJobs::run(const RunPlan& plan, SweepJob& job) {
  served::Endpoint endpoint = *plan.served;
  endpoint.model = job.model;
  job.names = {job.model, endpoint.revision.empty() ? "main" : endpoint.revision, ""};
  pb::JobRequest request = client::job_options_of(plan.run);
  if (plan.run.options.has_lm_eval()) *request.mutable_lm_eval() = plan.run.options.lm_eval();
  if (!endpoint.is_chat() && request.lm_eval().apply_chat_template()) {
    endpoint.backend = served::kLocalChatBackend;
    print_run_note("the server applies its own chat template, so muster asks its chat API");
  }
  request.set_prompt_template(plan.prompt);
  if (!wire::check_bounds(request)) request.clear_prompt_template();  // It only labels the run.
  // lm-eval refuses a task before any request. A file's token limit depends on the server.
  ServedTasks tasks;
  if (plan.files.empty()) {
    MUSTER_TRY(tasks, build_served_tasks(plan, 0, request));
  }
  MUSTER_TRY(Model* const model, examine(endpoint));
  const served::ServerInfo& info = model->info;
  if (plan.has_images() && info.ignores_images) {
    return fail(Code::kUnsupported, endpoint.model + " cannot read images; name another model" +
                                        eval::files::kWithoutImages);
  }
  if (info.ignores_tools && std::ranges::any_of(plan.files, has_tools)) {
    return fail(Code::kUnsupported,
                "the server's chat template for " + endpoint.model +
                    " leaves out the tools, so the model would not see them; to put them into the "
                    "system message, pass --system_column with their column's name, or pass "
                    "--tools_column '' to ask without them");
  }
  if (!plan.files.empty()) {
    MUSTER_TRY(tasks, build_served_tasks(plan, info.context_tokens, request));
  }
  if (!wire::has_own_token_limit(request))
    served::fit_chat_tasks(info.dialect, info.context_tokens, tasks);
  // `muster serve` has their dialect, but lowers a limit itself.
  if (info.dialect == served::Dialect::kVllm && info.software != "muster")
    served::fit_token_limits(info.context_tokens, tasks);
  if (const std::string note = served::apply_add_bos_token(info, endpoint); !note.empty())
    print_run_note(note);
  Attempt attempt{.tasks = tasks};
  if (endpoint.is_chat() &&
      served::make_room_for_thinking(
          request, served::thinking_limit(info.dialect, info.context_tokens), tasks))
    attempt.with_room = std::move(tasks);
  return run_tasks(plan, job, endpoint, request, *model, std::move(attempt));
}

Status ServedJobs::run_tasks(const RunPlan& plan, SweepJob& job, const served::Endpoint& endpoint,
                             const pb::JobRequest& request, Model& model, Attempt attempt) {
  const served::ServerInfo& info = model.info;
  ServedTasks tasks = attempt.tasks;
  std::vector<uint32_t>& stated_limits = attempt.stated_limits;
  if (!stated_limits.empty()) served::fit_stated_limit(stated_limits.back(), tasks);
  ServedJob own(pool_, sweep_, job, plan, std::move(tasks));
  const std::string identity = served::model_identity(endpoint, info);
  const Digest key = hash_of_fields({identity, endpoint.settings(), request.think_end_token(),
                                     eval::frozen_digest(own.digests()).hex()});
  MUSTER_TRY(served::Journal* const journal, open_reply_journal({key, plan.run.force}));
  // Views tell models apart by their commits, so unknown weights get a new one for each attempt.
  if (model.commit.empty()) {
    const std::string began = info.version.empty() ? std::to_string(journal->began_ms()) : "";
    model.commit = hash_of_fields({identity, began}).hex().substr(0, kServedCommitDigits);
  }
  MUSTER_TRY(pb::JobRow row,
             served_row(request, served_pin(endpoint, info, model.commit), own.tasks()));
  // A server that has refused a lower limit leaves no room either.
  std::optional<uint32_t> room;
  if (attempt.with_room && stated_limits.empty())
    room = served::thinking_limit(info.dialect, info.context_tokens);
  const auto run_with_room = [&] {
    sweep_.say(
        fmt::format("muster: {} thinks, so each reply may have up to {} tokens; --gen_kwargs "
                    "max_gen_toks=N sets another limit",
                    printable(endpoint.model), *room));
    return run_tasks(plan, job, endpoint, request, model,
                     {.tasks = *std::move(attempt.with_room),
                      .earlier = journal,
                      .earlier_digests = own.digests()});
  };
  if (room) {
    MUSTER_TRY(const bool thinks, has_thought(pool_, row, *journal));
    if (thinks) return run_with_room();
  }
  std::vector<std::string> warnings = info.warnings;
  if (std::string old = warning_on_old_replies(*journal, own.digests());
      info.version.empty() && !old.empty())
    sweep_.say("muster: warning: " + warnings.emplace_back(std::move(old)));
  MUSTER_TRY(const bool is_reused, own.attach(row, !journal->replies().empty()));
  if (is_reused) return {};
  if (attempt.earlier != nullptr)
    MUSTER_TRY_STATUS(
        take_over(*attempt.earlier, attempt.earlier_digests, own.digests(), *journal));
  std::set<Digest> missing;
  for (const Digest& digest : own.digests()) {
    if (!plan.run.force && !journal->replies().contains(digest)) missing.insert(digest);
  }
  MUSTER_TRY(const auto reused, find_reusable_answers(pool_, row, std::move(missing)));
  served::Collected collected = own.collect(endpoint, info.dialect, row, reused, room, *journal);
  if (collected.needs_thinking_limit && collected.stop->code != Code::kInterrupted)
    return run_with_room();
  // Other requests make another job. The first limit may prove to fit only a trivial prompt.
  if (collected.stated_limit && stated_limits.size() < 2) {
    stated_limits.push_back(*collected.stated_limit);
    return run_tasks(plan, job, endpoint, request, model, std::move(attempt));
  }
  if (collected.stop && collected.stop->cause == Cause::kTokenLimit)
    collected.stop->message += "; lower it with --gen_kwargs max_gen_toks=N";
  check_version_stayed(endpoint, info, collected);
  if (collected.stop && collected.stop->code != Code::kUnsupported) model.stop = collected.stop;
  if (collected.stop && collected.stop->code == Code::kDataLoss) {
    MUSTER_TRY_STATUS(journal->clear());
    return fail(*collected.stop);
  }
  return own.keep(std::move(row), {*journal, reused, collected, info.dialect, std::move(warnings)});
}

}  // namespace muster::cli
