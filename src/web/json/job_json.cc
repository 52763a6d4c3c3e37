#include "web/json/job_json.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <set>

#include "eval/tasks/task.h"
#include "results/partial_json.h"
#include "results/run_settings.h"
#include "results/score_notes.h"
#include "web/json/grade_json.h"
#include "web/json/model_options.h"
#include "web/json/score_json.h"
#include "web/json/task_facts.h"
#include "wire/job_options.h"
#include "wire/job_state.h"
#include "wire/model/hidden_paths.h"
#include "wire/model/model_label.h"
#include "wire/results/document_count.h"
#include "wire/results/full_run_time.h"
#include "wire/results/group_scores.h"
#include "wire/results/item_marks.h"
#include "wire/results/job_phase.h"
#include "wire/results/job_progress.h"
#include "wire/results/partial_result.h"
#include "wire/results/seconds_taken.h"
#include "wire/results/subset_score.h"
#include "wire/results/task_notes.h"
#include "wire/results/unchecked_scores.h"
#include "wire/route.h"
#include "wire/runs/audience.h"
#include "wire/runs/redundancy.h"
#include "wire/runs/submitters.h"
#include "wire/runs/unfinished_run.h"
#include "wire/task_options.h"
#include "wire/task_selection.h"

namespace muster::web {
namespace {

constexpr uint32_t kQuorumWaitMsUnlessAsked = 30'000;

bool is_over(const pb::JobRow& row) { return wire::is_over(row.state()); }

Json items_per_s(const JobNow& job) {
  return is_over(job.row) ? Json() : Json(wire::progress_of(job.row).items_per_second);
}

Json seconds_or_null(const std::optional<double>& seconds) {
  return seconds ? Json(*seconds) : Json(nullptr);
}

Json seconds_left(const JobNow& job) {
  if (job_state(job.row) != "running") return nullptr;
  return seconds_or_null(wire::progress_of(job.row).seconds_left);
}

void add_activity(const pb::JobRow& row, Json& json) {
  if (row.has_queue()) json["queue_place"] = row.queue().place();
  if (is_over(row) || wire::phase_name(row).empty()) return;
  const wire::Progress progress = wire::progress_of(row);
  json["activity"] = {{"phase", wire::phase_name(row)},
                      {"tokens_per_s", row.activity().tokens_per_second()},
                      {"running_texts", row.activity().running_texts()},
                      {"max_texts", row.activity().max_texts()},
                      {"answered", progress.answered},
                      {"answered_tasks", row.unchecked().tasks_size()},
                      {"seconds_to_first_score", seconds_or_null(progress.seconds_to_first_score)},
                      {"limit", row.activity().limit()}};
}

Json total_of(const pb::JobRow& row) {
  return row.total_items() > 0 ? Json(row.total_items()) : Json(nullptr);
}

Json ended_ms(const pb::JobRow& row) {
  return is_over(row) ? Json(row.ended_at_ms()) : Json(nullptr);
}

// To the model, for so many items of a task; none where that is not known here.
std::optional<int64_t> requests_for(const pb::JobRequest& request, const std::string& task,
                                    int64_t items) {
  const TaskFacts* facts = built_in_task(request, task) == nullptr ? nullptr : task_facts(task);
  if (facts == nullptr || items > static_cast<int64_t>(facts->requests.size())) return std::nullopt;
  return items == 0 ? 0 : facts->requests[static_cast<size_t>(items - 1)];
}

Json requests_of(const pb::JobRequest& request) {
  int64_t sum = 0;
  for (const std::string& task : request.tasks()) {
    const auto requests = requests_for(request, task, items_asked(request, task));
    if (!requests) return nullptr;
    sum += *requests;
  }
  return sum;
}

// Without the tasks that got no question of a subset, once the scores name them.
std::vector<std::string> tasks_with_items(const pb::JobRow& row) {
  std::vector<std::string> tasks(row.request().tasks().begin(), row.request().tasks().end());
  const std::set<std::string> omitted = wire::omitted_tasks(wire::scores_of(row));
  std::erase_if(tasks, [&](const std::string& task) { return omitted.contains(task); });
  return tasks;
}

const pb::TaskResult* result_of(const pb::JobRow& row, const std::string& task) {
  for (const pb::TaskResult& result : row.result().tasks()) {
    if (result.task() == task) return &result;
  }
  return nullptr;
}

int64_t count_marked(const std::string& marks, uint32_t which) {
  return std::count_if(marks.begin(), marks.end(), [&](char its_mark) {
    const uint32_t bits = wire::marks_of(its_mark);
    return wire::is_settled(bits) && (bits & which) != 0;
  });
}

// Items on which some vote disagreed. Null: it is not over yet, or nothing is kept of its items.
Json disagreed_json(const pb::JobRow& row, const std::vector<TaskItems>& items) {
  const auto is_kept = [](const TaskItems& task) { return !task.digest.empty(); };
  if (!is_over(row) || std::none_of(items.begin(), items.end(), is_kept)) return nullptr;
  int64_t count = 0;
  for (const TaskItems& task : items) {
    count += count_marked(task.marks, wire::item_mark::kDisagreed);
  }
  return count;
}

// By what became of its items; null: not known. Who was right is told when the run is over.
Json counts_json(const pb::JobRow& row, const pb::TaskResult* result, const TaskItems& items) {
  Json counts{{"settled", result != nullptr ? Json(result->items()) : Json(nullptr)},
              {"right", nullptr},
              {"wrong", nullptr},
              {"disagreed", nullptr},
              {"below", result != nullptr ? Json(result->items_below()) : Json(nullptr)},
              {"ties", nullptr},
              {"trusted", nullptr}};
  if (items.digest.empty()) return counts;
  const auto count = [&](uint32_t which) { return count_marked(items.marks, which); };
  const auto settled = count(wire::item_mark::kSettled), right = count(wire::item_mark::kRight);
  counts["settled"] = settled;
  counts["disagreed"] = count(wire::item_mark::kDisagreed);
  counts["below"] = count(wire::item_mark::kBelow);
  counts["ties"] = count(wire::item_mark::kTie);
  counts["trusted"] = count(wire::item_mark::kTrustedAlone);
  const auto failed = std::ranges::count(items.marks, wire::to_mark(wire::item_mark::kFailed));
  if (failed > 0) counts["failed"] = failed;
  if (!is_over(row) || !has_right_answers(items.outline.scoring, items.outline.result))
    return counts;
  counts["right"] = right;
  counts["wrong"] = settled - right;
  return counts;
}

Json subjects_json(const TaskItems& items) {
  Json subjects = Json::array();
  for (const TaskItems::Subject& subject : items.subjects) {
    subjects.push_back(
        {{"name", subject.name}, {"first", subject.first}, {"count", subject.count}});
  }
  return subjects;
}

Json job_task_json(const pb::JobRow& row, const TaskItems& kept) {
  const TaskOutline& task = kept.outline;
  const pb::TaskResult* result = result_of(row, task.task);
  Json json{{"task", task.task},
            {"version", task.version},
            {"shots", task.shots},
            {"items", task.items},
            {"documents", std::max(task.documents, result != nullptr ? wire::document_count(*result)
                                                                     : task.items / task.samples)},
            {"requests", requests_for(row.request(), task.task, task.items).value_or(0)},
            {"digest", kept.digest.empty() ? Json(nullptr) : Json(kept.digest)},
            {"is_public", !task.is_gated && !wire::has_owner_texts(row)},
            {"output_type", eval::to_string(output_type(task.scoring))},
            {"has_right_answers", has_right_answers(task.scoring, task.result)},
            {"reused", result != nullptr ? Json(result->reused()) : Json(nullptr)},
            {"counts", counts_json(row, result, kept)},
            {"subjects", subjects_json(kept)},
            {"scores", result != nullptr ? scores_json(row, *result) : Json::array()}};
  if (task.samples > 1) json["samples"] = task.samples;
  if (result != nullptr && output_type(task.scoring) == eval::Output::kGenerate) {
    json["cut_texts"] = result->cut_texts();
    json["unfinished_thinking"] = result->unfinished_thinking();
  }
  if (!task.result.misses().empty()) json["misses"] = misses_json(task.result);
  if (result != nullptr) json["notes"] = results::score_notes(row, *result);
  if (result != nullptr && std::isfinite(result->tolerance()) && result->tolerance() > 0) {
    json["tolerance"] = result->tolerance();
  }
  return json;
}

Json groups_json(const pb::JobRow& row, const pb::JobResult& result) {
  const std::vector<pb::TaskResult> scored = wire::group_scores(result);
  Json groups = Json::array();
  for (const pb::GroupResult& group : result.groups()) {
    const auto score = std::find_if(scored.begin(), scored.end(), [&](const pb::TaskResult& one) {
      return one.task() == group.group();
    });
    groups.push_back(
        {{"group", group.group()},
         {"children", group.children()},
         {"scores", score != scored.end() ? scores_json(row, *score) : Json::array()}});
  }
  return groups;
}

Json partial_result_json(const pb::JobRow& row) {
  Json scores = Json::array();
  for (const pb::TaskResult& task : row.partial().tasks()) {
    for (Json& score : scores_json(row, task)) scores.push_back(std::move(score));
  }
  return {{"scored_tasks", row.partial().tasks_size()},
          {"scores", std::move(scores)},
          {"groups", groups_json(row, row.partial())},
          {"incomplete", results::incomplete_json(row.partial())}};
}

// They have a key of their own, so that no client takes them for the model's benchmark scores.
void add_upload_scores(const pb::JobRow& row, Json& json) {
  if (wire::route_of(row).is_rankable) return;
  const std::vector<pb::TaskResult> tasks = wire::outermost_scores(row.result());
  for (size_t i = 0; i < std::min(tasks.size(), kMaxListedScores); ++i)
    json["upload_scores"].push_back(listed_score_json(row, tasks[i]));
  if (tasks.size() > kMaxListedScores) json["more_scores"] = tasks.size() - kMaxListedScores;
}

Json timeline_json(const pb::Timeline& timeline) {
  Json rows = Json::array();
  for (const pb::MachineWork& work : timeline.rows()) {
    Json busy = Json::array();
    for (const unsigned char percent : work.busy()) busy.push_back(std::min<int>(percent, 100));
    rows.push_back({{"machine", work.machine()},
                    {"answers", work.answers()},
                    {"failures", work.failures()},
                    {"busy", std::move(busy)}});
  }
  Json json{{"slot_ms", timeline.slot_ms()},
            {"machines", timeline.machines()},
            {"limit", timeline.limit()},
            {"rows", std::move(rows)}};
  for (const pb::Interruption& gap : timeline.interruptions()) {
    json["interruptions"].push_back(
        {{"kind", gap.kind() == pb::Interruption::SERVER_DOWN ? "server" : "coordinator"},
         {"offset_ms", std::max<int64_t>(0, gap.from_ms() - timeline.start_ms())},
         {"length_ms", std::max<int64_t>(0, gap.to_ms() - gap.from_ms())}});
  }
  return json;
}

// 10 and not 10.0.
std::string limit_text(double limit) {
  char text[32];
  std::snprintf(text, sizeof text, "%.10g", limit);
  return text;
}

// As a shell takes it.
std::string shell_word(const std::string& word) {
  const bool is_plain = std::all_of(word.begin(), word.end(), [](unsigned char letter) {
    return std::isalnum(letter) != 0 ||
           std::string_view("-_./,@:=+").find(static_cast<char>(letter)) != std::string_view::npos;
  });
  if (is_plain && !word.empty()) return word;
  std::string text = "'";
  for (const char letter : word)
    text += letter == '\'' ? std::string("'\\''") : std::string(1, letter);
  return text + "'";
}

// The --model_args that control thinking, each after a comma.
std::string thinking_arguments(const pb::JobRequest& request) {
  std::string arguments;
  Json template_args = results::run_settings(request).value("chat_template_args", Json::object());
  if (const Json& thinks = get_or_null(template_args, "enable_thinking"); thinks.is_boolean()) {
    arguments = thinks.get<bool>() ? ",enable_thinking=True" : ",enable_thinking=False";
    template_args.erase("enable_thinking");
  }
  if (!template_args.empty()) arguments += ",chat_template_args=" + template_args.dump();
  if (request.think_end_token().empty()) return arguments;
  return arguments + ",think_end_token=" + argument_value(request.think_end_token());
}

// The flags of wire::kJobOptions, each after a space. The switches come first.
std::string option_flags(const pb::JobRequest& request) {
  using Type = wire::JobOption::Type;
  const Json settings = results::run_settings(request);
  std::string switches, others;
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.help == nullptr) continue;
    Json value = settings.value(option.key, option.get(request));  // With a template's name.
    if (value.is_null()) value = false;
    if (value == (option.follows_template && request.lm_eval().apply_chat_template())) continue;
    std::string& flags = option.type == Type::kSwitch ? switches : others;
    flags += " " + option.flag();
    // With "=", a text cannot pass for a flag.
    if (value != true)
      flags += (value.is_number() ? " " : "=") + shell_word(wire::plain_text(value));
  }
  if (wire::has_chat_task(request) && !request.lm_eval().apply_chat_template())
    switches += " --apply_chat_template=false";
  if (request.lm_eval().single_sample()) others += " --repeats 1";
  return switches + others;
}

