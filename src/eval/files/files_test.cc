#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "eval/files/benchmark.h"
#include "eval/files/limits.h"
#include "eval/tasks/evaluate.h"
#include "eval/text.h"
#include "eval/values/list_literal.h"

namespace muster::eval::files {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Strings = std::vector<std::string>;

Result<Settings> settings_of(std::string_view task_file) {
  return parse_task_file(task_file).and_then(to_settings);
}

Result<FileDocuments> documents_of(std::string_view bytes, std::string_view task_file = "{}") {
  MUSTER_TRY(const Settings settings, settings_of(task_file));
  MUSTER_TRY(const Table table, read_table(bytes, Extension::kOther, settings));
  return read_documents(table, settings);
}

Result<TaskData> task_of(std::string_view bytes, std::string_view task_file = "{}",
                         const TaskOptions& options = {}, const FileDocuments* examples = nullptr) {
  MUSTER_TRY(const Settings settings, settings_of(task_file));
  MUSTER_TRY(const FileDocuments file, documents_of(bytes, task_file));
  return build_benchmark("quiz", file, examples, settings, options);
}

// The documents as JSON, or the error.
std::string read(std::string_view bytes, std::string_view task_file = "{}") {
  const auto task = task_of(bytes, task_file);
  if (!task)
    return "exit " + std::to_string(exit_code(task.error().code)) + ": " + task.error().message;
  std::string docs;
  for (const Item& item : task->items) docs += item.doc.dump();
  return docs;
}

std::string repeated(std::string_view text, size_t count) {
  std::string result;
  for (size_t i = 0; i < count; ++i) result += text;
  return result;
}

// Only for Latin-1 text.
std::string as_utf16(std::string_view latin1, bool is_big_endian) {
  std::string bytes;
  for (const char c : latin1) bytes += is_big_endian ? std::string{'\0', c} : std::string{c, '\0'};
  return bytes;
}

constexpr const char* kDocs =
    R"({"context":"Un café,\n\"noir\"?","choices":["yes","it's no"],"gold":0})"
    R"({"context":"2; 3","choices":["x","y","z"],"gold":2})";
constexpr const char* kClean = R"(context,choices,gold
"Un café,
""noir""?","[""yes"", ""it's no""]",0
2; 3,"[""x"", ""y"", ""z""]",2
)";

// The rows of kClean with one column per choice.
std::string sheet(const std::string& header, const std::string& first_answer,
                  const std::string& second_answer) {
  return header + "\n\"Un café,\n\"\"noir\"\"?\",yes,it's no,," + first_answer + "\n2; 3,x,y,z," +
         second_answer + "\n";
}

