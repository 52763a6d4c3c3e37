#include "host/judge/judging.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/printable.h"
#include "eval/files/table.h"
#include "eval/images/markers.h"
#include "eval/pictures/image_preparer.h"
#include "eval/pictures/prepared_file.h"
#include "host/judge/controls.h"
#include "host/judge/judge_prompt.h"
#include "host/judge/rubric.h"
#include "wire/bounds.h"
#include "wire/results/grades.h"
#include "wire/results/judge_check.h"
#include "wire/results/overturned_misses.h"

namespace muster::host {
namespace {

// The first batch holds all controls and some texts, so that a useless judge shows early.
constexpr size_t kFirstJudgeBatch = 32;
// Fewer equal verdicts are too often right to deserve a warning.
constexpr size_t kManyEqualVerdicts = 8;

std::optional<bool> verdict_in(const JudgeReply& reply) {
  return reply.failure.empty() ? read_judge_verdict(reply.text) : std::nullopt;
}

std::string reason_in(const JudgeReply& reply) {
  if (!reply.failure.empty()) return reply.failure;
  const size_t begin = std::min(reply.text.size(), reply.text.find_first_not_of(" \r\n"));
  return (verdict_in(reply) ? "" : "the judge's reply has no verdict: ") +
         printable(reply.text.substr(begin));
}

std::string count_among(size_t count, size_t all) {
  return std::to_string(count) + " of " + std::to_string(all);
}

// Counts what the judge did with the misses of the rules, and adds the notes on that.
void report_overturned_misses(const GradedSet& by_rules, GradedSet& graded) {
  int64_t asked = 0, overturned = 0;
  double right = 0;
  for (size_t i = 0; i < graded.readings.size(); ++i) {
    right += by_rules.readings[i].score;
    if (graded.deciders[i] != pb::Grade::JUDGE) continue;
    ++asked;
    overturned += graded.readings[i].score >= 1 ? 1 : 0;
  }
  pb::JudgeCheck& check = *graded.judge_check;
  check.set_asked(asked);
  check.set_overturned(overturned);
  check.set_rules_score(right / static_cast<double>(graded.readings.size()));
  bool leads = wire::may_have_overturned_wrongly(check) && !wire::has_failed_controls(check);
  for (std::string& note : wire::overturned_misses_in_words(check)) {
    graded.notes.insert(std::exchange(leads, false) ? graded.notes.begin() : graded.notes.end(),
                        std::move(note));
  }
}

// One grading of one set.
class JudgeSession {
 public:
  JudgeSession(const Judging& judging, const ResponseSet& set, std::span<const Sample> samples,
               const GradedSet* by_rules)
      : judging_(judging), set_(set), samples_(samples), by_rules_(by_rules) {}

  Result<GradedSet> grade() {
    MUSTER_TRY_STATUS(add_questions());
    MUSTER_TRY_STATUS(ask_up_to(std::min(questions_.size(), kFirstJudgeBatch)));
    GradedSet graded{.info = identify(), .has_votes = false, .judge_check = check_controls()};
    report_first_replies(*graded.judge_check);
    if (answered_.replies.size() < questions_.size())
      MUSTER_TRY_STATUS(ask_up_to(questions_.size()));
    for (size_t i = 0; i < samples_.size(); ++i) add_verdict(i, graded);
    add_notes(graded);
    return graded;
  }

 private:
  [[nodiscard]] bool has_rubric() const { return !judging_.rubric.empty(); }
  // Without a rubric, it only compares two texts.
  [[nodiscard]] bool needs_images() const { return has_rubric() && !judging_.hides_images; }

  [[nodiscard]] const ResponseSet::Source& source_of(size_t problem) const {
    static const ResponseSet::Source kUnknown;
    return set_.sources.empty() ? kUnknown : set_.sources[problem];
  }

  [[nodiscard]] Error lacks_images(size_t text) const {
    return {Code::kUnsupported,
            set_.name + ", " + set_.place(text) +
                ": a judge with a rubric must see the images, and only their "
                "names are here; score their run, or their table without --name" +
                kJudgeWithoutImages};
  }

