#include "results/report/report_answers.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <numeric>
#include <optional>
#include <set>
#include <utility>

#include "eval/images/data_url.h"
#include "eval/images/markers.h"
#include "eval/text.h"
#include "results/report/report_groups.h"
#include "results/text_excerpt.h"
#include "wire/job_options.h"
#include "wire/results/document_count.h"
#include "wire/results/grades.h"

namespace muster::results {
namespace {

// The runs whose answers to one task stand side by side. The first one's questions are listed.
struct ReportedTask {
  struct Member {
    size_t run = 0;
    std::string task, metric;
    std::optional<TaskComparison> paired{};  // With the first member.
  };
  std::vector<Member> members;
  size_t documents = 0;  // Of the first member.
  size_t quota = 0;      // How many of those are listed.

  [[nodiscard]] size_t answers() const { return documents * members.size(); }
};

// The tasks in which two runs have common questions, by their names in the first.
std::map<std::string, TaskComparison> paired_tasks(const ReportSources& sources, size_t first,
                                                   size_t other) {
  std::set<std::string> names;
  for (const pb::TaskResult& task : sources.runs[first].row.result().tasks())
    names.insert(task.task());
  const bool shares_a_task =
      std::ranges::any_of(sources.runs[other].row.result().tasks(),
                          [&](const pb::TaskResult& task) { return names.contains(task.task()); });
  std::map<std::string, TaskComparison> paired;
  if (!shares_a_task && sources.comparisons.empty()) return paired;
  for (const TaskComparison& one :
       sources.pair(first, other).value_or(std::vector<TaskComparison>())) {
    if (one.common > 0 && !one.is_group) paired.emplace(one.task, one);
  }
  return paired;
}

std::vector<ReportedTask> reported_tasks(const ReportSources& sources) {
  std::vector<ReportedTask> all;
  std::set<std::pair<size_t, std::string>> taken;
  for (size_t first = 0; first < sources.runs.size(); ++first) {
    std::map<size_t, std::map<std::string, TaskComparison>> by_run;
    for (const pb::TaskResult& result : sources.runs[first].row.result().tasks()) {
      if (!taken.emplace(first, result.task()).second) continue;
      const pb::Metric* leading = wire::leading_metric(result, sources.lead);
      ReportedTask task{.members = {{first, result.task(), leading ? leading->name() : ""}},
                        .documents = static_cast<size_t>(wire::document_count(result))};
      for (size_t other = first + 1; other < sources.runs.size(); ++other) {
        if (!by_run.contains(other)) by_run[other] = paired_tasks(sources, first, other);
        auto found = by_run[other].extract(result.task());
        if (found.empty()) continue;
        TaskComparison& paired = found.mapped();
        const std::string name = paired.task_of_b.empty() ? paired.task : paired.task_of_b;
        if (!taken.emplace(other, name).second) continue;
        if (!sources.comparisons.empty()) task.members.front().metric = paired.metric;
        const std::string metric = paired.metric_of_b.empty() ? paired.metric : paired.metric_of_b;
        task.members.push_back({other, name, metric, std::move(paired)});
      }
      all.push_back(std::move(task));
    }
  }
  return all;
}

// The smallest task is served first, and leaves what it does not need to the others.
void share_report_room(std::vector<ReportedTask>& tasks) {
  std::vector<ReportedTask*> by_size;
  for (ReportedTask& task : tasks) by_size.push_back(&task);
  std::ranges::stable_sort(by_size, {}, [](const ReportedTask* task) { return task->answers(); });
  size_t room = kMaxReportAnswers, waiting = tasks.size();
  for (ReportedTask* task : by_size) {
    task->quota = std::min(task->documents, room / waiting-- / task->members.size());
    room -= task->quota * task->members.size();
  }
}

// The documents of the first member on which a score differs.
std::set<size_t> changed_documents(const ReportedTask& task) {
  std::set<size_t> changed;
  for (const ReportedTask::Member& member : task.members) {
    if (!member.paired || !member.paired->result) continue;
    for (size_t i = 0; i < member.paired->values_a.size(); ++i) {
      if (std::abs(member.paired->values_a[i] - member.paired->values_b[i]) > 0)
        changed.insert(member.paired->pair(i).a);
    }
  }
  return changed;
}

// In ascending order.
Result<std::vector<size_t>> listed_documents(const ReportSources& sources, const ReportedTask& task,
                                             const std::set<size_t>& changed) {
  std::vector<size_t> listed(task.documents);
  std::iota(listed.begin(), listed.end(), 0);
  if (task.quota == task.documents) return listed;
  std::set<size_t> wrong;
  if (changed.size() < task.quota) {
    const ReportedTask::Member& first = task.members.front();
    MUSTER_TRY(AnswerSource source, sources.answers(first.run, first.task));
    size_t index = 0;
    MUSTER_TRY_STATUS(
        read_answer_rows(std::move(source), first.metric, [&](const AnswerDocument& document) {
          if (document.samples.front().is_right == false) wrong.insert(index);
          ++index;
        }));
  }
  std::ranges::stable_sort(listed, {}, [&](size_t index) {
    return changed.contains(index) ? 0 : wrong.contains(index) ? 1 : 2;
  });
  listed.resize(task.quota);
  std::ranges::sort(listed);
  return listed;
}

Json reported_question_json(const AnswerRow& row, size_t members) {
  Json choices = Json::array(), columns = Json::array();
  for (size_t i = 0; i < row.choices.size(); ++i)
    choices.push_back(choice_label(i) + ". " + row.choices[i]);
  for (const auto& column : row.columns.items())
    columns.push_back(Json::array({column.key(), wire::plain_text(column.value())}));
  const std::string listed = row.listed.text();
  const bool is_whole = listed.ends_with(row.question);
  return {{"id", row.doc_id},
          {"question", listed},
          {"whole", is_whole ? "" : row.question},
          {"choices", std::move(choices)},
          {"target", row.labelled_target()},
          {"columns", std::move(columns)},
          {"has_changed", false},
          {"answers", std::vector<Json>(members)}};
}

// It has the text of the first sample.
Json reported_answer_json(const std::vector<AnswerRow>& samples) {
  const AnswerRow& row = samples.front();
  Json text{{"marked", marked_text_json(row.grade, row.labelled_response(), {})},
            {"right", row.is_right.value_or(false)}};
  if (!row.thinking.empty()) text["thinking"] = row.thinking;
  if (row.grade.miss() == pb::MISS_UNFINISHED_THINKING) text["finished_thinking"] = false;
  if (row.is_generated && (row.is_right || row.grade.miss() == pb::MISS_NOT_GRADED))
    text["grade"] = {{"cause", wire::miss_name(row.grade.miss())}, {"reason", row.grade.reason()}};
  const auto right = std::ranges::count(samples, std::optional(true), &AnswerRow::is_right);
  Json answer{{"right", 2 * right > std::ssize(samples)},
              {"has_verdict", row.is_right.has_value() || row.score.has_value()},
              {"text", std::move(text)}};
  if (const std::string credit = row.credit(); !credit.empty()) answer["credit_text"] = credit;
  if (samples.size() > 1) answer["samples"] = {{"count", samples.size()}, {"right", right}};
  return answer;
}

// Returns whether the text was longer. The end of a prompt or a response matters most.
bool cut_json_text(Json& text, size_t bytes, bool keeps_end = false) {
  const auto& whole = text.get_ref<const std::string&>();
  if (whole.size() <= bytes) return false;
  text = keeps_end ? last_bytes_of(whole, bytes) : first_bytes_of(whole, bytes);
  return true;
}

// Returns whether it has cut one of the texts.
bool cut_reported_question(Json& question, size_t bytes) {
  bool is_cut = cut_json_text(question["question"], bytes, true);
  is_cut |= cut_json_text(question["whole"], bytes, true);
  is_cut |= cut_json_text(question["target"], bytes);
  for (Json& choice : question["choices"]) is_cut |= cut_json_text(choice, bytes);
  for (Json& column : question["columns"]) is_cut |= cut_json_text(column[1], bytes);
  for (Json& answer : question["answers"]) {
    if (answer.is_null()) continue;
    Json& text = answer["text"];
    bool is_shortened = cut_json_text(text["marked"]["before"], bytes, true);
    is_shortened |= cut_json_text(text["marked"]["answer"], bytes);
    is_shortened |= cut_json_text(text["marked"]["after"], bytes);
    if (text.contains("thinking")) is_shortened |= cut_json_text(text["thinking"], bytes, true);
    if (text.contains("grade")) is_cut |= cut_json_text(text["grade"]["reason"], bytes);
    if (is_shortened) text["is_shortened"] = true;
    is_cut |= is_shortened;
  }
  return is_cut;
}

class ReportAnswerReader {
 public:
  ReportAnswerReader(const ReportSources& sources, size_t answers)
      : sources_(sources),
        room_(kReportBytesPerAnswer * std::max<size_t>(answers, kRoomyAnswers)),
        // This bounds the memory, and the time to lay out a page.
        text_bytes_(std::min(kMaxTextBytes, kHeadroom * room_ / std::max<size_t>(answers, 1))) {}