// The flags of `muster run` that select the run's model, dtype and options.
std::string model_flags(const pb::JobRow& row) {
  const pb::ModelPin& pin = row.model();
  const std::string shared = wire::shared_hub_name(pin, pin.path());
  const bool is_directory = !pin.path().empty() && shared.empty();
  std::string model = is_directory ? pin.path() : row.request().model();
  if (!shared.empty()) model = pin.revision().empty() ? shared : shared + "@" + pin.revision();
  const std::string options = options_as_arguments(pin);
  std::string dtype = row.request().options().dtype();
  // The default for a GGUF file depends on the workers.
  if (dtype.empty() && (pin.dtype() != "float32" || !pin.options().gguf_file().empty()))
    dtype = pin.dtype();
  const std::string thinking = thinking_arguments(row.request());
  if (options.empty() && dtype.empty() && thinking.empty())
    return "--llm_name " + shell_word(model);

  const size_t at = is_directory ? std::string::npos : model.find('@');
  std::string arguments = "pretrained=" + argument_value(model.substr(0, at));
  if (at != std::string::npos) arguments += ",revision=" + model.substr(at + 1);
  if (!dtype.empty()) arguments += ",dtype=" + dtype;
  if (!options.empty()) arguments += "," + options;
  return "--model hf --model_args " + shell_word(arguments + thinking);
}

