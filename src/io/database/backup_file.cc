#include "io/database/backup_file.h"

#include <algorithm>
#include <optional>

#include "base/overloaded.h"

namespace muster::io {
namespace {

constexpr int kFormat = 1;
constexpr long long kOldest = 2;  // The schema that the first backups were of.
constexpr size_t kMostLine = 64u << 20;

Json end_of(uint64_t lines, const Digest& digest) {
  return {{"end", {{"lines", lines}, {"sha256", digest.hex()}}}};
}

// Takes one off the front of lines that all have their line break. Null: it is no object.
Json next_object(std::string_view& lines) {
  const std::string_view text = lines.substr(0, lines.find('\n') + 1);
  lines.remove_prefix(text.size());
  auto line = parse_json(text, kMostLine);
  return line && line->is_object() ? *std::move(line) : Json();
}

// All before the last line, if that tells of just these.
std::optional<std::string_view> whole_lines(std::string_view bytes) {
  const size_t before = bytes.size() < 2 ? 0 : bytes.rfind('\n', bytes.size() - 2) + 1;
  const std::string_view lines = bytes.substr(0, before);
  const auto last = parse_json(bytes.substr(before), kMostLine);
  const auto count = static_cast<uint64_t>(std::count(lines.begin(), lines.end(), '\n'));
  if (!last || *last != end_of(count, sha256(lines))) return {};
  return lines;
}

Result<BackupLine> line_of(Json line) {
  if (auto key = get_string(line, "authority_key")) return BackupKey{*std::move(key)};
  auto table = get_string(line, "table");
  if (!table || !get_or_null(line, "row").is_object()) {
    return fail(Code::kDataLoss, "not a valid backup line");
  }
  return BackupRow{*std::move(table), std::move(line["row"])};
}

}  // namespace

Status BackupWriter::begin(long long schema, int64_t now_ms) {
  return add({{"muster_backup", kFormat},
              {"schema", schema},
              {"version", MUSTER_VERSION},
              {"taken_ms", now_ms}});
}

Status BackupWriter::write(const BackupLine& line) {
  return std::visit(overloaded{[&](const BackupRow& row) {
                                 return add({{"table", row.table}, {"row", row.row}});
                               },
                               [&](const BackupKey& key) {
                                 return add({{"authority_key", key.pem}});
                               }},
                    line);
}

Status BackupWriter::end() { return sink_(end_of(lines_, hasher_.finish_sha256()).dump() + "\n"); }

Status BackupWriter::add(const Json& line) {
  const std::string text = line.dump() + "\n";
  hasher_.add(text);
  ++lines_;
  return sink_(text);
}

bool begins_as_backup(std::string_view bytes) { return bytes.starts_with(R"({"muster_backup":)"); }

Result<BackupReader> BackupReader::open(std::string_view bytes, std::string name,
                                        long long newest) {
  std::string_view lines = whole_lines(bytes).value_or("");
  const Json head = next_object(lines);
  const int64_t format = get_int(head, "muster_backup").value_or(0);
  const int64_t schema = get_int(head, "schema").value_or(0);
  if (format < 1 || schema < kOldest) {
    return fail(Code::kDataLoss, name + ": not a muster backup, or truncated");
  }
  if (format > kFormat || schema > newest) {
    return fail(Code::kUnsupported, name + " was written by a newer muster (schema " +
                                        std::to_string(schema) + "; this version supports up to " +
                                        std::to_string(newest) + "); upgrade muster");
  }
  return BackupReader(lines, std::move(name), schema, get_int(head, "taken_ms").value_or(0));
}

Status BackupReader::visit(const std::function<Status(const BackupLine&)>& take) const {
  std::string_view rest = lines_;
  for (uint64_t number = 2; !rest.empty(); ++number) {
    const Status taken = line_of(next_object(rest)).and_then(take);
    if (!taken) return fail(taken.error().in(name_ + " line " + std::to_string(number)));
  }
  return {};
}

}  // namespace muster::io
