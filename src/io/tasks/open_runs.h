#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "base/result.h"
#include "io/tasks/page_server.h"
#include "roles/role.h"
#include "wire/pages/appended_items.h"
#include "wire/pages/stored_images.h"

namespace muster::io {

// Carries out the ReadAppended commands of a coordinator. The items of an assignment stay in their
// stored form, so a conversation takes memory in proportion to its length. They are freed with the
// last list that read() has returned. Thread-safe for commands of different assignments.
class OpenRuns {
 public:
  // kTryLater: the server is unavailable. Any other error fails the job.
  Result<roles::AppendedRead> read(const roles::ReadAppended& command, PageServer& server);

 private:
  struct Stored {
    wire::AppendedItems items;
    wire::ImageDownloads images;
  };

  Result<std::shared_ptr<Stored>> items_before(const pb::JobKey& run, size_t count);

  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<Stored>> items_;  // By serialized pb::JobKey.
};

}  // namespace muster::io
