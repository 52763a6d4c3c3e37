// A page and a manifest that a client uploaded (wire/pages/pages.h). The input is tried as a page
// under the scoring that its first byte chooses, as the last part of a large page, as a page of
// an open job, as a manifest, as a section, and as compressed bytes. Tasks that are accepted can be
// judged, and packing and unpacking them again changes nothing.
#include "wire/pages/pages.h"

#include <google/protobuf/stubs/logging.h>

#include <algorithm>
#include <map>

#include "base/check.h"
#include "base/digest.h"
#include "eval/tasks/evaluate.h"
#include "input.h"
#include "target.h"
#include "wire/pages/appended_items.h"
#include "wire/pages/compression.h"
#include "wire/pages/page_item.h"

namespace muster::fuzz::pages_target {
namespace {

using Pages = std::map<std::string, std::string>;

std::string store(Pages& pages, std::string_view bytes) {
  std::string digest(sha256(bytes).view());
  pages[digest] = wire::compress(bytes, 1);
  return digest;
}

Result<std::vector<eval::TaskData>> read(const Pages& pages, const std::string& manifest) {
  return wire::unpack_pages(manifest, [&](const std::string& digest) -> Result<std::string> {
    if (!pages.contains(digest)) return fail(Code::kDataLoss, "no such page");
    return pages.at(digest);
  });
}

std::vector<eval::Scoring> scorings() {
  const auto scoring = [](eval::Output output, eval::Measure measure,
                          eval::Aggregation aggregation = eval::Aggregation::kMean) {
    const eval::Metric metric{
        .name = "m", .measure = measure, .aggregation = aggregation, .is_main = true};
    return eval::Scoring{.output = output, .metrics = {metric}};
  };
  return {eval::Scoring(),
          scoring(eval::Output::kMultipleChoice, eval::Measure::kAccuracyPerLength),
          scoring(eval::Output::kMultipleChoice, eval::Measure::kTrueMass),
          scoring(eval::Output::kRolling, eval::Measure::kLoglikelihood,
                  eval::Aggregation::kWordPerplexity),
          scoring(eval::Output::kGenerate, eval::Measure::kExactMatch)};
}

std::string page_of(size_t scoring) {
  eval::Item item{.requests = {{"Q:", " a"}, {"Q:", " b"}},
                  .lengths = {1, 1},
                  .target = "a",
                  .labels = {1, 0},
                  .words = 1,
                  .bytes = 4};
  item.doc = Json{{"question", "Q"}};
  item.messages = Json::array({Json{{"role", "user"}, {"content", "Q"}}});
  if (scoring == 3) item.requests = {{"", "text", eval::Kind::kRolling}};
  if (scoring == 4) {
    item.requests = {{"Q:",
                      "",
                      eval::Kind::kGenerate,
                      {.until = {"\n"}, .max_tokens = 8, .do_sample = true, .top_p = 0.5}}};
    item.requests[0].generation.think_end = "</think>";
    item.requests[0].generation.suppressed_tokens = {7};
  }
  pb::Page page;
  *page.add_items() = wire::to_page_item(item);
  return page.SerializeAsString();
}

std::string manifest_of(std::string_view page_bytes, const eval::Scoring& scoring) {
  pb::Page page;
  (void)page.ParseFromArray(page_bytes.data(), static_cast<int>(page_bytes.size()));
  pb::Manifest manifest;
  pb::ManifestTask& task = *manifest.add_tasks();
  task.set_task("task");
  task.set_scoring(eval::to_json(scoring).dump());
  task.set_config("{}");
  pb::PageRef& ref = *task.add_pages();
  ref.set_digest(std::string(sha256(page_bytes).view()));
  ref.set_items(static_cast<uint32_t>(page.items_size()));
  return manifest.SerializeAsString();
}

// A manifest whose only section has these bytes, and the task "task".
std::string root_of(std::string_view section) {
  constexpr uint64_t kHashOfTask = 0x0ebb429fa86d481c;
  pb::Manifest root;
  root.add_name_hashes(kHashOfTask);
  pb::PageRef& ref = *root.add_sections();
  ref.set_digest(std::string(sha256(section).view()));
  ref.set_items(1);
  return root.SerializeAsString();
}

std::string with_samples(const std::string& manifest) {
  pb::Manifest section;
  MUSTER_CHECK(section.ParseFromString(manifest));
  section.mutable_tasks(0)->set_samples(2);
  return section.SerializeAsString();
}

void check_as_last_part(std::string_view bytes) {
  static const Pages kFirstPart = [] {
    pb::Page page;
    page.add_items()->set_target(std::string(wire::kMostPageBytes - 8, 'x'));
    MUSTER_CHECK(page.ByteSizeLong() == wire::kMostPageBytes);
    Pages first;
    store(first, page.SerializeAsString());
    return first;
  }();
  Pages pages = kFirstPart;
  pb::PageRef ref;
  ref.set_digest(kFirstPart.begin()->first);
  ref.add_more_parts(store(pages, bytes));
  ref.set_items(2);
  const auto page =
      wire::read_listed_page(ref, [&](const std::string& digest) { return pages.at(digest); });
  MUSTER_CHECK(page || page.error().code == Code::kDataLoss);
}

// A second turn, which shares text with the item of page_of().
std::string second_turn() {
  pb::Page page;
  MUSTER_CHECK(page.ParseFromString(page_of(0)));
  wire::AppendedItems items;
  MUSTER_CHECK(items.add(page.items(0)));
  pb::PageItem& item = *page.mutable_items(0);
  item.set_parent(0);
  item.mutable_requests(0)->set_context("Q: and then?");
  item = items.shortened(item);
  return page.SerializeAsString();
}

// Both readers of an open job accept the same items, and restore them alike.
void check_as_appended(const std::string& bytes) {
  Pages pages;
  pb::JobRow run;
  for (const std::string& one : {page_of(0), bytes}) {
    pb::Page page;
    if (!page.ParseFromString(one)) return;
    pb::AppendedPage& ref = *run.add_appended();
    ref.set_digest(store(pages, one));
    ref.set_items(static_cast<uint32_t>(page.items_size()));
  }
  const wire::PageReader read = [&](const std::string& digest) { return pages.at(digest); };
  wire::AppendedReader reader(run, read);
  wire::AppendedItems items;
  for (const pb::AppendedPage& ref : run.appended()) {
    const pb::Page page = wire::read_listed_page(wire::to_page_ref(ref), read).value_or(pb::Page());
    for (const pb::PageItem& stored : page.items()) {
      const size_t index = items.size();
      const auto item = reader.at(index).and_then(wire::from_page_item);
      MUSTER_CHECK(items.add(stored).has_value() == item.has_value());
      if (!item) return;
      const eval::Item held = items.read(index, eval::Detail::kAll);
      MUSTER_CHECK(held.requests == item->requests && held.messages == item->messages);
    }
  }
}

void check_job(const Pages& pages, const std::string& manifest) {
  const auto tasks = read(pages, manifest);
  if (!tasks) {
    MUSTER_CHECK(tasks.error().code == Code::kDataLoss);
    return;
  }
  for (const eval::TaskData& task : *tasks) {
    for (const eval::Item& item : task.items.unrepeated()) {
      const std::vector<eval::Response> responses(item.requests.size());
      MUSTER_CHECK(eval::judge(task.scoring, item, responses).values.size() ==
                   task.scoring.metrics.size());
    }
  }
  // Writing out every sample would take too long.
  if (std::ranges::any_of(*tasks, [](const auto& task) { return task.items.samples() > 4; }))
    return;
  const auto packed = wire::pack_pages(*tasks);
  if (!packed) return;  // Written out, a number in a document can exceed the limit of an item.
  Pages written;
  for (const wire::PackedPage& page : packed->pages) written[page.digest] = page.packed;
  const auto again = read(written, packed->manifest).and_then(wire::pack_pages);
  MUSTER_CHECK(again && again->manifest == packed->manifest);
}

}  // namespace

void run(std::string_view bytes) {
  const google::protobuf::LogSilencer silence;
  static const std::vector<eval::Scoring> kScorings = scorings();
  Input input(bytes);
  const size_t choice = input.below(kScorings.size());
  const std::string rest(input.rest());
  Pages pages;
  store(pages, rest);
  check_job(pages, store(pages, manifest_of(rest, kScorings[choice])));
  store(pages, page_of(choice));
  store(pages, manifest_of(page_of(choice), kScorings[choice]));
  check_job(pages, store(pages, rest));
  check_job(pages, store(pages, root_of(rest)));
  if (choice == 0) check_as_last_part(rest);
  check_as_appended(rest);
  const auto inflated = wire::decompress(rest, 4096);
  MUSTER_CHECK(!inflated || inflated->size() <= 4096);
}

std::vector<std::string> seeds() {
  std::vector<std::string> all;
  const std::vector<eval::Scoring> known = scorings();
  for (size_t i = 0; i < known.size(); ++i) {
    const std::string choice(1, static_cast<char>(i)), page = page_of(i);
    Pages pages;
    store(pages, page);
    MUSTER_CHECK(read(pages, store(pages, manifest_of(page, known[i]))));
    all.push_back(choice + page);
    const std::string manifest = manifest_of(page, known[i]);
    MUSTER_CHECK(read(pages, store(pages, root_of(manifest))));
    all.push_back(choice + manifest);
    all.push_back(choice + root_of(manifest));
    all.push_back(choice + with_samples(manifest));
  }
  all.push_back("0" + second_turn());
  all.push_back("0" + wire::compress(std::string(5000, 'x'), 1));
  return all;
}

std::vector<std::string> words() { return {"\xff", "null", "{\"", "\":", "[", "1e308"}; }

const Registration kRegistration("pages", {run, seeds, words});

}  // namespace muster::fuzz::pages_target