  Result<Json> read(const ReportedTask& task) {
    const std::set<size_t> changed = changed_documents(task);
    MUSTER_TRY(const std::vector<size_t> listed, listed_documents(sources_, task, changed));
    Json questions = std::vector<Json>(listed.size()), runs = Json::array();
    std::vector<size_t> first_texts(listed.size());
    std::vector<ReportedSide> sides;
    for (size_t index = 0; index < task.members.size(); ++index) {
      const ReportedTask::Member& member = task.members[index];
      runs.push_back(member.run);
      MUSTER_TRY(AnswerSource source, sources_.answers(member.run, member.task));
      const std::vector<size_t> starts = document_starts(source.task, source.result);
      sides.push_back({member.run, member.task, places_of(member, listed)});
      for (const auto& [document, place] : sides.back().places) {
        if (document + 1 >= starts.size())
          return fail(Code::kDataLoss, "the job's pages lack some of its items");
        MUSTER_TRY(
            const AnswerDocument read,
            read_answer_document(source, member.metric, starts[document], starts[document + 1]));
        Json& question = questions[place];
        const size_t text = std::hash<std::string>()(read.samples.front().response);
        if (index == 0) {
          question = reported_question_json(read.samples.front(), task.members.size());
          first_texts[place] = text;
          if (source.task.has_images()) add_images(question, source);
        } else if (member.paired->result ? changed.contains(listed[place])
                                         : text != first_texts[place]) {
          question["has_changed"] = true;
        }
        question["answers"][index] = reported_answer_json(read.samples);
        has_samples_ |= read.samples.size() > 1;
        is_cut_ |= cut_reported_question(question, text_bytes_);
      }
    }
    Json json{{"task", task.members.front().task},
              {"runs", std::move(runs)},
              {"total", task.documents},
              {"questions", std::move(questions)}};
    MUSTER_TRY_STATUS(add_reported_groups(sources_, sides, json));
    return json;
  }

