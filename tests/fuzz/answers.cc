// Any response and problem give a reading within the response, with a short answer in UTF-8. The
// vote does not depend on the target's value.
#include "base/check.h"
#include "base/printable.h"
#include "eval/answers/conventions.h"
#include "input.h"
#include "target.h"

namespace muster::fuzz::answers_target {

void run(std::string_view input) {
  using eval::answers::Scorer;
  Input in(input);
  const auto scorer = static_cast<Scorer>(in.below(4));
  // A copy of the exact size lets the sanitizer see a read past either end.
  const std::string_view text = in.text();
  const std::vector<char> bytes(text.begin(), text.end());
  const std::string_view response(bytes.data(), bytes.size());
  eval::answers::Problem problem;
  problem.targets.emplace_back(in.text());
  problem.question = in.text();
  while (!in.empty() && problem.choices.size() < 30) problem.choices.emplace_back(in.text());

  // The choices are also the other targets of the file.
  std::vector<eval::answers::Problem> file(2, problem);
  for (const std::string& choice : problem.choices) file.insert(file.end(), 2, {"", {}, {choice}});
  const eval::answers::Conventions conventions = eval::answers::conventions_of(file);
  const eval::answers::Reading reading = read_answer(scorer, problem, response, conventions);
  notes_on(conventions, {&reading, 1});
  MUSTER_CHECK(reading.begin <= reading.end && reading.end <= response.size());
  MUSTER_CHECK(reading.answer.size() <= 400 && is_utf8(reading.answer));
  MUSTER_CHECK(reading.vote.size() <= 400 && is_utf8(reading.vote));
  MUSTER_CHECK(!reading.reason.empty());
  MUSTER_CHECK(reading.score == 0 || (reading.score == 1 && !reading.answer.empty()));
  eval::answers::fitting_scorer({&problem, 1});

  can_judge(scorer, problem);

  const bool is_letter = scorer_for(scorer, problem) == Scorer::kLetter;
  const auto vote_for = [&](const char* target) {
    return read_answer(scorer, {problem.question, {"x", "y"}, {target}}, response).vote;
  };
  MUSTER_CHECK(vote_for(is_letter ? "A" : "7") == vote_for(is_letter ? "B" : "8"));
}

std::vector<std::string> seeds() {
  const std::vector<std::vector<std::string>> cases = {
      {"After 3 years: 2 * $487.50 = <<975>>**975**.\n#### 1,070\n\nQ: And 2?", "Add.\n#### 975",
       "How many dollars after 3 years?"},
      {"A. Lyon\nB. Nice is correct.\nThe answer is (B) or **C**.", "(B)",
       "Pick: (A) Lyon (B) Nice"},
      {"Es sind - 1.250,5 km/h, ２⅛ plus 10⁻³ m² oder 3万5千.", "12,5 km", ""},
      {R"(y = 0.1\overline{6} or \frac{-1}{2}, $1.2M)", "x=3", ""},
      {"At 9:05 p.m. on Jul 20, 1969, so 7/21/1969.", "1969-07-20 21:05", "When was it?"},
      {"Answer:\nA. x\nC. y\nB and D are wrong. 正解はBです。", "A,C", ""},
      {"They are pink, red, green and blue, 9.", "red, green, and blue", ""},
      {"Not good, but very bad and bad.", "bad", "Good or bad?", "very bad", "good"},
      {"There is no AB- dog. 不是，sí.", "no", "Is there a dog?"},
      {"A项错误，故选B。\n【参考答案】B <eoa>\n【解析】C项 (Answer) [ANSWER] D [Note] x", "B", ""},
      {"答案是负1又3分之2，百分之二十五点五，零下两万，2分之根号3，3분의 2", "-5/3", ""},
      {"Es menos 3 mil millones 500 mil, 2 tercios, 2 sur 3, 5 grados bajo cero y medio, 1 Billion",
       "5 آلاف و300", ""},
      {"الإجابة الصحيحة هي ب، وليست أ أو هـ. بالقاهرة", "ب", "أي؟\nأ) دبي\nب) القاهرة"},
      {"В этом случае ответ: Б, а не в. イとウ", "Б", "А) да Б) нет"},
      {"正解は②千葉です。①③ 15", "2", "どれ？ ① 東京 ② 千葉"},
      {"تقع بالإسكندرية وللقاهرة בירושלים", "الاسكندرية", ""},
      {"Use:\n```sql\n-- x\nselect a from t where b >= 'c d';\n```\nOr `SELECT 1`.",
       "SELECT a FROM t", ""},
      {R"(It is {"b": [1.0, {"c": "\u00e9"}], "a": null} [1])", R"({"a": null, "b": [1, {}]})", ""},
      {"I call get_x(a='b').\nif x:\n\ty += 1", "```\ndef f(x):\n  return \"\"\"a\"\"\"\n```", ""},
      {"<answer>Run: ls -l | wc</answer>", "ls -l", ""},
      {"1. a b\n2. c d, e and f", "c d", "", "a b, c d", "e; f"},
      {"user\nWhy?\nassistant\n7user\n\nAnd so?assistant\n\n8 [INST] x [/INST]", "7", "Why?"},
      {"It is 42, not Lyon.", "b", "Which?", "Lyon", "42"},
      {R"(So $x = \boxed{1\frac{1}{2} \text{ cm}^2}$. {"answer": "\\sqrt{2}"})", "2\\pi", ""},
      {"Who was it? No, M. Curie and 北京 on 4th July. <answer>] )</answer>", "Marie Curie (x)",
       "Who was it?"}};
  std::vector<std::string> all;
  for (const std::vector<std::string>& texts : cases) {
    for (char scorer = 0; scorer < 4; ++scorer) {
      all.emplace_back(1, scorer);
      for (const std::string& text : texts) all.back().append(text).push_back('\0');
    }
  }
  return all;
}

std::vector<std::string> words() {
  return {"\\boxed{",
          "\\frac{",
          "\\text{",
          "\\(",
          "\\[",
          "$",
          "**",
          "#### ",
          "The answer is ",
          "Final Answer:",
          "\"answer\":",
          "<answer>",
          "</think>",
          "\nQuestion: ",
          "\n1. ",
          "\n2. ",
          " or ",
          " and ",
          " not ",
          "Wait",
          "oops",
          " million",
          "twenty-one",
          "e-3",
          "\\times 10^",
          "%",
          " = ",
          "\\approx",
          "(A)",
          "yes",
          "é",
          "万",
          "十",
          "⁵",
          "½",
          "٤",
          "{,}",
          ".000",
          " per ",
          "°C",
          " May ",
          " also ",
          "答案是",
          "【答案】",
          "【",
          "分之",
          "负",
          " millones",
          "②",
          "ب",
          "ال",
          "。"};
}

const Registration kRegistration("answers", {run, seeds, words});

}  // namespace muster::fuzz::answers_target
