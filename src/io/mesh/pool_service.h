#pragma once

#include <functional>

#include "io/mesh/lines.h"
#include "io/mesh/submit_settings.h"
#include "muster/v1/pool.grpc.pb.h"

namespace muster::io {

class WeightsService;

// Turns a researcher's call into an envelope to the server role, and the answer into a reply.
// `secure`: a certificate is demanded, and the role hears what it says.
class PoolService final : public pb::Pool::CallbackService {
 public:
  PoolService(Lines& lines, WeightsService& weights, bool secure)
      : lines_(lines), weights_(weights), secure_(secure) {}

  grpc::ServerUnaryReactor* Submit(grpc::CallbackServerContext*, const pb::Submit* request,
                                   pb::SubmitReply* reply) override;
  grpc::ServerUnaryReactor* List(grpc::CallbackServerContext*, const pb::ListJobs*,
                                 pb::JobList* reply) override;
  grpc::ServerUnaryReactor* Status(grpc::CallbackServerContext*, const pb::GetStatus*,
                                   pb::PoolStatus* reply) override;
  grpc::ServerUnaryReactor* Cancel(grpc::CallbackServerContext*, const pb::CancelJob* request,
                                   pb::CancelReply* reply) override;
  grpc::ServerUnaryReactor* Append(grpc::CallbackServerContext*, const pb::Append* request,
                                   pb::AppendReply* reply) override;
  grpc::ServerUnaryReactor* ChangeJob(grpc::CallbackServerContext*, const pb::ChangeJob* request,
                                      pb::ChangeJobReply* reply) override;
  grpc::ServerUnaryReactor* Why(grpc::CallbackServerContext*, const pb::Why* request,
                                pb::WhyReply* reply) override;
  grpc::ServerUnaryReactor* Items(grpc::CallbackServerContext*, const pb::GetItems* request,
                                  pb::ItemsReply* reply) override;
  grpc::ServerUnaryReactor* Pardon(grpc::CallbackServerContext*, const pb::Pardon* request,
                                   pb::PardonReply* reply) override;
  grpc::ServerUnaryReactor* RemoveMachine(grpc::CallbackServerContext*,
                                          const pb::RemoveMachine* request,
                                          pb::RemoveMachineReply* reply) override;
  grpc::ServerUnaryReactor* CreateToken(grpc::CallbackServerContext*,
                                        const pb::CreateToken* request,
                                        pb::CreateTokenReply* reply) override;
  grpc::ServerUnaryReactor* ListTokens(grpc::CallbackServerContext*, const pb::ListTokens* request,
                                       pb::TokenList* reply) override;
  grpc::ServerUnaryReactor* RevokeToken(grpc::CallbackServerContext*,
                                        const pb::RevokeToken* request,
                                        pb::RevokeTokenReply* reply) override;
  grpc::ServerUnaryReactor* SetAccount(grpc::CallbackServerContext*, const pb::SetAccount* request,
                                       pb::SetAccountReply*) override;
  grpc::ServerUnaryReactor* TrustToken(grpc::CallbackServerContext*, const pb::TrustToken* request,
                                       pb::RevokeTokenReply* reply) override;
  grpc::ServerUnaryReactor* TrustMachine(grpc::CallbackServerContext*,
                                         const pb::TrustMachine* request,
                                         pb::RemoveMachineReply* reply) override;
  grpc::ServerWriteReactor<pb::JobUpdate>* Watch(grpc::CallbackServerContext*,
                                                 const pb::Watch* request) override;

  // Call it before the service starts.
  void configure(SubmitSettings settings) { settings_ = std::move(settings); }

 private:
  using Fill = std::function<void(const pb::Envelope&)>;
  grpc::ServerUnaryReactor* start(const grpc::CallbackServerContext& context, pb::Envelope ask,
                                  Fill fill);

  Lines& lines_;
  WeightsService& weights_;
  const bool secure_;
  SubmitSettings settings_;
};

}  // namespace muster::io
