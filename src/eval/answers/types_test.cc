#include <gtest/gtest.h>

#include "eval/answers/conventions.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

// The responses are separated by "|".
struct Row {
  std::string_view target, right, wrong, question;
};

Conventions file_of(std::string_view targets) {
  std::vector<Problem> problems;
  for (const std::string_view target : phrase_list(targets))
    problems.push_back({"", {}, {std::string(target)}});
  return conventions_of(problems);
}

// The other rows of a file choose the scorer, so no verdict may depend on that.
void expect_rows(std::initializer_list<Row> rows, const Conventions& file = {},
                 Scorer other = Scorer::kMath) {
  for (const Row& row : rows) {
    const Problem problem{std::string(row.question), {}, {std::string(row.target)}};
    for (const bool is_right : {true, false}) {
      for (const std::string_view response : phrase_list(is_right ? row.right : row.wrong)) {
        for (const Scorer scorer : {Scorer::kContains, other}) {
          const Reading reading = read_answer(scorer, problem, response, file);
          EXPECT_EQ(reading.score, is_right)
              << to_string(scorer) << ": " << row.target << " | " << response << " | "
              << reading.answer << " | " << reading.reason;
        }
      }
    }
  }
}

TEST(TargetTypes, ComeFromTheRow) {
  expect_rows(
      {{"2.5", "It costs $2.50."},
       {"0.25", "It is 25%."},
       {"3", "", "The answer is 3/4."},
       {"7", "", "The answer is 7 or 8.|She has 7 red and 5 blue, so 12 in all."},
       {"A", "", "(A) is wrong, so (B).", "Which? (A) x (B) y"},
       {"8", "A spider has 8 legs. Insects have 6.", "It has 6 legs. An octopus has 8.",
        "How many legs has a spider?"},
       {"168", "One day has 24 hours. A week has 168 hours.|A week has 7 days. That is 168 hours.",
        "", "How many hours are in a week?"},
       {"K", "K is the symbol.|The symbol K stands for it.", "It is P.", "What denotes potassium?"},
       {"12 Angry Men", "It is 12 Angry Men.", "12 Monkeys"},
       {"One Direction", "One Direction", "1"}});
}

TEST(NumberType, ReadsSeparators) {
  expect_rows(
      {{"2.5", "Er braucht 2,5 Stunden.|\\boxed{2{,}5}|٢٫٥|Ответ: 2,5"},
       {"5", "", "Er braucht 2,5 Stunden."},
       {"18", "Sie zahlt 18,00 €."},
       {"45000", "Die Antwort ist 45.000.|La respuesta es 45.000|45 000", "The answer is 45.000."},
       {"0.125", "La respuesta es 0,125."},
       {"1250000", "1.250.000 Euro|12,50,000|1’250’000"},
       {"125000", "₹1,25,000|Rs. 1,25,000"},
       {"1250", "1'250 Franken|Es sind 1,250 Äpfel zu 0.5 Euro. Antwort: 1,250"},
       {"1234.56", "1.234,56 €|1 234,56|1'234.56"},
       {"3.142", "Die Antwort ist 3.142.|Es ist 3,142."}});
  expect_rows({{"12,5", "12.5|12,50", "125|5"},
               {"-42,25", "-42.25"},
               {"3", "", "Es sind 1,3 m."},
               {"1,125", "1.125|1,125", "1125"},
               {"45.000", "45000", "45"}},
              file_of("12,5|-42,25|3"));
}

