#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"

namespace muster::eval {

// One split of a data set on the Hugging Face Hub.
struct Split {
  std::string repository;  // "cais/mmlu".
  std::string folder;      // Of its Parquet files; empty for the repository's root.
  std::string name;        // "test".
  std::string revision;    // A commit, or "main" where none is known.
  int64_t rows = 0;        // As published; 0 if not known.
};

struct Rows {
  std::vector<Json> rows;  // Objects with the columns in the file's order.
  std::string commit;      // That they were read at; empty for --data_dir.
  std::string note;        // For the result, such as an unexpected row count; may be empty.
};

// Where built-in tasks get the data that is not in the bundle. Calls may block for a download.
// kTryLater: the Hub cannot be reached. Any other error fails the job.
class DataSource {
 public:
  virtual ~DataSource() = default;
  virtual Result<Rows> read(const Split& split) = 0;
  // The bytes of tinyBenchmarks.pkl, after their SHA-256 has been checked.
  virtual Result<std::string> irt_file() = 0;
};

}  // namespace muster::eval
