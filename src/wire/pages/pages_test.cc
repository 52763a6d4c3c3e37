// Pages, and the inputs of `muster ask` and `muster report`.
#include "wire/pages/pages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "base/digest.h"
#include "wire/pages/asked_items.h"
#include "wire/pages/compression.h"
#include "wire/pages/manifest.h"
#include "wire/pages/page_transfer.h"
#include "wire/results/report.h"

namespace muster::wire {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class Shelf {
 public:
  std::string put(const std::string& bytes) {
    std::string digest(sha256(bytes).view());
    pages[digest] = compress(bytes, 1);
    return digest;
  }
  std::string put_tasks(const std::vector<eval::TaskData>& tasks) {
    const PackedJob job = pack_pages(tasks).value();
    for (const PackedPage& page : job.pages) pages[page.digest] = page.packed;
    return job.manifest;
  }
  std::string put_job_of(const pb::Page& page, const eval::Scoring& scoring) {
    pb::Manifest manifest;
    pb::ManifestTask& task = *manifest.add_tasks();
    task.set_task("task");
    task.set_scoring(eval::to_json(scoring).dump());
    task.set_config("null");
    pb::PageRef& ref = *task.add_pages();
    ref.set_digest(put(page.SerializeAsString()));
    ref.set_items(static_cast<uint32_t>(page.items_size()));
    return put(manifest.SerializeAsString());
  }
  PageReader reader() {
    return [this](const std::string& digest) -> Result<std::string> {
      ++reads;
      if (!pages.contains(digest)) return fail(Code::kNotFound, "no such page");
      return pages.at(digest);
    };
  }