TEST(NumberType, ReadsDigitsScalesAndSigns) {
  expect_rows(
      {{"42", "答案是４２。|উত্তর ৪২|الجواب هو ٤٢|उत्तर ४२ है।|คำตอบคือ ๔๒|۴۲|𝟜𝟚|答案是四十二。"},
       {"४२", "42"},
       {"70000", "答案是7万元。|정답은 7만 원입니다.|$70k|70K|70 mil euros|70 тысяч"},
       {"7", "是7千米。", "答案是7万元。"},
       {"35000", "3万5千円です。|3.5万|3만 5천 원|3万5000"},
       {"120000000", "1亿2000万|1.2億|12 crore"},
       {"3000000", "3 Millionen|3 millones|3 Mio. Euro|3百万|3 млн"},
       {"1200000", "$1.2M|It is £1.2m.|1,2 Millionen", "1.2 m"},
       {"-8",
        "‑8|－8|The answer is - 8.|Answer: - 8|**Answer:** - 8|\\(-\\,8\\)|\\boxed{- "
        "8}|$-\\,8$|﹣8",
        "Answer:\n- 8 apples"},
       {"2.125", "2⅛|It is 2 ⅛ cups."},
       {"0.75", "3⁄4|The answer is 3 / 4.|³⁄₄"},
       {"100000", "10⁵|\\boxed{10^{5}}"},
       {"2", "", "2⁵|2⅛"},
       {"0.0025", "2.5 × 10⁻³|2,5·10⁻³"},
       {"-0.5", "\\frac{-1}{2}|The answer is $\\dfrac{-1}{2}$.|\\frac{1}{-2}|-½"},
       {"\\frac{2}{3}", "0.\\overline{6}", "0.\\overline{3}"},
       {"1/6", "\\boxed{0.1\\overline{6}}"}});
}

TEST(NumberType, TakesTheResultOfACalculationInWords) {
  expect_rows(
      {{"165",
        "Answer: 140 plus 25 is 165.|The answer is 3 times 55, or 165.|Answer: 15% of 1100 is 165|"
        "The answer is 330 divided by 2, which is 165.|Answer: $200 minus $35 equals $165|"
        "Answer: 1/2 of 330 is 165.|Answer: 165, which is 140 plus 25.|Answer: 200 eggs minus 35 "
        "eggs is 165 eggs."},
       {"3", "The answer is 3 times a day.", "The answer is 3 times 55."},
       {"144", "Answer: 12 squared is 144."}});
}

TEST(NumberType, ComparesUnitsAndVariables) {
  expect_rows({{"5 m", "5 metres|5m|5|It is five meters long.|5 Meter|5米",
                "5 km|5 m/s|5 square metres|5 feet|5 m²"},
               {"30 seconds", "30 s|30 secs|30 Sekunden", "30 minutes|30 ms"},
               {"100 °C", "100℃|100 degrees Celsius|100 degrees", "100 °F|100 K|100^\\circ F"},
               {"$20", "20 dollars|USD 20|$20 per hour|It is $20$.", "20 cents|€20|20 €|20%"},
               {"5\\text{ m}", "\\boxed{5\\,\\mathrm{m}}|It is $5$ m.", "5\\text{ km}"},
               {"60 km/h", "60 kilometres per hour|60 kph", "60 mph|60 km"},
               {"5 mW", "5 milliwatts", "5 MW"},
               {"300 K", "300K"},
               {"3 lb", "3 pounds", "3 kg"},
               {"1.5 hours", "It takes 90 minutes, or 1.5 hours."},
               {"5 apples", "5|She has 5 left.|5 red apples", "5 pears"},
               {"x=3", "3|x = 3|\\boxed{x=3}", "y=3|So $y = \\boxed{3}$."},
               {"\\pi", "\\pi\\text{ rad}|\\boxed{\\pi \\text{ radians}}"},
               {"2\\pi\\text{ m}", "2\\pi", "2\\pi\\text{ km}"}});
}

TEST(DateType, ComparesByValue) {
  expect_rows({{"1969-07-20",
                "It was on July 20, 1969.|Jul 20, 1969|the 20th of July 1969|20.07.1969|20/7/1969|"
                "1969年7月20日|am 20. Juli 1969|20 de julio de 1969|20-Jul-1969",
                "July 21, 1969|July 1969|Not on July 20, 1969.|July 20, 1969 or July 21, 1969"},
               {"July 20, 1969", "1969-07-20"},
               {"07/20/1969", "7/20/1969", "It was 07/20/1969, so now it is 07/21/1969."},
               {"07/08/1969", "July 8, 1969", "08/07/1969"},
               {"March 1930", "On 15 March 1930."},
               {"09:05", "9:05|At 9:05 a.m.|09:05:00", "9:05 pm|9:50|19:05"},
               {"17:30:00", "5:30 PM|17h30", "5:30 AM"},
               {"5 a.m.", "5 AM|05:00|5", "5 p.m."},
               {"2024-01-31T14:00:00", "At 2 pm on Jan. 31, 2024", "January 31, 2024 at 3 pm"},
               {"1989", "It fell in 1989, on 9 November.|In 1989, on November 9.|1989年11月9日"},
               {"1989", "It fell in 1989. It had stood for 28 years.", "1989 or 1990|In 1961.",
                "When did the wall fall?"}});
}

