#include "roles/server/appended_pages.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/cause.h"
#include "base/digest.h"
#include "base/name_key.h"
#include "wire/job_limits.h"
#include "wire/pages/appended_items.h"
#include "wire/route.h"

namespace muster::roles::server {
namespace {

Status check_appended_page(const pb::AppendedPage& page) {
  const auto parts = wire::parts_of(wire::to_page_ref(page));
  const auto is_digest = [](const std::string& part) {
    return Digest::from_bytes(part).has_value();
  };
  if (!std::all_of(page.images().begin(), page.images().end(), wire::is_valid_image))
    return fail(Code::kInvalidArgument, "an image needs a digest and at most 16 parts");
  if (page.items() >= 1 && page.items() <= wire::kMostPageItems &&
      parts.size() <= wire::kMaxPageParts && std::ranges::all_of(parts, is_digest))
    return {};
  return fail(Code::kInvalidArgument, "a page needs 1 to 65 digests and 1 to 256 items");
}

bool has_appended(const pb::JobRow& run, const pb::Append& append) {
  size_t first = 0;
  for (const pb::AppendedPage& page : run.appended()) {
    if (first == append.first())
      return page.SerializeAsString() == append.page().SerializeAsString();
    first += page.items();
  }
  return false;
}

Status check_next_page(const pb::JobRow& run, const pb::Append& append) {
  MUSTER_TRY_STATUS(check_appended_page(append.page()));
  if (run.is_closed()) return fail(Code::kFailed, "the job is closed", Cause::kJobClosed);
  const size_t items = wire::appended_item_count(run);
  if (append.first() != items) {
    return fail(Code::kInvalidArgument, "the job has " + std::to_string(items) +
                                            " items, so a new page cannot begin with item " +
                                            std::to_string(append.first()));
  }
  size_t parts = wire::parts_of(append.page()).size();
  for (const pb::AppendedPage& page : run.appended()) parts += wire::parts_of(page).size();
  if (items + append.page().items() <= wire::kMaxOpenJobItems && parts <= wire::kMaxAppendedPages)
    return {};
  return fail(Code::kFailed,
              "an open job has at most " + std::to_string(wire::kMaxOpenJobItems) + " items on " +
                  std::to_string(wire::kMaxAppendedPages) + " pages; open another one",
              Cause::kJobClosed);
}

}  // namespace

Status may_append(const pb::Holder& holder, const pb::JobRow& run) {
  const bool is_submitter = holder.role() == pb::POOL_ROLE_OPERATOR
                                ? run.researcher().empty()
                                : holder.role() == pb::POOL_ROLE_RESEARCHER &&
                                      !run.researcher().empty() &&
                                      is_same_name(holder.owner(), run.researcher());
  if (is_submitter) return {};
  return fail(Code::kPermission, "only the submitter of an open job may extend or close it");
}

Result<std::optional<pb::JobRow>> after_append(const pb::JobRow& run, const pb::Append& append) {
  if (!wire::route_of(run.request()).takes_appends())
    return fail(Code::kInvalidArgument, "that job is not an open job");
  const bool adds = append.has_page() && !has_appended(run, append);
  if (adds) MUSTER_TRY_STATUS(check_next_page(run, append));
  if (!adds && (run.is_closed() || !append.close())) return std::optional<pb::JobRow>();
  pb::JobRow row = run;
  if (adds) {
    pb::AppendedPage& page = *row.add_appended() = append.page();
    page.DiscardUnknownFields();
  }
  row.set_total_items(static_cast<int64_t>(wire::appended_item_count(row)));
  row.set_is_closed(append.close());
  return std::optional(std::move(row));
}

}  // namespace muster::roles::server
