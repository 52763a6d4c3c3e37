#pragma once

#include "base/result.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

namespace muster::io {

// What the server's Pages service (pages.proto) stores and reads. `caller` is a user or a
// coordinator that the server's role has admitted; the store decides what that caller may see.
// Calls block. One thread may write while another reads.
class PageStore {
 public:
  virtual ~PageStore() = default;

  // These write.
  virtual Result<pb::MissingPagesReply> missing(const pb::Holder& caller,
                                                const pb::MissingPages& asked) = 0;
  virtual Result<pb::PutPageReply> put(const pb::Holder& caller, const pb::PutPage& asked) = 0;
  virtual Result<pb::PutReportReply> report(const pb::Holder& caller,
                                            const pb::PutReport& asked) = 0;
  virtual Result<pb::PutGradingReply> keep_grading(const pb::Holder& caller,
                                                   const pb::PutGrading& asked) = 0;
  virtual Result<pb::PutExperimentReply> keep_experiment(const pb::Holder& caller,
                                                         const pb::PutExperiment& asked) = 0;
  // Drops the pages that are no longer needed.
  virtual Status sweep() = 0;

  // These read.
  virtual Result<pb::GetPageReply> get(const pb::Holder& caller, const pb::GetPage& asked) = 0;
  virtual Result<pb::GetGradingsReply> gradings(const pb::Holder& caller,
                                                const pb::GetGradings& asked) = 0;
  virtual Result<pb::GetExperimentsReply> experiments(const pb::Holder& caller,
                                                      const pb::GetExperiments& asked) = 0;
  // Only for coordinators, which the service checks.
  virtual Result<pb::FindAnswersReply> find(const pb::FindAnswers& asked) = 0;
};

}  // namespace muster::io
