#include "eval/answers/language.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "eval/answers/reading.h"

namespace muster::eval::answers {
namespace {

// Responses between "|", and the answer that each gives. "" means that it gives no single one.
using Readings = std::initializer_list<std::pair<std::string_view, std::string_view>>;

void expect_read(const Problem& problem, Readings cases) {
  for (const auto& [responses, answer] : cases) {
    for (const std::string_view response : phrase_list(responses)) {
      const Reading reading = read_answer(Scorer::kContains, problem, response);
      EXPECT_EQ(reading.vote.empty() ? "" : reading.answer, answer) << response;
    }
  }
}

void expect_scores(const Problem& problem, std::string_view right, std::string_view wrong) {
  for (const bool is_right : {true, false}) {
    for (const std::string_view response : phrase_list(is_right ? right : wrong))
      EXPECT_EQ(read_answer(Scorer::kContains, problem, response).score, is_right) << response;
  }
}

const Problem kAnyNumber{"", {}, {"12"}}, kAnyLetter{"", {}, {"B"}};

// take() reads a phrase's first byte, and compares it with a text in lower case.
TEST(Languages, EveryPhraseCanMatch) {
  for (const LanguageField field :
       {&Language::answer_nouns, &Language::answer_adjectives, &Language::answer_links,
        &Language::choosing, &Language::nots, &Language::wrongs, &Language::rights,
        &Language::signs, &Language::non_signs, &Language::below_zero, &Language::functions,
        &Language::scales, &Language::parts, &Language::over, &Language::halves,
        &Language::percents}) {
    for (const std::string_view phrase : phrases_of(field))
      EXPECT_TRUE(!phrase.empty() && lower(phrase) == phrase) << phrase;
  }
  for (const Language& language : languages())
    EXPECT_EQ(phrase_list(language.months, ' ').size() % 12, 0U) << language.months;
}

TEST(Languages, EveryNounIsAMarkerInAnyBrackets) {
  const std::pair<std::string, std::string> brackets[] = {
      {"【", "】"}, {"[", "] "}, {"（", "）"}, {"<", ">"}, {"「", "」"}, {"**[", "]:** "}};
  for (const std::string_view noun : kAnswerNouns) {
    for (const auto& [open, close] : brackets) {
      const std::string marker = open + std::string(noun) + close;
      expect_read(kAnyNumber, {{"5 + 2 = 7\n" + marker + "12\n3 × 4, 2", "12"}});
    }
  }
}

TEST(Languages, WhatFollowsAMarkedAnswerDoesNotCount) {
  expect_read(kAnyLetter,
              {{"A项错误，C项错误。\n【答案】B <eoa>|【答案】B【解析】A和C都不对。|"
                "答案是A吗？不对。【参考答案】：B|A项错误。因此，正确答案应该是B选项。|"
                "A项正确。B项不正确。故选B。|A项说的是河流。B项正确。|所以是B选项。|B选项|"
                "<答案>B</答案>|[Answer] B\n[Explanation] A or C would not do.",
                "B"},
               {"A项正确。\n【答案】AC|A项说的是河流。", ""}});
  expect_read({"", {}, {"A,C,D"}}, {{"B项错误。【答案】A C D <eoa>", "ACD"}});
  expect_read(kAnyNumber, {{"【答案】12\n【解析】3乘4，再检查2遍。|【答案】x=12【解析】3乘4|"
                            "【答案】十二|【答案】\n解：设有x个，则x=3×4\n所以x=12",
                            "12"}});
  expect_scores({"", {}, {"北京"}}, "【答案】首都是【北京】。", "【答案】上海【解析】北京太远。");
}

TEST(Languages, ALabelAfterItsAnswerIsNoMarker) {
  expect_read(kAnyLetter, {{"A. Lyon\nB. Paris (correct answer)\nC. Nice", "B"},
                           {"答案是B【正确答案】\nC项错误。", "B"}});
  expect_read(kAnyNumber, {{"We call print(answer) 3 times. It shows 12.", "12"}});
}

TEST(Languages, ANumberKeepsItsSign) {
  expect_read(
      kAnyNumber,
      {{"答案是负5。|答案是零下5度。|答案是负五。|答えはマイナス5です。|정답은 영하 5도입니다.|"
        "الإجابة هي سالب 5|Ответ: минус 5|La réponse est moins 5.|Baja a menos 5 grados.|"
        "Hace 5 grados bajo cero.|Es sind 5 °C unter Null.|Es 5 negativo.|Cevap: eksi 5|คำตอบคือ ลบ "
        "5",
        "-5"},
       {"Il en faut au moins 5.|Necesita al menos 5.|战绩是3胜2负5|"
        "Respuesta: 8 manzanas menos 3 manzanas son 5.|Ответ: 8 минус 3 равно 5",
        "5"},
       {"答案是正负5。|答案是根号5。", ""}});
}

TEST(Languages, ANumberKeepsItsDenominator) {
  expect_read(
      kAnyNumber,
      {{"答案是3分之2。|答案是三分之二。|答えは3分の2です。|정답은 3분의 2입니다.|"
        "Die Antwort ist 2 Drittel.|La réponse est 2 sur 3.|Son 2 tercios.|الجواب هو 2 على 3",
        "2/3"},
       {"答案是负1又3分之2。", "-5/3"},
       {"答案是千分之五。", "0.005"},
       {"答案是百分之二十五点五。", "25.5"},
       {"答えは5分の休憩です。", "5"},
       {"It has 2 tiers.", "2"},
       {"答案是2分之根号3。|La réponse est 2 tiers.|Son 2 horas y media.|答案是2个半小时。", ""}});
  for (const char* target : {"25%", "0.25", "百分之25"})
    expect_scores({"", {}, {target}}, "答案是百分之二十五。|Es sind 25 Prozent.",
                  "答案是百分之二。");
}

TEST(Languages, ANumberKeepsItsScale) {
  expect_read(
      kAnyNumber,
      {{"الإجابة هي 5 آلاف ريال.|Odpowiedź: 5 tysięcy|5 nghìn đồng|คำตอบคือ 5 พันบาท", "5000"},
       {"Die Antwort ist 2 Billionen.|Son 2 billones.|2 nghìn tỷ|정답은 2조 원입니다.",
        "2000000000000"},
       {"Son 5 mil millones.|5 Milliarden", "5000000000"},
       {"Respuesta: 3 millones 500 mil|Ответ: 3 миллиона 500 тысяч|35 लाख", "3500000"},
       {"الجواب هو 5 آلاف و300", "5300"},
       {"答案是3万两千。", "32000"},
       {"The answer is 1 billion.", "1000000000"},
       {"She needs 1 bin.|คำตอบคือ 1 พันธุ์", "1"},
       {"Die Antwort ist 1 Billion.|Cevap: 5 bin lira|Jibu ni elfu 5.", ""}});
  expect_scores({"Wie viele Milliarden?", {}, {"5"}}, "5 Milliarden", "");
}

TEST(Languages, OptionsMayHaveOtherLabels) {
  const std::string arabic = "ما عاصمة مصر؟\nأ) دبي\nب) القاهرة\nج) عمان";
  for (const std::string& question : {arabic, std::string()}) {
    expect_read({question, {}, {"أ"}},
                {{"الإجابة الصحيحة هي ب، وليست أ.|(ب)", "ب"}, {"الإجابة هي أ أو ب.", ""}});
  }
  for (const char* target : {"ب", "B", "القاهرة"})
    expect_scores({arabic, {}, {target}}, "الإجابة هي ب.|القاهرة", "الإجابة هي أ.");
  EXPECT_TRUE(can_judge(Scorer::kLetter, {arabic, {}, {"ب"}}));
  expect_scores({"Где? А) Тула Б) Омск В) Уфа", {}, {"Б"}},
                "В этом случае верен вариант Б.|Ответ: Б, а не В.|б)", "Ответ: В|А или Б");
  expect_scores({"どれ？ ア. 東京 イ. 千葉", {}, {"イ"}}, "正解はイです。",
                "正解はアです。イタリアではない。");
  for (const char* question : {"どれ？ ① 東京 ② 千葉 ③ 横浜", ""}) {
    for (const char* target : {"2", "②"}) {
      expect_scores({question, {}, {target}}, "正解は②です。|正解は②千葉です。|正解は2です。",
                    "正解は③です。|正解は②③です。");
    }
  }
}

TEST(Languages, OtherUsesOfLabelsStay) {
  expect_scores({"x+y=5①\nx-y=1②\n求x。", {}, {"3"}}, "x=3，满足①。", "");
  expect_scores({"①甲 ②乙 ③丙\nA. ①② B. ①③", {}, {"B"}}, "【答案】B|所以答案是①③", "所以答案是①②");
  expect_scores({"Из А в Б едут 5 часов. Сколько?", {}, {"5 г"}}, "5 г", "");
}

TEST(Languages, AttachedPrefixesAndHamzaDoNotMakeAnotherWord) {
  expect_scores({"", {}, {"القاهرة"}}, "تقع بالقاهرة.|والقاهرة|للقاهرة|القاهره", "ليست بالقاهرة.");
  expect_scores({"", {}, {"الإسكندرية"}}, "الاسكندرية|بالاسكندرية", "");
  expect_scores({"", {}, {"ירושלים"}}, "בירושלים", "");
  expect_scores({"", {}, {"ريم"}}, "", "كريم");
  expect_scores({"", {}, {"حر"}}, "", "بحر");
}

}  // namespace
}  // namespace muster::eval::answers
