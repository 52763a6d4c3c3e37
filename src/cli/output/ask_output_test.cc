#include "cli/output/ask_output.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "wire/results/item_marks.h"

namespace muster::cli {
namespace {

TEST(AskOutput, AGeneratedTextComesWithItsFinalAnswer) {
  struct Case {
    std::string text, think_end;
    std::optional<uint32_t> offset;
    std::string strip_thinking, answer;
  };
  const std::vector<Case> cases = {
      {" a| b. c", "", {}, "", " a| b"}, {"é. a| b. c", "|", 6, "", "b"},
      {"unfinished", "|", {}, "|", ""},  {"a| b| c. d", "", {}, "|", "c"},
      {"<t>3", "", {}, "</t>", ""},      {" 42. a", "</t>", {}, "", "42"},
      {" 42", "", {}, "|", "42"},        {"a|\u3000\u00a0é ", "|", 2, "", "é "},
  };
  for (const Case& one : cases) {
    eval::Item item;
    eval::Request& request = item.requests.emplace_back();
    request.kind = eval::Kind::kGenerate;
    request.generation.until = {"."};
    request.generation.think_end = one.think_end;
    pb::ItemResult result;
    result.set_marks(wire::item_mark::kSettled);
    result.add_responses()->set_text(one.text);
    if (one.offset) result.mutable_responses(0)->set_answer_offset(*one.offset);

    const auto event = answer_event(0, "quiz", item, result, one.strip_thinking);
    EXPECT_EQ(event.at("responses").at(0).at("text"), one.text);
    EXPECT_EQ(event.at("responses").at(0).at("answer"), one.answer) << one.text;
  }
}

}  // namespace
}  // namespace muster::cli