std::string with_lists(std::string_view first, std::string_view second) {
  return replace_all(replace_all(kClean, R"("[""yes"", ""it's no""]")", first),
                     R"("[""x"", ""y"", ""z""]")", second);
}

TEST(BenchmarkFile, EveryEncodingAndLineEndGivesTheSameDocuments) {
  const std::string clean = kClean, latin1 = replace_all(clean, "é", "\xE9");
  for (const std::string& bytes :
       {clean, "\xEF\xBB\xBF" + clean, latin1, "\xFF\xFE" + as_utf16(latin1, false),
        "\xFE\xFF" + as_utf16(latin1, true), as_utf16(latin1, false), as_utf16(latin1, true),
        replace_all(clean, "\n", "\r\n"), replace_all(clean, "\n", "\r"),
        clean.substr(0, clean.size() - 1), clean + "\x1A"}) {
    EXPECT_EQ(read(bytes), kDocs) << bytes;
  }
  EXPECT_EQ(read("text\n\x84"
                 "Fu\xDF\x93 \x80"),
            R"({"text":"„Fuß“ €"})");
  EXPECT_EQ(read("text\n\xCF\xF0\xE8\xE2\xE5\xF2", R"({"encoding": "windows-1251"})"),
            R"({"text":"Привет"})");
  EXPECT_THAT(documents_of(latin1).value().notes, Contains(HasSubstr("Windows-1252")));
}

TEST(BenchmarkFile, EverySpreadsheetLayoutGivesTheSameDocuments) {
  const std::string header = "context,A,B,C,gold", plain = sheet(header, "A", "C");
  const std::string semicolons =
      "context;A;B;C;gold\n\"Un café,\n\"\"noir\"\"?\";yes;it's no;;A\n\"2; 3\";x;y;z;C\n";
  const Strings files = {
      plain,
      semicolons,
      "sep=;\n" + semicolons,
      "Questions, part 1;;\n\n# \"draft\n" + semicolons + ";;;;\n\n",
      "context\tA\tB\tC\tgold\n\"Un café,\n\"\"noir\"\"?\"\tyes\tit's no\t\tA\n2; 3\tx\ty\tz\tC\n",
      ",context,A,B,C,gold\n0,\"Un café,\n\"\"noir\"\"?\",yes,it's no,,A\n1,,,,,\n2,2; 3,x,y,z,C\n",
      "```csv\n" + plain + "```\n",
      "context, A, B, C, gold\n \"Un café,\n\"\"noir\"\"?\" , yes, it's no, , A\n2; 3 ,x,y,z, C",
      replace_all(plain, "\n2; 3", "\n,,,,\n\n" + header + "\n2; 3"),
      sheet(header + ",,", "A,,", "C,,a remark"),
      sheet(" Question ,(a),(b),(c),CORRECT ANSWER", "a", "(c)"),
      sheet("prompt,Option 1,Option 2,Option 3,answer", "1", "3"),
      sheet("query,choice_a,choice_b,choice_c,label", "0.0", "2.0"),
      sheet(header, "Yes ", "z"),
      sheet(header, "yes", "C"),
      sheet(header, "A. yes", "Option C"),
      with_lists(R"("['yes', ""it's no""]")", R"-("('x', 'y', 'z',)")-"),
      with_lists(R"(['yes' 'it\'s no'])", "\"['x' 'y'\n 'z']\""),
      with_lists("yes|it's no", "x | y | z")};
  for (const std::string& bytes : files) EXPECT_EQ(read(bytes), kDocs) << bytes;
  EXPECT_EQ(read(with_lists("yes / it's no", "x/y/z"), R"({"choice_separator": "/"})"), kDocs);
}

TEST(BenchmarkFile, EveryJsonLayoutGivesTheSameDocuments) {
  const std::string docs = kDocs, with_comma = replace_all(docs, "}{", "},\n{");
  const Strings files = {
      replace_all(docs, "}{", "}\r\n\r\n{"),
      replace_all(docs, ",\"", ",\n  \""),
      "\xEF\xBB\xBF[\n" + with_comma + "\n]\n",
      R"({"version": 1, "data": [)" + with_comma + "]}",
      R"({"context": {"0": "Un café,\n\"noir\"?", "1": "2; 3"},
          "choices": {"0": ["yes", "it's no"], "1": ["x", "y", "z"]}, "gold": {"0": 0, "1": 2.0}})",
      R"({"Question": "Un café,\n\"noir\"?", "A": "yes", "B": "it's no", "C": NaN, "answer": "A"}
         {"answer": "C", "C": "z", "B": "y", "A": "x", "Question": "2; 3", "id": null})",
      R"({"question": "Un café,\n\"noir\"?", "options": {"A": "yes", "B": "it's no"}, "answer": "A"}
         {"question": "2; 3", "options": {"text": ["x", "y", "z"], "label": ["1", "2", "3"]},
          "answer": "3"})"};
  for (const std::string& bytes : files) EXPECT_EQ(read(bytes), kDocs) << bytes;
  const auto rows = table_of_objects(Json::parse("[" + with_comma + "]").get<std::vector<Json>>());
  EXPECT_EQ(read_documents(rows.value(), {}).value().documents.at(1).gold, 2);
}

