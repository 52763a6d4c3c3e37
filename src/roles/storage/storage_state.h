#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "wire/records/run_key.h"

namespace muster::roles::storage {

// What a store says of itself when it is opened.
struct StorageState {
  std::string store_id;
  std::string pool;  // Whose records it holds; empty: it never was of any.
  struct Seal {
    uint64_t epoch = 0;
    std::string record;  // A serialised pb::SignedRecord.
  };
  std::map<wire::RunKey, Seal> seals;  // By run: of the highest epoch.
  std::set<wire::RunKey> runs{};       // Of which it has records.
};

}  // namespace muster::roles::storage
