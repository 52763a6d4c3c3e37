#pragma once

#include <functional>
#include <future>
#include <memory>
#include <string>

#include "base/result.h"
#include "identity/access.h"
#include "wire/pb.h"

namespace muster::v1 {
class BeginUpload;
class BeginUploadReply;
class GetExperiments;
class GetExperimentsReply;
class GetGradings;
class GetGradingsReply;
class GetPage;
class GetPageReply;
class MissingPages;
class MissingPagesReply;
class PutExperiment;
class PutExperimentReply;
class PutGrading;
class PutPage;
class PutPageReply;
class PutReport;
class UploadChunk;
class UploadChunkReply;
}  // namespace muster::v1

namespace muster::client {

// A researcher's side of the Pool service. Gets a certificate of its own for the first call, of a
// key that is kept nowhere, and renews it while it lives. Blocking calls; errors are those of the
// pool, or kUnavailable when no server answers at the address, kPermission when another pool's
// does. A connection that nothing passes any more is noticed within 10 s and given up; a call has
// 90 s. kUnsupported from any call: the server's release does not fit this program's.
class PoolClient {
 public:
  explicit PoolClient(identity::Access access);
  ~PoolClient();

  // Gets or renews the certificate, as each call does first.
  Status log_in_now();
  // A client for another thread. It has this one's certificate, and a connection of its own.
  [[nodiscard]] std::unique_ptr<PoolClient> clone() const;

  // A sentence for a person, of what keeps nobody from going on. Else it goes to stderr.
  std::function<void(const std::string&)> on_news;

  // Called during watch() when the server repeats the last update, about every 2 s. May be empty.
  std::function<void()> on_unchanged;

  // Whether it is a proxy on the way that says no (kPermission): it is left alone for a while,
  // which another client would not know.
  [[nodiscard]] bool is_refused_by_proxy() const;

  // Fails if the pool would refuse the job for good, so that nothing is uploaded for it. A
  // temporary refusal is left to submit().
  Status check_job(const pb::JobRequest& request);

  // Goes on through a server that is lost meanwhile, if it is back within 30 s: what it began under
  // this call's key is found.
  // With a name, the run gets it. It waits while the only coordinators are of another release.
  Result<pb::SubmitReply> submit(const pb::JobRequest& request, const std::string& name = "");
  // The same under its own key, if it has one, and for whom it says.
  Result<pb::SubmitReply> submit(pb::Submit asked);
  // `name` is as in pb::ListJobs.
  Result<pb::JobList> list(const std::string& name = "");
  // All jobs, however many calls that takes.
  Result<pb::JobList> list_all();
  // Renames, hides or removes a run.
  Result<pb::ChangeJobReply> change_job(const pb::ChangeJob& asked);
  // With all machines that are there, however many questions that takes; `all`: with those, too,
  // that were there within a week, or are let in or lent no more.
  Result<pb::PoolStatus> status(bool all = false);
  // The status without machines and jobs.
  Result<pb::PoolStatus> brief_status();
  // A worker's certificate may ask this too.
  Result<pb::Demand> demand(bool has_queued_workers = false);
  Result<pb::CancelReply> cancel(const pb::CancelJob& asked);
  // Extends or closes an open job, or shows that its client is alive.
  Result<pb::AppendReply> append(const pb::Append& asked);
  Result<pb::WhyReply> why(const std::string& what);
  // What became of the items of a run; `run` 0: of the latest.
  Result<pb::ItemsReply> items(const std::string& job, uint32_t run);
  // Answers and votes: the chunk of a task's items that has this one. kNotFound: it is not kept.
  Result<pb::ItemChunk> answers(const std::string& job, uint32_t run, const std::string& task,
                                uint32_t item);
  Result<pb::PardonReply> pardon(const std::string& machine);
  Result<pb::PardonReply> pardon(const pb::Pardon& request);
  Result<pb::RemoveMachineReply> remove_machine(const pb::RemoveMachine& asked);

  // The calls of an upload (weights.proto).
  Result<pb::BeginUploadReply> begin_upload(const pb::BeginUpload& asked);
  // Starts the call on the connection of begin_upload(), which must have succeeded, and does not
  // repeat it. The future must not outlive the client.
  std::future<Result<pb::UploadChunkReply>> upload(pb::UploadChunk chunk);

  // The calls of pages.proto; job_pages.h is built on them.
  Result<pb::MissingPagesReply> missing_pages(const pb::MissingPages& asked);
  Result<pb::PutPageReply> put_page(const pb::PutPage& asked);
  Result<pb::GetPageReply> get_page(const pb::GetPage& asked);
  Status put_report(const pb::PutReport& asked);  // Run 0 is the latest.
  Status put_grading(const pb::PutGrading& asked);
  Result<pb::GetGradingsReply> get_gradings(const pb::GetGradings& asked);
  Result<pb::PutExperimentReply> put_experiment(const pb::PutExperiment& asked);
  Result<pb::GetExperimentsReply> get_experiments(const pb::GetExperiments& asked);

  // A new token, whose secret nobody but the caller ever has. Its id and hash are drawn here.
  struct MadeToken {
    identity::Token token;
    pb::TokenRow row;
  };
  Result<MadeToken> create_token(pb::CreateToken asked);
  Result<pb::TokenList> tokens(bool all);
  Result<pb::RevokeTokenReply> trust_token(const pb::TrustToken& asked);
  Result<pb::RemoveMachineReply> trust_machine(const pb::TrustMachine& asked);
  Result<pb::RevokeTokenReply> revoke_token(const std::string& id);
  Status set_account(const pb::SetAccount& asked);

  // Follows a job until it is over or `visit` returns false, which sees every change once.
  // kUnavailable when the line broke or fell silent meanwhile: call it again. kPermission: its
  // right to ask was taken from it.
  Status watch(const std::string& job, const std::function<bool(const pb::JobUpdate&)>& visit);
  // Makes a watch() under way return kInterrupted. Safe from any thread.
  void interrupt();

 private:
  struct Line;
  class Watching;
  Status check_server_release();
  Result<pb::ItemsReply> items(const pb::GetItems& asked);
  template <typename Reply, typename Call>
  Result<Reply> call(Call&& send, int tries, bool is_repeated = false);
  template <typename Reply, typename Call>
  Result<Reply> call_to_change(const Call& send, bool may_repeat = true);
  template <typename Reply, typename Call>
  Result<Reply> call_pages(const Call& send);
  bool follow(Watching& watching, const std::function<bool(const pb::JobUpdate&)>& visit) const;

  std::unique_ptr<Line> line_;
};

}  // namespace muster::client
