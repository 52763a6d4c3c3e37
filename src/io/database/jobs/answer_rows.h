#pragma once

#include <soci/soci.h>

#include "base/result.h"
#include "muster/v1/pages.pb.h"
#include "roles/database.h"
#include "wire/pb.h"

namespace muster::io {

// The column `owner` says whom an answer serves. It begins with "1:" for an answer with one vote.

// The table `answers` says which chunk has the answer to a request, so that later jobs can reuse it
// (docs/internals/reuse.md). The functions throw what SOCI throws.

constexpr size_t kMostAnswerReplyBytes = 768u << 10;
// A text that the KV cache has cut is listed under this owner, which no job looks up.
inline constexpr char kOwnerOfCutTexts[] = "cut";

// Lists the answers that the run has computed. They replace earlier ones, but those with a single
// vote are kept apart. `before` is the chunk as it was stored until now.
void write_answers(soci::session& sql, const roles::SaveItems& save, const pb::ItemChunk& before);

// Later jobs no longer find the run's answers.
void erase_answers(soci::session& sql, const pb::JobRow& run);
// The run has become private, so its answers now serve only its owner's private runs.
void restrict_answers(soci::session& sql, const pb::JobRow& run);

// Names the original voters in the chunk's reused items, so that revoking a vote reaches this run.
void add_reused_voters(soci::session& sql, const pb::ItemChunk& before, roles::SaveItems& save);

// Whose answers a lookup may return. A run with --force never gets those of other runs.
enum class AnswerSource {
  kAnyRun,
  kOwnRun,
  kOtherDatabase,  // It does not have the run that asks, though one may have the same number.
};

// The answers that the run may reuse: not unreadable ones or those with a revoked vote. The reply
// stays below the size limit of a message; `looked_up` says where to continue.
Result<pb::FindAnswersReply> find_answers(soci::session& sql, const pb::JobRow& row,
                                          const pb::FindAnswers& asked,
                                          AnswerSource source = AnswerSource::kAnyRun);

// Whether votes on the model of this finished run have disagreed in a later one. A new run then
// finds out whether that concerns its items.
bool may_be_contradicted(soci::session& sql, const pb::JobRow& run);

}  // namespace muster::io