// The flags of `muster run` for sharing weights, each after a space.
std::string share_flags(const pb::ModelPin& model) {
  if (!model.has_shared()) return "";
  std::string owners;
  for (const std::string& owner : model.shared().owners()) {
    owners += (owners.empty() ? "" : ",") + owner;
  }
  return " --share_weights" + (owners.empty() ? "" : " --share_with " + shell_word(owners));
}

// The --num_fewshot with which `muster run` builds the same prompts. A request without
// `default_fewshot` runs the bundled tasks without examples, unlike the command without the flag.
std::optional<int64_t> shots_to_repeat(const pb::JobRequest& request) {
  if (request.has_num_fewshot()) return request.num_fewshot();
  const eval::TaskOptions options = wire::task_options(request);
  for (const std::string& name : request.tasks()) {
    const eval::Task* task = built_in_task(request, name);
    if (task == nullptr || options.fewshot_of(name)) continue;
    const auto shots = eval::resolve_fewshot(*task, options);
    if (shots && *shots != task->default_fewshot) return *shots;
  }
  return std::nullopt;
}

std::string fewshot_flag(pb::JobRequest request) {
  if (const auto shots = shots_to_repeat(request))
    request.set_num_fewshot(static_cast<int32_t>(*shots));
  const std::string text = wire::fewshot_text(request);
  return text.empty() ? "" : " --num_fewshot " + shell_word(text);
}

