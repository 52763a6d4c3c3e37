#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "base/memory/movable_bytes.h"
#include "wire/pb.h"

namespace muster::roles {

// The responses to one item. A TextStore can take over the bulk of a generation. Its element here
// then has no text, and only the first token id and log-probability; whole() has everything.
class Responses : public std::vector<pb::Response> {
 public:
  using std::vector<pb::Response>::vector;
  Responses() = default;
  Responses(std::vector<pb::Response> responses)
      : std::vector<pb::Response>(std::move(responses)) {}

  [[nodiscard]] std::vector<pb::Response> whole() const;
  // The text of the first response. It is cheaper than whole().
  [[nodiscard]] SharedBytes text() const;
  // Calls `compare` with both lists, in which every part that may differ is whole.
  template <typename Compare>
  [[nodiscard]] auto compare_with(const Responses& other, const Compare& compare) const {
    const bool with_text = text_ != other.text_;
    if (!with_text && logprobs_ == other.logprobs_) return compare(*this, other);
    return compare(restored(with_text), other.restored(with_text));
  }

 private:
  friend class TextStore;
  [[nodiscard]] std::vector<pb::Response> restored(bool with_text) const;

  std::shared_ptr<const MovableBytes> text_;      // The text, then a Response with the token ids.
  std::shared_ptr<const MovableBytes> logprobs_;  // A Response with only those.
  size_t text_bytes_ = 0;
};

// Holds each generated text of a job once, however many votes have it, so that the host can move it
// to disk.
class TextStore {
 public:
  static constexpr size_t kBatchBytes = 8U << 20;

  // Does nothing unless the responses are one generation that is not stored yet.
  void store(Responses& responses);
  // What has been added since the last batch, once that is kBatchBytes; until then nothing.
  [[nodiscard]] std::vector<std::shared_ptr<MovableBytes>> take_batch();

 private:
  std::shared_ptr<const MovableBytes> intern(const std::string& text, const pb::Response& numbers);

  std::map<Digest, std::shared_ptr<MovableBytes>> stored_;
  std::vector<std::shared_ptr<MovableBytes>> batch_;
  size_t batch_bytes_ = 0;
};

}  // namespace muster::roles
