#include "io/database/jobs/page_archive.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <vector>

#include "base/cause.h"
#include "base/digest.h"
#include "base/hex.h"
#include "base/name_key.h"
#include "base/printable.h"
#include "io/database/connection/dialect.h"
#include "io/database/jobs/answer_rows.h"
#include "io/database/jobs/experiment_rows.h"
#include "io/database/jobs/grading_rows.h"
#include "io/database/jobs/page_rows.h"
#include "io/database/jobs/recount.h"
#include "io/database/jobs/reported_scores.h"
#include "io/database/jobs/revise_job.h"
#include "io/database/jobs/unused_files.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/open_vote_rows.h"
#include "io/database/schema/private_jobs.h"
#include "io/database/schema/rows.h"
#include "roles/server/permissions.h"
#include "wire/bounds.h"
#include "wire/job_state.h"
#include "wire/pages/page_transfer.h"
#include "wire/pages/pages.h"
#include "wire/route.h"

namespace muster::io {
namespace {

// zlib adds a few bytes per 16 KiB to data that it cannot compress.
constexpr size_t kMaxPackedPageBytes = wire::kMostPageBytes + 1024;
constexpr size_t kRunsPerSweepQuery = 500;

using Digests = std::span<const std::string>;

// The key of the caller's pages, as wire::page_owner() gives it for the caller's jobs.
Result<std::string> pages_key_of(const pb::Holder& caller) {
  if (caller.role() != pb::POOL_ROLE_RESEARCHER) return std::string();
  std::string key = key_of(caller.owner());
  if (!key.empty()) return key;
  return fail(Code::kPermission, "uploading requests requires a token that names its researcher");
}

Status check_digest_list(const google::protobuf::RepeatedPtrField<std::string>& digests, int most) {
  const auto is_digest = [](const std::string& bytes) {
    return Digest::from_bytes(bytes).has_value();
  };
  if (digests.size() <= most && std::all_of(digests.begin(), digests.end(), is_digest)) return {};
  return fail(Code::kInvalidArgument,
              "a call may name up to " + std::to_string(most) + " digests of 32 bytes");
}

// `job` may be the beginning of an id. Run 0 is the latest. The row is abridged.
Result<pb::JobRow> read_named_run(soci::session& sql, const std::string& job, uint32_t run,
                                  const wire::JobViewer& viewer) {
  const std::string shown = "'" + printable(job, 100) + "'";
  const Error unknown{Code::kNotFound,
                      (run > 0 ? "no run " + std::to_string(run) + " of job " : "no job ") + shown +
                          " is in this pool"};
  if (job.empty() || job.size() > 64 || !is_hex(job, job.size())) return fail(unknown);
  const std::string end = job + "g";
  std::vector<std::string> ids(2);
  sql << "SELECT DISTINCT job FROM jobs WHERE job >= :first AND job < :last AND " +
             visible_to(viewer) + " LIMIT 2",
      soci::use(job), soci::use(end), soci::into(ids);
  if (!sql.got_data()) return fail(unknown);
  if (ids.size() > 1) return fail(Code::kInvalidArgument, "several job ids begin with " + shown);
  std::string text;
  sql << "SELECT " + abridged_row_of("jobs") + " FROM jobs WHERE job = :job" +
             (run > 0 ? " AND run = " + std::to_string(run) : "") + " ORDER BY run DESC LIMIT 1",
      soci::use(ids.front()), soci::into(text);
  if (!sql.got_data()) return fail(unknown);
  pb::JobRow row;
  if (from_text(text, row)) return row;
  return fail(Code::kDisk, "the database's row of job " + shown + " cannot be read");
}

Status mark_pages_used(SharedConnection& database, const std::string& owner, Digests digests,
                       long long at_ms) {
  for (size_t first = 0; first < digests.size(); first += kPagesPerStatement) {
    const Digests some =
        digests.subspan(first, std::min(kPagesPerStatement, digests.size() - first));
    MUSTER_TRY_STATUS(database.write([&](soci::session& sql) -> Status {
      sql << "UPDATE pages SET used_ms = " << at_ms << " WHERE owner = :owner AND used_ms < "
          << at_ms << " AND digest IN " << sql_list_of(some),
          soci::use(owner);
      return {};
    }));
  }
  return {};
}

// In hexadecimal.
std::set<std::string> stored_digests(soci::session& sql, const std::string& owner,
                                     Digests digests) {
  const soci::rowset<std::string> rows =
      (sql.prepare << "SELECT digest FROM pages WHERE owner = :owner AND digest IN "
                   << sql_list_of(digests),
       soci::use(owner));
  return {rows.begin(), rows.end()};
}

struct SentPage {
  const std::string &digest, &packed;

