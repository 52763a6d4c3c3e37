#include "io/database/remote_pages.h"

#include "base/cause.h"
#include "io/database/connection/connection.h"

namespace muster::io {

RemotePages::RemotePages(PageStore& store, const DatabaseAddress& address)
    : store_(store), locations_{Connection::to(address)->name()} {
  if (address.file().has_parent_path()) locations_.push_back(address.file().parent_path().string());
}

void RemotePages::hide_location(Error& error) const {
  for (const std::string& location : locations_) {
    if (!error.message.starts_with(location)) continue;
    const bool is_disk = error.code == Code::kDisk;
    error.message.replace(
        0, location.size(),
        is_disk ? "the server's database cannot be used" : "the server's database");
    if (is_disk) error = {Code::kTryLater, error.message, Cause::kPoolFull};
    return;
  }
}

}  // namespace muster::io