TEST(BenchmarkFile, CellsKeepTheirText) {
  EXPECT_EQ(read("text\none, two; three\n\"a \"\"b\"\"\"\n"),
            R"({"text":"one, two; three"}{"text":"a \"b\""})");
  EXPECT_EQ(read("context\ttarget\n\"Hi\" he said\t5\" disk\n"),
            R"({"context":"\"Hi\" he said","target":"5\" disk"})");
  EXPECT_EQ(read("context,target\n=1+1,007\nNA,null\n"),
            R"({"context":"=1+1","target":"007"}{"context":"NA","target":"null"})");
  EXPECT_EQ(read(R"({"text": "\" NaN", "id": NaN})"), R"({"text":"\" NaN"})");
  EXPECT_EQ(read("text\n a \n", R"({"keep_spaces": true})"), R"({"text":" a "})");
  EXPECT_THAT(documents_of("text\n a \n").value().notes, Contains(HasSubstr("--keep_spaces")));
  EXPECT_EQ(read(R"({"context": " a ", "target": 12})"), R"({"context":" a ","target":"12"})");
}

// The documents of a file with this extension.
std::string read_as(Extension extension, std::string_view bytes) {
  const auto file = read_table(bytes, extension, {}).and_then([](const Table& table) {
    return read_documents(table, {});
  });
  if (!file) return file.error().message;
  std::string docs;
  for (const Document& document : file->documents) docs += document.doc.dump();
  return docs;
}

TEST(BenchmarkFile, ContentNeverOverridesValidStructure) {
  EXPECT_EQ(read("id,text\n1,One.\n2,\"Save this:\nquestion,answer\nsky,blue\""),
            R"({"text":"One."}{"text":"Save this:\nquestion,answer\nsky,blue"})");
  EXPECT_EQ(read("Title\nid,text\n2,\"a\nquestion,answer\nb,c\""),
            R"({"text":"a\nquestion,answer\nb,c"})");
  EXPECT_EQ(read("id,text\n1,| question | answer |\n2,b"),
            R"({"text":"| question | answer |"}{"text":"b"})");
  EXPECT_THAT(read(R"({"text": "a", "spans": [{"text": "b"}]})"), HasSubstr("'spans' may hold"));
  EXPECT_EQ(read(R"({"version": 1, "content": [{"text": "b"}]})"), R"({"text":"b"})");
  const char* nested = R"({"text": "a", "qa": [{"question": "b", "answer": "c"}]})";
  EXPECT_THAT(read_as(Extension::kJsonLines, nested), HasSubstr("'qa' may hold"));
  EXPECT_EQ(read_as(Extension::kJson, nested), R"({"context":"b","target":"c"})");
}

TEST(BenchmarkFile, PlainTextHasOneDocumentPerLine) {
  EXPECT_EQ(read_as(Extension::kText, " \"One, two\n\nText\n"),
            R"({"text":" \"One, two"}{"text":"Text"})");
  EXPECT_EQ(read_as(Extension::kText, "Thanks, content, reader.\nBye."),
            R"({"text":"Thanks, content, reader."}{"text":"Bye."})");
  EXPECT_EQ(read_as(Extension::kText, "text\na"), R"({"text":"a"})");
  EXPECT_EQ(read_as(Extension::kText, "question\tanswer\na\tb"), R"({"context":"a","target":"b"})");
  EXPECT_THAT(read_as(Extension::kText, "Frage\tAntwort\na\tb"), HasSubstr("no column is called"));
}

TEST(BenchmarkFile, JsonNumbersKeepTheirSpelling) {
  for (const std::string number :
       {"1.10", "0.00001", "15511210043330985984000000", "1E3", "-0", "1e999"}) {
    EXPECT_EQ(read(R"({"context": "\\", "target": )" + number + "}"),
              R"({"context":"\\","target":")" + number + "\"}");
  }
}

