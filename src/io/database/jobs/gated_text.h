#pragma once

#include <soci/soci.h>

#include <map>
#include <set>
#include <string>

#include "base/result.h"
#include "wire/pb.h"
#include "wire/visibility.h"

namespace muster::io {

// Keeps the text of a run's tasks from users whom wire::text_access() does not admit. It covers
// the runs that a coordinator built, in any state. The caller checks the owner of an upload.
//
// It caches what a few manifests list. Not thread-safe. It throws what SOCI does.
class GatedText {
 public:
  // kPermission with Cause::kGatedData for a page of a gated task. Also kPermission for another
  // owner's texts, and for a page that the run does not list, because all built runs and operators'
  // uploads share one key.
  Status check_page(soci::session& sql, const wire::JobViewer& viewer, const pb::JobRow& run,
                    const std::string& digest);

  // Removes the generated texts, their tokens and the extracted answers if the viewer may not read
  // them. A task of lm-eval counts as gated unless the result or the manifest says otherwise.
  void withhold(soci::session& sql, const wire::JobViewer& viewer, const pb::JobRow& run,
                pb::ItemChunk& chunk);

 private:
  struct Listing {
    std::set<std::string> open_tasks, open_pages, gated_pages;
  };
  // The pointer is valid until the next call.
  Result<const Listing*> listing(soci::session& sql, const pb::JobRow& run);
  bool is_gated(soci::session& sql, const pb::JobRow& run, const std::string& task);

  std::map<std::string, Listing> listings_;  // By manifest.
};

}  // namespace muster::io
