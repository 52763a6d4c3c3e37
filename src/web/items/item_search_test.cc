#include "web/items/item_search.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "base/lower_case.h"
#include "base/rng.h"
#include "io/database/connection/dialect.h"
#include "io/database/schema/migrated_database_for_test.h"
#include "io/database/schema/packed_chunk.h"
#include "io/database/schema/rows.h"
#include "wire/pages/pages.h"
#include "wire/results/item_marks.h"

namespace muster::web {
namespace {

constexpr size_t kSearchedItems = 700, kItemsPerChunk = 10;
constexpr std::string_view kExample = "An example.\n\n";

struct SearchedSample {
  std::string prompt, target, answer;
  std::optional<pb::Miss> miss;  // None: its chunk is not stored.
};

class ItemSearchTest : public io::MigratedDatabaseTest {
 protected:
  void SetUp() override {
    MigratedDatabaseTest::SetUp();
    const auto writer = open_connection(address());
    io::Transaction transaction(*writer);
    run_.set_job("aa00000000000000");
    run_.set_run(1);
    run_.mutable_request()->add_tasks("t");
    draw_samples();
    save_prompts(writer->session());
    for (size_t first = 0; first < kSearchedItems; first += kItemsPerChunk) {
      if (samples_[first].miss) save_chunk(writer->session(), first);
    }
    transaction.commit();
    archive_ = std::make_unique<io::Archive>(address());
  }

  // Follows the search to its end. `steps` counts the calls.
  std::set<size_t> search_all(ItemSearch search, size_t& steps) {
    TaskText text(*archive_, run_, read_outlines(*archive_, run_).value().front(), nullptr);
    std::set<size_t> numbers;
    for (steps = 0; search.from < search.end; ++steps) {
      FoundItems found = search_items(*archive_, run_, text, search).value();
      if (found.end <= search.from) return {SIZE_MAX};
      numbers.merge(found.numbers);
      search.from = found.end;
    }
    return numbers;
  }

  [[nodiscard]] std::set<size_t> search_slowly(const ItemSearch& search) const {
    std::set<size_t> numbers;
    for (size_t number = search.from; number < search.end; ++number) {
      const SearchedSample& one = samples_[number];
      const std::string texts = lower(one.prompt + '\n' + one.target + '\n' + one.answer);
      if (search.is_candidate(number) && texts.find(lower(search.phrase)) != std::string::npos &&
          (search.misses.empty() || (one.miss && search.misses.contains(*one.miss)))) {
        numbers.insert(number);
      }
    }
    return numbers;
  }

 private:
  void draw_samples() {
    Rng rng(1);
    const auto text = [&](size_t padding) {
      const std::string word = rng.below(30) == 0 ? "Zébra" : rng.below(3) == 0 ? "HORSE" : "zeb";
      return std::string(padding, '.') + word;
    };
    for (size_t number = 0; number < kSearchedItems; ++number) {
      SearchedSample& one = samples_.emplace_back();
      one.prompt = text(rng.below(70));
      one.target = text(0);
      if (number / kItemsPerChunk % 23 == 0) continue;
      one.answer = text(rng.below(20) == 0 ? io::kMinSharedTextBytes : rng.below(70));
      one.miss = rng.below(4) == 0 ? pb::MISS_NO_ANSWER : pb::MISS_NONE;
    }
  }

  void save_prompts(soci::session& sql) {
    std::vector<eval::Item> items;
    for (const SearchedSample& one : samples_) {
      eval::Item& item = items.emplace_back();
      item.requests = {
          {std::string(kExample) + one.prompt, "", eval::Kind::kGenerate, {.max_tokens = 8}}};
      item.target = one.target;
      item.examples_bytes = std::ssize(kExample);
    }
    const auto packed = wire::pack_pages({{.task = "t", .num_fewshot = 1, .items = items}}).value();
    run_.set_manifest(packed.manifest);
    for (const wire::PackedPage& page : packed.pages) {
      sql << "INSERT INTO pages (owner, digest, bytes, used_ms, data) VALUES ('', '"
          << to_hex(page.digest) << "', 1, 1, " << io::binary_literal(sql, page.packed) << ")";
    }
  }

  void save_chunk(soci::session& sql, size_t first) const {
    roles::SaveItems save{.job = run_.job(), .run = 1, .at_ms = 1};
    save.chunk.set_task("t");
    save.chunk.set_chunk(static_cast<uint32_t>(first / kItemsPerChunk));
    save.chunk.set_first(static_cast<uint32_t>(first));
    for (size_t number = first; number < first + kItemsPerChunk; ++number) {
      pb::ItemResult& result = *save.chunk.add_results();
      result.add_responses()->set_text(samples_[number].answer);
      result.mutable_grade()->set_miss(*samples_[number].miss);
    }
    io::write_chunk(sql, save);
  }

  pb::JobRow run_;
  std::vector<SearchedSample> samples_;
  std::unique_ptr<io::Archive> archive_;
};

TEST_P(ItemSearchTest, FindsWhatAPlainScanFindsHoweverOftenItIsStopped) {
  ItemSearch search{.task = "t", .from = 3, .end = kSearchedItems - 5};
  search.is_candidate = [](size_t number) { return number % 7 != 0; };
  for (const char* phrase : {"zébRA", "horse", ""}) {
    for (const auto& misses : {std::set<pb::Miss>(), std::set{pb::MISS_NO_ANSWER}}) {
      search.phrase = phrase;
      search.misses = misses;
      if (search.phrase.empty() && misses.empty()) continue;
      const std::set<size_t> expected = search_slowly(search);
      ASSERT_GT(expected.size(), 5U);
      size_t steps = 0;
      search.most = search.max_bytes = SIZE_MAX;
      EXPECT_EQ(search_all(search, steps), expected) << phrase;
      EXPECT_EQ(steps, 1U);
      search.most = expected.size() / 5;
      EXPECT_EQ(search_all(search, steps), expected) << phrase;
      EXPECT_GT(steps, 1U);
      search.most = SIZE_MAX;
      search.max_bytes = 20'000;
      EXPECT_EQ(search_all(search, steps), expected) << phrase;
      EXPECT_GT(steps, 1U);
    }
  }
}

TEST_P(ItemSearchTest, LeavesOutFewShotExamples) {
  size_t steps = 0;
  EXPECT_EQ(search_all({.task = "t",
                        .phrase = "example",
                        .is_candidate = [](size_t) { return true; },
                        .end = kSearchedItems,
                        .most = SIZE_MAX,
                        .max_bytes = SIZE_MAX},
                       steps),
            std::set<size_t>());
}

INSTANTIATE_TEST_SUITE_P(Databases, ItemSearchTest,
                         testing::Values(io::Kind::kSqlite, io::Kind::kPostgres), io::name_of_kind);

}  // namespace
}  // namespace muster::web