TEST(BenchmarkFile, ChoicesKeepTheirNumberPositionAndCharacters) {
  const std::pair<std::string, std::string> cases[] = {
      {R"({"A": null, "B": "Two", "C": "One"};1)", R"(["Two","One"],"gold":0)"},
      {R"({"A": 1.10, "B": true};B)", R"(["1.10","True"],"gold":1)"},
      {"{'A': 'Iron', 'B': 'Vitamin C', 'C': None};B", R"(["Iron","Vitamin C"],"gold":1)"},
      {"{'text': array(['x', 'y'], dtype=object), 'label': array(['B', 'A'], dtype='<U1')};A",
       R"(["x","y"],"gold":1)"},
      {R"([{"key": "B", "value": "x"}, {"key": "A", "value": "y"}];A)", R"(["x","y"],"gold":1)"},
      {R"(['\frac{1}{2}', '\beta\/'];A)", R"(["\\frac{1}{2}","\\beta\\/"],"gold":0)"},
      {"['1,000', 100, 200];A", R"(["1,000","100","200"],"gold":0)"},
      {"[100,200];A", R"(["100","200"],"gold":0)"}};
  for (const auto& [cells, expected] : cases) {
    EXPECT_EQ(read("question;options;answer\nq;" + cells),
              R"({"context":"q","choices":)" + expected + "}");
  }
  for (const std::string cell : {"[1,000, 10,000, 100]", "[1,5, 2,5]", "[1,000,2,000]",
                                 "[1 000 2 000]", "['it''s']", "P(A|B)|P(B)"}) {
    EXPECT_THAT(read("question;options;answer\nq;" + cell + ";A"),
                HasSubstr("exit 78: line 2, column 'options'"));
  }
}

TEST(BenchmarkFile, AListInACellIsAListUnlessItsFormatIsText) {
  EXPECT_EQ(read("question,answer\nq,\"['70']\""), R"({"context":"q","target":"70"})");
  EXPECT_EQ(read("question,answer\nq,[70]", R"({"target_format": "text"})"),
            R"({"context":"q","target":"[70]"})");
}

TEST(BenchmarkFile, ARefusalNamesTheSettingThatSettlesIt) {
  struct Case {
    const char *bytes, *message, *task_file, *docs;
  };
  const Case cases[] = {
      {"Question,Correct Answer,Incorrect Answer 1\nq,yes,no",
       "--choice_columns 'Incorrect Answer 1,Correct Answer' --gold_format text",
       R"({"choice_columns": ["Incorrect Answer 1", "Correct Answer"], "gold_format": "text"})",
       R"({"context":"q","choices":["no","yes"],"gold":1})"},
      {"premise,question,choice1,choice2,label\nIt fell.,cause,x,y,0",
       R"(--prompt '{premise}\n{question}')", R"({"prompt": "{premise}\n{question}"})",
       R"({"context":"It fell.\ncause","choices":["x","y"],"gold":0})"},
      {"q,x,y,B\nr,text,y,A\n", "--columns", R"({"columns": ["question", "A", "B", "answer"]})",
       R"({"context":"q","choices":["x","y"],"gold":1}{"context":"r","choices":["text","y"],"gold":0})"},
      {"question\tanswer\n\"a\tb", "--keep_quotes", R"({"keep_quotes": true})",
       R"({"context":"\"a","target":"b"})"}};
  for (const Case& c : cases) {
    EXPECT_THAT(read(c.bytes), HasSubstr(c.message));
    EXPECT_EQ(read(c.bytes, c.task_file), c.docs);
  }
}

TEST(BenchmarkFile, RepairsAndSuspectRowsAreReportedWithTheirLine) {
  const std::pair<const char*, const char*> cases[] = {
      {"question\tanswer\n\"a\tb\n5\"\tc", "line 2: warning: quotes join several lines"},
      {"question,answer\n\"a,b\n5\",c", "line 2: warning: quotes join several lines"},
      {"question,answer,\nq,1,000", "line 2: warning: ignored the cells after"},
      {"question,answer\nq,a\nr,b,", "line 3: warning: ignored the cells after"},
      {"question,answer,note\nq,easy\nr,hard",
       "line 2 and 1 more: warning: the row has fewer cells"},
      {"question,answer\nq,a\nr,['b']", "line 3: warning: the answer is a list"},
      {R"({"question": "2 \times 3", "answer": 6})", "line 1: warning: a backslash"},
      {"question,answer\nq,a\nquestion,answer", "line 3: skipped a repeat"},
      {"text\n\"a\nb\"\n\"c\r\nd\"", "line 4: changed CR"},
      {"text\n\"a\" b", "line 2: kept quotes"},
      {"text,source\n,web\na,web", "line 2: skipped a row without text"},
      {R"({"text": " "}{"text": "a"})", "line 1: skipped a row without text"},
      {"```\ntext\na\n```", "code fence"}};
  for (const auto& [bytes, note] : cases) {
    EXPECT_THAT(documents_of(bytes).value().notes,
                ElementsAre(HasSubstr(note), HasSubstr(" item")));
  }
  EXPECT_THAT(documents_of("id,text\n1,\"a\nb, \"\"c\"\"\"").value().notes,
              ElementsAre(HasSubstr("1 item")));
  EXPECT_THAT(documents_of("id,text\n1,\"a\nb, c\"\n2,\"d\ne\"\n3,\"f\ng\"").value().notes,
              ElementsAre(HasSubstr("3 items")));
  EXPECT_THAT(documents_of(kClean).value().notes, ElementsAre(HasSubstr("2 items")));
}

