#include "eval/generation_defaults.h"

#include <algorithm>

#include "eval/generation_kwargs.h"

namespace muster::eval {

Json with_defaults_applied(Json kwargs) {
  const Json defaults = get_or_null(kwargs, kDefaultsKey);
  if (!defaults.is_object()) return kwargs;
  kwargs.erase(kDefaultsKey);
  const bool has_limit = !token_limit_keys(kwargs).empty();
  for (const auto& entry : defaults.items()) {
    const auto is_key = [&](const char* key) { return entry.key() == key; };
    if (has_limit && std::ranges::any_of(kTokenLimitKeys, is_key)) continue;
    if (get_or_null(kwargs, entry.key()).is_null()) kwargs[entry.key()] = entry.value();
  }
  return kwargs;
}

std::string without_defaults(const std::string& gen_kwargs) {
  Json kwargs = parse_gen_kwargs(gen_kwargs).value_or(Json::object());
  if (kwargs.erase(kDefaultsKey) == 0) return gen_kwargs;
  return kwargs.empty() ? "" : kwargs.dump();
}

}  // namespace muster::eval