  // Cuts the longest texts until all fit.
  void fit(ReportAnswers& answers) {
    size_t bytes = script_json(answers.tasks).size();
    while (text_bytes_ > kMinTextBytes && bytes > room_) {
      text_bytes_ = text_bytes_ * 3 / 4;
      bool is_shorter = false;
      for (Json& task : answers.tasks) {
        for (Json& question : task["questions"])
          is_shorter |= cut_reported_question(question, text_bytes_);
      }
      if (is_shorter) bytes = script_json(answers.tasks).size();
      is_cut_ |= is_shorter;
    }
    if (is_cut_) {
      answers.left_out.push_back("Texts are cut where … stands: each part has at most " +
                                 std::to_string(text_bytes_) + " bytes.");
    }
    answers.images = std::move(images_);
    if (lacks_images_) answers.left_out.emplace_back("Some images are left out, and read [image].");
    if (has_samples_) answers.left_out.emplace_back("Only a question's first sample is shown.");
  }

 private:
  static constexpr size_t kRoomyAnswers = 1000, kHeadroom = 8, kMaxTextBytes = 100'000,
                          kMinTextBytes = 24;

  void add_images(const Json& question, const AnswerSource& source) {
    for (const eval::ImageMarker& marker :
         eval::find_image_markers(question.dump(-1, ' ', false, Json::error_handler_t::replace))) {
      if (images_.contains(marker.digest.hex())) continue;
      const bool has_room =
          images_.size() < kMaxReportImages && image_bytes_ < kMaxReportImageBytes;
      const std::string file = has_room && source.read_thumbnail
                                   ? source.read_thumbnail(marker.digest).value_or("")
                                   : "";
      lacks_images_ |= file.empty();
      if (file.empty()) continue;
      image_bytes_ += file.size();
      images_[marker.digest.hex()] = eval::to_data_url(file);
    }
  }

