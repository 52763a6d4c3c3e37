#include "web/json/grade_json.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "results/text_excerpt.h"
#include "web/json/generation_json.h"
#include "wire/results/grades.h"
#include "wire/results/metric_traits.h"

namespace muster::web {
namespace {

using results::ExcerptBytes;
using results::first_bytes_of;
using results::has_span_in;
using results::last_bytes_of;
using results::marked_text_json;

constexpr ExcerptBytes kRowExcerpt{80, 80, 40}, kComparedExcerpt{2000, 500, 1000};
constexpr size_t kMaxComparedThinkingBytes = 2000;

void add_grading_metric(const pb::TaskResult& task, Json& json) {
  const pb::Metric* metric = wire::scorer_metric(task.metrics());
  if (metric == nullptr) return;
  json["scorer"] = wire::split_metric_name(metric->name()).filter;
}

}  // namespace

void add_credit(double score, bool is_share, Json& answer) {
  const std::string text = results::credit_text(score, is_share);
  if (!text.empty()) answer.update({{"credit", score}, {"credit_text", text}});
}

Json misses_json(const pb::TaskResult& task) {
  Json json{{"right", wire::count_of(pb::MISS_NONE, task)}};
  for (const pb::Miss miss : wire::kMisses)
    json[std::string(wire::miss_name(miss))] = wire::count_of(miss, task);
  if (const int64_t count = wire::count_of(pb::MISS_NOT_GRADED, task); count > 0)
    json["not_graded"] = count;
  add_grading_metric(task, json);
  return json;
}

Json grade_json(const ItemView& item, bool whole) {
  if (item.result == nullptr || !item.result->has_grade()) return nullptr;
  const pb::Grade& grade = item.result->grade();
  Json json{{"cause", wire::miss_name(grade.miss())}};
  add_grading_metric(*item.task, json);
  const auto text = generated_text(item);
  if (!text) return json;
  json["answer"] = grade.answer();
  json["reason"] = grade.reason();
  json["marked"] = marked_text_json(grade, *text, whole ? ExcerptBytes() : kRowExcerpt);
  if (whole && !grade.program().empty()) json["program"] = grade.program();
  return json;
}

Json listed_text_json(const ItemView& item, wire::Lead lead) {
  constexpr ExcerptBytes kAroundAnswer{70, 80, 200};
  const auto text = generated_text(item);
  if (!text) return nullptr;
  pb::Grade span = item.result->grade();
  if (lead == wire::Lead::kLmEval) {
    const std::string answer = extracted_answer(item).value_or("");
    const size_t at = answer == *text ? std::string::npos : text->rfind(answer);
    span.set_begin(at == std::string::npos ? 0 : static_cast<uint32_t>(at));
    span.set_end(at == std::string::npos ? 0 : static_cast<uint32_t>(at + answer.size()));
  }
  if (has_span_in(span, *text)) return marked_text_json(span, *text, kAroundAnswer);
  return {{"before", first_bytes_of(*text, kAroundAnswer.before + kAroundAnswer.after)},
          {"answer", ""},
          {"after", ""}};
}

Json compared_text_json(const ItemView& item) {
  const auto text = generated_text(item);
  if (!text) return nullptr;
  Json json = ending_json(item);
  const Json& marked = json["marked"] =
      marked_text_json(item.result->grade(), *text, kComparedExcerpt);
  bool is_shortened = marked != marked_text_json(item.result->grade(), *text, ExcerptBytes());
  if (const std::string thinking = generated_thinking(item); !thinking.empty()) {
    json["thinking"] = last_bytes_of(thinking, kMaxComparedThinkingBytes);
    is_shortened = is_shortened || thinking.size() > kMaxComparedThinkingBytes;
  }
  json["is_shortened"] = is_shortened;
  if (Json grade = grade_json(item, false); !grade.is_null()) {
    grade.erase("marked");
    json["grade"] = std::move(grade);
  }
  return json;
}

Json match_json(const ItemView& item, const std::string& phrase) {
  std::vector<std::pair<const char*, std::string_view>> texts;
  const std::string answer = generated_text(item).value_or(""), thinking = generated_thinking(item);
  texts.emplace_back("answer", answer);
  texts.emplace_back("thinking", thinking);
  if (const Question* question = item.question.get()) {
    texts.emplace_back("prompt", std::string_view(question->prompt).substr(question->examples));
    for (const auto& context : question->contexts) {
      if (context) texts.emplace_back("prompt", *context);
    }
    for (const std::string& choice : question->choices) texts.emplace_back("choice", choice);
    texts.emplace_back("target", question->item.target);
  }
  TextFinder finder(phrase);
  for (const auto& [part, text] : texts) {
    const auto at = finder.find_in(text);
    if (!at) continue;
    pb::Grade span;
    span.set_begin(static_cast<uint32_t>(*at));
    span.set_end(static_cast<uint32_t>(*at + finder.phrase_bytes()));
    return {{"in", part}, {"marked", marked_text_json(span, text, kRowExcerpt)}};
  }
  return nullptr;
}

}  // namespace muster::web
