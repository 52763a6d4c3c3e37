#pragma once

#include "base/json.h"
#include "base/result.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// The Hub stores a class as a number, and its names in the Parquet file's metadata under the key
// "huggingface". This puts the names into the cells, because a model cannot know the numbers.
Status name_classes(const Json& hub_metadata, Table& table);

}  // namespace muster::eval::files
