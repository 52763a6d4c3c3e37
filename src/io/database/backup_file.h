#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>

#include "base/digest.h"
#include "base/file.h"
#include "base/json.h"
#include "base/result.h"

namespace muster::io {

// The file of a backup, a JSON object a line. It knows no database.
//
//   {"muster_backup": 1, "schema": 9, "version": "0.1.0", "taken_ms": 1800000000000}
//   {"table": "jobs", "row": {...}}            any number of these,
//   {"authority_key": "..."}                   and of these
//   {"end": {"lines": 3, "sha256": "..."}}     of all before it: it tells a file that is whole

struct BackupRow {
  std::string table;
  Json row;
};
struct BackupKey {
  std::string pem;
};
using BackupLine = std::variant<BackupRow, BackupKey>;

// begin(), write() for each line, end(). Errors are the sink's; text that is no UTF-8 throws.
class BackupWriter {
 public:
  // Outlives the object.
  explicit BackupWriter(const Sink& sink) : sink_(sink) {}

  Status begin(long long schema, int64_t now_ms);
  Status write(const BackupLine& line);
  Status end();

 private:
  Status add(const Json& line);

  const Sink& sink_;
  Hasher hasher_;
  uint64_t lines_ = 0;
};

// Whether a file with these bytes was begun as a backup, be it whole or not.
bool begins_as_backup(std::string_view bytes);

class BackupReader {
 public:
  // `bytes` outlive the object; `name` is theirs in errors. kDataLoss: they are no backup, or not
  // all of one. kUnsupported: of a newer format, or a schema above `newest`. Cost: SHA-256 of all.
  static Result<BackupReader> open(std::string_view bytes, std::string name, long long newest);

  [[nodiscard]] long long schema() const { return schema_; }
  [[nodiscard]] int64_t taken_ms() const { return taken_ms_; }  // Unix time.
  // In order, one in memory at a time, until the first error, which gets the line's number.
  // kDataLoss: a line is none of a backup.
  Status visit(const std::function<Status(const BackupLine&)>& take) const;

 private:
  BackupReader(std::string_view lines, std::string name, long long schema, int64_t taken_ms)
      : lines_(lines), name_(std::move(name)), schema_(schema), taken_ms_(taken_ms) {}

  std::string_view lines_;  // All but the first and the last, each with its line break.
  std::string name_;
  long long schema_;
  int64_t taken_ms_;
};

}  // namespace muster::io
