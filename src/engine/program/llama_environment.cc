#include "engine/program/llama_environment.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

namespace muster::engine {
namespace {

// libllama allocates its KV cache itself. The cells of texts that grow together alternate in it, so
// with small pages nearly every key costs a TLB miss. glibc has this setting from version 2.35 on.
// A later entry overrides it.
void request_huge_pages() {
  const char* others = std::getenv("GLIBC_TUNABLES");
  const std::string rest = others == nullptr ? "" : std::string(":") + others;
  ::setenv("GLIBC_TUNABLES", ("glibc.malloc.hugetlb=1" + rest).c_str(), 1);
}

bool looks_like_credential(std::string_view name, std::string_view value) {
  constexpr auto kEndings = std::to_array<std::string_view>({"TOKEN", "KEY", "SECRET", "PASSWORD"});
  const bool is_address = name.ends_with("_proxy") || name.ends_with("_PROXY") ||
                          value.find("://") != std::string_view::npos;
  return std::ranges::any_of(kEndings, [&](auto ending) { return name.ends_with(ending); }) ||
         (is_address && value.find('@') != std::string_view::npos);
}

// A file that takes over the engine could return them as an answer. Other variables stay, because
// each GPU driver has its own.
void remove_credentials() {
  std::vector<std::string> names;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view variable = *entry, name = variable.substr(0, variable.find('='));
    if (looks_like_credential(name, variable.substr(name.size()))) names.emplace_back(name);
  }
  for (const std::string& name : names) ::unsetenv(name.c_str());
}

}  // namespace

void prepare_llama_environment() {
  request_huge_pages();
  remove_credentials();
}

}  // namespace muster::engine
