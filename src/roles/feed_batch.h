#pragma once

#include <cstddef>
#include <cstdint>

#include "roles/role.h"

// How a store, real or simulated, fills the batch that answers a Subscribe.
namespace muster::roles {

// The batch before it has records.
inline pb::Feed empty_batch(const pb::Subscribe& request) {
  pb::Feed feed;
  feed.set_job(request.job());
  feed.set_run(request.run());
  feed.set_from(request.cursor());
  feed.set_next(request.cursor());
  feed.set_copying(request.copying());
  feed.set_epoch(request.epoch());
  feed.set_view(request.view());
  feed.set_picked(!request.digests().empty());
  feed.set_max_bytes(request.max_bytes());
  return feed;
}

// Whether a batch that holds `bytes` ends before a record of `next_bytes`. If so, the batch gets
// that size, so that the reader can make room for the record.
inline bool ends_before(size_t bytes, size_t next_bytes, pb::Feed& feed) {
  const bool fits = feed.max_bytes() == 0 || bytes + next_bytes <= feed.max_bytes();
  if (fits && bytes < kMaxPutBytes) return false;
  feed.set_next_bytes(static_cast<uint32_t>(next_bytes));
  return true;
}

// Whether a batch of records that were named by digest is full with `bytes`.
inline bool is_full_pick(size_t bytes, const pb::Feed& feed) {
  return bytes >= kMaxPutBytes || (feed.max_bytes() > 0 && bytes >= feed.max_bytes());
}

// The bytes of its records, without unknown fields, with which a sender could pad them.
inline size_t record_bytes(const pb::Feed& feed) {
  size_t bytes = 0;
  for (const pb::SignedRecord& record : feed.records())
    bytes += record.body().size() + record.public_key().size() + record.signature().size();
  return bytes;
}

// The request for the batch after this one.
inline pb::Subscribe request_after(const pb::Feed& feed, size_t max_bytes) {
  pb::Subscribe request;
  request.set_job(feed.job());
  request.set_run(feed.run());
  request.set_cursor(feed.next());
  request.set_copying(feed.copying());
  request.set_epoch(feed.epoch());
  request.set_view(feed.view());
  request.set_max_bytes(static_cast<uint32_t>(max_bytes));
  return request;
}

}  // namespace muster::roles