  // The place in `listed` of each of the member's documents that belongs there.
  static std::map<size_t, size_t> places_of(const ReportedTask::Member& member,
                                            const std::vector<size_t>& listed) {
    std::map<size_t, size_t> places;
    const size_t count = member.paired ? static_cast<size_t>(member.paired->common) : listed.size();
    for (size_t i = 0; i < count; ++i) {
      const DocumentPair pair =
          member.paired ? member.paired->pair(i) : DocumentPair{listed[i], listed[i]};
      const auto found = std::ranges::lower_bound(listed, pair.a);
      if (found != listed.end() && *found == pair.a)
        places[pair.b] = static_cast<size_t>(found - listed.begin());
    }
    return places;
  }

  const ReportSources& sources_;
  const size_t room_;
  size_t text_bytes_;
  Json images_ = Json::object();
  size_t image_bytes_ = 0;
  bool is_cut_ = false, has_samples_ = false, lacks_images_ = false;
};

void note_unlisted_questions(const std::vector<ReportedTask>& tasks,
                             std::vector<std::string>& notes) {
  size_t all = 0, listed = 0;
  int64_t unpaired = 0;
  for (const ReportedTask& task : tasks) {
    all += task.documents;
    listed += task.quota;
    for (const ReportedTask::Member& member : task.members)
      unpaired += member.paired ? member.paired->left_out_b() : 0;
  }
  if (listed < all) {
    notes.push_back(std::to_string(all - listed) + " of " + std::to_string(all) +
                    " questions are left out, because a report holds at most " +
                    std::to_string(kMaxReportAnswers) +
                    " answers. Changed and wrong ones were kept first. The scores cover all.");
  }
  if (unpaired > 0) {
    notes.push_back(std::to_string(unpaired) + (unpaired == 1 ? " answer is" : " answers are") +
                    " left out, because the first run lacks the question.");
  }
}

}  // namespace

Result<ReportAnswers> report_answers(const ReportSources& sources) {
  std::vector<ReportedTask> tasks = reported_tasks(sources);
  share_report_room(tasks);
  size_t count = 0;
  for (const ReportedTask& task : tasks) count += task.quota * task.members.size();
  ReportAnswerReader reader(sources, count);
  ReportAnswers answers{.tasks = Json::array(), .left_out = {}};
  note_unlisted_questions(tasks, answers.left_out);
  std::vector<std::string> unread;
  for (const ReportedTask& task : tasks) {
    if (task.quota == 0) continue;
    auto read = reader.read(task);
    if (read) {
      answers.tasks.push_back(*std::move(read));
      continue;
    }
    const Code code = read.error().code;
    if (code == Code::kUnavailable || code == Code::kTryLater || code == Code::kInterrupted)
      return fail(read.error());
    unread.push_back(read.error().in(task.members.front().task).message);
  }
  if (!unread.empty()) {
    answers.left_out.push_back("The answers to " + std::to_string(unread.size()) + " of " +
                               std::to_string(tasks.size()) + " tasks could not be read. " +
                               unread.front());
  }
  reader.fit(answers);
  return answers;
}

std::string script_json(const Json& json) {
  return eval::replace_all(json.dump(-1, ' ', false, Json::error_handler_t::replace), "<",
                           "\\u003c");
}

}  // namespace muster::results
