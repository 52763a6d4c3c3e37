#include "wire/pages/appended_items.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "base/rng.h"
#include "wire/job_limits.h"
#include "wire/pages/asked_items.h"
#include "wire/pages/page_item.h"
#include "wire/pages/pages.h"
#include "wire/pages/run_items.h"

namespace muster::wire {
namespace {

pb::PageItem turn(const std::string& prompt, std::optional<uint32_t> parent = std::nullopt) {
  eval::Item item{.requests = {{prompt, "", eval::Kind::kGenerate, {.max_tokens = 8}}}};
  item.messages = Json::array({Json{{"role", "user"}, {"content", prompt}}});
  item.parent = parent;
  return to_page_item(item);
}

class AppendedItemsTest : public testing::Test {
 protected:
  AppendedItemsTest() {
    const PackedJob manifest = pack_open_job("stream", "id").value();
    store(manifest);
    run_.mutable_request()->set_is_open(true);
    run_.mutable_request()->set_manifest(manifest.manifest);
  }
  void store(const PackedJob& job) {
    for (const PackedPage& page : job.pages) pages_[page.digest] = page.packed;
  }
  void append(const pb::PageItem& stored) {
    pb::Page page;
    *page.add_items() = stored;
    PageWriter writer;
    *run_.add_appended() = to_appended_page(writer.add(page.SerializeAsString(), 1).value());
    store(writer.finish().value());
  }
  // Returns the stored form.
  pb::PageItem add(const pb::PageItem& whole) {
    pb::PageItem stored = items_.shortened(whole);
    EXPECT_TRUE(items_.add(stored));
    append(stored);
    return stored;
  }

  AppendedItems items_;
  pb::JobRow run_;
  std::map<std::string, std::string> pages_;
  const PageReader read_ = [this](const std::string& digest) -> Result<std::string> {
    if (!pages_.contains(digest)) return fail(Code::kNotFound, "no such page");
    return pages_.at(digest);
  };
};

TEST_F(AppendedItemsTest, EveryReaderRestoresBranchingConversations) {
  Rng rng(1);
  std::vector<std::vector<std::string>> prompts;  // As characters that share their first bytes.
  std::vector<pb::PageItem> wholes;
  for (uint32_t index = 0; index < 60; ++index) {
    std::optional<uint32_t> parent;
    if (index > 0 && rng.below(8) > 0) parent = static_cast<uint32_t>(rng.below(index));
    std::vector<std::string> prompt = parent ? prompts[*parent] : std::vector<std::string>();
    if (rng.below(2) == 0) prompt.resize(rng.below(prompt.size() + 1));
    for (uint64_t left = rng.below(5); left > 0; --left)
      prompt.emplace_back(rng.below(2) == 0 ? "\u20ac" : "\u20ad");
    std::string text;
    for (const std::string& character : prompts.emplace_back(prompt)) text += character;
    add(wholes.emplace_back(turn(text, parent)));
  }
  AppendedReader reader(run_, read_);
  const eval::TaskData task = read_run_items(run_, "stream", wholes.size(), "", read_).value();
  for (size_t index = wholes.size(); index-- > 0;) {
    const std::string expected = wholes[index].SerializeAsString();
    EXPECT_EQ(reader.at(index).value().SerializeAsString(), expected);
    EXPECT_EQ(to_page_item(items_.read(index, eval::Detail::kAll)).SerializeAsString(), expected);
    EXPECT_EQ(to_page_item(task.items[index]).SerializeAsString(), expected);
  }
}

TEST_F(AppendedItemsTest, ATurnAfterALargePromptStoresOnlyWhatItAdds) {
  const std::string large(1U << 20, 'x');
  add(turn(large));
  EXPECT_LT(add(turn(large + " and more", 0)).ByteSizeLong(), 200U);
  EXPECT_EQ(AppendedReader(run_, read_).at(1)->requests(0).context(), large + " and more");
  ASSERT_EQ(run_.appended(0).more_parts_size(), 2);
  EXPECT_EQ(list_run_pages(run_, read_)->size(), 5U) << "the manifest, three parts and one page";
  pages_.erase(run_.request().manifest());
  EXPECT_EQ(list_run_pages(run_, read_)->size(), 5U);
}

TEST_F(AppendedItemsTest, AnItemThatClaimsMoreThanItsParentsHaveIsRefused) {
  add(turn("abc"));
  const auto sharing = [](std::optional<uint32_t> parent, uint32_t bytes) {
    pb::PageItem item = turn("d", parent);
    item.set_shared_context_bytes(bytes);
    return item;
  };
  for (const pb::PageItem& bad :
       {sharing(0, 4), sharing(0, UINT32_MAX), sharing(std::nullopt, 1), sharing(1, 0)}) {
    EXPECT_EQ(items_.add(bad).error().code, Code::kDataLoss);
    append(bad);
    EXPECT_EQ(AppendedReader(run_, read_).at(1).error().code, Code::kDataLoss);
    run_.mutable_appended()->RemoveLast();
  }
  EXPECT_TRUE(items_.add(sharing(0, 3)));
}

TEST_F(AppendedItemsTest, ALongChainBeginsAgainWithAWholeItem) {
  ASSERT_TRUE(items_.add(turn("a")));
  for (uint32_t parent = 0; parent < kMaxSharingAncestors; ++parent)
    ASSERT_TRUE(items_.add(items_.shortened(turn("a", parent))));
  pb::PageItem next = items_.shortened(turn("a", kMaxSharingAncestors));
  EXPECT_EQ(next.shared_context_bytes(), 0U);
  EXPECT_TRUE(next.has_parent());
  next.set_shared_context_bytes(1);
  EXPECT_FALSE(items_.add(next));
}

TEST(StreamedItems, EachLineStandsAlone) {
  const std::string requests = R"("requests": [{"kind": "loglikelihood_rolling", "text": "a"}])";
  const std::string input = "{" + requests + "}\n\n{\"doc_id\": 7, \"what\": 1}\n\xff\n{" +
                            requests + ", \"parent\": 3}\n{" + requests +
                            R"(, "parent": 1, "task": "t", "messages": [{"role": "tool"}]})";
  StreamedItemsReader reader;
  std::vector<StreamedItem> lines;
  for (const char& byte : input) {
    for (StreamedItem& line : reader.add({&byte, 1})) lines.push_back(std::move(line));
  }
  lines.push_back(reader.finish().at(0));
  std::string summary;
  for (const StreamedItem& line : lines)
    summary += line.task + " " + std::to_string(line.doc_id) + (line.item ? "; " : " invalid; ");
  EXPECT_EQ(summary, "stream 0; stream 7 invalid; stream 2 invalid; stream 3 invalid; t 4; ");
  EXPECT_EQ(lines.back().parent, 1U);
}

}  // namespace
}  // namespace muster::wire
