#pragma once

#include <optional>
#include <string>

#include "base/json.h"
#include "web/accounts/accounts.h"

// --share_weights sends a Hub model as a folder, because the pool cannot verify its files. The
// repository may be private, so only those who see its name in `muster jobs` get it on the website.
namespace muster::web {

inline bool may_see_hub_copies(const std::optional<Caller>& caller) {
  return caller && caller->person.role != io::PersonRole::kLender;
}

// Gives `model`, which has the schema ModelRef, a label such as "copy of org/name (3fa9c2d1)". No
// name on the Hub has a space, so the copy cannot pass for the original. `hub_name` is that of
// wire::shared_hub_name(), and may be empty.
inline void label_hub_copy(const std::optional<Caller>& caller, const std::string& hub_name,
                           Json& model) {
  constexpr size_t kShownDigits = 8;
  if (hub_name.empty() || !may_see_hub_copies(caller)) return;
  model["label"] = "copy of " + hub_name + " (" +
                   model.at("commit").get<std::string>().substr(0, kShownDigits) + ")";
}

}  // namespace muster::web
