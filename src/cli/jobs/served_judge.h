#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/result.h"
#include "cli/flags/scorer_flag.h"
#include "eval/item.h"
#include "served/chat/endpoint.h"
#include "served/judge_chats.h"
#include "served/server_info.h"
#include "wire/pb.h"

namespace muster::cli {

// A judge behind a server (docs/reference/served.md#judges). This machine asks it, even for a
// pool's run. One object serves all gradings of a command.
class ServedJudge {
 public:
  // It looks the model up, and sends no text. `evaluated` is the address of the command's served
  // model, if it has one.
  static Result<std::shared_ptr<ServedJudge>> prepare(const ScorerFlags& flags, bool is_forced,
                                                      const std::string& proxy,
                                                      const served::BaseUrl* evaluated);

  // kInvalidArgument if the run's texts are restricted, and the user has not allowed sending them.
  [[nodiscard]] Status check_may_read(const pb::JobRow& run) const;
  // kUnsupported if the server says that the model reads no images.
  [[nodiscard]] Status check_reads_images() const;
  [[nodiscard]] std::string address() const { return endpoint_.url.authority(); }
  // A host::AskJudge.
  Result<host::JudgeReplies> ask(std::vector<host::JudgeChat> chats);

 private:
  Status connect();

  served::Endpoint endpoint_;
  served::ServerInfo info_;
  eval::Generation generation_;
  std::string think_end_token_, reported_name_;
  bool is_forced_ = false, may_read_restricted_ = false, has_own_limit_ = false;
};

}  // namespace muster::cli
