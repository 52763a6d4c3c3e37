#pragma once

#include <string>
#include <vector>

#include "io/database/connection/address.h"
#include "io/tasks/page_store.h"

namespace muster::io {

// A PageStore for clients on other machines. The database's errors do not say where it is, and
// kDisk becomes kTryLater, as for every other write that the server cannot commit.
class RemotePages final : public PageStore {
 public:
  // `store` outlives the object, and uses the database at `address`.
  RemotePages(PageStore& store, const DatabaseAddress& address);

  Result<pb::MissingPagesReply> missing(const pb::Holder& caller,
                                        const pb::MissingPages& asked) override {
    return for_client(store_.missing(caller, asked));
  }
  Result<pb::PutPageReply> put(const pb::Holder& caller, const pb::PutPage& asked) override {
    return for_client(store_.put(caller, asked));
  }
  Result<pb::PutReportReply> report(const pb::Holder& caller, const pb::PutReport& asked) override {
    return for_client(store_.report(caller, asked));
  }
  Result<pb::PutGradingReply> keep_grading(const pb::Holder& caller,
                                           const pb::PutGrading& asked) override {
    return for_client(store_.keep_grading(caller, asked));
  }
  Status sweep() override { return store_.sweep(); }  // Its errors go to the server's log.
  Result<pb::GetPageReply> get(const pb::Holder& caller, const pb::GetPage& asked) override {
    return for_client(store_.get(caller, asked));
  }
  Result<pb::GetGradingsReply> gradings(const pb::Holder& caller,
                                        const pb::GetGradings& asked) override {
    return for_client(store_.gradings(caller, asked));
  }
  Result<pb::PutExperimentReply> keep_experiment(const pb::Holder& caller,
                                                 const pb::PutExperiment& asked) override {
    return for_client(store_.keep_experiment(caller, asked));
  }
  Result<pb::GetExperimentsReply> experiments(const pb::Holder& caller,
                                              const pb::GetExperiments& asked) override {
    return for_client(store_.experiments(caller, asked));
  }
  Result<pb::FindAnswersReply> find(const pb::FindAnswers& asked) override {
    return for_client(store_.find(asked));
  }

 private:
  template <typename Reply>
  [[nodiscard]] Result<Reply> for_client(Result<Reply> reply) const {
    if (!reply) hide_location(reply.error());
    return reply;
  }
  void hide_location(Error& error) const;

  PageStore& store_;
  std::vector<std::string> locations_;  // With which the database's errors begin.
};

}  // namespace muster::io
