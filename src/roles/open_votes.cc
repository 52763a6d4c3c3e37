#include "roles/open_votes.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "base/digest.h"
#include "wire/segments.h"

namespace muster::roles {
namespace {

using TokenIds = google::protobuf::RepeatedField<uint32_t>;

std::string text_digest(const pb::Response& text) {
  return std::string(sha256(text.SerializeAsString()).view());
}

}  // namespace

void set_responses(std::vector<pb::Response> responses, pb::StoredVote& vote, pb::OpenVotes& part) {
  if (!responses.empty() && !responses.front().token_ids().empty()) {
    pb::Response text;
    text.mutable_text()->swap(*responses.front().mutable_text());
    text.mutable_token_ids()->Swap(responses.front().mutable_token_ids());
    vote.set_text_digest(text_digest(text));
    if (std::ranges::count(part.votes(), vote.text_digest(), &pb::StoredVote::text_digest) == 1)
      *part.add_texts() = std::move(text);
  }
  for (pb::Response& response : responses) *vote.add_responses() = std::move(response);
}

std::vector<pb::Response> responses_of(const pb::StoredVote& vote, const pb::OpenVotes& part) {
  std::vector<pb::Response> responses(vote.responses().begin(), vote.responses().end());
  if (vote.text_digest().empty() || responses.empty()) return responses;
  for (const pb::Response& text : part.texts()) {
    if (text_digest(text) != vote.text_digest()) continue;
    responses.front().MergeFrom(text);
    return responses;
  }
  return {};
}

void replace_votes(const pb::OpenVotes& part, pb::OpenVotes& stored) {
  pb::OpenVotes earlier = std::exchange(stored, part);
  if (part.texts().empty()) stored.mutable_texts()->Swap(earlier.mutable_texts());
}

std::vector<pb::OpenVotes> from_unfinished_answer(const pb::ItemResult& item) {
  std::vector<pb::OpenVotes> parts;
  std::vector<pb::Response> responses;
  TokenIds earlier_tokens;
  for (const pb::FirstVote& entry : item.first_votes()) {
    if (entry.has_segment() && (parts.empty() || !parts.back().votes().empty())) {
      for (const pb::Response& response : std::exchange(responses, {}))
        earlier_tokens.MergeFrom(response.token_ids());
      pb::OpenVotes& part = parts.emplace_back();
      part.set_request_digest(item.request_digest());
      part.set_segment(static_cast<uint32_t>(parts.size() - 1));
      part.set_segment_digest(wire::segment_digest(item.request_digest(), earlier_tokens));
    }
    if (entry.has_segment()) {
      responses.push_back(entry.segment());
      continue;
    }
    const auto voter = std::find_if(item.votes().begin(), item.votes().end(), [&](const auto& one) {
      return one.machine() == entry.machine();
    });
    if (parts.empty() || voter == item.votes().end()) break;
    pb::OpenVotes& part = parts.back();
    pb::StoredVote& vote = *part.add_votes();
    vote.set_machine(entry.machine());
    vote.set_owner(voter->owner());
    // The class must be that of the numbers, or they would be compared with the wrong precision.
    vote.set_numeric_class(part.votes_size() == 1 ? voter->numeric_class()
                                                  : part.votes(0).numeric_class());
    vote.set_model_digest(entry.model_digest());
    vote.set_tolerance(entry.tolerance());
    vote.set_reused(voter->reused());
    vote.set_has_shared_numbers(true);
    set_responses(responses, vote, part);
  }
  return parts;
}

std::vector<pb::OpenVotes> take_unfinished_answers(pb::ItemChunk& chunk) {
  std::vector<pb::OpenVotes> parts;
  for (pb::ItemResult& item : *chunk.mutable_results()) {
    // One with only a digest withdraws an answer after a dispute. The stored votes stay.
    if (item.marks() != 0 || !item.responses().empty() || item.request_digest().empty()) continue;
    std::ranges::move(from_unfinished_answer(item), std::back_inserter(parts));
    item.Clear();
  }
  return parts;
}

}  // namespace muster::roles
