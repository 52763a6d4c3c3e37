#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "wire/pb.h"
#include "wire/records/run_key.h"

namespace muster::wire {

// A batch is one record that holds several answers or settled items, encrypted. It costs one
// signature, and a storage node that also computes cannot copy the answers that it is checking.
//
//   pool secret   known to the server
//   run secret    also to the run's coordinators
//   batch key     also to one author, so a batch that another machine signs does not decrypt
//
// Each is derived from the one above.
std::string run_secret(std::string_view pool_secret, const RunKey& run);
std::string batch_key(std::string_view run_secret, const std::string& author);

struct PackedRecord {
  pb::Record record;
  size_t entries = 0;  // How many of the given ones it holds.
};
// Packs the entries in order into few records. They
// must be answers under one grant, or settled items of one epoch. The result is deterministic.
std::vector<PackedRecord> pack_records(std::vector<pb::Record> entries, std::string_view key);

// The entries of a batch, or the record itself if it is plain. The caller must check that each
// answer was requested. kDataLoss: the key is wrong or the batch is malformed. kInvalidArgument: an
// entry has a field over its bound. kPermission: an answer is plain, so
// storage nodes could have copied it.
Result<std::vector<pb::Record>> unpack_record(pb::Record record, std::string_view key);

}  // namespace muster::wire
