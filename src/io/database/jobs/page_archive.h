#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "io/database/jobs/gated_text.h"
#include "io/database/schema/shared_connection.h"
#include "io/tasks/page_store.h"
#include "io/unix_time.h"

namespace muster::io {

// Pages, reports and reusable answers in the server's database (docs/internals/pages.md). It has
// two connections of its own, which are opened on first use, so the server's commits never queue
// behind it. Errors of the database are those of SharedConnection.
class PageArchive final : public PageStore {
 public:
  // How long pages without a run stay after their owner's last upload. It protects them until their
  // job is submitted, whatever `retain` is.
  static constexpr std::chrono::hours kMinRetention{1};
  static constexpr int kMaxFindDigests = 4096;
  // A page counts for at least this much, which bounds the number of a researcher's rows.
  static constexpr int64_t kMinPageBytes = 4096;

  struct Options {
    std::chrono::milliseconds retain{};       // --retain
    bool reuse = true;                        // False: find() returns nothing.
    int64_t quota_bytes = int64_t{16} << 30;  // Of one researcher's compressed pages.
    std::function<int64_t()> now_ms = unix_ms_now;
  };
  PageArchive(const DatabaseAddress& address, Options options);

  // The pages that are already stored count as used now.
  Result<pb::MissingPagesReply> missing(const pb::Holder& caller,
                                        const pb::MissingPages& asked) override;
  // kDataLoss: a page is too large or has another digest. kUnsupported: the quota is exceeded.
  Result<pb::PutPageReply> put(const pb::Holder& caller, const pb::PutPage& asked) override;
  Result<pb::PutReportReply> report(const pb::Holder& caller, const pb::PutReport& asked) override;
  // A page is in use from its upload, and again for as long as a job that lists it runs. It
  // also deletes the pages that no run lists, once their owner has uploaded none for kMinRetention.
  Status sweep() override;

  Result<pb::GetPageReply> get(const pb::Holder& caller, const pb::GetPage& asked) override;
  Result<pb::FindAnswersReply> find(const pb::FindAnswers& asked) override;

  Result<pb::PutGradingReply> keep_grading(const pb::Holder& caller,
                                           const pb::PutGrading& asked) override;
  Result<pb::GetGradingsReply> gradings(const pb::Holder& caller,
                                        const pb::GetGradings& asked) override;

  Result<pb::PutExperimentReply> keep_experiment(const pb::Holder& caller,
                                                 const pb::PutExperiment& asked) override;
  Result<pb::GetExperimentsReply> experiments(const pb::Holder& caller,
                                              const pb::GetExperiments& asked) override;

 private:
  Result<pb::GetGradingsReply> grades(soci::session& sql, const pb::Holder& caller,
                                      const pb::GetGradings& asked);
  Status take_quota(soci::session& sql, const std::string& owner, int64_t bytes);
  Status erase_pages_without_run();
  Status mark_pages_of_recent_runs(int64_t cutoff_ms);
  Status mark_pages_of(const pb::JobRow& row);

  const Options options_;
  SharedConnection writer_, reader_;
  GatedText gated_;  // Guarded by reader_'s lock.
  // The next two are by owner, and belong to the thread that writes. The first is at least the size
  // of the stored pages, since other connections only delete them.
  std::map<std::string, int64_t> counted_bytes_;
  std::set<std::string> swept_owners_;  // Since their last upload.
};

}  // namespace muster::io
