#include "sim/world/stand_in_pages.h"

#include <utility>

#include "base/digest.h"
#include "sim/world/stand_in_long_text.h"
#include "sim/world/stand_in_tasks.h"

namespace muster::sim {

pb::AppendedPage StandInPages::store(std::vector<eval::Item> items) {
  pb::AppendedPage page;
  page.set_digest(std::string(sha256("page " + std::to_string(pages_.size())).view()));
  page.set_items(static_cast<uint32_t>(items.size()));
  pages_[page.digest()] = std::move(items);
  return page;
}

// Like other simulated jobs, it declares only what every stand-in engine offers.
void make_open(const std::string& id, pb::JobRequest& request) {
  request.set_is_open(true);
  request.set_manifest(std::string(sha256(id).view()));
  request.clear_limit();
  request.clear_tasks();
  request.add_tasks("ask");
  request.add_kinds(pb::REQUEST_KIND_LOGLIKELIHOOD);
}

eval::Item turn_item(const std::string& model, int conversation, int turn,
                     std::optional<uint32_t> parent) {
  constexpr size_t kSystemPromptBytes = 300;
  constexpr uint32_t kMaxTurnTokens = 20;
  std::string prompt = model + std::string(kSystemPromptBytes, 'x') + std::to_string(conversation);
  for (int i = 0; i <= turn; ++i) prompt += " turn " + std::to_string(i);
  eval::Item item{.requests = {{prompt, "", eval::Kind::kGenerate}}, .parent = parent};
  item.requests.front().generation.max_tokens =
      model.ends_with(kLongTextModel) ? kLongTextTokens : kMaxTurnTokens;
  return item;
}

}  // namespace muster::sim