TEST(BenchmarkFile, ARightAnswerScoresOrTheResultHasANote) {
  struct Case {
    std::string target, task_file, text, note;
  };
  const Case cases[] = {
      {R"(["seventy", 70])", "{}", " 70", ""},
      {R"({"text": ["70"], "answer_start": [3]})", "{}", " 70", ""},
      {"70.0", "{}", "70", "ends with '.0'"},
      {"70.0", R"({"target_format": "number"})", "70", ""},
      {"70.0", R"({"target_format": "number"})", "70.0", ""},
      {"0.5", R"({"until": "."})", "0.5", "contains a stop string"},
      {R"("Rome.")", R"({"until": ".", "ignore_punctuation": true})", "Rome.", ""},
      {"-70", R"-({"pattern": "is (\\d+)"})-", "is -70", "'pattern' cannot yield"},
      {R"("B")", R"-({"pattern": "(?i)[(]([a-d])\\)"})-", "(B)", ""},
      {R"("E")", R"-({"pattern": "(?i)[(]([a-d])\\)"})-", "(E)", "'pattern' cannot yield"},
      {"70", R"-({"pattern": "is( \\d+)"})-", "is 70", ""},
      {"70", R"-({"pattern": "(?<=is )\\d+"})-", "is 70", ""},
      {R"("a b c")", R"({"max_gen_toks": 2})", "a b", "raise max_gen_toks"},
      {R"("7 x 10\n#### 70")", "{}", "70", "worked solution"},
      {R"("{\n  \"age\": 31\n}")", "{}", "{\n  \"age\": 31\n}", ""},
      {R"("7 x 10\n#### 70")", R"-({"pattern": "#### (\\d+)", "target_format": "pattern"})-",
       "#### 70", ""}};
  for (const Case& c : cases) {
    SCOPED_TRACE(c.target + c.task_file);
    const TaskData task =
        task_of(R"({"question": "q", "answer": )" + c.target + "}", c.task_file).value();
    const Evaluation result = evaluate(task, {{Response{.text = c.text}}});
    EXPECT_EQ(result.scores.at(0).value, c.note.empty() ? 1 : 0);
    EXPECT_EQ(result.note.empty(), c.note.empty()) << result.note;
    EXPECT_THAT(result.note, HasSubstr(c.note));
    EXPECT_THAT(judge(task.scoring, task.items.at(0), {{.text = "71"}}).values, ElementsAre(0));
  }
  const TaskData equal = task_of("question,A,B,answer\nq,x,x,B").value();
  EXPECT_THAT(evaluate(equal, {{Response{-1}, Response{-1}}}).note,
              HasSubstr("in 1 of 1 items two choices are equal"));
}

TEST(BenchmarkFile, AnExampleKeepsItsWorkedSolution) {
  const TaskData task =
      task_of("question,answer\na,so 1\nb,so 2",
              R"({"pattern": "\\d", "target_format": "pattern", "num_fewshot": 1})")
          .value();
  EXPECT_EQ(task.items.at(0).requests.at(0).context, "b so 2\n\na");
  EXPECT_EQ(task.items.at(0).target, "1");
}

TEST(BenchmarkFile, ListLiterals) {
  const auto list = [](std::string_view text) {
    return values::parse_list_literal(text).value_or(Json::array({"invalid"})).get<Strings>();
  };
  EXPECT_THAT(list(R"(['\xe9\n', "\ud83d\ude00", '\U0001F600', '\d'])"),
              ElementsAre("é\n", "😀", "😀", "\\d"));
  EXPECT_THAT(list("[1.50 -2 True]"), ElementsAre("1.50", "-2", "True"));
  EXPECT_THAT(list("[np.str_('a'), “b”]"), ElementsAre("a", "b"));
  for (const char* text : {"[a, b]", "['a' 'b', 'c']", "['a', 'b'", "['a'] b", "['a' ... 'b']",
                           "['a', nan]", R"(['\ud83d'])", R"(['\x1'])", "['it's', 'b']", ""}) {
    EXPECT_THAT(list(text), ElementsAre("invalid")) << text;
  }
}

TEST(BenchmarkFile, AnAmbiguousAnswerNeedsTheOption) {
  struct Case {
    std::string rows, one, other;
    int64_t gold_of_one, gold_of_other;
  };
  const Case cases[] = {{"q,x,y,z,1\nr,x,y,z,2", "index0", "index1", 1, 0},
                        {"q,2,0,1,0", "index0", "text", 0, 1},
                        {"q,3,1,2,3", "index1", "text", 2, 0},
                        {"q,B,O,A,A", "letter", "text", 0, 2}};
  for (const Case& c : cases) {
    const std::string bytes = "context,A,B,C,gold\n" + c.rows;
    const std::string error = read(bytes);
    EXPECT_THAT(error, HasSubstr("exit 78: line 2, column 'gold'"));
    EXPECT_THAT(error, HasSubstr("--gold_format " + c.other));
    const auto gold = [&](const std::string& format) {
      return task_of(bytes, Json{{"gold_format", format}}.dump()).value().items.front().gold;
    };
    EXPECT_EQ(gold(c.one), c.gold_of_one);
    EXPECT_EQ(gold(c.other), c.gold_of_other);
  }
  // Another row settles the format of the whole column.
  EXPECT_EQ(task_of("context,A,B,C,gold\nq,B,O,A,A\nr,x,y,z,B").value().items.front().gold, 0);
  EXPECT_EQ(task_of("context,A,B,C,gold\nq,2,0,1,0\nr,7,8,9,8").value().items.front().gold, 1);
}

TEST(BenchmarkFile, BadInputNamesThePlaceAndTheRemedy) {
  const std::string mc = "context,A,B,C,gold\n", lists = "context,choices,gold\n";
  const std::pair<std::string, std::string> cases[] = {
      {"", "the file is empty"},
      {"question,answer,note", "a header but no rows"},
      {mc, "a header but no rows"},
      {"PK\x03\x04", "save the sheet as 'CSV UTF-8'"},
      {"text\né\nab\xFF", "line 3, column 3: invalid UTF-8"},
      {"text\n\xCF\xF0\xE8\xE2\xE5\xF2", "--encoding"},
      {std::string("text\na\0", 7), "line 2, column 2: a zero byte"},
      {"Frage;Antwort\na, b, c;d", "the file has 'Frage' and 'Antwort'"},
      {"context,choices,key\nq,a|b,a", "Rename a column or pass --gold_column"},
      {"context,choises,answer\nq,a|b,a", "--choice_columns"},
      {"question,x1,x2,answer\nq,Rome,Oslo,Oslo", "--task_type exact_match"},
      {"text,label\ngood,1", "--task_type perplexity"},
      {"context,question,target\na,b,c", "--prompt '{context} {question}'"},
      {"context,answer,solution\na,b,c", "--gold_column"},
      {"context,A,B,D,gold\nq,x,y,z,A", "not consecutive"},
      {mc + "\"q\n\",x,y,z,0\nr,x,y,z,3", "line 4, column 'gold': '3' names none of the 3 choices"},
      {mc + "q,x,y,z,1.5", "line 2, column 'gold': '1.5' names none"},
      {mc + "q,x,y,z,A\nr,x,y,,C", "line 3, column 'gold': 'C' names none of the 2 choices"},
      {mc + "q,B,O,A,A\nr,x,y,z,B\ns,x,y,z,z", "--gold_format letter or --gold_format text"},
      {mc + "q,x,y,z", "line 2, column 'gold': the answer is empty"},
      {mc + " ,x,y,z,A", "line 2, column 'context': the cell is empty"},
      {mc + "q,x,,z,A", "line 2, column 'B': the choice is empty"},
      {mc + "q, then,x,y,z,A", "line 2, column 6: the row has 6 cells"},
      {mc + "q,\"x,y,z,A\n\"r\",x,y,z,A", "line 2, column 3: this quote is not closed"},
      {"question,answer,note\nq,1,000,\nr,eight,easy", "line 2, column 4: the row has 4 cells"},
      {"{" + repeated("not parsed,", kMaxColumns), "more than 1,000 columns"},
      {R"({"text": )" + repeated("[", 64), "nested deeper than 64"},
      {lists + "q,a;b,0", "--choice_separator"},
      {lists + "q,['a'],0", "line 2, column 'choices': a question needs at least 2"},
      {lists + "q,['a' ''],0", "choice 2 of 2 is empty"},
      {"{\"text\": \"a\"}\n{\"text\": b}", "line 2, column 10: invalid JSON"},
      {"{\"text\": \"a\"}\n[1]", "line 2: a row must be a JSON object"},
      {"[{\"text\": \"a\"},\n{\"text\": \"b\"}", "this array is not closed"},
      {R"({"context": [["a"]], "target": "b"})", "column 'context': expected one value"},
      {"text\n" + repeated("a", kMaxItemBytes + 1), "8388609 bytes, but at most 8388608"},
      {"text" + repeated(",x", kMaxColumns), "more than 1,000 columns"},
      {lists + "q," + repeated("a|", kMaxChoices) + "a,0", "at most 256 choices"}};
  for (const auto& [bytes, message] : cases) {
    const std::string error = read(bytes);
    EXPECT_THAT(error, HasSubstr("exit 78: ")) << message;
    EXPECT_THAT(error, HasSubstr(message));
  }
}

TEST(BenchmarkFile, NotesPromptsWhoseExamplesHaveTheirOwnQuestion) {
  constexpr const char* kQuestions = "context,target\na,1\nb,2\nc,3";
  const FileDocuments examples = documents_of("context,target\nx,0\nb,2\nb,2").value();
  const auto note = [&](int shots, const FileDocuments* from) {
    const char* task_file = from != nullptr ? R"({"fewshot_sampler": "first_n"})" : "{}";
    return task_of(kQuestions, task_file, {.num_fewshot = shots}, from).value().note;
  };
  EXPECT_THAT(note(3, &examples), HasSubstr("in 1 of 3 prompts a few-shot example is the"));
  EXPECT_EQ(note(1, &examples), "");
  EXPECT_EQ(note(2, nullptr), "");
}

TEST(BenchmarkFile, BadTaskFilesAreRefused) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"promt": "a"})", "unknown key 'promt'; did you mean 'prompt'?"},
      {R"({"stop": ["a"]})", "did you mean 'until'?"},
      {"{\n\"prompt\": \"a\",}", "line 2, column 15: invalid JSON"},
      {"[]", "must be a JSON object"},
      {R"({"ignore_case": "yes"})", "'ignore_case' must be true or false"},
      {R"({"gold_format": 1})", "'index0', 'index1', 'letter' and 'text'"},
      {R"({"gold_format": "text"})", "does not apply to a benchmark of the type exact_match"},
      {R"({"prompt": "{contxt}"})", "did you mean 'context'?"},
      {R"({"prompt": "{{context}}"})", "no placeholder"},
      {R"({"prompt": "{context"})", "stray brace"},
      {R"({"pattern": "("})", "'pattern'"},
      {R"({"max_gen_toks": 0})", "max_gen_toks must be"},
      {R"({"num_fewshot": 2})", "has 1 few-shot examples"},
      {R"({"fewshot_sampler": "first_n"})", "needs a fewshot_file"},
      {R"({"encoding": "klingon"})", "'klingon' is unknown"}};
  for (const auto& [task_file, message] : cases) {
    const std::string error = read("context,target\na,b\nc,d", task_file);
    EXPECT_THAT(error, HasSubstr("exit 78: ")) << task_file;
    EXPECT_THAT(error, HasSubstr(message));
  }
}