// The flags of `muster run` for seeds, generation, metadata and the scorer, each after a space.
std::string setting_flags(const pb::JobRequest& request) {
  std::string flags;
  if (request.has_fewshot_seed() || request.has_sampling_seed()) {
    const eval::TaskOptions options = wire::task_options(request);
    // lm-eval's four seeds are those of Python, NumPy, PyTorch and the few-shot sampler.
    flags += " --seed " + std::to_string(request.lm_eval().python_seed()) + "," +
             std::to_string(wire::numpy_seed(request)) + "," +
             std::to_string(options.sampling_seed) + "," + std::to_string(options.fewshot_seed);
  }
  if (!request.gen_kwargs().empty()) flags += " --gen_kwargs " + shell_word(request.gen_kwargs());
  const std::string& metadata = request.lm_eval().metadata();
  if (!metadata.empty()) flags += " --metadata " + shell_word(metadata);
  if (!request.scorer().empty()) flags += " --scorer " + shell_word(request.scorer());
  return flags;
}

}  // namespace

Json model_json(const pb::ModelPin& model) {
  Json json{{"name", model.name()},
            {"commit", model.commit()},
            {"dtype", model.dtype()},
            {"parameters", model.parameters() > 0 ? Json(model.parameters()) : Json(nullptr)},
            {"is_directory", !model.path().empty()}};
  if (!model.path().empty()) json["label"] = wire::folder_label(model.name(), model.commit());
  if (!model.revision().empty()) json["revision"] = model.revision();
  if (const std::string options = describe_options(model.options()); !options.empty()) {
    json["options"] = options;
  }
  return json;
}

