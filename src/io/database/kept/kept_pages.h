#pragma once

#include <cstdint>
#include <string>

#include "io/database/jobs/page_archive.h"
#include "io/database/kept/run_store.h"
#include "io/database/schema/shared_connection.h"
#include "io/tasks/page_store.h"

namespace muster::io {

// The pages, reports and reusable answers of a server whose ended runs are in a RunStore. Uploads
// go to the server's own database, and only its pages expire.
class KeptPages final : public PageStore {
 public:
  // `own` serves the server's database. It and `runs` outlive the object.
  KeptPages(PageStore& own, const RunStore& runs);

  Result<pb::MissingPagesReply> missing(const pb::Holder& caller,
                                        const pb::MissingPages& asked) override {
    return own_.missing(caller, asked);
  }
  Result<pb::PutPageReply> put(const pb::Holder& caller, const pb::PutPage& asked) override {
    return own_.put(caller, asked);
  }
  Status sweep() override { return own_.sweep(); }

  Result<pb::PutReportReply> report(const pb::Holder& caller, const pb::PutReport& asked) override;
  Result<pb::GetPageReply> get(const pb::Holder& caller, const pb::GetPage& asked) override;
  // If the store cannot be read, it has no answers, and the job computes them.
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
  Result<pb::JobRow> read_own_run(const std::string& job, uint32_t run);

  PageStore& own_;
  const RunStore& runs_;
  PageArchive kept_;
  SharedConnection own_reader_, kept_reader_;
};

}  // namespace muster::io