TEST(BenchmarkFile, MultipleChoiceWithAPromptAndExamples) {
  const char* settings = R"({"prompt": "{{{Frage}}} A. {a} B. {b}:", "description": "Quiz\n",
      "choices": ["A", "B"], "gold_column": "Lösung", "fewshot_sampler": "first_n", "num_fewshot": 1})";
  const auto examples = documents_of("Frage;a;b;Lösung\ne;1;2;B\nf;3;4;A", settings).value();
  const TaskData task =
      task_of("Frage;a;b;Lösung\nq;x;y;B\nr;x;y;A", settings, {.limit = 1}, &examples).value();
  EXPECT_EQ(task.documents, 2);
  EXPECT_EQ(task.num_fewshot, 1);
  ASSERT_EQ(task.items.size(), 1u);
  const std::string context = "Quiz\n{e} A. 1 B. 2: B\n\n{q} A. x B. y:";
  EXPECT_THAT(task.items[0].requests, ElementsAre(Request{context, " A"}, Request{context, " B"}));
  EXPECT_THAT(judge(task.scoring, task.items[0], {{-2}, {-1}}).values, ElementsAre(1, 1));
}

TEST(BenchmarkFile, AnItemIsNeverItsOwnExample) {
  for (uint32_t seed = 0; seed < 8; ++seed) {
    const TaskData task =
        task_of("context,target\na,1\nb,2", "{}", {.num_fewshot = 1, .fewshot_seed = seed}).value();
    EXPECT_EQ(task.items.at(0).requests.at(0).context, "b 2\n\na");
    EXPECT_EQ(task.items.at(1).requests.at(0).context, "a 1\n\nb");
  }
}