  [[nodiscard]] long long counted_bytes() const {
    return std::max<long long>(PageArchive::kMinPageBytes, std::ssize(packed));
  }
};

// By their digests in hexadecimal.
Result<std::map<std::string, SentPage>> checked_pages_of(const pb::PutPage& asked) {
  std::map<std::string, SentPage> pages;
  size_t bytes = 0;
  const auto add = [&](const auto& page) -> Status {
    MUSTER_TRY(const Digest digest, Digest::from_bytes(page.digest()));
    bytes += page.packed().size();
    if (bytes > kMaxPackedPageBytes) {
      return fail(Code::kDataLoss, "the call has " + std::to_string(bytes) +
                                       " bytes of pages; the limit is " +
                                       std::to_string(kMaxPackedPageBytes));
    }
    MUSTER_TRY_STATUS(wire::unpack_page(page.digest(), page.packed()));
    pages.emplace(digest.hex(), SentPage{page.digest(), page.packed()});
    return {};
  };
  if (asked.further_size() >= wire::kMaxPagesPerCall)
    return fail(Code::kInvalidArgument,
                "a call may store up to " + std::to_string(wire::kMaxPagesPerCall) + " pages");
  MUSTER_TRY_STATUS(add(asked));
  for (const pb::PutPage::Further& page : asked.further()) MUSTER_TRY_STATUS(add(page));
  return pages;
}

Status check_reportable(const pb::Holder& caller, const pb::JobRow& row) {
  MUSTER_TRY(const std::string key, pages_key_of(caller));
  if (caller.role() == pb::POOL_ROLE_COORDINATOR || key != key_of(row.researcher())) {
    return fail(Code::kPermission,
                "job " + row.job() + " is another user's; only its owner may report its metrics");
  }
  if (!wire::route_of(row).is_upload()) {
    return fail(Code::kUnsupported, "job " + row.job() +
                                        " has built-in tasks, whose metrics the pool computes; "
                                        "only a job from 'muster ask' takes a report");
  }
  if (row.state() == pb::JOB_STATE_DONE) return {};
  return fail(Code::kUnsupported, "job " + row.job() + " has the state '" +
                                      std::string(wire::to_word(row.state())) +
                                      "'; only a finished job takes a report");
}

Result<wire::JobViewer> calling_user(const pb::Holder& caller) {
  if (caller.role() != pb::POOL_ROLE_COORDINATOR) return wire::job_viewer_of(caller);
  return fail(Code::kPermission, "only a user may read or add gradings and experiments");
}

// The next runs after `last` that are running or ended at `cutoff_ms` or later.
Result<std::vector<pb::JobRow>> recent_runs_after(soci::session& sql, const pb::JobRow& last,
                                                  int64_t cutoff_ms) {
  const soci::rowset<std::string> texts =
      (sql.prepare << "SELECT " << abridged_row_of("jobs")
                   << " FROM jobs WHERE (job, run) > (:job, " << last.run()
                   << ") AND (ended_ms >= " << cutoff_ms << " OR state NOT IN "
                   << list_of_what_is_over() << ") ORDER BY job, run LIMIT " << kRunsPerSweepQuery,
       soci::use(last.job()));
  std::vector<pb::JobRow> rows;
  for (const std::string& text : texts) {
    if (!from_text(text, rows.emplace_back())) {
      return fail(Code::kDisk, "a row of the table jobs cannot be read");
    }
  }
  return rows;
}

}  // namespace

PageArchive::PageArchive(const DatabaseAddress& address, Options options)
    : options_(std::move(options)), writer_(address), reader_(address) {}

Result<pb::MissingPagesReply> PageArchive::missing(const pb::Holder& caller,
                                                   const pb::MissingPages& asked) {
  MUSTER_TRY(const std::string owner, pages_key_of(caller));
  MUSTER_TRY_STATUS(check_digest_list(asked.digests(), wire::kMaxPagesPerCall));
  const std::vector<std::string> digests(asked.digests().begin(), asked.digests().end());
  if (digests.empty()) return pb::MissingPagesReply();
  MUSTER_TRY_STATUS(mark_pages_used(writer_, owner, digests, options_.now_ms()));
  return writer_.read([&](soci::session& sql) -> Result<pb::MissingPagesReply> {
    const std::set<std::string> stored = stored_digests(sql, owner, digests);
    pb::MissingPagesReply reply;
    for (const std::string& digest : digests) {
      if (!stored.contains(to_hex(digest))) reply.add_digests(digest);
    }
    return reply;
  });
}

Result<pb::PutPageReply> PageArchive::put(const pb::Holder& caller, const pb::PutPage& asked) {
  MUSTER_TRY(const std::string owner, pages_key_of(caller));
  MUSTER_TRY(const auto pages, checked_pages_of(asked));
  std::vector<std::string> digests;
  for (const auto& [name, page] : pages) digests.push_back(page.digest);
  swept_owners_.erase(owner);
  const long long now = options_.now_ms();
  return writer_.write([&](soci::session& sql) -> Result<pb::PutPageReply> {
    if (!owner.empty()) {
      const std::set<std::string> stored = stored_digests(sql, owner, digests);
      int64_t added = 0;
      for (const auto& [name, page] : pages)
        added += stored.contains(name) ? 0 : page.counted_bytes();
      MUSTER_TRY_STATUS(take_quota(sql, owner, added));
    }
    for (const auto& [name, page] : pages) {
      sql << "INSERT INTO pages (owner, digest, bytes, used_ms, data) VALUES (:owner, :digest, "
          << page.counted_bytes() << ", " << now << ", " << binary_literal(sql, page.packed)
          << ") ON CONFLICT (owner, digest) DO UPDATE SET used_ms = excluded.used_ms",
          soci::use(owner), soci::use(name);
    }
    return pb::PutPageReply();
  });
}

// It sums the owner's pages only at their first upload, and when the running total is too high.
Status PageArchive::take_quota(soci::session& sql, const std::string& owner, int64_t bytes) {
  if (bytes == 0) return {};
  int64_t& counted = counted_bytes_.try_emplace(owner, options_.quota_bytes).first->second;
  if (counted + bytes > options_.quota_bytes) {
    long long stored = 0;
    sql << "SELECT CAST(COALESCE(SUM(bytes), 0) AS BIGINT) FROM pages WHERE owner = :owner",
        soci::use(owner), soci::into(stored);
    counted = stored;
  }
  if (counted + bytes <= options_.quota_bytes) {
    counted += bytes;
    return {};
  }
  return fail(Code::kUnsupported,
              "your uploads would take " + std::to_string(counted + bytes) +
                  " bytes on the server; the limit is " + std::to_string(options_.quota_bytes) +
                  ". 'muster rm' frees a run's upload, and the server deletes one that has been "
                  "unused for --retain days",
              Cause::kUsageQuota);
}

Result<pb::PutReportReply> PageArchive::report(const pb::Holder& caller,
                                               const pb::PutReport& asked) {
  const bool has_scores = asked.has_items() || asked.has_scores();
  if (!has_scores || !asked.report().empty()) MUSTER_TRY_STATUS(wire::parse_report(asked.report()));
  return writer_.write([&](soci::session& sql) -> Result<pb::PutReportReply> {
    MUSTER_TRY(const pb::JobRow row,
               read_named_run(sql, asked.job(), asked.run(), wire::job_viewer_of(caller)));
    MUSTER_TRY_STATUS(check_reportable(caller, row));
    if (has_scores) MUSTER_TRY_STATUS(store_reported_scores(sql, row, asked));
    if (asked.report().empty()) return pb::PutReportReply();
    const long long run = row.run(), now = options_.now_ms();
    sql << "INSERT INTO reports (job, run, reporter, at_ms, report) VALUES (:job, :run, :reporter, "
           ":at, :report) ON CONFLICT (job, run) DO UPDATE SET at_ms = excluded.at_ms, report = "
           "excluded.report",
        soci::use(row.job()), soci::use(run), soci::use(row.researcher()), soci::use(now),
        soci::use(asked.report());
    return pb::PutReportReply();
  });
}

Result<pb::GetPageReply> PageArchive::get(const pb::Holder& caller, const pb::GetPage& asked) {
  MUSTER_TRY_STATUS(Digest::from_bytes(asked.digest()));
  MUSTER_TRY_STATUS(check_digest_list(asked.further(), wire::kMaxPagesPerCall));
  return reader_.read([&](soci::session& sql) -> Result<pb::GetPageReply> {
    MUSTER_TRY(const pb::JobRow row,
               read_named_run(sql, asked.job(), asked.run(), wire::job_viewer_of(caller)));
    MUSTER_TRY_STATUS(roles::server::may_read_items(caller, row));
    if (wire::manifest_of(row).empty()) {
      return fail(Code::kNotFound, "job " + row.job() + " has no pages");
    }
    const auto read = [&](const std::string& digest) -> Result<std::string> {
      MUSTER_TRY_STATUS(gated_.check_page(sql, wire::job_viewer_of(caller), row, digest));
      return read_page(sql, wire::page_owner(row), digest);
    };
    pb::GetPageReply reply;
    MUSTER_TRY(*reply.mutable_packed(), read(asked.digest()));
    // Reading a page shows its size, so the one before stands in for it.
    size_t last = reply.packed().size(), bytes = last;
    for (const std::string& digest : asked.further()) {
      if (bytes + last > wire::kMaxPageBytesPerCall) break;
      auto page = read(digest);
      if (!page) break;  // The caller gets the error when it asks for this page.
      bytes += last = page->size();
      reply.add_further(*std::move(page));
    }
    return reply;
  });
}

Result<pb::FindAnswersReply> PageArchive::find(const pb::FindAnswers& asked) {
  MUSTER_TRY_STATUS(check_digest_list(asked.request_digests(), kMaxFindDigests));
  return reader_.read([&](soci::session& sql) -> Result<pb::FindAnswersReply> {
    MUSTER_TRY(const pb::JobRow row,
               read_named_run(sql, asked.job(), asked.run(), wire::JobViewer::all_seeing()));
    return find_answers(sql, row, asked,
                        options_.reuse ? AnswerSource::kAnyRun : AnswerSource::kOwnRun);
  });
}

Result<pb::PutGradingReply> PageArchive::keep_grading(const pb::Holder& caller,
                                                      const pb::PutGrading& asked) {
  MUSTER_TRY(const wire::JobViewer author, calling_user(caller));
  return writer_.write([&](soci::session& sql) -> Result<pb::PutGradingReply> {
    MUSTER_TRY(const pb::JobRow named, read_named_run(sql, asked.job(), asked.run(), author));
    const pb::JobRow run = lock_run(sql, {named.job(), named.run()});
    if (run.job().empty()) return fail(Code::kNotFound, "job " + named.job() + " was removed");
    pb::PutGradingReply reply;
    MUSTER_TRY(*reply.mutable_id(), write_grading_part(sql, author, run, asked, options_.now_ms()));
    return reply;
  });
}

// A run that is not found has no gradings.
Result<pb::GetGradingsReply> PageArchive::gradings(const pb::Holder& caller,
                                                   const pb::GetGradings& asked) {
  MUSTER_TRY(const wire::JobViewer viewer, calling_user(caller));
  return reader_.read([&](soci::session& sql) -> Result<pb::GetGradingsReply> {
    if (!asked.id().empty()) return grades(sql, caller, asked);
    pb::GetGradingsReply reply;
    size_t bytes = 0;
    for (const pb::GradedRun& named : asked.runs()) {
      if (bytes > wire::kMaxEnvelopeBytes || reply.runs_size() == wire::kMaxListedGradedRuns) break;
      pb::GradedRun& listed = *reply.add_runs();
      const auto run = read_named_run(sql, named.job(), named.run(), viewer);
      if (!run && run.error().code == Code::kNotFound) continue;
      if (!run) return fail(run.error());
      MUSTER_TRY(const wire::Gradings kept, read_gradings(sql, *run, viewer));
      listed.mutable_gradings()->Assign(kept.begin(), kept.end());
      bytes += listed.ByteSizeLong();
    }
    return reply;
  });
}

Result<pb::GetGradingsReply> PageArchive::grades(soci::session& sql, const pb::Holder& caller,
                                                 const pb::GetGradings& asked) {
  if (asked.runs_size() != 1 || asked.to() - asked.from() > uint32_t{wire::kGradesPerPart})
    return fail(Code::kInvalidArgument, "a call may read up to 256 grades of one run");
  const wire::JobViewer viewer = wire::job_viewer_of(caller);
  MUSTER_TRY(const pb::JobRow run,
             read_named_run(sql, asked.runs(0).job(), asked.runs(0).run(), viewer));
  MUSTER_TRY_STATUS(roles::server::may_read_items(caller, run));
  MUSTER_TRY(const wire::Gradings kept, read_gradings(sql, run, viewer));
  if (std::ranges::none_of(kept, [&](const auto& one) { return one.info().id() == asked.id(); }))
    return fail(Code::kNotFound, "job " + run.job() + " has no such grading");
  pb::GetGradingsReply reply;
  pb::ItemScores& found = *reply.mutable_grades();
  MUSTER_TRY(found, read_grades(sql, run.job(), run.run(), asked.id(), asked.task(), asked.from(),
                                asked.to()));
  // An answer or a reason may quote the task's text.
  pb::ItemChunk chunk;
  chunk.set_task(asked.task());
  for (const pb::ItemScore& item : found.items())
    *chunk.add_results()->mutable_grade() = item.grade();
  gated_.withhold(sql, viewer, run, chunk);
  for (int i = 0; i < found.items_size(); ++i)
    *found.mutable_items(i)->mutable_grade() = chunk.results(i).grade();
  return reply;
}

Result<pb::PutExperimentReply> PageArchive::keep_experiment(const pb::Holder& caller,
                                                            const pb::PutExperiment& asked) {
  MUSTER_TRY(const wire::JobViewer author, calling_user(caller));
  const std::string researcher = key_of(author.name);
  // An empty name stands for the operators.
  if (researcher.empty() && !author.sees_all)
    return fail(Code::kPermission, "only a researcher or an operator has experiments");
  return writer_.write([&](soci::session& sql) -> Result<pb::PutExperimentReply> {
    pb::PutExperimentReply reply;
    MUSTER_TRY(*reply.mutable_id(), change_experiments(sql, researcher, asked, options_.now_ms()));
    return reply;
  });
}

Result<pb::GetExperimentsReply> PageArchive::experiments(const pb::Holder& caller,
                                                         const pb::GetExperiments& asked) {
  constexpr size_t kMaxListed = 64;
  ExperimentFilter filter{
      .only_own = true, .name = asked.name(), .job = asked.job(), .run = asked.run()};
  MUSTER_TRY(filter.viewer, calling_user(caller));
  if (asked.has_after()) filter.after = asked.after();
  MUSTER_TRY(auto found, reader_.read([&](soci::session& sql) {
    return read_experiments(sql, filter, kMaxListed);
  }));
  pb::GetExperimentsReply reply;
  reply.set_has_more(found.size() == kMaxListed);
  size_t bytes = 0;
  for (pb::Experiment& experiment : found) {
    bytes += experiment.ByteSizeLong();
    if (bytes > wire::kMaxEnvelopeBytes && !reply.experiments().empty()) {
      reply.set_has_more(true);
      break;
    }
    *reply.add_experiments() = std::move(experiment);
  }
  return reply;
}

Status PageArchive::sweep() {
  const std::chrono::milliseconds retain =
      std::max<std::chrono::milliseconds>(options_.retain, kMinRetention);
  const int64_t cutoff_ms = options_.now_ms() - retain.count();
  MUSTER_TRY_STATUS(writer_.write([&](soci::session& sql) -> Status {
    erase_old_open_votes(sql, cutoff_ms);
    return {};
  }));
  const std::string unused = "SELECT owner, digest FROM pages WHERE used_ms < " +
                             std::to_string(cutoff_ms) + " LIMIT " +
                             std::to_string(kPagesPerStatement);
  const auto has_unused = [&](soci::session& sql) -> Result<bool> {
    long long count = 0;
    sql << "SELECT COUNT(*) FROM (" << unused << ") AS unused", soci::into(count);
    return count > 0;
  };
  MUSTER_TRY(bool has_more, writer_.read(has_unused));
  if (has_more) MUSTER_TRY_STATUS(mark_pages_of_recent_runs(cutoff_ms));
  while (has_more) {
    MUSTER_TRY(has_more, writer_.write([&](soci::session& sql) {
      sql << "DELETE FROM pages WHERE (owner, digest) IN (" << unused << ")";
      return has_unused(sql);
    }));
  }
  return erase_pages_without_run();
}

// No upload can begin meanwhile, because it would need this thread.
Status PageArchive::erase_pages_without_run() {
  const int64_t cutoff_ms = options_.now_ms() - std::chrono::milliseconds(kMinRetention).count();
  MUSTER_TRY(
      const auto idle, writer_.read([&](soci::session& sql) -> Result<std::set<std::string>> {
        const soci::rowset<std::string> owners =
            (sql.prepare << "SELECT DISTINCT owner FROM pages EXCEPT SELECT owner FROM pages WHERE "
                         << "used_ms >= " << cutoff_ms);
        return std::set(owners.begin(), owners.end());
      }));
  for (const std::string& owner : idle) {
    if (swept_owners_.contains(owner)) continue;
    MUSTER_TRY_STATUS(writer_.ask([&](Connection& connection) -> Status {
      UnusedFiles files;
      files.add_pages_of(connection.session(), owner);
      files.erase(connection);
      if (files.has_erased_pages()) reclaim_space(connection);
      return {};
    }));
    swept_owners_.insert(owner);
  }
  return {};
}

Status PageArchive::mark_pages_of_recent_runs(int64_t cutoff_ms) {
  pb::JobRow last;
  while (true) {
    MUSTER_TRY(const auto rows, writer_.read([&](soci::session& sql) {
      return recent_runs_after(sql, last, cutoff_ms);
    }));
    for (const pb::JobRow& row : rows) MUSTER_TRY_STATUS(mark_pages_of(row));
    if (rows.size() < kRunsPerSweepQuery) return {};
    last = rows.back();
  }
}

Status PageArchive::mark_pages_of(const pb::JobRow& row) {
  const std::string owner = wire::page_owner(row);
  const auto read = [&](const std::string& digest) {
    return writer_.read([&](soci::session& sql) { return read_page(sql, owner, digest); });
  };
  MUSTER_TRY(const std::vector<std::string> digests, wire::list_run_pages(row, read));
  const int64_t used_ms = wire::is_over(row.state()) ? row.ended_at_ms() : options_.now_ms();
  return mark_pages_used(writer_, owner, digests, used_ms);
}

}  // namespace muster::io
