#include "web/items/questions.h"

#include <gtest/gtest.h>

#include "eval/questions/asked_items_for_test.h"
#include "results/listed_question.h"

namespace muster::web {
namespace {

TEST(QuestionReaders, APageListsTheQuestion) {
  for (const eval::AskedItem& asked : eval::kAskedItems) {
    const eval::Item item = asked.task().items[0];
    pb::PageItem stored;
    stored.set_doc(asked.doc);
    stored.set_examples_bytes(item.examples_bytes);
    pb::Request& request = *stored.add_requests();
    request.set_kind(pb::REQUEST_KIND_GENERATE);
    request.set_context(item.requests[0].context);
    const Question question = question_of(stored, 1);
    EXPECT_EQ(results::ListedQuestion(question.item, {}).text(), asked.question) << asked.doc;
    EXPECT_EQ(question.prompt.substr(question.examples), asked.prompt) << asked.doc;
  }
}

}  // namespace
}  // namespace muster::web
