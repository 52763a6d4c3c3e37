#include "wire/records/record_batch.h"

#include "wire/bounds.h"
#include "wire/records/secret_box.h"

namespace muster::wire {
namespace {

// Half of a record's limit, which leaves room for the grant. A larger entry is packed alone.
constexpr size_t kMaxBatchBytes = 32u << 10;

Result<pb::Batch> decrypt_batch(std::string_view box, std::string_view key) {
  const auto plain = decrypt_box(box, key);
  if (pb::Batch batch; plain && batch.ParseFromString(*plain)) return batch;
  return fail(Code::kDataLoss, "a batch cannot be decrypted");
}

pb::Record record_header(const pb::Record& record) {
  pb::Record header;
  header.set_job(record.job());
  header.set_run(record.run());
  header.set_epoch(record.epoch());
  return header;
}

// What storage nodes see of a batch that begins with this entry.
pb::Record visible_part(const pb::Record& first) {
  pb::Record visible = record_header(first);
  if (first.has_answer()) {
    visible.mutable_answer()->set_item(first.answer().item());
    *visible.mutable_answer()->mutable_grant() = first.answer().grant();
  } else {
    visible.mutable_settled()->set_item(first.settled().item());
  }
  return visible;
}

void move_into_batch(pb::Record& entry, pb::Batch& batch) {
  if (!entry.has_answer()) return batch.add_settled()->Swap(entry.mutable_settled());
  entry.mutable_answer()->clear_grant();
  batch.add_answers()->Swap(entry.mutable_answer());
}

}  // namespace

std::string run_secret(std::string_view pool_secret, const RunKey& run) {
  return derive_secret(pool_secret, {"run", run.job, std::to_string(run.run)});
}

std::string batch_key(std::string_view run_secret, const std::string& author) {
  return derive_secret(run_secret, {"author", author});
}

std::vector<PackedRecord> pack_records(std::vector<pb::Record> entries, std::string_view key) {
  std::vector<PackedRecord> packed;
  for (auto entry = entries.begin(); entry != entries.end();) {
    PackedRecord next{visible_part(*entry)};
    pb::Batch batch;
    for (size_t bytes = 0; entry != entries.end() && next.entries < kMostLeaseItems; ++entry) {
      bytes += entry->ByteSizeLong();
      if (next.entries > 0 && bytes > kMaxBatchBytes) break;
      move_into_batch(*entry, batch);
      ++next.entries;
    }
    next.record.set_batch(encrypt_box(batch.SerializeAsString(), key));
    packed.push_back(std::move(next));
  }
  return packed;
}

Result<std::vector<pb::Record>> unpack_record(pb::Record record, std::string_view key) {
  std::vector<pb::Record> entries;
  if (record.batch().empty()) {
    if (record.has_answer()) return fail(Code::kPermission, "its answer is not encrypted");
    entries.push_back(std::move(record));
    return entries;
  }
  MUSTER_TRY(pb::Batch batch, decrypt_batch(record.batch(), key));
  // Only the visible kind counts, because the author's right to write was checked for that one.
  const int count = record.has_answer()    ? batch.answers_size()
                    : record.has_settled() ? batch.settled_size()
                                           : 0;
  if (count == 0 || static_cast<size_t>(count) > kMostLeaseItems) {
    return fail(Code::kDataLoss, "a batch must have 1 to 64 entries");
  }
  entries.resize(static_cast<size_t>(count), record_header(record));
  for (int i = 0; i < count; ++i) {
    pb::Record& entry = entries[static_cast<size_t>(i)];
    if (record.has_answer()) {
      entry.mutable_answer()->Swap(batch.mutable_answers(i));
      *entry.mutable_answer()->mutable_grant() = record.answer().grant();
    } else {
      entry.mutable_settled()->Swap(batch.mutable_settled(i));
    }
    MUSTER_TRY_STATUS(check_bounds(entry));
  }
  return entries;
}

}  // namespace muster::wire