TEST(OptionType, ReadsTheChoiceInAnyLanguage) {
  expect_rows({{"B",
                "La respuesta correcta es B.|La réponse correcte est B.|Правильный ответ — "
                "B.|正解はBです。|答え：Ｂ|"
                "选项A不正确，选项B正确。|Option A ist falsch. Richtig ist B.|Oikea vastaus on "
                "B.|정답은 B입니다.|"
                "La respuesta es la B.|Option A är fel. Rätt är B.|Respuesta: B\n\nPregunta: ¿Y el "
                "otro?\nRespuesta: A|"
                "B\n問題：次は何？\n答え：C",
                "Es ist nicht B.|Vastaus on A tai B.|Die Antwort ist B oder C."}});
}

TEST(OptionType, ReasoningDoesNotReplaceAMarkedAnswer) {
  expect_rows(
      {{"(A)", "Look at (A). The answer is therefore the cat.",
        "Look at (A). It is plain. So the answer is none of the above.|"
        "Look at (A). So the answer is (C).|We test (A). So the answer is a horse.|"
        "(A) has fur. So the answer is unknown.",
        "Which? (A) cat (B) dog"},
       {"B", "The answer is none of the above.", "", "Which? (A) cat (B) None of the above"}});
}

TEST(OptionSetType, ComparesSets) {
  expect_rows({{"A,C",
                "Answer: C, A|A and C|AC|a, c|答案是A、C。|The answers are (A) and (C), not B.|"
                "A and C are right, and B and D are wrong.|Answer:\nA. cat\nC. dog",
                "Answer: A, C, D|A|A or C"},
               {"B,C", "", "Answer: A, B, C, D"},
               {"ACD", "Answer: A, C, D|DCA", "ABCD"},
               {"ABC", "It aired on ABC.", "NBC"},
               {"B, A, C", "B, A, C", "A, B, C", "Put them in order."}},
              {}, Scorer::kLetter);
}

TEST(ListType, RefusesAFurtherElement) {
  expect_rows({{"2, 3, 5, 7",
                "They are 2, 3, 5 and 7.|2,3,5,7|[2, 3, 5, 7]|Below 10: 2, 3, 5, 7. That is 4.",
                "2, 3, 5, 7, 9|1, 2, 3, 5, 7|2, 3, 5, 7, and 9|2, 3, 5"},
               {"red, green, blue", "Sure, red, green, blue.|Red, green and blue, as usual.",
                "red, green, blue, pink|They are pink, red, green, blue."},
               {"Ann, Bob and Cy", "Cy, Ann and Bob", "Ann, Dan, Bob and Cy"},
               {"2,3", "2, 3", "2, 3, 4"},
               {"apple fig pear", "apple fig pear", "apple fig pear plum", "Sort: pear fig apple"},
               {"apple fig pear", "",
                "We have apple < fig < pear. Now let us sort this sub|First we get apple, fig, "
                "pear. Next, we"}},
              {}, Scorer::kNumber);
}

TEST(LabelType, TheLongestMatchWins) {
  expect_rows(
      {{"是", "是。|是的，它是。", "不是。|不是，这是猫。"}, {"不是", "不是。|它不是猫。", "是。"}},
      file_of("是|不是"), Scorer::kNumber);
  expect_rows({{"对", "对。", "不对。"},
               {"有", "有。", "没有。"},
               {"ใช่", "ใช่ครับ", "ไม่ใช่"},
               {"toxic", "Toxic.", "non-toxic"}},
              {}, Scorer::kNumber);
  expect_rows(
      {{"negative", "It is negative, despite positive words.|It starts positive, but is negative.",
        "very negative|positive or negative|Positive. Nothing in it is negative."},
       {"very negative", "Very negative.", "negative"},
       {"not spam", "It is not spam.", "spam"},
       {"印度", "印度。", "印度尼西亚"}},
      file_of("negative|very negative|positive|spam|not spam|印度|印度尼西亚"), Scorer::kNumber);
  EXPECT_TRUE(file_of("Paris|Rome|France").labels.empty());
}

