#pragma once

#include "base/result.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

namespace muster::io {

// The server's Pages service (pages.proto) as a coordinator calls it. Calls block and are
// thread-safe. A failure in a reply becomes the error. kUnavailable: the server did not answer.
class PageServer {
 public:
  virtual ~PageServer() = default;
  virtual Result<pb::MissingPagesReply> missing(const pb::MissingPages& asked) = 0;
  virtual Result<pb::PutPageReply> put(const pb::PutPage& asked) = 0;
  virtual Result<pb::GetPageReply> get(const pb::GetPage& asked) = 0;
  virtual Result<pb::FindAnswersReply> find(const pb::FindAnswers& asked) = 0;
};

}  // namespace muster::io
