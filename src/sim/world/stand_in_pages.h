#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "eval/item.h"
#include "wire/pb.h"

namespace muster::sim {

// The pages of open jobs. They survive every fault.
class StandInPages {
 public:
  pb::AppendedPage store(std::vector<eval::Item> items);
  // `page` was stored (checked).
  [[nodiscard]] const std::vector<eval::Item>& read(const pb::AppendedPage& page) const {
    return pages_.at(page.digest());
  }

 private:
  std::map<std::string, std::vector<eval::Item>> pages_;  // By digest.
};

// Turns the request into that of an open job. Different `id`s give different jobs.
void make_open(const std::string& id, pb::JobRequest& request);

// A request for text in a conversation with this model. Texts have 1 to 20 tokens, or several
// segments with kLongTextModel.
eval::Item turn_item(const std::string& model, int conversation, int turn,
                     std::optional<uint32_t> parent);

}  // namespace muster::sim
