#include "wire/records/record_batch.h"

#include <gtest/gtest.h>

#include "wire/bounds.h"
#include "wire/generation_limits.h"
#include "wire/records/named_keys.h"
#include "wire/records/record.h"

namespace muster::wire {
namespace {

const std::string kKey = batch_key(run_secret("pool", {"job", 1}), "author");

std::vector<pb::Record> answers(uint32_t count, const std::string& text = "the secret answer") {
  std::vector<pb::Record> records(count);
  for (uint32_t i = 0; i < count; ++i) {
    records[i].set_job("job");
    records[i].set_epoch(4);
    records[i].mutable_answer()->set_item(7 + i);
    records[i].mutable_answer()->mutable_grant()->set_body("terms");
    records[i].mutable_answer()->add_responses()->set_text(text);
  }
  return records;
}

TEST(RecordBatch, HidesTheAnswersAndReturnsThemUnchanged) {
  const auto packed = pack_records(answers(3), kKey);
  ASSERT_EQ(packed.size(), 1u);
  EXPECT_EQ(packed[0].entries, 3u);
  EXPECT_EQ(packed[0].record.SerializeAsString().find("secret"), std::string::npos);
  EXPECT_EQ(packed[0].record.answer().item(), 7u) << "storage nodes check it against the grant";
  EXPECT_EQ(packed[0].record.answer().grant().body(), "terms");
  const auto entries = unpack_record(packed[0].record, kKey);
  ASSERT_EQ(entries->size(), 3u);
  for (size_t i = 0; i < 3; ++i)
    EXPECT_EQ((*entries)[i].SerializeAsString(), answers(3)[i].SerializeAsString());
}

TEST(RecordBatch, OpensOnlyUnchangedAndForItsAuthorRunAndPool) {
  const pb::Record record = pack_records(answers(2), kKey)[0].record;
  for (const std::string& key :
       {batch_key(run_secret("pool", {"job", 1}), "copier"),
        batch_key(run_secret("pool", {"job", 2}), "author"),
        batch_key(run_secret("other", {"job", 1}), "author"), std::string()}) {
    EXPECT_FALSE(unpack_record(record, key));
  }
  for (size_t i = 0; i < record.batch().size(); ++i) {
    pb::Record altered = record;
    (*altered.mutable_batch())[i] ^= 1;
    EXPECT_FALSE(unpack_record(altered, kKey)) << i;
    altered.mutable_batch()->resize(i + 1);
    EXPECT_FALSE(unpack_record(altered, kKey)) << i;
  }
}

TEST(RecordBatch, AWorkerCannotHideASettledItemOrAnOversizedField) {
  std::vector<pb::Record> records = answers(2);
  records[1].mutable_settled()->set_item(1);
  const auto entries = unpack_record(pack_records(records, kKey)[0].record, kKey);
  ASSERT_EQ(entries->size(), 1u);
  EXPECT_TRUE(entries->front().has_answer());
  records[0].mutable_answer()->set_numeric_class(std::string(1000, 'c'));
  EXPECT_FALSE(unpack_record(pack_records(records, kKey)[0].record, kKey));
}

TEST(RecordBatch, EachRecordStaysWithinItsBound) {
  for (const size_t bytes : {size_t{1}, size_t{9000}, size_t{kMaxGeneratedBytes}}) {
    size_t entries = 0;
    for (const PackedRecord& packed : pack_records(answers(70, std::string(bytes, 'x')), kKey)) {
      EXPECT_TRUE(check_bounds(sign_record(packed.record, NamedKeys("author"))));
      entries += unpack_record(packed.record, kKey).value().size();
    }
    EXPECT_EQ(entries, 70u);
  }
}

TEST(RecordBatch, OnlyASettledItemMayBePlain) {
  pb::Record record = answers(1)[0];
  EXPECT_EQ(unpack_record(record, kKey).error().code, Code::kPermission);
  record.mutable_settled()->set_item(3);
  EXPECT_EQ(unpack_record(record, kKey).value().at(0).settled().item(), 3U);
}

}  // namespace
}  // namespace muster::wire
