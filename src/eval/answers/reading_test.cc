#include "eval/answers/reading.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

#include "base/printable.h"

namespace muster::eval::answers {
namespace {

// A response, and the answer that it gives. "" means that it gives no single one.
using Answers = std::vector<std::pair<std::string, std::string>>;

void expect_answers(Scorer scorer, const Problem& problem, const Answers& cases) {
  for (const auto& [response, answer] : cases) {
    EXPECT_EQ(read_answer(scorer, problem, response).vote, answer) << response;
  }
}

struct Judged {
  std::string target, response;
  bool is_right;
  std::string question;
};

void expect_verdicts(Scorer scorer, const std::vector<Judged>& cases) {
  for (const auto& [target, response, is_right, question] : cases) {
    const Reading reading = read_answer(scorer, {question, {}, {target}}, response);
    EXPECT_EQ(reading.score, is_right) << target << " | " << response << " | " << reading.answer;
  }
}

const Problem kSavings = {
    "Mia saves $325 a year. How many dollars does she have after 3 years?", {}, {"975"}};

const Answers kMarkedNumbers = {
    {"The answer is 70.", "70"},
    {"So the sum is $\\boxed{070}$.", "70"},
    {"2 + 5 = <<2+5=7>>7\n#### 1,070", "1070"},
    {"**Final Answer:** $7.00", "7"},
    {"### Final Answer\n\n**70** coins in 2 bags", "70"},
    {"**Answer:**\n\\[\n70\n\\]", "70"},
    {"ANSWER: -70", "-70"},
    {"<answer>70</answer> That took 2 steps.", "70"},
    {"{\"answer\": 70, \"confidence\": 0.9}", "70"},
    {"{\"reasoning\": \"The answer is 5 at first.\", \"final_answer\": \"70\"}", "70"},
    {"Final Answer: The final answer is $70$. I hope it is correct.", "70"},
    {"The answer is 70 because 140 halves to it, as does 35 twice.", "70"},
    {"The answer is 35 + 35 = 70.", "70"},
    {"The answer is 70, not 80.", "70"},
    {"The answer to this question is seventy.", "70"},
    {"所以答案是70个。", "70"},
    {"\\boxed{\\text{70 apples}}", "70"},
    {"\\boxed{\\$1{,}070}", "1070"},
    {"\\boxed{x = 70}", "70"},
    {"\\boxed{70^\\circ}", "70"},
    {"\\boxed{70 \\text{ cm}^2}", "70"},
    {"\\boxed{-\\dfrac{3}{4}}", "-0.75"},
    {"I will put it in \\boxed{}. It is \\boxed{70}.", "70"},
    {"Answer: She has 5 bags of 14.\nSo she has 70 in all.", "70"},
    {"Answer: She has 70.\nExplanation: 5 bags hold 14 each.", "70"},
    {"#### 1. Count the bags\nThere are 5.\n#### 2. Multiply\nShe has 70.", "70"},
    {"<think>The answer is 5.</think>It is 70.", "70"},
    {"<think>The answer is 5.", ""},
    {"\\boxed{2\\sqrt{3}}", ""},
    {"It takes 2 steps. \\boxed{2^{10}}", ""},
    {"The answer is 3\\pi.", ""},
    {"\\boxed{\\frac{\\pi}{2}}", ""},
    {"\\boxed{x + 1}", ""},
    {"The answer is not 70.", ""},
    {"The answer is more than 70.", ""},
    {"The answer is 70k.", "70000"},
    {"The answer is 70 ± 10.", ""},
    {"\\boxed{70!}", ""},
    {"The answer is 70!", "70"},
};

const Answers kUnmarkedNumbers = {
    {"70", "70"},
    {"She has $975 after 3 years.", "975"},
    {"After 3 years, she has 3 * $325 = $975.", "975"},
    {"She has **$975**, or 39 coins of 25.", "975"},
    {"She has 975 dollars (325 for each year).", "975"},
    {"She has 975.\n\nLet me know if you have one more question!", "975"},
    {"She has 975.\nNote that 2 of the years were leap years.", "975"},
    {"975\n\nShe saves 325, then 650, and so on.", "975"},
    {"She has **$975**.\n\nHere's why: each year adds 325 to the first 0.", "975"},
    {"She has **975** dollars.\n\nShe had 650 a year earlier.", "975"},
    {"She has 975, which is 65% of her goal.", "975"},
    {"The answer is found by adding 3 deposits.\nThat gives 975.", "975"},
    {"70. She doubles 35.", "70"},
    {"She had 1000 coins, so what is left after paying is 1000 - 25 = 975.", "975"},
    {"The maximum is 8, at x = 2.", "8"},
    {"It is 1 1/2 cups.", "1.5"},
    {"It is 2/6 of the cake.", "1/3"},
    {"About 2.5e3.", "2500"},
    {"It is 1.2 \\times 10^{-3} grams.", "0.0012"},
    {"It costs $1.5 million.", "1500000"},
    {"There are two hundred and forty-two.", "242"},
    {"It fell to −4 degrees.", "-4"},
    {"The loss is -$5.", "-5"},
    {"It takes 90 minutes, or 1.5 hours.", "90"},
    {"The chance is 1/2, or 50%.", "0.5"},
    {"The chance is 1/3, or about 33%.", "1/3"},
    {"It is 70<|eot_id|>user And 2+3?", "70"},
    {"USD 1,250 for 2 years", "1250"},
    {"She sold 2 bags for $70.", "70"},
    {"We need to know how much she has after 3 years.", ""},
    {"She is done in 3 years.", "3"},
    {"It ends at 4:30.", ""},
    {"We have 5 boxes. The side is 2√3.", ""},
    {"This one is hard, and no one knows.", ""},
};

const Answers kRevisedNumbers = {
    {"The answer is 70.\n\nQuestion: Tom has 4 cats. How many legs?\nThe answer is 16.", "70"},
    {"She has 70.\nQ: Tom has 4 cats and buys a dog. What is the count?\nA: 5", "70"},
    {"#### 70\n\nTom has 4 cats. What is their number of legs?\n4 * 4 = 16\n#### 16", "70"},
    {"Given: 325 a year.\nQuestion: how many dollars after 3 years?\nShe has 975.", "975"},
    {"The answer is 60. Wait, I forgot a bag. The answer is 70.", "70"},
    {"\\boxed{60}\nActually, one bag is missing, so the answer is 70.", "70"},
    {"The answer is 60. Oops, I made a mistake: 5 * 14 = 70.", "70"},
    {"The answer is 60, no wait, 70.", "70"},
    {"It is 60, or rather 70.", "70"},
    {"The answer is 60. Actually, no, it's 70.", "70"},
    {"The answer is 70. This could be checked with 5 bags.", "70"},
    {"The answer is 70. If she had more, it could be 84.", "70"},
    {"The answer is 7.065. Rounded to two places, the answer is 7.07.", "7.07"},
    {"One bag has \\boxed{14}. Five bags have \\boxed{70}.", "70"},
    {"The answer is 70. With 6 bags, the answer would be 84.", "70"},
    {"The answer is 70. Wait, let me check: 70 / 5 = 14. Yes.", "70"},
    {"\\boxed{\\frac{1}{3}} or \\boxed{0.33}", "1/3"},
};

const Answers kHedgedNumbers = {
    {"70 or 80", ""},
    {"The answer is 70 or 80.", ""},
    {"The answer is either $70 or $80.", ""},
    {"It is 70 apples, or maybe 80 apples.", ""},
    {"The answer is 70 (or possibly 80).", ""},
    {"The answer is 70. Or maybe 80.", ""},
    {"The answer is 70, but it could also be 80.", ""},
    {"It is between 70 and 80.", ""},
    {"It is 70-80.", ""},
    {"The answer is 70, or about 80.", ""},
    {"It is 70 to 80.", ""},
    {"\\boxed{70} or \\boxed{80}", ""},
    {"$\\boxed{70}$ or $80$", ""},
    {"\\boxed{70}\n\\boxed{80}", ""},
    {"\\boxed{70, 80}", ""},
    {"The answer is 70. The answer is 80.", ""},
    {"The answer is 70. Alternatively, the answer is 80.", ""},
    {"The answer is 70, or the answer is 80.", ""},
    {"The answer is 70. Alternatively, it might be 80.", ""},
    {"The answer is 70 if she saves, otherwise 80.", ""},
    {"60, 70, 80, 90", ""},
    {"It might be 70. It might be 80.", ""},
    {"60\n70\n80", ""},
};

TEST(NumberScorer, ReadsMarkedAnswers) {
  expect_answers(Scorer::kNumber, kSavings, kMarkedNumbers);
}
TEST(NumberScorer, ReadsProse) { expect_answers(Scorer::kNumber, kSavings, kUnmarkedNumbers); }
TEST(NumberScorer, FollowsCorrectionsButNotInventedQuestions) {
  expect_answers(Scorer::kNumber, kSavings, kRevisedNumbers);
}
TEST(NumberScorer, RefusesHedges) { expect_answers(Scorer::kNumber, kSavings, kHedgedNumbers); }

TEST(NumberScorer, ComparesValues) {
  expect_verdicts(Scorer::kNumber, {{"70", "170", false},
                                    {"70", "70.5", false},
                                    {"70", "1,070", false},
                                    {"70", "-70", false},
                                    {"70", "70 million", false},
                                    {"70", "70 million", true, "How many millions are there?"},
                                    {"Add 2 and 3.\n#### 1,070", "1070.0", true},
                                    {"So it is $\\boxed{70}$, as 2 checks show.", "70", true},
                                    {"$7.50", "7 1/2", true},
                                    {"5 apples", "five", true},
                                    {"15", "15%", true},
                                    {"0.15", "15%", true},
                                    {"15%", "0.15", true},
                                    {"15%", "0.15%", false},
                                    {"1/3", "0.333333", true},
                                    {"1/3", "0.33", false},
                                    {"12345678901234567890", "12345678901234567891", false}});
}

TEST(NumberScorer, TellsWhereTheAnswerIs) {
  const std::string response = "<think>9</think> The answer is $1,070.";
  const Reading reading = read_answer(Scorer::kNumber, kSavings, response);
  EXPECT_EQ(response.substr(reading.begin, reading.end - reading.begin), "1,070");
  EXPECT_TRUE(reading.is_marked);
  EXPECT_EQ(reading.reason, "the marked answer differs from the target");
}

const Problem kCities = {
    "Which is a port?", {"Lyon", "Le Havre", "E. coli", "42", "Lyon Sud"}, {"B"}};

const Answers kLetters = {
    {"B", "B"},
    {"b", "B"},
    {"(b)", "B"},
    {"B. Le Havre", "B"},
    {"**B) Le Havre**\n\nA river passes Lyon.", "B"},
    {"The answer is **B**.", "B"},
    {"The answer is (B). Option A lies inland.", "B"},
    {"The answer is A because it is a port.", "A"},
    {"The answer is B, not A or C.", "B"},
    {"The answer is B, since (A) is inland.", "B"},
    {"The correct option is:\n\n**B. Le Havre**", "B"},
    {"Answer: $\\boxed{\\textbf{(B) } 7}$", "B"},
    {"\\boxed{\\text{B}}", "B"},
    {"{\"answer\": \"b\"}", "B"},
    {"Answer: Option B", "B"},
    {"答案是B。", "B"},
    {"I think B is correct.", "B"},
    {"I would go with B.", "B"},
    {"(A) and (C) are inland, leaving (B).", "B"},
    {"A port needs a coast. So it must be B.", "B"},
    {"Option B fits. Option A is wrong.", "B"},
    {"A. Lyon: inland.\nB. Le Havre: correct.\nC. E. coli: not a city.", "B"},
    {"A. Lyon is inland.\nB. Le Havre has docks.\nC. No city.\n\nB. Le Havre", "B"},
    {"A. Lyon\n\nWhy the others fail:\nB. Too far.\nC. No city.", "A"},
    {"The answer is A. Wait, Lyon is inland. The answer is B.", "B"},
    {"The answer is (B).\n\nQuestion: Which is red?\nA. x\nB. y\nThe answer is (A).", "B"},
    {"Le Havre", "B"},
    {"The port is Le Havre, not Lyon.", "B"},
    {"The answer is Lyon Sud.", "E"},
    {"The answer is E. coli.", "C"},
    {"So it is \\boxed{42.0}", "D"},
    {"A port is a place by the sea.", ""},
    {"The answer is a city that I do not know.", ""},
    {"The answer is A city by the sea.", ""},
    {"The answer is not A.", ""},
    {"The answer is K.", ""},
    {"A or B", ""},
    {"The answer is (A) or (B).", ""},
    {"The answer is (A) Lyon or (B) Le Havre.", ""},
    {"The answer is A and B.", ""},
    {"Answer: A/B", ""},
    {"It is either A or B.", ""},
    {"\\boxed{A} or \\boxed{B}", ""},
    {"A, B, C, D", ""},
    {"A B C D", ""},
    {"A\nB\nC\nD", ""},
    {"The answer is B, though A is also possible.", ""},
    {"(A) Lyon (B) Le Havre (C) E. coli", ""},
    {"A. Lyon\nB. Le Havre\nC. E. coli\nD. 42", ""},
    {"Answer:\nA. Lyon\nB. Le Havre\nC. E. coli\nD. 42", ""},
    {"Lyon or Le Havre", ""},
    {"B A C D", ""},
    {"B. Le Havre\nA. Lyon\nC. E. coli", ""},
    {"C. E. coli\nB. Le Havre\nA. Lyon", ""},
    {"It could be A. It could be B.", ""},
    {"B is correct. C is also correct.", ""},
    {"The answer is (B). It could also be (C).", ""},
    {"The answer is B if rivers count, otherwise C.", ""},
    {"Not A, but B.", "B"},
    {"A: I do not know.", ""},
    {"A: Le Havre", "B"},
    {"A: Lyon", "A"},
    {"B\n\nQuestion: Which is red?\nA. x\nB. y\nAnswer: A", "B"},
};

TEST(LetterScorer, ReadsLettersAndOptions) { expect_answers(Scorer::kLetter, kCities, kLetters); }

TEST(LetterScorer, ReadsOptionsFromTheQuestion) {
  const std::string question = "Which is a port?\nOptions:\n(A) Lyon\n(B) Le Havre";
  expect_verdicts(Scorer::kLetter, {{"(B)", "It is Le Havre.", true, question},
                                    {"Le Havre", "(B)", true, question},
                                    {"b", "Le Havre", true, "Pick one: (A) Lyon (B) Le Havre"},
                                    {"(R)", "So the answer is (R).", true},
                                    {"I", "I cannot tell.", false},
                                    {"I", "The answer is I.", true},
                                    {"I", "Answer: I think it is (C).", false}});
}

const Problem kFormula = {"Simplify it.", {}, {"x"}};

const Answers kFormulas = {
    {"So \\boxed{\\dfrac{\\sqrt{3}}{2}}.", "\\frac{\\sqrt{3}}{2}"},
    {"\\boxed{\\left( 1, 2 \\right]}", "( 1, 2 ]"},
    {"\\boxed{x = 5}", "5"},
    {"\\boxed{y = 2x + 1}", "y = 2x + 1"},
    {"\\boxed{12 \\text{ cm}^2}", "12"},
    {"\\boxed{10,\\!000}", "10000"},
    {"The final answer is $2\\sqrt{3}$. I hope it is correct.", "2\\sqrt{3}"},
    {"The answer is 2*sqrt(3), as shown.", "2*sqrt(3)"},
    {"**Answer:** x^2 + 1", "x^2 + 1"},
    {"{\"answer\": \"\\\\frac{\\\\pi}{4}\"}", "\\frac{\\pi}{4}"},
    {"Thus the area is \\(3\\pi\\) square units.", "3\\pi"},
    {"The minimum is $2\\sqrt{2}$, attained at $x = 1$.", "2\\sqrt{2}"},
    {"The value of $x$ is 5.", "5"},
    {"We get\n\\[\nS = 1 + 2 = 3\n\\]", "3"},
    {"The side is 2√3 meters.", "2√3"},
    {"So $x = \\boxed{2}$ or $x = \\boxed{3}$.", "2, 3"},
    {"The answer is $2$ or $3$.", "2, 3"},
    {"It might be $2$. It might be $3\\pi$.", "2, 3\\pi"},
    {"The answer is not $\\frac12$.", ""},
    {"It is not \\(3\\pi\\).", ""},
    {"I cannot solve this.", ""},
};

TEST(MathScorer, ReadsFormulas) { expect_answers(Scorer::kMath, kFormula, kFormulas); }

TEST(MathScorer, AcceptsWhatIsWrittenAlike) {
  expect_verdicts(Scorer::kMath,
                  {{"Thus $\\boxed{\\frac{\\pi}{2}}$.", "\\boxed{\\dfrac{\\pi}2}", true},
                   {"48^\\circ", "\\boxed{48}", true},
                   {"1\\frac{1}{4}", "\\boxed{1.25}", true},
                   {"\\text{(C)}", "\\boxed{C}", true},
                   {"\\text{Ada}", "The winner is Ada.", true},
                   {"2", "\\boxed{2x}", false},
                   {"2", "\\boxed{2} or \\boxed{3}", false},
                   {"3", "The answer is 2 or 3.", false},
                   {"2^{10}", "\\boxed{2^10 0}", false}});
}

TEST(ContainsScorer, FindsWholeWordsInAnyForm) {
  expect_verdicts(
      Scorer::kContains,
      {{"Paris", "The capital of France is Paris.", true},
       {"Paris", "He is Parisian.", false},
       {"70", "170", false},
       {"70", "70.5", false},
       {"70", "1,070", false},
       {"70", "-70", false},
       {"1070", "It had 1,070 rooms.", true},
       {"9", "Nine of them.", true},
       {"1990", "In the 1990s.", false},
       {"3.1", "Version 3.10", false, "Which version?"},
       {"São Tomé", "SAO TOME", true},
       {"The Hague", "In Hague.", true},
       {"an otter", "Otters do.", true},
       {"Vitamin A", "Vitamin C is a cure.", false},
       {"C", "It is written in C++.", false},
       {"北京", "中国的首都是北京。", true},
       {"北京", "南京", false},
       {"Москва", "Это МОСКВА.", true},
       {"fire fly", "A firefly.", true},
       {"Mercury (planet)", "Mercury[1]", true},
       {"Ada Lovelace", "Ada King Lovelace2.", true},
       {"Piotr Tchaikovsky", "Piotr Tchaikovskiy", true},
       {"Marie Curie", "It was M. Curie.", true, "Who found radium?"},
       {"Marie Curie", "Pierre Curie did. Curie was French.", false, "Who found radium?"},
       {"Marie Salomea Curie", "Marie Curie", true, "Who found radium?"},
       {"2", "It is 2x + 1.", false},
       {"climb", "By climbing.", true},
       {"U.S.A.", "In the USA.", true},
       {"Saint Lucia", "St. Lucia", true},
       {"Sodium Nitrate", "Sodium Nitrite", false},
       {"Henry VII", "Henry VIII", false},
       {"4 July 1776", "On July 4th, 1776.", true},
       {"salt and pepper", "Pepper, then salt.", true},
       {"salt and pepper", "Only salt.", false},
       {"Indian Ocean", "The Indian.", true, "Which ocean is warmest?"},
       {"Indian Ocean", "The Indian.", false},
       {"Red Sea", "The Black Sea, with red algae.", false, "Which sea is it?"},
       {"Marie Curie", "Irène Joliot-Curie", false, "Who found radium?"},
       {"Marie Curie", "It was M. Curie.", true},
       {"Michael Jordan", "It is in Jordan.", false},
       {"US", "Let us say Canada.", false},
       {"US", "It is the US.", true},
       {"The Who", "Queen, who sang it.", false},
       {"70", "70 million", false},
       {"70", "70 million", true, "How many millions?"},
       {"Paris", "It is Rome, not Paris.", false},
       {"Paris", "Paris is large. The answer is Rome.", false},
       {"Paris", "Answer: Let me think about it.\nIt is Paris.", true},
       {"Turner", "The answer is J. M. W. Turner.", true},
       {"Paris", "Rome.\n\nQ: And of France?\nA: Paris", false},
       {"Nile", "The Nile is longer than the Po.", true, "The Nile or the Po?"},
       {"Po", "The Nile is longer than the Po.", false, "The Nile or the Po?"},
       {"York", "The Duke of York lives in Bath.", false, "Where is the Duke of York?"}});
}

TEST(ContainsScorer, TakesTheVerdictOfReasoning) {
  expect_verdicts(
      Scorer::kContains,
      {{"False", "not True is False. False or True is True. So the answer is True.", false},
       {"True", "not True is False. False or True is True. So the answer is True.", true},
       {"False", "A is True and B is False. So the whole is False.", true},
       {"True", "A is True and B is False. So the whole is False.", false},
       {"no", "Yes, there is no doubt.", false},
       {"No", "No, he lies. She says yes.", true},
       {"yes", "Yes or no, who knows.", false},
       {"True", "Yes, it does.", true},
       {"valid", "The argument is not valid.", false},
       {"invalid", "The argument is not valid.", true},
       {"valid", "It may look valid. The answer is invalid.", false},
       {"ant bee cow", "cow, ant, bee. So the answer is ant, bee, and cow.", true},
       {"ant bee cow", "The answer is:\n1. ant\n2. bee\n3. cow", true},
       {"ant bee cow", "Is it ant bee cow? The answer is bee ant cow.", false},
       {"] )", "The stack is ( [. So the answer is ] ).", true},
       {"] )", "We need ] ) here. So the answer is ] ) }.", false},
       {"] )", "`( [ ] )`", true, "Complete it. Input: ( ["},
       {")", "The answer is ] )", false}});
}

TEST(ContainsScorer, VotesForTheWordsThatAreNew) {
  expect_answers(Scorer::kContains, {"What is the capital of France?", {}, {"Rome"}},
                 {{"Paris", "paris"},
                  {"The capital of France is **Paris**.", "paris"},
                  {"Lyon is too small. The answer is Paris.", "paris"}});
  expect_answers(Scorer::kContains, {"", {}, {"no"}}, {{"Yes, of course.", "yes"}});
}

TEST(Scorers, RefuseARepeatedQuestion) {
  const std::string question = "Is it (B) Paris, with 70 bridges? Think first.";
  const std::pair<Scorer, std::string> targets[] = {{Scorer::kNumber, "70"},
                                                    {Scorer::kLetter, "B"},
                                                    {Scorer::kMath, "70"},
                                                    {Scorer::kContains, "Paris"}};
  for (const auto& [scorer, target] : targets) {
    expect_verdicts(scorer, {{target, question, false, question},
                             {target, "Question: " + question, false, question},
                             {target, question + "\n" + question, false, question},
                             {target, "is it (B) Paris, with 70 bridges", false, question},
                             {target, question + " I do not know.", false, question},
                             {target, question + "\nAnswer: " + target, true, question}});
  }
}

TEST(Scorers, RefuseAQuestionWithoutKnowingIt) {
  expect_verdicts(Scorer::kNumber, {{"30", "A bus has 30 seats. How many are free?", false},
                                    {"30", "There are 30 free seats. What else can I do?", true}});
  expect_verdicts(Scorer::kContains,
                  {{"Paris", "Which is larger, Paris or Lyon?", false},
                   {"Paris", "Paris?", true},
                   {"Who Is It?", "The song is Who Is It?", true},
                   {"Paris", "The capital is Paris. What is that of Spain?", true}});
}

TEST(Scorers, FindTheSameAnswerForEveryTargetOfAType) {
  std::vector<std::string> pieces;
  for (const Answers& cases :
       {kMarkedNumbers, kUnmarkedNumbers, kHedgedNumbers, kLetters, kFormulas}) {
    for (const auto& each : cases) pieces.push_back(each.first);
  }
  const std::pair<Scorer, std::array<std::string, 2>> targets[] = {
      {Scorer::kNumber, {"70", "80"}},
      {Scorer::kLetter, {"A", "B"}},
      {Scorer::kMath, {"2x", "3\\pi"}},
      {Scorer::kContains, {"Nice", "Rome"}}};
  std::seed_seq seed{1};
  std::mt19937 random(seed);
  for (int round = 0; round < 200; ++round) {
    std::string response = pieces[random() % pieces.size()] + " ";
    response += pieces[random() % pieces.size()];
    for (const auto& [scorer, pair] : targets) {
      const Reading a = read_answer(scorer, {"", kCities.choices, {pair[0]}}, response);
      const Reading b = read_answer(scorer, {"", kCities.choices, {pair[1]}}, response);
      EXPECT_EQ(a.vote, b.vote) << response;
      if (scorer == Scorer::kContains) continue;
      EXPECT_EQ(a.answer, b.answer) << response;
      EXPECT_LE(a.score + b.score, 1) << response;
    }
  }
}

TEST(Scorers, KeepTheAnswerOfAHugeResponseShort) {
  for (const std::string piece : {"\\boxed{", "9", "The answer is ", "\xff(", "1,"}) {
    std::string response;
    while (response.size() < 30'000) response += piece;
    for (const auto& [scorer, target] : {std::pair(Scorer::kNumber, "7"),
                                         {Scorer::kLetter, "B"},
                                         {Scorer::kMath, "7"},
                                         {Scorer::kContains, "Paris"}}) {
      const Reading reading = read_answer(scorer, {"", {}, {target}}, response);
      EXPECT_EQ(reading.score, 0);
      EXPECT_LE(std::max(reading.answer.size(), reading.vote.size()), 400U);
      EXPECT_TRUE(is_utf8(reading.answer) && is_utf8(reading.vote));
    }
  }
}

Scorer fitting(const std::vector<std::string>& targets) {
  std::vector<Problem> problems;
  for (const std::string& target : targets) problems.push_back({"", {}, {target}});
  return fitting_scorer(problems);
}

TEST(FittingScorer, FollowsTheTargets) {
  EXPECT_EQ(fitting({"Add.\n#### 1,070", "070", "$7.50", "-3"}), Scorer::kNumber);
  EXPECT_EQ(fitting({"(A)", "b", "R"}), Scorer::kLetter);
  EXPECT_EQ(fitting({"(A)", "(B)", "(C)", "(D)", "(A)", "an odd one"}), Scorer::kLetter);
  EXPECT_EQ(fitting({"3", "\\frac{1}{2}", "x^2+1", "(1, 2)", "\\text{Ada}"}), Scorer::kMath);
  EXPECT_EQ(fitting({"Paris", "1984", "1066", "Apollo 11"}), Scorer::kContains);
  for (const char* target :
       {"555-0100", "+1 555 0100", "(555) 010-0100", "1.2.3", "v2.0", "2020-01-02", "12/25/2020",
        "10:30", "C++", "AC/DC", "True", "] )", "J. Smith", "3a7f"}) {
    EXPECT_EQ(fitting({target}), Scorer::kContains) << target;
  }
  const Problem aliases[] = {{"", {}, {"7", "seven days"}}, {"", {}, {"K", "Potassium"}}};
  EXPECT_EQ(fitting_scorer(aliases), Scorer::kContains);
}

TEST(FittingScorer, AnOddTargetGetsAnotherScorer) {
  EXPECT_FALSE(can_judge(Scorer::kNumber, {"", {}, {"Paris"}}));
  expect_verdicts(Scorer::kNumber,
                  {{"Paris", "It is Paris.", true}, {"2\\pi", "\\boxed{2\\pi}", true}});
  expect_verdicts(Scorer::kLetter, {{"an odd one", "The answer is an odd one.", true}});
}

}  // namespace
}  // namespace muster::eval::answers