TEST(LabelType, NamingBothAlternativesIsNoChoice) {
  expect_rows(
      {{"Canada",
        "Canada is larger than Belgium.|Of Belgium and Canada, Canada is larger.|Belgium is small. "
        "Canada is larger.",
        "Both Canada and Belgium are countries in Europe|Belgium is larger. Canada is cold.",
        "Which is larger, Canada or Belgium?"},
       {"Newton", "Newton was born first, and Einstein later",
        "Einstein was born first, and Newton later",
        "Who was born first, Albert Einstein or Isaac Newton?"},
       {"whale", "A whale is heavier than a cow.", "A cow is heavier, and a whale lighter.",
        "Is a cow or a whale heavier?"}});
}

TEST(YesNoType, ReadsTheVerdictInAnyForm) {
  expect_rows(
      {{"Y", "Yes.|Y", "No."},
       {"N", "No.", "Yes."},
       {"1", "Yes, there are 2.", "No, only 1 cat.", "Is there a dog?"},
       {"F", "False", "True"},
       {"1", "Yes.|True", "No."},
       {"0", "No, it is not.", "No idea."},
       {"no", "There is no dog in the picture.|N",
        "Yes and no.|I do not know.|There is no way to tell.", "Is there a dog in the picture?"},
       {"no", "There is no dog in the picture."},
       {"sí", "Sí, es un gato.|Si.", "No, si miras bien es un gato."},
       {"ja", "Ja, genau.", "Nein, das ist ja falsch.|Ja und nein."}});
}

TEST(PhraseType, MustBeAsserted) {
  expect_rows(
      {{"Canberra",
        "Canberra, not Sydney.|It is not Sydney but Canberra.|Sydney is not the capital. Canberra "
        "is.|"
        "Canberra is not large, but it is the capital.|Es ist nicht Sydney, sondern Canberra.",
        "Canberra is not the capital. Sydney is.|I don't think it is Canberra.|The answer is "
        "Sydney or Canberra.|"
        "Es ist nicht Canberra, sondern Sydney.|Ce n'est pas Canberra.|Canberra o Sydney|Canberra, "
        "or maybe Perth.|"
        "Canberra isn’t it.|Some say Canberra, but it is Sydney.|It is not the city of Canberra."},
       {"70", "",
        "Die Antwort ist 70 oder 80.|La respuesta es 70 u 80.|70或80|Es sind nicht 70.|I don't "
        "think it is 70.|70 is wrong."},
       {"shark", "The shark is not a mammal.", "", "Which of them is not a mammal?"},
       {"Portuguese", "It is Portuguese. There are also German speakers.",
        "It is Spanish. There are also smaller communities of Portuguese speakers"}});
  EXPECT_EQ(read_answer(Scorer::kContains, {"", {}, {"Holland", "Netherlands"}},
                        "Holland or the Netherlands")
                .score,
            1);
}

TEST(PhraseType, IsNoPartOfALongerName) {
  expect_rows({{"AB+", "It is AB+.|AB positive", "AB-|AB"},
               {"O-", "O−|O negative", "O|O+"},
               {"AB", "AB", "AB+"},
               {"A", "", "A+|A-"},
               {"<", "Use <.", "<=|<<"},
               {"=", "=", "!=|=="},
               {"F major", "In F major.", "F♯ major|F-sharp major"},
               {"B♭", "B flat|Bb", "B"},
               {"Virginia", "In Virginia.", "West Virginia"},
               {"Mexico", "", "New Mexico"},
               {"三", "有三个。", "十三|三十"}},
              {}, Scorer::kNumber);
}