  std::map<std::string, std::string> pages;
  int reads = 0;
};

eval::Scoring accuracy() {
  return {.output = eval::Output::kMultipleChoice, .metrics = {{.name = "acc", .is_main = true}}};
}

eval::TaskData choices_task(const std::string& name, int items, size_t context_bytes = 10) {
  eval::TaskData task{.task = name, .version = "1.0", .num_fewshot = 5, .documents = 1000};
  task.scoring = accuracy();
  for (int i = 0; i < items; ++i) {
    const std::string context = std::string(context_bytes, 'x') + std::to_string(i);
    eval::Item& item = task.items.emplace_back();
    item.doc_id = i;
    item.requests = {{context, " yes"}, {context, " n\u00f6"}};
    item.lengths = {3, 2};
    item.gold = i % 2;
  }
  return task;
}

template <typename T>
std::string message_of(const Result<T>& result, Code code) {
  if (result) return "it succeeded";
  EXPECT_EQ(result.error().code, code) << result.error().message;
  return result.error().message;
}

TEST(Pages, EveryFieldSurvives) {
  std::vector<eval::TaskData> tasks = {choices_task("choices", 1), {.task = "others"}};
  tasks[0].note = "a note";
  tasks[0].alias = "alias";
  tasks[0].config = Json{{"z", 1}, {"a", 2}};
  eval::Item& first = tasks[0].items.edit()[0];
  first.doc = Json{{"z", 0.1}, {"a", "\u00e9"}};
  first.target = "0";
  first.labels = {1, 0};
  first.examples_bytes = 4;
  const eval::Generation generation{.until = {"\n"}, .max_tokens = 7, .top_k = 0, .seed = 9};
  tasks[1].items = {{.requests = {{"", "text", eval::Kind::kRolling}}, .words = 1, .bytes = 4},
                    {.requests = {{"prompt", "", eval::Kind::kGenerate, generation}}}};
  Shelf shelf;
  const std::string manifest = shelf.put_tasks(tasks);
  const auto read = unpack_pages(manifest, shelf.reader());
  ASSERT_TRUE(read) << read.error().message;
  ASSERT_EQ(read->size(), 2u);
  const auto task_fields = [](const eval::TaskData& t) {
    return std::tuple(t.task, t.version, t.num_fewshot, t.documents, t.note, t.alias,
                      t.config.dump(), eval::to_json(t.scoring).dump(), t.items.size());
  };
  const auto item_fields = [](const eval::Item& i) {
    return std::tuple(i.doc_id, i.requests, i.lengths, i.gold, i.doc.dump(), i.target, i.labels,
                      i.words, i.bytes, i.examples_bytes);
  };
  for (size_t t = 0; t < tasks.size(); ++t) {
    ASSERT_EQ(task_fields((*read)[t]), task_fields(tasks[t]));
    for (size_t i = 0; i < tasks[t].items.size(); ++i) {
      EXPECT_TRUE(item_fields((*read)[t].items[i]) == item_fields(tasks[t].items[i])) << t << i;
    }
  }
  EXPECT_EQ(shelf.put_tasks(*read), manifest);
  EXPECT_THAT(kinds_in(tasks), ElementsAre(pb::REQUEST_KIND_LOGLIKELIHOOD, pb::REQUEST_KIND_ROLLING,
                                           pb::REQUEST_KIND_GENERATE));
}

TEST(Pages, APageEndsAtItsLimitOfItemsOrOfBytes) {
  EXPECT_EQ(pack_pages({choices_task("a", 256)})->pages.size(), 2u);
  EXPECT_EQ(pack_pages({choices_task("a", 257)})->pages.size(), 3u);
  EXPECT_EQ(pack_pages({choices_task("a", 5, 200'000)})->pages.size(), 4u);
}

TEST(Pages, APartOfAJobReadsOnlyItsPages) {
  Shelf shelf;
  const std::string manifest = shelf.put_tasks({choices_task("a", 3), choices_task("b", 700)});
  const auto part = unpack_items(manifest, shelf.reader(), "b", 511, 513).value();
  ASSERT_EQ(part.items.size(), 2u);
  EXPECT_EQ(part.items[0].doc_id, 511);
  EXPECT_EQ(shelf.reads, 3);
  EXPECT_EQ(unpack_items(manifest, shelf.reader(), "b", 699, 800)->items.size(), 1u);
  EXPECT_EQ(unpack_items(manifest, shelf.reader(), "c", 0, 1).error().code, Code::kNotFound);
  const auto only = unpack_pages(manifest, shelf.reader(), "a").value();
  EXPECT_EQ(only[0].items.size(), 3u);
  EXPECT_TRUE(only[1].items.empty());
  EXPECT_EQ(list_pages(manifest, shelf.reader())->size(), 4u);
}

TEST(Pages, PackingNamesWhatExceedsALimit) {
  EXPECT_THAT(
      message_of(pack_pages({choices_task("a", 1, kMaxItemTextBytes)}), Code::kUnsupported),
      HasSubstr(
          "a: document 0: the item has 8388617 bytes of requests; the limit is 8388608; shorten"));
  eval::TaskData large = choices_task("a", 1);
  large.items.edit()[0].target = std::string(kMaxStoredItemBytes, 'd');
  eval::TaskData binary = choices_task("a", 1);
  binary.items.edit()[0].requests[1].continuation = "\xff";
  const std::pair<std::vector<eval::TaskData>, const char*> cases[] = {
      {{large}, "with its document"},
      {{binary}, "UTF-8"},
      {{}, "0 tasks"},
      {{choices_task("a", 0)}, "no items"},
      {{choices_task("a", 1), choices_task("a", 1)}, "two tasks"},
      {{choices_task("a\x1b", 1)}, "control characters"},
      {{choices_task(std::string(129, 'a'), 1)}, "1 to 128 bytes"}};
  for (const auto& [tasks, words] : cases) {
    EXPECT_THAT(message_of(pack_pages(tasks), Code::kUnsupported), HasSubstr(words));
  }
  EXPECT_TRUE(pack_pages({choices_task(std::string(128, 'a'), 1)}));
}

TEST(Pages, BytesThatAreNotThePageAreRefused) {
  Shelf shelf;
  const std::string bomb = shelf.put(std::string(kMostPageBytes + 1, '\0'));
  EXPECT_THAT(message_of(unpack_pages(bomb, shelf.reader()), Code::kDataLoss),
              HasSubstr("longer than 524288 bytes"));
  EXPECT_THAT(message_of(unpack_page(bomb, compress("other", 1)), Code::kDataLoss),
              HasSubstr("SHA-256"));
  EXPECT_THAT(message_of(unpack_pages(shelf.put("\xff"), shelf.reader()), Code::kDataLoss),
              HasSubstr("malformed"));
  EXPECT_EQ(unpack_pages("absent", shelf.reader()).error().code, Code::kNotFound);
}

TEST(Pages, EveryUploadedItemIsChecked) {
  const std::pair<void (*)(pb::PageItem&), const char*> cases[] = {
      {[](pb::PageItem& i) { i.set_gold(2); }, "document 0"},
      {[](pb::PageItem& i) { i.set_doc("{"); }, "JSON"},
      {[](pb::PageItem& i) { i.set_doc_id(-1); }, "negative"},
      {[](pb::PageItem& i) { i.clear_requests(); }, "no requests"},
      {[](pb::PageItem& i) { i.mutable_requests(0)->clear_continuation(); }, "is empty"},
      {[](pb::PageItem& i) { i.mutable_requests(0)->set_kind(static_cast<pb::RequestKind>(3)); },
       "unknown kind"},
      {[](pb::PageItem& i) { i.mutable_requests(1)->set_kind(pb::REQUEST_KIND_ROLLING); },
       "no other request"},
      {[](pb::PageItem& i) { i.mutable_requests(0)->mutable_generation(); },
       "generation settings"}};
  for (const auto& [change, words] : cases) {
    Shelf shelf;
    pb::Page page;
    *page.add_items() = to_page_item(choices_task("a", 1).items[0]);
    ASSERT_TRUE(unpack_pages(shelf.put_job_of(page, accuracy()), shelf.reader()));
    change(*page.mutable_items(0));
    const auto read = unpack_pages(shelf.put_job_of(page, accuracy()), shelf.reader());
    EXPECT_THAT(message_of(read, Code::kDataLoss), HasSubstr(words));
  }
}

TEST(Pages, AJobCountsASharedContextForEveryRequest) {
  pb::PageItem item;
  item.add_requests()->set_context(std::string(200'000, 'x'));
  while (item.requests_size() < 256) item.add_requests();
  JobSize size;
  for (int i = 0; i < 1340; ++i) {
    EXPECT_EQ(size.fits_release_3(), i <= 20);
    ASSERT_TRUE(size.add(item));
  }
  EXPECT_THAT(message_of(size.add(item), Code::kUnsupported),
              HasSubstr("once it is unpacked; the limit is 68719476736"));
}

eval::TaskData sampled_task(uint32_t samples, size_t prompt_bytes) {
  eval::TaskData task{.task = "sampled"};
  for (uint32_t doc = 0; doc < 3; ++doc) {
    const eval::Generation settings{.max_tokens = 8, .do_sample = true, .repeat = doc};
    task.items.push_back(
        {.doc_id = doc,
         .requests = {{std::string(prompt_bytes, 'x'), "", eval::Kind::kGenerate, settings}}});
  }
  task.items = task.items.repeated(samples);
  return task;
}

TEST(Pages, AJobWithinTheLimitsOfRelease3StoresEverySample) {
  eval::TaskData task = sampled_task(4, 10);
  const PackedJob job = pack_pages({task}).value();
  ASSERT_EQ(task.items.edit().size(), 12U);
  EXPECT_EQ(pack_pages({task})->manifest, job.manifest);
}

TEST(Pages, ALargerJobStoresACountOfSamples) {
  Shelf shelf;
  const eval::TaskData task = sampled_task(1000, 100'000);
  const std::string manifest = shelf.put_tasks({task});
  EXPECT_EQ(shelf.pages.size(), 3U);
  EXPECT_EQ(unpack_pages(manifest, shelf.reader()).value().at(0).items.size(), 3000U);
  const auto part = unpack_items(manifest, shelf.reader(), task.task, 1999, 2002).value();
  ASSERT_EQ(part.items.size(), 3U);
  for (size_t i = 0; i < 3; ++i)
    EXPECT_TRUE(part.items[i].requests == task.items[1999 + i].requests);
  pb::Manifest root;
  ASSERT_TRUE(root.ParseFromString(unpack_page(manifest, shelf.pages[manifest]).value()));
  EXPECT_TRUE(root.tasks().empty()) << "an older release would ignore the count";
  pb::Manifest flat = read_manifest(manifest, shelf.reader()).value();
  flat.clear_sections();
  EXPECT_THAT(message_of(unpack_pages(shelf.put(flat.SerializeAsString()), shelf.reader()),
                         Code::kDataLoss),
              HasSubstr("needs sections"));
}

TEST(Pages, ALargeItemIsStoredInParts) {
  Shelf shelf;
  eval::TaskData task = choices_task("a", 2, 5 * kMostPageBytes);
  task.items.edit()[1].doc = std::string(kMostPageBytes, 'd');
  const std::string manifest = shelf.put_tasks({task});
  const eval::ItemList items = unpack_pages(manifest, shelf.reader()).value().at(0).items;
  EXPECT_TRUE(items[1].requests == task.items[1].requests && items[1].doc == task.items[1].doc);
  EXPECT_TRUE(items.read(1, eval::Detail::kRequests).doc.is_null());
  EXPECT_TRUE((items.read(1, eval::Detail::kScoring).requests[0] == eval::Request{"", " yes"}));
  const std::vector<std::string> listed = list_pages(manifest, shelf.reader()).value();
  for (const std::string& digest : listed) shelf.pages.erase(digest);
  EXPECT_EQ(shelf.pages.size(), 1U) << "the server would delete a part that is not listed";
}

TEST(Pages, PartsHoldNoMoreValuesThanOnePage) {
  Shelf shelf;
  std::string empty_items;
  while (empty_items.size() < kMostPageBytes) empty_items.append("\x0a\x00", 2);
  pb::PageRef ref;
  ref.set_digest(shelf.put(empty_items));
  for (int i = 0; i < 2; ++i) ref.add_more_parts(ref.digest());
  pb::Page page;
  EXPECT_FALSE(read_parts(ref, shelf.reader(), page));
  EXPECT_TRUE(page.items().empty());
}

TEST(Pages, OneOfManyTasksIsReadFromItsOwnSection) {
  std::vector<eval::TaskData> tasks;
  for (int i = 0; i < 300; ++i) tasks.push_back(choices_task("t" + std::to_string(i), 1));
  tasks[0].config = tasks[1].config = std::string(300'000, 'c');
  Shelf shelf;
  const std::string manifest = shelf.put_tasks(tasks);
  EXPECT_EQ(unpack_items(manifest, shelf.reader(), "t299", 0, 1).value().items.size(), 1U);
  EXPECT_EQ(shelf.reads, 3);
  EXPECT_THAT(message_of(unpack_items(manifest, shelf.reader(), "t300", 0, 1), Code::kNotFound),
              HasSubstr("no task"));
  const auto all = unpack_pages(manifest, shelf.reader()).value();
  ASSERT_EQ(all.size(), tasks.size());
  EXPECT_TRUE(all[1].config == tasks[1].config);
}

// A server that keeps pages of 3,000 bytes, and counts the calls that store or read them.
struct CountingServer {
  Result<pb::MissingPagesReply> missing(const pb::MissingPages& asked) const {
    pb::MissingPagesReply reply;
    for (const std::string& digest : asked.digests()) {
      if (!stored.contains(digest)) reply.add_digests(digest);
    }
    return reply;
  }
  Result<pb::PutPageReply> put(const pb::PutPage& asked) {
    EXPECT_LT(asked.ByteSizeLong(), kMostPageBytes + 4096);
    if (calls++ == 0) stored.erase(removed_meanwhile);
    sent.push_back(asked.digest());
    for (const pb::PutPage::Further& page : asked.further()) sent.push_back(page.digest());
    stored.insert(sent.begin(), sent.end());
    return pb::PutPageReply();
  }
  Status upload(size_t pages) {
    const std::string bytes(3000, 'x');
    PackedJob job;
    for (size_t i = 0; i < pages; ++i) job.pages.push_back({std::to_string(i), bytes});
    return upload_pages(job, std::bind_front(&CountingServer::missing, this),
                        std::bind_front(&CountingServer::put, this));
  }

  std::set<std::string> stored;
  std::string removed_meanwhile;
  std::vector<std::string> sent;
  int calls = 0;
};

TEST(Pages, AnUploadSendsOnlyWhatIsMissingAndManyPagesPerCall) {
  CountingServer server;
  ASSERT_TRUE(server.upload(300));
  EXPECT_EQ(server.calls, 2);
  EXPECT_EQ(server.sent.size(), 300U);
  server.sent.clear();
  for (const char* digest : {"0", "64", "149"}) server.stored.erase(digest);
  ASSERT_TRUE(server.upload(300));
  EXPECT_THAT(server.sent, ElementsAre("0", "64", "149"));
}

TEST(Pages, APageThatIsRemovedDuringAnUploadIsSentAgain) {
  CountingServer server{.stored = {"0", "1"}, .removed_meanwhile = "1"};
  ASSERT_TRUE(server.upload(3));
  EXPECT_THAT(server.sent, ElementsAre("2", "1"));
}

TEST(Pages, ExpectedPagesAreReadManyPerCallInAnyOrder) {
  std::vector<pb::PageRef> refs(300);
  for (size_t i = 0; i < refs.size(); ++i) refs[i].set_digest(std::to_string(i));
  int calls = 0;
  ReadAhead pages({}, [&](const pb::GetPage& asked) -> Result<pb::GetPageReply> {
    ++calls;
    pb::GetPageReply reply;
    reply.set_packed("page " + asked.digest());
    for (int i = 0; i < std::min(asked.further_size(), 99); ++i)
      reply.add_further("page " + asked.further(i));
    return reply;
  });
  pages.expect(refs);
  for (size_t i = 0; i < refs.size(); ++i) {
    const std::string& digest = refs[(i + 100) % refs.size()].digest();
    EXPECT_EQ(pages.read(digest), "page " + digest);
  }
  EXPECT_EQ(calls, 3);
  for (const std::string digest : {"7", "unexpected"})
    EXPECT_EQ(pages.read(digest), "page " + digest);
}

Result<AskedItems> read_asked(std::string_view text, size_t piece_bytes = 7) {
  AskedItemsReader reader;
  for (size_t at = 0; at < text.size(); at += piece_bytes) {
    MUSTER_TRY_STATUS(reader.add(text.substr(at, piece_bytes)));
  }
  return reader.finish();
}

std::string line_with(const std::string& requests, const std::string& task = "t") {
  return R"({"task": ")" + task + R"(", "doc_id": 3, "requests": [)" + requests + "]}";
}

constexpr const char* kPair = R"({"kind": "loglikelihood", "context": "c", "continuation": "a"})";

TEST(AskedItems, TasksMayBeInterleavedAndOfAnyKind) {
  const std::string text =
      "\xef\xbb\xbf" +
      line_with(std::string(kPair) + R"(, {"kind": "loglikelihood", "continuation": "b"})") +
      "\r\n\r\n" + line_with(R"({"kind": "loglikelihood_rolling", "text": "all"})", "u") + "\n" +
      R"({"task": "t", "doc_id": 4, "doc": [1], "target": "2", "requests": [{"context": "p",)"
      R"( "kind": "generate_until", "until": ["Q"], "max_tokens": 9, "do_sample": true,)"
      R"( "temperature": 1, "top_k": 0, "top_p": null, "seed": 18446744073709551615}]})";
  const auto asked = read_asked(text);
  ASSERT_TRUE(asked) << asked.error().message;
  EXPECT_THAT(asked->positions, ElementsAre(ElementsAre(0, 2), ElementsAre(1)));
  const eval::ItemList& items = asked->tasks[0].items;
  EXPECT_TRUE((items[0].requests == std::vector<eval::Request>{{"c", "a"}, {"c", "b"}}));
  const eval::Generation generation{.until = {"Q"},
                                    .max_tokens = 9,
                                    .do_sample = true,
                                    .temperature = 1,
                                    .top_k = 0,
                                    .seed = UINT64_MAX};
  EXPECT_TRUE((items[1].requests[0] == eval::Request{"p", "", eval::Kind::kGenerate, generation}));
  EXPECT_EQ(items[1].doc.dump() + items[1].target, "[1]2");
  EXPECT_TRUE(
      (asked->tasks[1].items[0].requests[0] == eval::Request{"", "all", eval::Kind::kRolling}));
  EXPECT_TRUE(pack_pages(asked->tasks));
}

TEST(AskedItems, AnErrorNamesTheLineAndTheCause) {
  const auto generate = [](const std::string& settings) {
    return line_with(R"({"kind": "generate_until", "context": "c")" + settings + "}");
  };
  const std::pair<std::string, const char*> cases[] = {
      {"{", "JSON"},
      {"[]", "object"},
      {line_with(kPair, "\xff"), "not valid UTF-8"},
      {line_with(kPair, ""), "task name"},
      {R"({"task": "t", "doc_id": -1, "requests": []})", "doc_id must be a whole number"},
      {R"({"task": "t", "id": 1})", "'id' is not known"},
      {line_with(""), "no requests"},
      {line_with(R"({"kind": "other"})"), "request 1: kind must be"},
      {line_with(R"({"kind": "loglikelihood", "continuation": "a"})"), "context must be a string"},
      {line_with(R"({"kind": "loglikelihood", "context": "c", "continuation": ""})"), "is empty"},
      {generate(""), "max_tokens must be"},
      {generate(R"(, "max_tokens": 131073)"), "max_tokens is 131073; it must be from 1 to 131072"},
      {generate(R"(, "max_tokens": 1, "end_tokens": [-1])"), "end_tokens must be"},
      {generate(R"(, "max_tokens": 1, "think_end_token": "")"), "think_end_token must be"},
      {generate(R"(, "max_tokens": 1, "think_end_token": 3000000)"), "think_end_token must be"},
      {generate(R"(, "max_tokens": 1, "suppress_tokens": ["a"])"), "suppress_tokens must be"},
      {generate(R"(, "max_tokens": 1, "min_p": 2)"), "min_p must be"},
      {generate(R"(, "max_tokens": 1, "num_beams": 2)"), "'num_beams' is not supported"},
      {generate(R"(, "max_tokens": 1, "num_beams": 1, "beams": 2)"), "'beams' is not known"},
      {generate(R"(, "max_tokens": 1, "until": "Q")"), "until must be a list"},
      {generate(R"(, "max_tokens": 1, "until": [""])"), "stop string"},
      {generate(R"(, "max_tokens": 1, "temperature": -1)"), "temperature"},
      {generate(R"(, "max_tokens": 1, "top_p": 1.5)"), "top_p"},
      {generate(R"(, "max_tokens": 1, "repetition_penalty": 0)"), "repetition_penalty"}};
  const std::string two_lines = line_with(kPair) + "\n\n";
  for (const auto& [line, words] : cases) {
    EXPECT_THAT(message_of(read_asked(two_lines + line), Code::kDataLoss),
                testing::AllOf(testing::StartsWith("line 3: "), HasSubstr(words)));
  }
  EXPECT_THAT(message_of(read_asked("\n"), Code::kDataLoss), HasSubstr("no items"));
  std::string many;
  for (int task = 0; task < 4097; ++task)
    many.append(line_with(kPair, std::to_string(task))) += '\n';
  EXPECT_THAT(message_of(read_asked(many, many.size()), Code::kDataLoss),
              HasSubstr("line 4097: this is task number 4097; the limit is 4096"));
}

TEST(Report, OptionalFieldsHaveDefaults) {
  const auto report = parse_report(R"({"source": "lm-eval", "metrics": [
      {"task": "t", "metric": "acc", "value": 1, "stderr": null},
      {"task": "t", "metric": "ppl", "filter": "f", "value": 2.5, "stderr": 0.5,
       "higher_is_better": false}]})");
  ASSERT_TRUE(report) << report.error().message;
  EXPECT_EQ(report->source, "lm-eval");
  const auto fields = [&](size_t i) {
    const ReportedMetric& m = report->metrics.at(i);
    return std::tuple(m.metric, m.filter, m.value, m.stderr_value.value_or(-1),
                      m.higher_is_better.value_or(true));
  };
  EXPECT_EQ(fields(0), std::tuple("acc", "none", 1.0, -1.0, true));
  EXPECT_EQ(fields(1), std::tuple("ppl", "f", 2.5, 0.5, false));
}

TEST(Report, AnythingElseIsRefused) {
  const std::pair<std::string, const char*> cases[] = {
      {R"({"metrics": []})", "1 to 32768"},
      {R"({"results": {}})", "'results' is not known"},
      {R"({"metrics": [{"task": "t", "metric": "m", "value": "1"}]})", "metric 1: value"},
      {R"({"metrics": [{"task": "t", "metric": "m", "value": 1e999}]})", "JSON"},
      {R"({"metrics": [{"task": "\u001b", "metric": "m", "value": 1}]})", "control characters"},
      {std::string(kMaxReportBytes + 1, ' '), "3145728"}};
  for (const auto& [text, words] : cases) {
    EXPECT_THAT(message_of(parse_report(text), Code::kDataLoss), HasSubstr(words));
  }
}

}  // namespace
}  // namespace muster::wire