  // Lists and prepares the images of all questions, so that a bad one shows before any is asked.
  Status add_images() {
    std::vector<eval::ImagePreparer::Prompt> prompts;
    std::vector<size_t> texts;
    for (size_t text = 0; text < samples_.size(); ++text) {
      const size_t index = reply_of_[text];
      if (index >= questions_.size() || !images_[index].empty()) continue;
      const ResponseSet::Source& source = source_of(set_.texts[text].problem);
      // One file may have been reduced for one prompt, and not for another.
      eval::ImageMap seen;
      for (eval::Image image : source.images) {
        if (!set_.images.contains(image.digest)) continue;
        image.reader = set_.images.at(image.digest).reader;
        seen.emplace(image.name(), image);
      }
      const eval::ImageMap& by_name = source.images.empty() ? set_.images : seen;
      if (source.has_named_media ||
          !eval::list_marked_images(questions_[index], by_name, images_[index]))
        return fail(lacks_images(text));
      prompts.push_back({&images_[index], questions_[index].size()});
      texts.push_back(text);
    }
    return eval::ImagePreparer().prepare(prompts, [&](size_t prompt, const eval::Image* image) {
      return set_.name + ", " + set_.place(texts[prompt]) + (image == nullptr ? "" : ", an image");
    });
  }

  // Returns the index of its reply.
  size_t add_question(size_t problem, std::string_view response) {
    const ResponseSet::Source& source = source_of(problem);
    std::string rubric = fill_rubric(judging_.rubric, source.columns, unknown_names_);
    if (has_rubric() && eval::files::is_blank(rubric)) return kNoRubric;
    std::string question = judge_question(rubric, source.messages,
                                          {&set_.problems[problem], response}, needs_images());
    const auto [entry, is_new] = known_.emplace(sha256(question), questions_.size());
    if (is_new) questions_.push_back(std::move(question));
    return entry->second;
  }

  Status add_questions() {
    for (size_t i = 0; i < samples_.size(); ++i) {
      if (!has_rubric() && samples_[i].problem->targets.empty())
        return fail(judge_needs_rubric(set_.name + ", " + set_.place(i)));
    }
    if (!has_rubric()) {
      for (const JudgeControl& control : judge_controls(set_.problems))
        controls_.emplace(add_question(control.problem, control.response), control.is_right);
    }
    for (size_t i = 0; i < samples_.size(); ++i) {
      const bool is_decided = eval::files::is_blank(samples_[i].response) ||
                              (by_rules_ != nullptr && by_rules_->readings[i].score >= 1);
      reply_of_.push_back(is_decided ? kNotAsked
                                     : add_question(set_.texts[i].problem, samples_[i].response));
      if (reply_of_.back() >= questions_.size()) continue;
      if (const Status checked = eval::check_has_no_photo(questions_[reply_of_.back()]); !checked)
        return fail(checked.error().in(set_.name + ", " + set_.place(i)));
    }
    // Only a reply identifies the model.
    if (questions_.empty()) questions_.push_back(example_question());
    images_.resize(questions_.size());
    return needs_images() ? add_images() : Status();
  }

  Status ask_up_to(size_t end) {
    std::vector<JudgeChat> chats;
    for (size_t i = answered_.replies.size(); i < end; ++i)
      chats.push_back({judge_chat(has_rubric(), std::move(questions_[i])), std::move(images_[i])});
    MUSTER_TRY(JudgeReplies batch, judging_.ask(std::move(chats)));
    if (!answered_.replies.empty() && batch.identity != answered_.identity)
      return fail(Code::kFailed, "the judge changed while it graded " + set_.name);
    batch.replies.insert(batch.replies.begin(), answered_.replies.begin(), answered_.replies.end());
    answered_ = std::move(batch);
    if (answered_.replies.size() == end) return {};
    return fail(Code::kFailed, "the judge did not reply to every prompt");
  }

  // It has every kind of field, so that a change of the prompt's form changes the hash.
  [[nodiscard]] std::string example_question() const {
    const eval::answers::Problem problem{.choices = {"A", "B"}, .targets = {"A", "B"}};
    Json shown = Json::array();
    for (const char* role : {"system", "context", "user", "assistant", "tool", "user"})
      shown.push_back({{"role", role}, {"content", "Q"}});
    return judge_question(judging_.rubric, shown, {&problem, "R\nR"});
  }

