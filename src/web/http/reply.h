#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "web/http/event_queue.h"

namespace muster::web {

// So many bytes of a file that is open, from one of them on.
struct FilePart {
  Descriptor file;
  uint64_t from = 0, bytes = 0;
};

// Hands the next piece of a body on; none is empty.
using SendPiece = std::function<void(std::string piece)>;

// What is answered. Of `body`, `events`, `file`, `write` and `next` one is used.
struct Reply {
  int status = 200;
  std::string type;  // Of the body; empty: there is none.
  std::shared_ptr<const std::string> body;
  std::shared_ptr<const std::string> packed;  // The body with gzip, if somebody has done that.
  std::string tag;                            // The body's tag_of(), if somebody has made it.
  // Set: the body is what comes into it, from now on until it is closed.
  std::shared_ptr<EventQueue> events;
  std::shared_ptr<const FilePart> file;  // Read from the disk as it is sent.
  // Writes the body while what is written is sent. Called once at most, on a worker, and to its end
  // however slowly somebody reads; what it throws cuts the answer off.
  std::function<void(const SendPiece&)> write;
  // Returns the next piece of a body of any size, or "" after the last. It is called on a worker,
  // and only when the previous piece has been sent. An error cuts the response off.
  std::function<Result<std::string>()> next;
  std::vector<std::pair<std::string, std::string>> fields;
  bool was_ready = false;  // Before it was asked for (KeptReplies).
};

}  // namespace muster::web
