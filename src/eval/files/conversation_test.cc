#include "eval/files/conversation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "eval/files/benchmark.h"

namespace muster::eval::files {
namespace {

using ::testing::HasSubstr;

// The first item's messages or context with its target, or the error.
std::string first_item(std::string_view bytes,
                       const TaskOptions& options = {.chat = {true, true}}) {
  const Settings settings;
  const auto task =
      read_table(bytes, Extension::kOther, settings)
          .and_then([&](const Table& table) { return read_documents(table, settings); })
          .and_then([&](const FileDocuments& file) {
            return build_benchmark("quiz", file, nullptr, settings, options);
          });
  if (!task) return task.error().message;
  const Item& item = task->items.front();
  return (item.messages.is_null() ? item.requests[0].context
                                  : Conversation{item.messages}.transcript()) +
         " -> " + item.target;
}

TEST(Conversations, AToolKeepsItsOwnNullsButNoPadding) {
  const auto read = [](const std::string& members) {
    const Json tool =
        Json::parse(R"({"name":"f","strict":null,"parameters":{"properties":{)" + members + "}}}");
    const Json function = read_tools(tool).value()[0]["function"];
    EXPECT_FALSE(function.contains("strict"));
    const std::string kept = function["parameters"]["properties"].dump();
    return kept.substr(1, kept.size() - 2);
  };
  for (const char* own : {R"("a":{"anyOf":[{"type":"null"}],"default":null})",
                          R"("a":{"enum":["x",null],"default":{"b":null}},"c":{"const":null})"})
    EXPECT_EQ(read(own), own);
  EXPECT_EQ(read(R"("a":{"type":"string","default":null},"b":null)"), R"("a":{"type":"string"})");
  EXPECT_EQ(read(R"("a":{"enum":null,"default":null})"), R"("a":{})");
}

TEST(Conversations, AreReadInTheUsualFormats) {
  for (
      const char* file :
      {R"({"messages": [{"role": "user", "content": "2+2?"}], "answer": 4})",
       R"([{"prompt": [{"role": "User", "content": [{"type": "text", "text": "2+2?"}]}], "target": "4"}])",
       R"({"messages": [{"role": "user", "content": "2+2?"}, {"role": "assistant", "content": "4"}]})",
       "messages,target\n\"[{'role': 'user', 'content': '2+2?'}]\",4\n",
       "question,target\n2+2?,4\n"}) {
    EXPECT_EQ(first_item(file), "user: 2+2? -> 4") << file;
  }
}

TEST(Conversations, ThatCouldGiveAWrongPromptAreRefused) {
  const std::string start = R"({"target": "4", "messages": [{"role": "user", "content": "q"})";
  EXPECT_THAT(first_item(start + "]}", {}), HasSubstr("remove --apply_chat_template false"));
  const std::pair<const char*, const char*> cases[] = {
      {R"({"role": "assistant", "content": "4"})", "could be the answer"},
      {R"({"role": "narrator", "content": "q"})", "message 2: its 'role' must be"},
      {R"({"role": "user"})", "no 'content'"},
      {R"({"role": "system", "content": "q"})", "must end with"},
      {R"({"role": "user", "content": [{"type": "image"}]})", "not text"}};
  for (const auto& [message, error] : cases)
    EXPECT_THAT(first_item(start + "," + message + "]}"), HasSubstr(error));
}

TEST(Conversations, HaveTheSystemPromptAndExamplesWhereLmEvalPutsThem) {
  const auto prompt = [](const ChatOptions& chat) {
    return first_item("question,target\na?,1\nb?,2\n", {.num_fewshot = 1, .chat = chat});
  };
  EXPECT_EQ(prompt({true, true, "S"}), "system: S\n\nuser: b?\n\nassistant: 2\n\nuser: a? -> 1");
  EXPECT_EQ(
      first_item(
          R"({"target": "4", "messages": [{"role": "system", "content": ""}, {"role": "user", "content": "q"}]})"),
      "system: \n\nuser: q -> 4");
  EXPECT_EQ(prompt({true, false, ""}), "user: b? 2\n\na? -> 1");
  EXPECT_EQ(prompt({false, false, "S"}), "Sb? 2\n\na? -> 1");
  EXPECT_EQ(
      first_item(
          R"({"target": "4", "messages": [{"role": "system", "content": "T"}, {"role": "user", "content": "q"}]})",
          {.chat = {true, true, "S"}}),
      "system: S\n\nT\n\nuser: q -> 4");
}

}  // namespace
}  // namespace muster::eval::files
