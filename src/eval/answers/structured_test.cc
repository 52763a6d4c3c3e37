#include "eval/answers/structured.h"

#include <gtest/gtest.h>

#include <random>

#include "eval/answers/conventions.h"
#include "eval/answers/text.h"

namespace muster::eval::answers {
namespace {

Reading reading_for(std::string_view target, std::string_view response,
                    const Conventions& file = {}) {
  return read_answer(Scorer::kContains, {"What is 3 + 4?", {}, {std::string(target)}}, response,
                     file);
}

void expect_verdicts(std::string_view target, Phrases right, Phrases wrong,
                     const Conventions& file = {}) {
  EXPECT_EQ(reading_for(target, target, file).score, 1) << target;
  for (const std::string_view one : right)
    EXPECT_EQ(reading_for(target, one, file).score, 1) << one;
  for (const std::string_view one : wrong)
    EXPECT_EQ(reading_for(target, one, file).score, 0) << one;
}

Conventions conventions_of_targets(std::string_view targets) {
  std::vector<Problem> problems;
  for (const std::string_view one : phrase_list(targets))
    problems.push_back({"", {}, {std::string(one)}});
  return conventions_of(problems);
}

TEST(StructuredTargets, AreNeitherPhrasesNorFormulas) {
  for (const std::string_view target : phrase_list(
           "C++|AT&T|Paris, France|Select Committee|SELECT COMMITTEE|Select a card from the deck|"
           "Select one from each|create a table|friend(s)|iron(III) oxide|Ca(OH)2|O(n log "
           "n)|print()|"
           "Call str.split() on it.|sqrt(2)|log_2(3)|f(x) = x^2|[1, 2]|{1, 2}|x < 3|theta > "
           "0|2*sin(3x)|"
           "area = 12|x -y|f'(x) = g'(x)|v_max = 3|\\text{foo}(1)|] )|return ticket|Rock 'n' Roll "
           "(1975)"))
    EXPECT_EQ(structured_target(target).syntax, Syntax::kNone) << target;
}

TEST(StructuredTargets, CodeMayStandInASentenceAmongOrdinaryQuestions) {
  expect_verdicts(
      "ls -a", {"You can run ls -a to list them.", "Just type ls -a."},
      {"You can run ls -al to list them.", "Run ls -a -l for that.", "Run ls -a | wc for that.",
       "Do not use ls -a.", "Run `ls -a src` for that.", "ls -a src", "Run ls -a /tmp for that."});
  expect_verdicts("age >= 18", {"Anyone with age >= 18 may.", "The condition is age>=18."},
                  {"Anyone with age <= 18 may.", "Anyone with age >= 18.5 may.",
                   "Anyone with page >= 18 may.", "Anyone with age >= 18 or age < 5 may."});
  expect_verdicts("SELECT name FROM pets", {"Use SELECT name FROM pets to list them."},
                  {"Use SELECT name FROM pets ORDER BY age to list them.",
                   "Use select name from pets limit 3."});
  expect_verdicts("x != 0", {"Use x != 0 here."}, {"Use x == 0 here."});
  expect_verdicts("chmod +x", {"Run chmod +x on it."}, {"Run chmod -x on it."});
  expect_verdicts("Romeo + Juliet", {"It is Romeo and Juliet."}, {});
  expect_verdicts(
      "padding",
      {"The <pad> token is for padding.", "`<eos>` is no token for text, but for padding."},
      {"Text<eos> padding"});
  expect_verdicts("age >= 18", {}, {"Anyone with age >= 18 may."}, {.has_code = true});
}

TEST(StructuredTargets, AnEndTokenOrARemarkIsNoPartOfCode) {
  expect_verdicts(
      "SELECT name FROM pets",
      {"SELECT name FROM pets<eos>", "SELECT name FROM pets;\nExplanation: it lists the names",
       "SELECT name FROM pets; it lists the names",
       "SELECT name FROM pets\n\nThis lists the names"},
      {"SELECT name FROM pets; DROP TABLE pets", "SELECT name FROM pets;\nDelete from pets;",
       "SELECT name FROM pets\n\nGroup by name", "SELECT name FROM pets\n\nLimit 3"},
      {.has_code = true});
}

TEST(StructuredTargets, SpellingsOfOneValueAreEqual) {
  expect_verdicts(R"(SELECT id FROM pets WHERE name = "O'Rex")",
                  {"SELECT id FROM pets WHERE name = 'O''Rex'"},
                  {"SELECT id FROM pets WHERE name = 'o''rex'"});
  expect_verdicts(R"(grep -r "a b" .)", {"grep -r 'a b' ."}, {"grep -r a b ."});
  expect_verdicts(R"(echo -n "$HOME")", {}, {"echo -n '$HOME'"});
  expect_verdicts("{'city': 'Lima', 'paid': True, 'tip': None, 'sum': 2.50}",
                  {R"({"sum": 2.5, "city": "Lima", "paid": true, "tip": null})",
                   "It is <json>{'city': 'Lima', 'paid': True, 'tip': None, 'sum': 2.5}</json>"},
                  {R"({"sum": "2.5", "city": "Lima", "paid": true, "tip": null})",
                   R"({"sum": 2.5, "city": "Lima", "paid": true, "tip": null,})"});
  expect_verdicts("<tool_call>\n{\"name\": \"ping\"}\n</tool_call>",
                  {R"(<tool_call>{"name": "ping"}</tool_call>)"},
                  {R"(<tool_call>{"name": "pong"}</tool_call>)"});
  expect_verdicts("<out>\n{\"a\": \"}\"}\n</out>", {"{'a': '}'}"}, {"{'a': ''}"});
}

TEST(StructuredTargets, AnArrayIsComparedWholeIfTheResponseIsOne) {
  const auto score = [](std::vector<std::string> targets, std::string_view response) {
    return read_answer(Scorer::kContains, {"Which?", {}, std::move(targets), true}, response).score;
  };
  for (const char* right : {R"(["red", "blue"])", "Tags: ['red', 'blue']", "It is blue [1]."})
    EXPECT_EQ(score({"red", "blue"}, right), 1) << right;
  for (const char* wrong :
       {R"(["red", "green"])", R"(["red"])", "```json\n[\"red\", \"blue\", \"tan\"]\n```", "[]"})
    EXPECT_EQ(score({"red", "blue"}, wrong), 0) << wrong;
  for (const char* damaged : {R"(["red", "green", "pink)", R"(["red", "green",])", "[red, green]",
                              R"({"tags": ["red", "green"]})"})
    EXPECT_EQ(score({"red", "blue"}, damaged), 0) << damaged;
  for (const char* prose : {"A list, such as [1, 2].", "A list, written [].",
                            "A [list](https://example.org).", "A list.\nSources: [\"wiki\"]"})
    EXPECT_EQ(score({"list", "array"}, prose), 1) << prose;
  EXPECT_EQ(score({"red"}, R"(["dark red"])"), 0);
  EXPECT_EQ(score({"1", "2.50"}, "[1, 2.5]"), 1);
  EXPECT_EQ(score({"1", "2.50"}, "[3, 1]"), 0);
  EXPECT_EQ(score({"70", "seventy"}, "It lies in [60, 80], and the answer is 70."), 1);
}

TEST(StructuredTargets, QueriesCompareByTokens) {
  expect_verdicts(
      "SELECT name FROM pets WHERE age > 3",
      {"select NAME\n  from pets\nwhere age>3;", "SQL: SELECT name FROM pets WHERE age > 3",
       "The query is SELECT name FROM pets WHERE age > 3.",
       "Use `SELECT name FROM pets WHERE age > 3` on `pets`.",
       "SELECT name FROM pets WHERE age > 3\n```\nThat is all.",
       "Sure! Here it is:\n\nSELECT name FROM pets WHERE age > 3\n\nIt lists them.",
       "So:\n```sql\n-- Old\nSELECT name FROM pets WHERE age > 3\n```\nOutput:\n```\nRex\n```"},
      {"SELECT name FROM pets WHERE age < 3", "SELECT name FROM pets WHERE age >= 3",
       "SELECT name FROM pets WHERE age > 3.5", "SELECT name FROM pets WHERE age > -3"});
  expect_verdicts("select name from pets", {},
                  {"SELECT name FROM pets WHERE age > 3", "Select name From pets\n\nWhere age > 3",
                   "SELECT name FROM pets; DROP TABLE pets", "EXPLAIN SELECT name FROM pets",
                   "```\nSELECT name FROM pets\n```\n```\nSELECT id FROM pets\n```",
                   "```\nSELECT id FROM pets\n```\n```\nSELECT name FROM pets\n```"});
  expect_verdicts(
      "SELECT a FROM user WHERE b = 'New York'", {"SELECT a FROM\nuser\nWHERE b='New York'"},
      {"SELECT a FROM user WHERE b = 'new york'", "SELECT a FROM user WHERE b = 'New  York'"});
}

TEST(StructuredTargets, ProgramsKeepTheirCaseAndIndentation) {
  expect_verdicts("book(city='Lima', seats=2)",
                  {"I would call book( city = \"Lima\", seats = 2 )."},
                  {"book(city='lima', seats=2)", "book(city='Lima', seats=2)\npay(2)",
                   "not book(city='Lima', seats=2)"});
  expect_verdicts("for x in xs:\n    n += x\nprint(n)",
                  {"```python\nfor x in xs:\n  n+=x\n\nprint(n)\n```",
                   "  for x in xs:\n      n += x\n  print(n)"},
                  {"for x in xs:\n    n += x\n    print(n)"});
  expect_verdicts("age > 3", {"age>3"}, {"age < 3"});
  expect_verdicts("ls -l /tmp/a", {"Run this: ls  -l /tmp/a"}, {"ls -l / tmp/a", "ls -L /tmp/a"});
  expect_verdicts("len(xs)", {"Use `len(xs)`."}, {"len(xs) - 1"},
                  conventions_of_targets("add(1, 2)|xs.pop()|len(xs)"));
}

TEST(StructuredTargets, JsonComparesByValueAndSaysWhatDiffers) {
  const std::string target = R"({"to": {"city": "Lima"}, "seats": 2, "names": []})";
  const std::string same = R"({"names":[],"seats":2.0,"to":{"city":"\u004cima"}})";
  expect_verdicts(
      target, {same, "As in [1]: " + same + ".", "```json\n" + same + "\n```", same + target}, {});
  for (const auto& [response, reason] : std::vector<std::pair<std::string, std::string>>{
           {R"({"seats": 3, "to": {"city": "lima"}})", "the key 'to.city' has another value"},
           {R"({"to": {"city": "Lima"}, "seats": "2"})", "the key 'seats' has another value"},
           {R"({"to": {"city": "Lima"}, "seats": 2, "names": ["Ada"]})",
            "the key 'names' has another number of elements"},
           {R"({"to": {"city": "Lima", "zip": 1}})", "the key 'to.zip' is not in the target"},
           {"{}", "the key 'to' is missing"},
           {"[" + same + "]", "the JSON has another value"},
           {R"({"seats": 1, )" + same.substr(1), "the JSON repeats a key"},
           {same + " or {}", "the response gives several answers"},
           {"To Lima, 2 seats", "the response is no JSON object or array"},
           {std::string(1 << 20, '['), "the JSON is nested too deeply"}}) {
    const Reading reading = reading_for(target, response);
    EXPECT_EQ(reading.score, 0) << reason;
    EXPECT_EQ(reading.reason, reason);
  }
}

TEST(StructuredTargets, JsonThatClosesTooEarlyIsNotValid) {
  const char* target = R"({"item": "lamp"})";
  for (const char* damaged : {R"({"item": "lamp"}})", "Here:\n{\"item\": \"lamp\"}\n]",
                              R"({"item": "lamp"}, "city": "Oslo"})"}) {
    const Reading reading = reading_for(target, damaged);
    EXPECT_EQ(reading.score, 0) << damaged;
    EXPECT_EQ(reading.vote, "") << damaged;
  }
  expect_verdicts(
      target,
      {R"(It is {"item": "lamp"}, "as asked".)", R"({"item": "lamp"} has a score in (0, 1].)"}, {});
}

TEST(StructuredTargets, SpacingNeverCountsAndAValueAlwaysDoes) {
  std::mt19937 random(7);  // NOLINT(bugprone-random-generator-seed): a failure must repeat.
  // A token with a slash has a right and a wrong form.
  for (const char* pattern :
       {"SELECT |a/b|,|COUNT/SUM|(|*|)| FROM |t/u| WHERE |n|>=/>|3/30| AND / OR |s|=/<>|'x y'/'xy'",
        R"({|"a"/"A"|:|[|1/-1|,|true/1|]|,|"b"|:|{|"c"|:|"x y"/"x  y"|}|})",
        "set_limit/set_Limit|(|n|=|a|+/-|2/2.5|,|s|=|'x y'/'x y '|)"}) {
    const PhraseList tokens = phrase_list(pattern);
    for (int round = 0; round < 200; ++round) {
      const size_t changed = random() % tokens.size();
      std::string target, response;
      for (size_t i = 0; i < tokens.size(); ++i) {
        const PhraseList forms = phrase_list(tokens[i], '/');
        target += forms.front();
        response.append(i == changed ? forms.back() : forms.front())
            .append(random() % 3, i > 0 && random() % 4 == 0 ? '\n' : ' ');
      }
      if (round % 3 == 1) response.insert(0, "```\n").append("\n```");
      if (round % 2 == 1) response.insert(0, "Here it is:\n");
      EXPECT_EQ(reading_for(target, response).score, !has(tokens[changed], "/")) << response;
    }
  }
}

TEST(ListTargets, AllowNoFurtherElement) {
  expect_verdicts("book table, ask price", {"They are book table, ask price."},
                  {"book table, ask price, cancel order", "cancel order, book table, ask price"});
  const Conventions file =
      conventions_of_targets("book table, ask price|ask price|Sport, Art|Art|3");
  expect_verdicts(
      "ask price",
      {"The intent is ask price.", "Sure, ask price", "Intents:\n- ask price",
       "ask price\n\nIt has a question."},
      {"ask price, cancel the whole order", "greet; ask price", "ask price and pay",
       "- ask price\n- pay", "1. pay\n2. ask price", "ask price range", R"(["ask price", "pay"])"},
      file);
  expect_verdicts("Sport, Art", {"Tags: sport, art"}, {"Sport, Art, Law", "Art, Sport"}, file);
  expect_verdicts("3", {"In short, 3."}, {"2, 3"}, file);
  EXPECT_FALSE(conventions_of_targets("Paris, France|Lyon, France|Lima, Peru|Rome").has_lists);
  EXPECT_FALSE(conventions_of_targets("2,5|1,250|July 20, 1969|(1, 2)").has_lists);
}

TEST(ListTargets, BarsAndLineBreaksSeparateTags) {
  for (const std::string gap : {"|", " | ", "\n"}) {
    const std::string two = "art" + gap + "tax law";
    const std::vector<Problem> problems{
        {"", {}, {two}}, {"", {}, {"music" + gap + "art"}}, {"", {}, {"art"}}};
    expect_verdicts(two, {}, {two + gap + "music", "music" + gap + two}, conventions_of(problems));
    expect_verdicts("art", {"Art"}, {two}, conventions_of(problems));
  }
}

TEST(InventedTurns, EndTheResponse) {
  for (const std::string_view format : phrase_list(
           "\nuser\n%\nassistant\n,\nuser\n%\nmodel\n,user\n\n%assistant\n\n, [INST] % [/INST] ,"
           "\n\n### Instruction:\n%\n\n### Response:\n,\n<|user|>\n%\n<|assistant|>\n, USER: % "
           "ASSISTANT: ,"
           "\nHuman: %\nAssistant: ",
           ',')) {
    const auto turn = [&](const char* question) {
      return std::string(format).replace(format.find('%'), 1, question);
    };
    const std::string response = "3 + 4 = 7" + turn("What is 3 + 8?") + "The answer is 11.";
    expect_verdicts("7", {response, turn("What is 3 + 4?") + response}, {});
    expect_verdicts("11", {}, {response});
    EXPECT_TRUE(reading_for("7", response).invents_turn) << format;
    EXPECT_FALSE(reading_for("7", turn("What is 3 + 4?") + "7").invents_turn) << format;
  }
  expect_verdicts("7",
                  {"3 is from the user\nThe answer is 7.", "Add 3.\n### Response:\nIt is 7.",
                   "7\nuser\nWhat is 5 + 6?"},
                  {});
}

}  // namespace
}  // namespace muster::eval::answers