TEST(Conventions, TheColumnDecidesTheOrderOfDayAndMonth) {
  expect_rows({{"04/03/2021", "March 4, 2021|It was on 4/3/2021.", "April 3, 2021|03/04/2021"},
               {"06-05-2018", "6 May 2018", "5 June 2018"}},
              file_of("04/03/2021|25/12/2019|06/05/2018"));
  for (const char* file : {"04/03/2021", "12/25/2019|2,5", "25/12/2019|12/25/2019", "25/12"})
    expect_rows({{"04/03/2021", "April 3, 2021", "March 4, 2021"}}, file_of(file));
  const auto doubt = [](const char* file) {
    return read_answer(Scorer::kContains, {"", {}, {"04/03/2021"}}, "March 4, 2021", file_of(file))
        .doubt;
  };
  EXPECT_EQ(doubt("04/03/2021"), Doubt::kDateOrder);
  EXPECT_EQ(doubt("12/25/2019"), Doubt::kNone);
  expect_rows({{"1969-07-20 20:17:00+00:00", "On July 20, 1969 at 8:17 PM.", "July 21, 1969"}});
}

TEST(NumberType, AcceptsARoundedTargetOnlyOnRequest) {
  const Row rows[] = {{"12.5%", "The margin is 12.48%.|0.1254|12.45", "12.44%|12.6%|13%|0.13"},
                      {"3.2", "It is $3.214 billion.", "It is $3.3 billion.", "In billions?"},
                      {"$3.2 billion", "It is $3,214 million.", "It is $3.214 million."},
                      {"12.50", "12.504", "12.48"},
                      {"-0.67", "-2/3", "2/3"},
                      {"1,577", "1576.8", "1,578"},
                      {"5 km", "5.2 km", "5.2 m"},
                      {"1", "", "0.6"},
                      {"1/3", "", "0.34"}};
  for (const Row& row : rows) {
    const Problem problem{std::string(row.question), {}, {std::string(row.target)}};
    for (const bool rounds : {true, false}) {
      for (const std::string_view response : phrase_list(rounds ? row.right : row.wrong)) {
        SCOPED_TRACE(problem.targets[0] + " | " + std::string(response));
        const Reading strict = read_answer(Scorer::kContains, problem, response);
        EXPECT_EQ(strict.score, 0);
        EXPECT_EQ(strict.doubt == Doubt::kRounding, rounds);
        EXPECT_EQ(read_answer(Scorer::kRounded, problem, response).score, rounds);
      }
    }
  }
  expect_rows({{"Paris", "It is Paris.", "Lyon"}, {"70", "70", "71"}}, {}, Scorer::kRounded);
}

TEST(Conventions, NotesNameWhatTheRulesCannotKnow) {
  const auto note = [](const std::string& target, std::string_view response) {
    const Reading reading =
        read_answer(Scorer::kContains, {"", {}, {target}}, response, file_of(target));
    const auto notes = notes_on(file_of(target), {&reading, 1});
    return notes.empty() ? "" : notes[0];
  };
  EXPECT_TRUE(has(note("12,5", "12.5"), "decimal commas"));
  EXPECT_TRUE(has(note("45000", "45.000"), "ambiguous"));
  EXPECT_TRUE(has(note("45.000", "45000"), "ambiguous"));
  EXPECT_TRUE(has(note("45", "45.000"), "ambiguous"));
  EXPECT_TRUE(has(note("Canberra is the capital city.", "The capital of Australia is Canberra."),
                  "--scorer judge:"));
  EXPECT_TRUE(has(note("12.5", "12.48"), "--scorer rounded"));
  EXPECT_TRUE(has(note("25/12/2019", "25 December 2019"), "the day first"));
  EXPECT_TRUE(has(note("x+1", "1+x"), "--scorer math"));
  EXPECT_EQ(note("45000", "45,000") + note("7", "45,000") + note("The Lord of the Rings", "Dune"),
            "");
}

TEST(PlainText, PlacesReferToTheOriginal) {
  const std::string response = "答え：１．２５０，５ です";
  const Reading reading = read_answer(Scorer::kNumber, {"", {}, {"1250.5"}}, response);
  EXPECT_EQ(response.substr(reading.begin, reading.end - reading.begin), "１．２５０，５");
}

}  // namespace
}  // namespace muster::eval::answers
