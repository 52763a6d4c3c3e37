#include "client/folder_hint.h"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include "base/file.h"
#include "base/printable.h"

namespace muster::client {
namespace {

constexpr size_t kMaxListedNeighbours = 6;

std::vector<std::string> visible_subfolders(const Path& parent) {
  std::vector<std::string> names;
  std::error_code error, unreadable;
  auto entry = std::filesystem::directory_iterator(parent, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    std::string name = entry->path().filename().string();
    if (!name.starts_with('.') && entry->is_directory(unreadable)) names.push_back(std::move(name));
  }
  return names;
}

}  // namespace

std::string neighbour_folders_hint(const std::string& typed) {
  const Path missing = typed.substr(0, typed.find_last_not_of('/') + 1);
  const std::string parent = missing.parent_path().string(), wanted = missing.filename().string();
  std::vector<std::string> names = visible_subfolders(expanded(parent));
  if (names.empty()) return "";
  std::ranges::sort(names, {}, [&](const std::string& name) {
    return std::pair(wanted.end() - std::ranges::mismatch(wanted, name).in1, name);
  });
  std::string hint = "; " + printable(parent) + " has the folder" + (names.size() > 1 ? "s" : "");
  const size_t listed = std::min(names.size(), kMaxListedNeighbours);
  for (size_t i = 0; i < listed; ++i) hint += (i == 0 ? " " : ", ") + printable(names[i], 80);
  if (listed < names.size()) hint += " and " + std::to_string(names.size() - listed) + " more";
  return hint;
}

Error with_folder_hint(Error error, const pb::JobRequest& request) {
  const auto mentions = [&](const std::string& text) {
    return error.message.find(text) != std::string::npos;
  };
  // The name of a directory's pin has no slash, and therefore no parent.
  for (const std::string& name :
       {request.model().substr(0, request.model().find('@')), request.options().tokenizer().name(),
        request.options().adapter().name()}) {
    std::error_code missing;
    if (!std::filesystem::is_directory(Path(name).parent_path(), missing)) continue;
    const std::string hint = ". If you meant a folder, " + name + " does not exist";
    if (mentions(name) && !mentions(hint)) error.message += hint + neighbour_folders_hint(name);
  }
  return error;
}

}  // namespace muster::client
