#pragma once

#include <cstdint>

// What the program muster-parquet and its caller agree on.
namespace muster::host::parquet_limits {

// For one file. The program checks them itself.
inline constexpr int64_t kMaxRows = 1'000'000;
inline constexpr int64_t kMaxValues =
    10'000'000;  // Lists and structs count, and so do their parts.
inline constexpr int64_t kMaxRowBytes = int64_t{16} << 20;      // As JSON.
inline constexpr int64_t kMaxOutputBytes = int64_t{256} << 20;  // As JSON.
inline constexpr int64_t kMaxMemoryBytes = int64_t{768} << 20;
inline constexpr int kMaxCpuSeconds = 20;
inline constexpr int kMaxSeconds = 120;

// With this flag after the file, binary values go to this descriptor
// (eval/files/images/image_cells.h).
// The first line is then the metadata under the key "huggingface", or empty.
inline constexpr char kBinaryFlag[] = "--binary", kBinaryValueKey[] = "muster_binary";
inline constexpr int kBinaryFd = 3;
inline constexpr int64_t kMaxBinaryBytes = int64_t{16} << 30;

// Exit codes. The reason is one line on stderr.
inline constexpr int kInvalidFile = 65;
inline constexpr int kOverLimit = 78;

// With this, the first line is the Hub's metadata, as with kBinaryFlag, and binary values are null.
inline constexpr char kMetadataFlag[] = "--metadata";

}  // namespace muster::host::parquet_limits