Json job_ref_json(const pb::JobRow& row) {
  const pb::ModelPin& model = row.model();
  Json json{{"job", row.job()},
            {"run", row.run()},
            {"model", model.name()},
            {"tasks", row.request().tasks()},
            {"selection", wire::selection_of(row.request())},
            {"uploaded", wire::route_of(row).is_upload()}};
  if (!model.path().empty()) json["label"] = wire::folder_label(model.name(), model.commit());
  return json;
}

std::string job_state(const pb::JobRow& row) {
  if (is_over(row)) return std::string(wire::to_word(row.state()));
  return row.reason().empty() && !row.coordinator().empty() ? "running" : "waiting";
}

Json job_json(const JobNow& job) {
  const pb::JobRow& row = job.row;
  const pb::JobRequest& request = row.request();
  Json json{{"job", row.job()},
            {"run", row.run()},
            {"state", job_state(row)},
            {"reason", wire::public_message(row.reason(), row)},
            {"model", model_json(row.model())},
            {"tasks", tasks_with_items(row)},
            {"selection", wire::selection_of(request)},
            {"uploaded", wire::route_of(request).is_upload()},
            {"limit", request.has_limit() ? Json(request.limit()) : Json(nullptr)},
            {"settled", row.settled_items()},
            {"total", total_of(row)},
            {"requests", requests_of(request)},
            {"votes_wanted", request.redundancy()},
            {"adaptive", request.adaptive()},
            {"items_per_s", items_per_s(job)},
            {"seconds_left", seconds_left(job)},
            {"accepted_at_ms", row.accepted_at_ms()},
            {"ended_at_ms", ended_ms(row)},
            {"by", nullptr},
            {"mine", false},
            {"scores", main_scores_json(row)}};
  add_upload_scores(row, json);
  add_activity(row, json);
  if (wire::is_snapshot(row)) json["unfinished"] = wire::state_word(row);
  if (request.has_subset()) json["subset"] = request.subset();
  if (request.is_private()) json["private"] = true;
  if (request.trusted_alone()) json["trusted_alone"] = true;
  if (wire::route_of(request).takes_appends()) json["open"] = true;
  if (const Json settings = results::public_settings(row); !settings.empty())
    json["settings_label"] = results::describe_settings(settings);
  if (wire::route_of(row).is_reported) json["reported"] = true;
  return json;
}

void add_name(const wire::JobViewer& viewer, const pb::JobRow& row, Json& job) {
  if (std::string name = wire::run_name(viewer, row); !name.empty()) job["name"] = std::move(name);
}

Json job_detail_json(const JobNow& job, const std::vector<TaskItems>& items,
                     const std::vector<pb::JobRow>& runs, int64_t reasons, const std::string& event,
                     const wire::JobViewer& viewer) {
  const pb::JobRow& row = job.row;
  Json json = job_json(job);
  json["disagreed"] = disagreed_json(row, items);
  json["task_details"] = Json::array();
  for (const TaskItems& task : items) json["task_details"].push_back(job_task_json(row, task));
  json["groups"] = groups_json(row, row.result());
  if (wire::partially_scored_tasks(row) > 0) json["partial"] = partial_result_json(row);
  json["notes"] =
      wire::note_lines(is_over(row) ? results::run_notes(row) : wire::result_notes(row.partial()));
  if (const std::string time = wire::full_run_words(row.result()); !time.empty())
    json["full_run"] = time;
  json["report"] = nullptr;
  pb::JobRow shown = row;
  wire::hide_private_options(viewer, shown);
  const pb::JobRequest& request = shown.request();
  json["is_readable"] = false;
  if (row.is_published()) json["published"] = true;
  if (row.has_published_scores()) json["scores_published"] = true;
  if (wire::is_hidden_from_visitors(row)) json["hidden_from_visitors"] = true;
  json["run_settings"] = results::run_settings(request);
  if (request.has_fewshot_seed()) json["run_settings"]["fewshot_seed"] = request.fewshot_seed();
  if (request.has_sampling_seed()) json["run_settings"]["sampling_seed"] = request.sampling_seed();
  if (!request.scorer().empty()) json["run_settings"]["scorer"] = request.scorer();
  json["settings"] = setting_flags(request).erase(0, 1);
  const auto shots = shots_to_repeat(request);
  json["shots_to_repeat"] = shots ? Json(*shots) : Json(nullptr);
  json["num_fewshot"] = request.has_num_fewshot() ? Json(request.num_fewshot()) : Json(nullptr);
  if (const auto named = wire::named_shots(request); named && !named->empty())
    json["task_fewshot"] = *named;
  json["coordinator"] = row.coordinator().empty() ? Json(nullptr) : Json(row.coordinator());
  json["machines_at_work"] = job.machines;
  json["seconds"] = row.has_result() ? Json(wire::seconds_taken(row)) : Json(nullptr);
  if (const pb::JobResult& scores = wire::scores_of(row); scores.has_timeline())
    json["timeline"] = timeline_json(scores.timeline());
  json["command"] = command_of(shown);
  json["runs"] = Json::array();
  for (const pb::JobRow& run : runs) {
    json["runs"].push_back({{"run", run.run()},
                            {"state", run.run() == row.run() ? job_state(row) : job_state(run)},
                            {"accepted_at_ms", run.accepted_at_ms()}});
  }
  json["reasons"] = reasons;
  json["can_cancel"] = false;
  json["event"] = event;
  return json;
}

