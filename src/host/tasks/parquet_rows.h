#pragma once

#include <vector>

#include "base/disk/blob_file.h"
#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

namespace muster::host {

// What a user's file has beside its text.
struct ParquetExtras {
  bool keeps_binary = true;
  BlobFile binary_values;
  Json hub_metadata;  // Null if it has none.
};

// Reads all rows of a Parquet file. Each row is an object with the columns in the file's order.
// Lists become arrays, structs become objects, and missing values and NaN become null.
// Dates, decimals and infinities become text, and binary values become null unless they are UTF-8.
// If `extras` keeps them, they are written there instead, and become {kBinaryValueKey: [offset,
// size]}.
//
// The program muster-parquet, which is installed beside this one, reads the file under limits on
// memory, time and output (host/tasks/parquet_limits.h). Messages do not name the file.
// Thread-safe.
//
// kNotFound: there is no such file. kUnsupported: the file exceeds a limit, or muster-parquet is
// not installed. kDataLoss: it is not a valid Parquet file.
Result<std::vector<Json>> read_parquet(const Path& path, ParquetExtras* extras = nullptr);

}  // namespace muster::host
