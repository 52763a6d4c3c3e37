#include "io/database/jobs/unused_files.h"

#include <algorithm>
#include <span>
#include <vector>

#include "base/digest.h"
#include "io/database/jobs/page_rows.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/rows.h"
#include "wire/job_state.h"
#include "wire/model/shared_weights.h"
#include "wire/pages/pages.h"
#include "wire/runs/submitters.h"

namespace muster::io {
namespace {

constexpr size_t kRunsPerFileQuery = 200;

std::set<std::string> weight_keys_of(const pb::JobRow& run) {
  std::set<std::string> keys;
  if (!run.model().has_shared()) return keys;
  for (const pb::Submitter& submitter : wire::submitters_of(run)) {
    for (const pb::SharedFile& file : run.model().shared().files())
      keys.insert(wire::shared_file_key(submitter.researcher(), file));
  }
  return keys;
}

std::vector<std::string> page_digests_of(soci::session& sql, const pb::JobRow& run) {
  if (wire::manifest_of(run).empty()) return {};
  const std::string owner = wire::page_owner(run);
  const auto read = [&](const std::string& digest) { return read_page(sql, owner, digest); };
  return wire::list_run_pages(run, read).value_or(std::vector<std::string>());
}

}  // namespace

void UnusedFiles::add_removed(soci::session& sql, const pb::JobRow& run) {
  page_owner_ = wire::page_owner(run);
  has_removed_run_ = true;
  for (std::string& digest : page_digests_of(sql, run)) pages_.insert(std::move(digest));
  weights_.merge(weight_keys_of(run));
}

void UnusedFiles::add_pages_of(soci::session& sql, const std::string& owner) {
  page_owner_ = owner;
  const soci::rowset<std::string> names =
      (sql.prepare << "SELECT digest FROM pages WHERE owner = :owner", soci::use(owner));
  for (const std::string& name : names) pages_.insert(from_hex(name).value_or(""));
}

void UnusedFiles::add_weights_lost(const pb::JobRow& before, const pb::JobRow& after) {
  const std::set<std::string> kept = weight_keys_of(after);
  for (const std::string& key : weight_keys_of(before)) {
    if (!kept.contains(key)) weights_.insert(key);
  }
}

void UnusedFiles::keep_files_of(soci::session& sql, const pb::JobRow& run) {
  for (const std::string& key : weight_keys_of(run)) weights_.erase(key);
  if (pages_.empty() || wire::page_owner(run) != page_owner_) return;
  const std::string& manifest = wire::manifest_of(run);
  if (manifest.empty() && run.frozen_digest().empty() && !wire::is_over(run.state()))
    building_since_ms_ = std::min(building_since_ms_, run.accepted_at_ms());
  if (!seen_manifests_.insert(manifest).second && run.appended().empty()) return;
  for (const std::string& digest : page_digests_of(sql, run)) pages_.erase(digest);
}

std::set<std::string> UnusedFiles::erase(Connection& connection) {
  soci::session& sql = connection.session();
  // A researcher's pages belong to that researcher's uploads.
  const std::string researcher = weights_.empty() ? page_owner_ : "";
  std::string last_job;
  long long last_run = 0;
  while (!pages_.empty() || !weights_.empty()) {
    std::vector<std::string> jobs(kRunsPerFileQuery), texts(kRunsPerFileQuery);
    std::vector<long long> runs(kRunsPerFileQuery);
    sql << "SELECT job, run, " << abridged_row_of("jobs")
        << " FROM jobs WHERE :researcher IN ('', researcher) AND (job, run) > (:job, " << last_run
        << ") ORDER BY job, run LIMIT " << kRunsPerFileQuery,
        soci::use(researcher), soci::use(last_job), soci::into(jobs), soci::into(runs),
        soci::into(texts);
    if (!sql.got_data() || jobs.empty()) break;
    for (const std::string& text : texts) {
      if (pb::JobRow run; from_text(text, run)) {
        keep_files_of(sql, run);
      } else if (!has_removed_run_) {
        pages_.clear();  // Any of them may be that run's.
      }
    }
    last_job = jobs.back();
    last_run = runs.back();
    connection.got_on();
  }
  const std::vector<std::string> unused(pages_.begin(), pages_.end());
  for (std::span rest(unused); !rest.empty();) {
    const auto some = rest.first(std::min(kPagesPerStatement, rest.size()));
    rest = rest.subspan(some.size());
    sql << "DELETE FROM pages WHERE owner = :owner AND used_ms < " << building_since_ms_
        << " AND digest IN " << sql_list_of(some),
        soci::use(page_owner_);
    connection.got_on();
  }
  return weights_;
}

}  // namespace muster::io
