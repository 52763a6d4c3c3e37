// Writes one finished run with many generated answers, for bench/search.py. The texts are invented
// words with the frequencies of natural language, so they compress about as well as English.
//
//   bench_samples DATABASE SAMPLES PROMPT_BYTES ANSWER_BYTES
#include <cmath>
#include <iostream>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/rng.h"
#include "eval/tasks/task.h"
#include "io/database/connection/address.h"
#include "io/database/connection/connection.h"
#include "io/database/connection/dialect.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/schema.h"
#include "io/unix_time.h"
#include "wire/pages/pages.h"
#include "wire/results/item_marks.h"

namespace muster::bench {
namespace {

constexpr const char *kJob = "00000000000000aa", *kTask = "gsm8k";
constexpr size_t kWords = 30'000;
constexpr size_t kItemsPerChunk = 40;  // About what a coordinator cuts for 256 tokens.

struct Sizes {
  size_t samples = 0, prompt_bytes = 0, answer_bytes = 0;
};

class Writer {
 public:
  Writer() {
    for (size_t rank = 1; rank <= kWords; ++rank) {
      std::string& word = words_.emplace_back(" ");
      const auto letters = 2 + static_cast<size_t>(std::log(rank) / 2) + rng_.below(3);
      for (size_t i = 0; i < letters; ++i) word += "eeettaaooiinnsshhrdlcumwfgyp"[rng_.below(28)];
    }
  }

  // A word's frequency is inversely proportional to its rank, which serves as its token id.
  pb::Response text(size_t bytes) {
    pb::Response response;
    while (response.text().size() < bytes) {
      const double uniform = static_cast<double>(rng_.below(1U << 30U)) / (1U << 30U);
      const auto rank = static_cast<uint32_t>(std::pow(kWords, uniform));
      response.mutable_text()->append(words_[rank - 1]);
      response.add_token_ids(rank);
    }
    response.set_tokens(static_cast<uint32_t>(response.token_ids_size()));
    return response;
  }

 private:
  Rng rng_{1};
  std::vector<std::string> words_;
};

// What is rare occurs only in the last item, so that a filter has to read all.
pb::Miss miss_of(size_t number, const Sizes& sizes) {
  if (number + 1 == sizes.samples) return pb::MISS_NO_ANSWER;
  return number % 3 == 0 ? pb::MISS_WRONG_ANSWER : pb::MISS_NONE;
}

std::string write_prompts(soci::session& sql, Writer& writer, const Sizes& sizes) {
  std::vector<eval::Item> items(sizes.samples);
  for (size_t number = 0; number < sizes.samples; ++number) {
    const std::string question =
        writer.text(sizes.prompt_bytes).text() + (number + 1 == sizes.samples ? " Quokka?" : "?");
    items[number] = {.doc_id = static_cast<int64_t>(number),
                     .requests = {{question, "", eval::Kind::kGenerate, {.max_tokens = 256}}},
                     .doc = {{"question", question}, {"answer", "18"}},
                     .target = "18"};
  }
  const wire::PackedJob packed =
      wire::pack_pages({{.task = kTask,
                         .documents = std::ssize(items),
                         .items = std::move(items),
                         .scoring = eval::find_task(kTask).value()->scoring}})
          .value();
  for (const wire::PackedPage& page : packed.pages) {
    sql << "INSERT INTO pages (owner, digest, bytes, used_ms, data) VALUES ('', '"
        << to_hex(page.digest) << "', " << page.packed.size() << ", " << io::unix_ms_now() << ", "
        << io::binary_literal(sql, page.packed) << ")";
  }
  return packed.manifest;
}

pb::ItemResult result_of(size_t number, Writer& writer, const Sizes& sizes) {
  pb::ItemResult result;
  const pb::Miss miss = miss_of(number, sizes);
  result.set_marks(wire::item_mark::kSettled |
                   (miss == pb::MISS_NONE ? wire::item_mark::kRight : 0));
  pb::Response& response = *result.add_responses() = writer.text(sizes.answer_bytes);
  if (number + 1 == sizes.samples) response.mutable_text()->append(" Zyzzyva");
  response.set_loglikelihood(-std::sqrt(static_cast<double>(number)));
  result.set_request_digest(std::string(sha256(std::to_string(number)).view()));
  result.mutable_values()->Resize(3, miss == pb::MISS_NONE ? 1 : 0);
  result.mutable_grade()->set_miss(miss);
  result.mutable_grade()->set_answer(std::to_string(number % 100));
  result.mutable_grade()->set_reason("the last number");
  for (const char* machine : {"00000000000000a1", "00000000000000b2"}) {
    pb::ItemVote& vote = *result.add_votes();
    vote.set_machine(machine);
    vote.set_numeric_class("cpu/avx512/torch-2.11");
    vote.set_agrees(true);
  }
  return result;
}

void write_run(soci::session& sql, const Sizes& sizes) {
  Writer writer;
  pb::JobRow row;
  row.set_job(kJob);
  row.set_run(1);
  row.set_state(pb::JOB_STATE_DONE);
  row.set_ended_at_ms(io::unix_ms_now());
  row.mutable_request()->add_tasks(kTask);
  row.mutable_model()->set_name("organisation/model");
  row.set_manifest(write_prompts(sql, writer, sizes));
  pb::TaskResult& task = *row.mutable_result()->add_tasks();
  task.set_task(kTask);
  task.set_items(static_cast<int64_t>(sizes.samples));
  task.mutable_misses()->Resize(pb::Miss_ARRAYSIZE, 0);
  for (size_t first = 0; first < sizes.samples; first += kItemsPerChunk) {
    roles::SaveItems save{.job = kJob, .run = 1, .at_ms = row.ended_at_ms()};
    save.chunk.set_task(kTask);
    save.chunk.set_chunk(static_cast<uint32_t>(first / kItemsPerChunk));
    save.chunk.set_first(static_cast<uint32_t>(first));
    save.chunk.set_items(static_cast<uint32_t>(sizes.samples));
    save.chunk.set_task_digest(std::string(32, 'd'));
    for (size_t i = first; i < std::min(sizes.samples, first + kItemsPerChunk); ++i) {
      *save.chunk.add_results() = result_of(i, writer, sizes);
      task.set_misses(miss_of(i, sizes), task.misses(miss_of(i, sizes)) + 1);
    }
    io::write_items(sql, save);
  }
  io::write_row(sql, row);
}

int run(const std::string& database, const Sizes& sizes) {
  const auto address = io::DatabaseAddress::parse(database);
  if (!address) return std::cerr << address.error().message << "\n", 2;
  const auto connection = io::Connection::to(*address);
  for (const Status& done : {connection->open(), io::bring_up_to_date(*connection)}) {
    if (!done) return std::cerr << done.error().message << "\n", 1;
  }
  io::Transaction transaction(*connection);
  write_run(connection->session(), sizes);
  transaction.commit();
  return 0;
}

}  // namespace
}  // namespace muster::bench

int main(int argc, char** argv) {
  if (argc != 5)
    return std::cerr << "bench_samples DATABASE SAMPLES PROMPT_BYTES ANSWER_BYTES\n", 2;
  return muster::bench::run(argv[1],
                            {std::stoul(argv[2]), std::stoul(argv[3]), std::stoul(argv[4])});
}
