// The file of a backup (io/database/backup_file.h). An input is read as it is, and once more with
// the last line that makes it whole. What is let in is written as what is read again, line for
// line; and without its last line, or one byte of the others, it is not let in.
#include "io/database/backup_file.h"

#include <algorithm>

#include "base/check.h"
#include "memory.h"
#include "target.h"

namespace muster::fuzz::backup_file_target {
namespace {

constexpr long long kNewest = 9;
constexpr size_t kMemory = 64 << 10, kMemoryPerByte = 200;

// Read, and written again.
Result<std::string> copy_of(std::string_view bytes) {
  MUSTER_TRY(const auto reader, io::BackupReader::open(bytes, "pool.backup", kNewest));
  MUSTER_CHECK(reader.schema() >= 2 && reader.schema() <= kNewest);
  std::string copy;
  const Sink sink = [&](std::string_view text) {
    copy += text;
    return Status();
  };
  io::BackupWriter writer(sink);
  MUSTER_CHECK(writer.begin(reader.schema(), 0));
  MUSTER_TRY_STATUS(reader.visit([&](const io::BackupLine& line) { return writer.write(line); }));
  MUSTER_CHECK(writer.end());
  return copy;
}

auto lines_of(std::string_view text) { return std::count(text.begin(), text.end(), '\n'); }

std::string made_whole(std::string_view text) {
  const std::string lines = std::string(text) + "\n";
  const Json end{{"lines", lines_of(lines)}, {"sha256", sha256(lines).hex()}};
  return lines + Json{{"end", end}}.dump() + "\n";
}

void look(const std::string& bytes) {
  Result<std::string> copy;
  const size_t memory = peak_bytes([&] { copy = copy_of(bytes); });
  MUSTER_CHECK(memory <= kMemory + kMemoryPerByte * bytes.size());
  if (!copy) {
    MUSTER_CHECK(copy.error().code == Code::kDataLoss || copy.error().code == Code::kUnsupported);
    MUSTER_CHECK(copy.error().message.starts_with("pool.backup"));
    return;
  }
  MUSTER_CHECK(lines_of(*copy) == lines_of(bytes) + (bytes.ends_with('\n') ? 0 : 1));
  const auto again = copy_of(*copy);
  MUSTER_CHECK(again && *again == *copy);
  const size_t last = bytes.rfind('\n', bytes.size() - 2) + 1;
  MUSTER_CHECK(!copy_of(bytes.substr(0, last)));
  MUSTER_CHECK(!copy_of(std::string(bytes).erase(last / 2, 1)));
}

}  // namespace

void run(std::string_view input) {
  const std::string whole = made_whole(input);  // First: OpenSSL's first digest takes its memory.
  look(std::string(input));
  look(whole);
}

std::vector<std::string> seeds() {
  const std::string head = R"({"muster_backup":1,"schema":9,"version":"0.1.0","taken_ms":1})";
  const std::string all = head + R"(
{"table":"pool","row":{"id":1,"pool_epoch":7,"view":"CAc="}}
{"authority_key":"a\nkey"}
{"table":"results","row":{"job":"é","value":0.25,"stderr":null}})";
  MUSTER_CHECK(copy_of(made_whole(all)));
  return {head, all, made_whole(all), R"({"muster_backup":2,"schema":10})"};
}

std::vector<std::string> words() {
  return {"\n",          "\r\n",      "{\"table\":\"", "\"row\":{", "{\"authority_key\":",
          "\"schema\":", "{\"end\":", "\"lines\":"};
}

const Registration kRegistration("backup_file", {run, seeds, words});

}  // namespace muster::fuzz::backup_file_target
