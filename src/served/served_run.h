#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "eval/task_data.h"
#include "host/imports/imported_run.h"
#include "host/lm_eval/task_process.h"
#include "served/chat/chat_request.h"
#include "served/collect.h"
#include "served/journal.h"
#include "wire/pb.h"

// Turns a server's replies into a run, in the form in which a pool stores its own.
namespace muster::served {

// Answers of earlier runs, by eval::request_digest(), as to_response() returns them.
struct ReusedAnswers {
  std::map<Digest, pb::Response> responses;
  std::map<Digest, std::string> unusual_endings;  // As in pb::ItemResult.
  DroppedSettings dropped;
  std::set<std::string> providers;
};

struct ServedAnswers {
  const Journal& journal;
  const ReusedAnswers& reused;
  const Collected& collected;
  Dialect dialect;
  std::vector<std::string> warnings;  // They become notes of the result.
};

// `row` has the job, the request and the model. The tasks take the path of host::score_job(),
// unless the collection has stopped or the scorer has failed; the run then has only its answers,
// and `error` says why. A run with failed items has partial scores, and no error.
struct ServedRun {
  host::ImportedRun run;
  std::optional<Error> error;
};
ServedRun make_served_run(pb::JobRow row, std::vector<eval::TaskData> tasks,
                          const ServedAnswers& answers, const host::LmEvalSettings& lm_eval);

}  // namespace muster::served
