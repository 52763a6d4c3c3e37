#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "roles/feed_reader.h"
#include "roles/link_window.h"
#include "roles/repeat.h"
#include "roles/role.h"

namespace muster::roles::storage {

// Paces a storage node's replies to the other storage nodes. They share its link with feeds and
// acknowledgements, and a peer may ask for far more than that link carries.
//
// What a peer says about the bytes that it has received proves nothing. So the node sends itself a
// message through the server, behind its replies. When this *echo* returns, they have passed the
// link. Only a window of bytes may be unconfirmed, and no batch is much larger than that window.
//
// One request is read at a time, and the peers take turns.
class PeerReplies {
 public:
  static constexpr size_t kMaxWaiting = 64;  // Of one peer's requests. It repeats the others.
  static constexpr size_t kMinBatchBytes = 2 * kFloorBytesPerSecond;

  explicit PeerReplies(std::string machine) : machine_(std::move(machine)) {}

  // `read` is a ReadRecords or a ReadDigests. False: the peer has too many.
  bool add(const std::string& peer, Command read);
  // The read of records is done. Returns the batch as it answers the peer's request. There is none
  // if the read has failed, or if it is repeated with room for a large record.
  [[nodiscard]] std::optional<pb::Feed> on_records(const RecordsRead& read);
  void on_digests() { reading_.reset(); }
  void send(pb::Envelope reply, Effects& effects);

  // An echo is a Subscribe from this node, whose cursor counts the bytes before it.
  void on_echo(Instant now, const pb::Subscribe& echo);
  // Nothing is left on the earlier connection.
  void on_line_up();
  void keep_only(const std::function<bool(const std::string& peer)>& is_peer);
  // Begins the next read if there is room, and sends the echo when it is due.
  void advance(Instant now, Effects& effects);

  [[nodiscard]] size_t batch_bytes() const { return std::max(window_.bytes(), kMinBatchBytes); }
  [[nodiscard]] size_t pending() const;

 private:
  // Fewer unconfirmed bytes are not worth an echo. They cannot widen the window either.
  static constexpr size_t kEchoBytes = LinkWindow::kMinBytes / 4;
  static constexpr Duration kMaxQueue = seconds(1);

  struct Read {
    Command command;
    size_t record_bytes = 0;  // Of the first record, if it did not fit into a batch.
  };
  struct Echo {
    uint64_t bytes = 0;
    LinkWindow::Mark sent;
    Repeat saying{};
  };
  void begin_read(Effects& effects);

  std::string machine_;
  std::map<std::string, std::deque<Read>> waiting_;  // By peer. None is empty.
  std::string last_peer_;
  std::optional<Read> reading_;
  LinkWindow window_{FeedReader::kMaxBytes};
  uint64_t sent_ = 0, confirmed_ = 0;
  std::optional<Echo> echo_;
};

}  // namespace muster::roles::storage
