#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "roles/coordinator/voting/tolerance.h"
#include "roles/role.h"
#include "roles/text_store.h"

namespace muster::roles::coordinator {

// One machine's answer to one item.
struct Vote {
  std::string machine;
  std::string owner;  // Votes of one owner count once where owners must be distinct.
  Digest digest;      // Of its record.
  std::string numeric_class;
  Responses responses;       // One per request.
  std::string model_digest;  // Of what it was computed from; empty: not said.
  bool is_late = false;  // Its machine's turn was over: it could have waited to see who else votes.
  double tolerance = 0;  // As its engine measured it; 0: not measured.
  uint64_t choices = 0;  // Identifies the choices that the metrics take from its responses.
  uint64_t lot = 0;      // Breaks ties for the value. No machine can predict it.
  bool is_reused =
      false;  // It is from another run, so its machine is neither credited nor charged.
  bool has_shared_numbers = false;  // As in pb::StoredVote.

  // The members below describe a generation. Texts are named by tokens_hash().
  uint64_t text = 0;
  std::vector<uint64_t> drafts;  // That its machine was given, in order.
  // The epoch and number of its lease. A stored vote has epoch 0, and its position.
  std::pair<uint64_t, uint64_t> turn{};

  // Its machine was asked first. Unlike the order of arrival, every coordinator sees the same.
  [[nodiscard]] bool precedes(const Vote& other) const;

  [[nodiscard]] bool took_draft() const;
  // It had that text as a draft and passed over it. An engine stops at the draft that it accepts.
  [[nodiscard]] bool rejected(uint64_t other_text) const;
  // It rejected that text, and did not find it repairable.
  [[nodiscard]] bool refuted(uint64_t other_text) const;
};

// Names the generated tokens in GrantTerms and in a Vote.
uint64_t tokens_hash(const pb::Response& response);
// As Vote::text, also of a settled value.
uint64_t text_of(const Vote& vote);

// A vote without a model digest, from a worker that cannot report one, matches any model.
bool is_same_model(const Vote& a, const Vote& b);

// A class that does not promise equal bits says so in its name.
bool is_approximate(const std::string& numeric_class);

// Whether two answers to the same requests say the same, of the same model as it was loaded: from
// bytes that differ none agree, though the numbers may be close. Within a class that is not
// approximate: bit for bit. Else every log-likelihood within tolerance x (1 + tokens), and every
// greedy flag equal unless it is nearer to a tie than that. Two generations must also have the same
// tokens, text and ending, and close single log-probabilities; their greedy flags are not compared.
bool agree(const Vote& a, const Vote& b, double tolerance = kMinTolerance);

// Whether they differ by more than a near tie or a repair. Two texts can part at a near tie, so
// they contradict each other only if one was refuted as a draft.
bool contradicts(const Vote& a, const Vote& b, double tolerance);

// Where the tokens of two generations part; none if they are equal.
std::optional<uint32_t> first_different_token(const pb::Response& a, const pb::Response& b);

// How far one answer is from another to the same requests. Nats.
struct Deviation {
  bool same_bits = false;  // In everything that agree() looks at in two of one class.
  double largest = 0;      // Of the log-likelihoods.
  double allowed = 0;      // For that one; 0: only equal bits agree.
};
Deviation deviation(const Vote& vote, const Vote& value, double tolerance);

// Where the odd one's answer differs most from another, for a person: "request 2: -7.1, others
// -5.2".
std::string difference(const Vote& odd, const Vote& others);

}  // namespace muster::roles::coordinator