TEST(BenchmarkFile, ExactMatchStopsAndExtracts) {
  const char* bytes = "question,answer\n6 x 7 =,42";
  const auto score = [](const TaskData& task, const std::string& text) {
    return judge(task.scoring, task.items.at(0), {{.text = text}}).values.at(0);
  };
  const TaskData plain = task_of(bytes).value();
  EXPECT_EQ(score(plain, " 42\n\n6 x 8"), 1);
  EXPECT_EQ(score(plain, " 42."), 0);
  const TaskData last =
      task_of(bytes, R"({"pattern": "\\d+", "match": "last", "until": "!", "max_gen_toks": 9})",
              {.gen_kwargs = R"({"max_gen_toks":5})"})
          .value();
  EXPECT_EQ(score(last, " 40 or 42! 43"), 1);
  EXPECT_EQ(score(last, " 42 or 40"), 0);
  EXPECT_EQ(last.items[0].requests.at(0).generation.max_tokens, 5u);
}

TEST(BenchmarkFile, PerplexityCountsWordsAndBytes) {
  const TaskData task = task_of("id,text\n1,Un café noir", "{}", {.num_fewshot = 3}).value();
  EXPECT_EQ(task.num_fewshot, 0);
  EXPECT_THAT(task.items.at(0).requests, ElementsAre(Request{"", "Un café noir", Kind::kRolling}));
  EXPECT_EQ(task.items[0].words, 3);
  EXPECT_EQ(task.items[0].bytes, 13);
}

TEST(BenchmarkFile, OversizedRequestsAreRefusedBeforeTheyAreBuilt) {
  const std::string row = repeated("q", 1000) + "," + repeated("a|", 199) + "a,0\n";
  const auto task =
      task_of("context,choices,gold\n" + repeated(row, 80), "{}", {.num_fewshot = 70});
  ASSERT_FALSE(task);
  EXPECT_THAT(task.error().message, HasSubstr("at most 1024 MiB"));
}

TEST(BenchmarkFile, TheNameIsPlainAndNotBuiltIn) {
  EXPECT_EQ(benchmark_name("My quiz (v1.2)"), "My_quiz_v1.2");
  EXPECT_EQ(benchmark_name("../<b>"), "b");
  EXPECT_EQ(benchmark_name("問題"), "benchmark");
  EXPECT_EQ(benchmark_name("tinyMMLU"), "tinyMMLU_file");
  EXPECT_EQ(benchmark_name("mmlu"), "mmlu_file");
  EXPECT_EQ(benchmark_name(repeated("a", 99)).size(), 64u);
}

}  // namespace
}  // namespace muster::eval::files