Json report_json(const wire::Report& report, int64_t at_ms) {
  Json metrics = Json::array();
  for (const wire::ReportedMetric& one : report.metrics) {
    metrics.push_back(
        {{"task", one.task},
         {"metric", one.metric},
         {"filter", one.filter},
         {"value", one.value},
         {"stderr", one.stderr_value ? Json(*one.stderr_value) : Json(nullptr)},
         {"higher_is_better", one.higher_is_better ? Json(*one.higher_is_better) : Json(nullptr)}});
  }
  return {{"source", report.source}, {"at_ms", at_ms}, {"metrics", std::move(metrics)}};
}

std::string command_of(const pb::JobRow& row) {
  const pb::JobRequest& request = row.request();
  const wire::Route route = wire::route_of(row);
  if (route.is_upload() && route.scored_by != wire::ScoredBy::kClient) return "";
  std::string tasks;
  for (const std::string& task : wire::selection_of(request))
    tasks += (tasks.empty() ? "" : ",") + task;
  std::string command = "muster run " + model_flags(row) + " --tasks " + shell_word(tasks);
  if (request.has_limit()) command += " --limit " + limit_text(request.limit());
  if (request.has_subset()) command += " --subset " + std::to_string(request.subset());
  command += fewshot_flag(request);
  command += option_flags(request) + setting_flags(request) + share_flags(row.model());
  if (request.quorum_wait_ms() != 0 && request.quorum_wait_ms() != kQuorumWaitMsUnlessAsked) {
    command += " --quorum_wait " + limit_text(request.quorum_wait_ms() / 1000.0);
  }
  if (route.scored_by == wire::ScoredBy::kClient) command += " --score_locally";
  if (request.is_private()) command += " --private";
  // Two votes are named too, because the pool's default may be another.
  const std::string redundancy = wire::redundancy_text(request);
  return redundancy == "0" ? command : command + " --redundancy " + redundancy;
}

Json unchecked_json(const pb::JobRow& row) {
  const pb::JobResult so_far = wire::scores_so_far(row);
  pb::JobRow unranked = row;  // A partial result marks each score as not ranked.
  *unranked.mutable_partial() = so_far;
  Json scores = Json::array();
  for (const pb::TaskResult& task : so_far.tasks()) {
    for (Json& score : scores_json(unranked, task)) scores.push_back(std::move(score));
  }
  return {{"answered_tasks", row.unchecked().tasks_size()},
          {"scores", std::move(scores)},
          {"groups", groups_json(unranked, so_far)}};
}

Json job_event(const JobNow& job) {
  const pb::JobRow& row = job.row;
  Json json{{"job", row.job()},
            {"run", row.run()},
            {"state", job_state(row)},
            {"reason", wire::public_message(row.reason(), row)},
            {"settled", row.settled_items()},
            {"total", total_of(row)},
            {"items_per_s", items_per_s(job)},
            {"seconds_left", seconds_left(job)},
            {"machines_at_work", job.machines},
            {"ended_at_ms", ended_ms(row)}};
  if (const int64_t scored = wire::partially_scored_tasks(row); scored > 0)
    json["scored_tasks"] = scored;
  add_activity(row, json);
  return json;
}

Json marks_event(const pb::JobRow& row, const MarksHistory::Change& change) {
  return {{"job", row.job()},
          {"run", row.run()},
          {"task", change.task},
          {"numbers", change.numbers},
          {"marks", change.marks}};
}

Json result_event(uint64_t revision, const pb::JobRow& row) {
  return {{"revision", revision}, {"job", job_ref_json(row)}, {"scores", main_scores_json(row)}};
}

}  // namespace muster::web
