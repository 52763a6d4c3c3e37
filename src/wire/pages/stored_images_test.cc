#include "wire/pages/stored_images.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "eval/images/files_for_test.h"
#include "eval/images/image_file.h"
#include "wire/pages/item_requests.h"
#include "wire/pages/manifest.h"
#include "wire/pages/pages.h"

namespace muster::wire {
namespace {

class StoredImages : public testing::Test {
 protected:
  void store(const std::vector<eval::Image>& images) {
    eval::TaskData task{.task = "own"};
    for (const eval::Image& image : images) {
      task.items.push_back({.requests = {{.context = "?",
                                          .kind = eval::Kind::kGenerate,
                                          .generation = {.max_tokens = 1},
                                          .images = {image}}}});
    }
    const PackedJob job = pack_pages({task}).value();
    for (const PackedPage& page : job.pages) pages[page.digest] = page.read().value();
    run.mutable_request()->set_manifest(job.manifest);
  }
  Result<eval::ItemList> downloaded() {
    ImageDownloads downloads;
    MUSTER_TRY_STATUS(
        downloads.add(read_manifest(manifest_of(run), read)->tasks(0).images(), read));
    return downloads.attach_to(unpack_pages(manifest_of(run), read)->front().items);
  }

  const std::string small = eval::png_for_test(1, 1),
                    large = eval::png_for_test(1, 1, std::string(2 * kMostPageBytes, 'x'));
  std::map<std::string, std::string> pages;
  std::set<std::string> seen;
  const PageReader read = [this](const std::string& digest) {
    seen.insert(digest);
    return Result<std::string>(pages.at(digest));
  };
  pb::JobRow run;
};

TEST_F(StoredImages, AreListedAndReadOnlyOnDemand) {
  store({eval::image_in_memory(small), eval::image_in_memory(large), eval::image_in_memory(small)});
  EXPECT_EQ(pages.size(), 6U);
  EXPECT_EQ(list_run_pages(run, read)->size(), pages.size());
  EXPECT_FALSE(unpack_pages(manifest_of(run), read)->front().items[1].requests[0].images[0].read());
  EXPECT_EQ(seen.size(), 2U);
  EXPECT_EQ(downloaded().value()[1].requests[0].images[0].read(), large);
  EXPECT_EQ(read_run_image(run, sha256(small), read, TextAccess::kAll), small);
}

TEST_F(StoredImages, KeepTheNamesOfTheirOriginalsButNotForWorkers) {
  eval::Image first = eval::image_in_memory(small), second = first;
  first.original = sha256("with a position");
  second.original = sha256("with another");
  store({first, second});
  const eval::Item item = downloaded().value()[1];
  EXPECT_EQ(item.requests[0].images[0], second);
  EXPECT_EQ(to_message(item.requests[0].images[0]).SerializeAsString(),
            to_message(eval::image_in_memory(small)).SerializeAsString());
  for (const eval::Image& image : {first, second})
    EXPECT_EQ(read_run_image(run, image.name(), read, TextAccess::kAll), small);
}

// The owner's other runs may have stored that page.
TEST_F(StoredImages, OnlyListedOnesAreRead) {
  store({eval::image_in_memory(small)});
  store({eval::image_in_memory(large)});
  EXPECT_EQ(read_run_image(run, sha256(small), read, TextAccess::kAll).error().code,
            Code::kNotFound);
}

TEST_F(StoredImages, AnItemCannotUnderstateASize) {
  eval::Image understated = eval::image_in_memory(small);
  understated.size = 1;
  store({eval::image_in_memory(small), understated});
  EXPECT_EQ(downloaded().error().code, Code::kDataLoss);
}

}  // namespace
}  // namespace muster::wire
