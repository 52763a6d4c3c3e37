#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/digest.h"
#include "base/file.h"
#include "base/result.h"
#include "served/chat/chat_request.h"
#include "served/chat/reply.h"

namespace muster::served {

struct RecordedReply {
  Reply reply;
  DroppedSettings dropped;  // From its request.
  int64_t at_ms = 0;        // Unix time.
};

// The replies that a command has received, in a file of JSON lines. Each is written as it arrives,
// so a killed process loses none. They are not synced: after a power failure, the last ones are
// asked for again. The caller keeps other processes from the file. Not thread-safe.
class Journal {
 public:
  // Creates the file, or reads it. With `is_forced`, it discards the replies of a command without
  // --force. A damaged line is skipped. kDisk.
  static Result<std::unique_ptr<Journal>> open(const Path& file, bool is_forced);

  [[nodiscard]] int64_t began_ms() const { return began_ms_; }  // Unix time of its creation.
  // By eval::request_digest().
  [[nodiscard]] const std::map<Digest, RecordedReply>& replies() const { return replies_; }
  // kDisk. The reply is then still in replies().
  Status add(const Digest& request, RecordedReply recorded);
  // Discards every reply. kDisk.
  Status clear();

 private:
  Journal(Path path, Descriptor file) : path_(std::move(path)), file_(std::move(file)) {}
  void read_line(std::string_view line, bool is_forced);
  Status append(const Json& line);

  Path path_;
  Descriptor file_;
  int64_t began_ms_ = 0;
  std::map<Digest, RecordedReply> replies_;
};

}  // namespace muster::served