  [[nodiscard]] pb::GradingInfo identify() const {
    constexpr size_t kHashDigits = 16, kLabelDigits = 8, kMaxLabelNameBytes = 48;
    pb::GradingInfo info;
    info.set_kind(pb::GradingInfo::JUDGE);
    info.set_judge(answered_.name);
    info.set_judge_commit(answered_.commit);
    const std::string prompt = judge_chat(has_rubric(), example_question()).dump();
    info.set_prompt_hash(sha256(prompt).hex().substr(0, kHashDigits));
    Hasher version;
    version.add_field(answered_.identity);
    version.add_field(info.prompt_hash());
    // The metric has the edition of the rules. With that in the hash, a new edition would rename
    // the score, and nothing would show that an older run had the same judge.
    if (by_rules_ != nullptr) version.add_field("rules 1");
    if (needs_images() && !set_.images.empty()) version.add_field("images");
    info.set_version(version.finish_sha256().hex().substr(0, kHashDigits));
    std::string name = wire::fit_text(printable(answered_.label), kMaxLabelNameBytes);
    std::ranges::replace(name, ',', '_');  // It would end the name of a metric.
    info.set_scorer(std::string(by_rules_ != nullptr ? wire::kRulesAndJudge : wire::kOnlyJudge) +
                    name + ":" + info.version().substr(0, kLabelDigits));
    return info;
  }

  [[nodiscard]] pb::JudgeCheck check_controls() const {
    pb::JudgeCheck check;
    for (const auto& [index, is_right] : controls_) {
      const JudgeReply& reply = answered_.replies[index];
      if (reply.failure == kBeyondJudgesContext) continue;
      check.set_controls(check.controls() + 1);
      if (verdict_in(reply) != is_right) check.set_failed_controls(check.failed_controls() + 1);
      if (is_right) continue;
      check.set_wrong_controls(check.wrong_controls() + 1);
      if (verdict_in(reply).value_or(false))
        check.set_accepted_wrong_controls(check.accepted_wrong_controls() + 1);
    }
    return check;
  }

  void report_first_replies(const pb::JudgeCheck& check) const {
    if (!judging_.on_news) return;
    const std::vector<JudgeReply>& replies = answered_.replies;
    const auto lacks_verdict = [](const JudgeReply& reply) { return !verdict_in(reply); };
    const auto count = static_cast<size_t>(std::ranges::count_if(replies, lacks_verdict));
    if (2 * count > replies.size()) {
      const JudgeReply& first = *std::ranges::find_if(replies, lacks_verdict);
      judging_.on_news("warning: " + count_among(count, replies.size()) +
                       " first replies of the judge have no verdict" +
                       (first.failure.empty()
                            ? ", such as '" + printable(first.text, 200) +
                                  "'; if it thinks, pass --judge_args think_end_token=MARKER"
                            : ": " + first.failure));
    } else if (wire::has_failed_controls(check) && replies.size() < questions_.size()) {
      judging_.on_news(wire::controls_in_words(check));
    }
  }

  void add_verdict(size_t text, GradedSet& graded) {
    const size_t index = reply_of_[text];
    eval::answers::Reading& reading = graded.readings.emplace_back();
    if (by_rules_ != nullptr) reading = by_rules_->readings[text];
    if (index == kNotAsked) {
      if (reading.score < 1) reading = {.reason = "the response is empty"};
    } else {
      const JudgeReply reply = index == kNoRubric ? JudgeReply{.failure = "its rubric is empty"}
                                                  : answered_.replies[index];
      const std::optional<bool> accepts = verdict_in(reply);
      if (!accepts) graded.ungraded.push_back(text);
      if (accepts) ++(*accepts ? accepted_ : rejected_);
      // What the rules took for the answer was not the answer.
      if (accepts.value_or(false)) reading = {.score = 1};
      reading.reason = reason_in(reply);
    }
    if (by_rules_ == nullptr) return;
    graded.deciders.push_back(index == kNotAsked ? pb::Grade::RULES : pb::Grade::JUDGE);
    reading.reason.insert(0, index == kNotAsked ? "by the rules: " : "by the judge: ");
  }

  // A judge that has passed its controls may well confirm all the rules' misses.
  [[nodiscard]] bool has_suspect_agreement(const pb::JudgeCheck& check) const {
    if (wire::has_failed_controls(check) || std::min(accepted_, rejected_) > 0) return false;
    if (by_rules_ != nullptr && accepted_ == 0 && check.controls() > 0) return false;
    return accepted_ + rejected_ >= kManyEqualVerdicts;
  }

