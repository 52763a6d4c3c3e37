#pragma once

#include <vector>

#include "eval/item.h"
#include "wire/pb.h"

namespace muster::wire {

using PackedRequests = google::protobuf::RepeatedPtrField<pb::Request>;

// Appends the requests to an empty list. A context is sent once for consecutive requests that
// share it.
void pack_requests(const std::vector<eval::Request>& requests, PackedRequests& out);

// The requests with their contexts filled in. The first has an empty one if it was sent without.
std::vector<eval::Request> unpack_requests(const PackedRequests& packed);

pb::ImageRef to_message(const eval::Image& image);
// They have no readers.
std::vector<eval::Image> images_of(const pb::Request& request);

pb::Generation to_message(const eval::Generation& generation);
eval::Generation from_message(const pb::Generation& generation);

// The parts of the responses that metrics use. `Responses` is any range of pb::Response.
template <typename Responses>
std::vector<eval::Response> to_responses(const Responses& responses) {
  std::vector<eval::Response> out;
  out.reserve(static_cast<size_t>(responses.size()));
  for (const pb::Response& response : responses) {
    out.push_back({response.loglikelihood(), response.is_greedy(), response.text()});
    if (response.has_answer_offset()) out.back().answer_offset = response.answer_offset();
    out.back().is_ended_by_model =
        response.ending() == pb::ENDING_END_TOKEN || response.ending() == pb::ENDING_STOP_STRING;
  }
  return out;
}

}  // namespace muster::wire
