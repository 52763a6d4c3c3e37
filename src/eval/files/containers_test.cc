// gzip files and workbooks, and tables of stored responses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "eval/files/benchmark.h"
#include "eval/files/gzip.h"
#include "eval/files/workbook.h"

namespace muster::eval::files {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using namespace std::string_literals;

// Python's gzip.compress(b"text\na\n", mtime=0), and the same of b"b\n".
std::string first_member() {
  return "\x1F\x8B\x08\x00\x00\x00\x00\x00\x02\x03\x2B\x49\xAD\x28\xE1\x4A\xE4\x02\x00\x44\x1F\x29\x61\x07\x00\x00\x00"s;
}
std::string second_member() {
  return "\x1F\x8B\x08\x00\x00\x00\x00\x00\x02\x03\x4B\xE2\x02\x00\xC4\xF2\xC7\xF6\x02\x00\x00\x00"s;
}

TEST(Gzip, AllMembersAreRead) {
  const std::string packed = first_member() + second_member() + "\0\0"s;
  EXPECT_EQ(gunzip(packed, 9).value(), "text\na\nb\n");
  EXPECT_EQ(read_table(packed, Extension::kOther, {}).value().rows().size(), 2U);
}

TEST(Gzip, DamageAndExcessAreRefused) {
  const std::string packed = first_member();
  for (size_t size = 2; size < packed.size(); ++size) {
    EXPECT_THAT(gunzip(packed.substr(0, size), 99).error().message, HasSubstr("incomplete"));
  }
  EXPECT_THAT(gunzip(packed + "more", 99).error().message, HasSubstr("damaged"));
  EXPECT_THAT(gunzip(packed + second_member(), 8).error().message, HasSubstr("the 8 bytes"));
}

// The first document, or the error.
std::string first_of(const std::vector<Sheet>& sheets, const Settings& settings = {}) {
  const auto file = table_of_sheets(sheets, settings).and_then([&](const Table& table) {
    return read_documents(table, settings);
  });
  return file ? file->documents.front().doc.dump() : file.error().message;
}

TEST(Workbook, TheSheetIsTheOnlyOneThatFitsOrIsNamed) {
  const Sheet about{.name = "About", .csv = "\"My quiz\"\n"}, empty{.name = "Empty"};
  const Sheet test{.name = "Test", .csv = "\"text\"\n\"a\"\n"};
  const Sheet train{.name = "Train", .csv = "\"text\"\n\"b\"\n"};
  const Sheet old{.name = "Old", .csv = "\"text\"\n\"c\"\n", .is_hidden = true};
  EXPECT_EQ(first_of({about, old, empty, test}), R"({"text":"a"})");
  EXPECT_THAT(table_of_sheets({about, test}, {}).value().notes,
              Contains("read the sheet 'Test', and not 'About'"));
  EXPECT_THAT(first_of({test, train}), HasSubstr("'Test' and 'Train' could be the table"));
  EXPECT_EQ(first_of({test, old}, {.sheet = "old"}), R"({"text":"c"})");
  EXPECT_THAT(first_of({test}, {.sheet = "Dev"}), HasSubstr("the workbook has 'Test'"));
  EXPECT_THAT(first_of({empty, old}), HasSubstr("no visible sheet"));
}

TEST(Workbook, ACellWithoutAValueMattersOnlyIfItIsUsed) {
  const std::string rows = "\n\"question\",\"target\",\"sum\"\n\"a\nb\",\"1\",\"\x01why\"\n";
  EXPECT_EQ(first_of({{.csv = rows}}), R"({"context":"a\nb","target":"1"})");
  EXPECT_EQ(first_of({{.csv = rows + "\"c\",\"\x01why\",\"\"\n"}}), "row 4, column 'target': why");
}

TEST(ResponseTable, KeepsEveryRowAsItIs) {
  const Settings settings{.keep_spaces = true, .has_responses = true};
  const Table table =
      read_table("Run 7\nTarget;Response\n1; a \n2;\n", Extension::kOther, settings).value();
  ASSERT_EQ(table.find_column("response"), 1U);
  ASSERT_EQ(table.rows().size(), 2U);
  EXPECT_EQ(table.rows()[0].at(1), " a ");
  const char* sample = R"({"target": "1", "resps": [["a"]], "arguments": [{"context": "q"}]})";
  EXPECT_TRUE(read_table(sample, Extension::kJsonLines, settings).value().find_column("resps"));
}

}  // namespace
}  // namespace muster::eval::files