  void add_notes_on_inputs(std::vector<std::string>& notes) const {
    if (!unknown_names_.empty()) {
      notes.push_back("warning: " + std::to_string(unknown_names_.size()) +
                      (unknown_names_.size() == 1 ? " name" : " names") +
                      " in the rubric's braces matched no kept column, so the judge read the "
                      "braces as text");
    }
    size_t unknown = 0;
    for (size_t i = 0; i < set_.problems.size(); ++i) {
      if (set_.problems[i].question.empty() &&
          (set_.sources.empty() || set_.sources[i].messages.empty()))
        ++unknown;
    }
    if (unknown == 0) return;
    notes.push_back("the judge saw no question for " + count_among(unknown, set_.problems.size()) +
                    " " + set_.unit + "s; name its column with --prompt '{COLUMN}'");
  }

  // Views that have room for one note show the first.
  void add_notes(GradedSet& graded) const {
    const pb::JudgeCheck& check = *graded.judge_check;
    std::vector<std::string>& notes = graded.notes;
    if (has_suspect_agreement(check)) {
      notes.push_back(std::string("warning: the judge ") +
                      (accepted_ > 0 ? "accepted" : "rejected") + " all " +
                      std::to_string(accepted_ + rejected_) +
                      " texts that it graded; read some before you trust this score");
    }
    notes.push_back(has_rubric() ? "the judge is untested, because a rubric has no known verdicts"
                                 : wire::controls_in_words(check));
    if (by_rules_ != nullptr) report_overturned_misses(*by_rules_, graded);
    add_notes_on_inputs(notes);
    const std::string& name = answered_.name;
    const std::string& commit = answered_.commit;
    notes.push_back(
        "the judge is " + printable(name) +
        (name.ends_with(answered_.label) ? "" : " (" + printable(answered_.label) + ")") +
        (commit.empty() ? "" : " at commit " + commit.substr(0, 12)) + ", with the prompt " +
        graded.info.prompt_hash());
  }

  static constexpr size_t kNotAsked = SIZE_MAX, kNoRubric = SIZE_MAX - 1;

  const Judging& judging_;
  const ResponseSet& set_;
  std::span<const Sample> samples_;
  const GradedSet* by_rules_;
  std::vector<std::string> questions_;
  std::vector<std::vector<eval::Image>> images_;  // By question.
  std::map<Digest, size_t> known_;
  std::map<size_t, bool> controls_;  // Whether it is right, by the index of its reply.
  std::vector<size_t> reply_of_;     // By text.
  std::set<std::string> unknown_names_;
  JudgeReplies answered_;
  size_t accepted_ = 0, rejected_ = 0;
};

}  // namespace

Result<GradedSet> grade_by_judge(const Judging& judging, const ResponseSet& set,
                                 std::span<const Sample> samples, const GradedSet* by_rules) {
  return JudgeSession(judging, set, samples, by_rules).grade();
}

Result<GradedSet> grade_by_stored_verdicts(const pb::TaskResult& task, const pb::ItemScores& stored,
                                           std::span<const Sample> samples,
                                           const GradedSet& by_rules) {
  GradedSet graded{.info = task.grading(),
                   .readings = by_rules.readings,
                   .has_votes = false,
                   .judge_check = task.judge_check()};
  if (wire::count_of(pb::MISS_NOT_GRADED, task) > 0)
    return fail(Code::kUnsupported, "the judge has left some answers ungraded");
  size_t unseen = 0;
  for (size_t i = 0; i < samples.size(); ++i) {
    const pb::Grade& grade = stored.items(static_cast<int>(i)).grade();
    eval::answers::Reading& reading = graded.readings[i];
    const bool is_decided = reading.score >= 1 || eval::files::is_blank(samples[i].response);
    graded.deciders.push_back(is_decided ? pb::Grade::RULES : pb::Grade::JUDGE);
    if (is_decided) {
      reading.reason.insert(0, "by the rules: ");
      continue;
    }
    if (grade.decided_by() != pb::Grade::JUDGE) ++unseen;
    if (grade.miss() == pb::MISS_NONE) reading = {.score = 1};
    reading.reason = grade.reason();
  }
  if (unseen > 0) {
    return fail(Code::kUnsupported, "they miss " + count_among(unseen, samples.size()) +
                                        " texts on which the judge gave no verdict");
  }
  if (task.judge_check().controls() > 0)
    graded.notes.push_back(wire::controls_in_words(task.judge_check()));
  report_overturned_misses(by_rules, graded);
  return graded;
}

Error judge_needs_rubric(const std::string& where) {
  return {Code::kUnsupported, where +
                                  " has no target, so the judge needs a rubric; add one such as "
                                  "--rubric 'The response is polite and answers the question.'"};
}

}  // namespace muster::host
