#pragma once

#include <soci/soci.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "wire/pb.h"
#include "wire/records/run_key.h"

// The table open_votes (docs/internals/database.md). The functions throw what SOCI throws. `model`
// is a ReuseScope::model, and a list of request digests is never empty.
namespace muster::io {

// A row has the votes on an open item, or on one segment, as pb::OpenVotes. Their texts are in a
// second row (`kind`), so a further vote does not write them again.

// Each part replaces the stored votes of its item or segment. Its texts stay if it has none.
void write_open_votes(soci::session& sql, const std::string& model, const wire::RunKey& run,
                      const std::vector<pb::OpenVotes>& parts);

// The readable parts without their texts, by request digest and run, in order of their segments.
using OpenVotesByRun = std::map<wire::RunKey, std::vector<pb::OpenVotes>>;
std::map<std::string, OpenVotesByRun> read_open_votes(soci::session& sql, const std::string& model,
                                                      const std::vector<std::string>& digests);
// The machines that have voted on disputed items, for the runs that had not ended at this Unix
// time.
using PartiesByRun = std::map<wire::RunKey, std::set<std::string>>;
PartiesByRun parties_to_disputes(soci::session& sql, const std::string& model, int64_t since_ms);
// Gives one of those parts its texts, unless they are missing or damaged.
void read_open_texts(soci::session& sql, const std::string& model, const wire::RunKey& run,
                     pb::OpenVotes& part);

void erase_open_votes(soci::session& sql, const std::string& model, const wire::RunKey& run,
                      const std::vector<std::string>& digests);
// Erases those of all runs that ended before this Unix time.
void erase_old_open_votes(soci::session& sql, int64_t ended_before_ms);

void create_open_votes(soci::session& sql);
// Schema 16 kept "unfinished answers" in rows of item_blobs whose `first` is -1, and listed them in
// the table answers under an owner that begins with "0:". This moves them here.
void convert_unfinished_answers(soci::session& sql);

}  // namespace muster::io
