#include "sim/world/disk.h"

#include <algorithm>

#include "base/overloaded.h"
#include "roles/feed_batch.h"
#include "roles/kept_items.h"
#include "roles/open_votes.h"
#include "roles/revised_row.h"
#include "roles/server/state/job_row.h"
#include "roles/stored_answers.h"
#include "wire/job_state.h"
#include "wire/results/item_marks.h"

namespace muster::sim {

void RecordDisk::wipe(std::string store_id) {
  state_ = {.store_id = std::move(store_id)};
  records_.clear();
  by_digest_.clear();
  rotten_.clear();
  harmed_.clear();
}

void RecordDisk::apply(const roles::RecordChange& change) {
  std::visit(
      overloaded{[&](const roles::PutRecords& records) { put(records); },
                 [&](const roles::DropRecords& records) { drop(records); },
                 [&](const roles::KeepRuns& runs) { keep(runs); },
                 [&](const roles::EnterPool& pool) { enter(pool); }, Ignores<roles::ProbeSpace>{}},
      change);
}

void RecordDisk::put(const roles::PutRecords& put) {
  for (const auto& record : put.records) {
    auto [known, is_new] = by_digest_.emplace(record.digest, records_.size());
    if (!is_new) {
      records_[known->second].bytes = record.bytes;  // Mends it, should it have been damaged.
      rotten_.erase(record.digest);
      continue;
    }
    records_.push_back(record);
    state_.runs.insert(record.run);
    if (record.seals == 0) continue;
    auto& seal = state_.seals[record.run];
    if (seal.epoch < record.seals) seal = {record.seals, record.bytes};
  }
}

void RecordDisk::drop(const roles::DropRecords& drop) {
  for (const Digest& digest : drop.digests) {
    auto found = by_digest_.find(digest);
    if (found == by_digest_.end()) continue;
    records_[found->second].bytes.clear();  // Its place in the order stays taken.
    records_[found->second].run = {};
    by_digest_.erase(found);
    rotten_.erase(digest);
  }
}

void RecordDisk::keep(const roles::KeepRuns& keep) {
  roles::DropRecords gone;
  for (const roles::StoredRecord& record : records_) {
    if (record.run.job.empty()) continue;
    if (std::find(keep.runs.begin(), keep.runs.end(), record.run) == keep.runs.end()) {
      gone.digests.push_back(record.digest);
      state_.seals.erase(record.run);
      state_.runs.erase(record.run);
    }
  }
  drop(gone);
}

void RecordDisk::enter(const roles::EnterPool& enter) {
  if (!state_.pool.empty() && state_.pool != enter.pool) wipe(state_.store_id);
  state_.pool = enter.pool;
}

bool RecordDisk::holds(const Digest& digest) const {
  return by_digest_.contains(digest) && !rotten_.contains(digest);
}

std::optional<Digest> RecordDisk::rot(uint64_t draw) {
  if (by_digest_.empty()) return std::nullopt;
  roles::StoredRecord& record = records_[draw % records_.size()];
  if (record.bytes.empty()) return std::nullopt;
  record.bytes[draw % record.bytes.size()] ^= static_cast<char>(1 + draw % 255);
  rotten_.insert(record.digest);
  harmed_.insert(record.digest);
  return record.digest;
}

std::vector<Digest> RecordDisk::digests_of(const wire::RunKey& run) const {
  std::vector<Digest> digests;
  for (const roles::StoredRecord& record : records_) {
    if (record.run == run) digests.push_back(record.digest);
  }
  return digests;
}

roles::RecordsRead RecordDisk::read_picked(const roles::ReadRecords& read) const {
  const pb::Subscribe& request = read.request;
  pb::Feed feed = roles::empty_batch(request);
  std::vector<Digest> damaged;
  size_t bytes = 0;
  for (const std::string& name : request.digests()) {
    if (roles::is_full_pick(bytes, feed)) break;
    const auto named = Digest::from_bytes(name);
    if (!named) continue;
    const Digest digest = *named;
    auto found = by_digest_.find(digest);
    if (found == by_digest_.end()) continue;
    bytes += records_[found->second].bytes.size();
    if (rotten_.contains(digest)) {
      damaged.push_back(digest);
    } else {
      feed.add_records()->ParseFromString(records_[found->second].bytes);
    }
  }
  return {read.reader, std::move(feed), std::move(damaged)};
}

roles::RecordsRead RecordDisk::read(const roles::ReadRecords& read) const {
  const pb::Subscribe& request = read.request;
  if (!request.digests().empty()) return read_picked(read);
  pb::Feed feed = roles::empty_batch(request);
  std::vector<Digest> damaged;
  feed.set_at_end(true);
  uint64_t next = std::max<uint64_t>(request.cursor(), records_.size());
  size_t bytes = 0;
  for (size_t i = request.cursor(); i < records_.size(); ++i) {
    const roles::StoredRecord& record = records_[i];
    if (!wire::is_of(record.run, request)) continue;
    if (roles::ends_before(bytes, record.bytes.size(), feed)) {
      next = bytes == 0 ? request.cursor() : i;
      feed.set_at_end(false);
      break;
    }
    bytes += record.bytes.size();
    if (!rotten_.contains(record.digest)) {
      feed.add_records()->ParseFromString(record.bytes);
      continue;
    }
    damaged.push_back(record.digest);
  }
  feed.set_next(next);
  return {read.reader, std::move(feed), std::move(damaged)};
}

void ServerDisk::apply(const roles::Change& change) {
  std::visit(
      overloaded{[&](const roles::SavePool& save) { pool = save.row; },
                 [&](const roles::SaveView& save) { view = save.view; },
                 [&](const roles::SaveJob& save) { rows[save.row.job()] = save.row; },
                 [&](const roles::SaveMachine& save) { machines[save.row.machine()] = save.row; },
                 [&](const roles::SaveSighting& save) { sightings[save.row.machine()] = save.row; },
                 [&](const roles::DropSighting& drop) { sightings.erase(drop.machine); },
                 [&](const roles::SaveReason& save) {
                   reasons[{save.reason.job(), save.reason.number()}] = save.reason;
                 },
                 [&](const roles::SaveToken& save) { tokens[save.row.id()] = save.row; },
                 [&](const roles::DropToken& drop) { tokens.erase(drop.id); },
                 [&](const roles::SaveItems& save) { keep_items(save); },
                 [&](const roles::SaveVotes& save) { keep_votes(save); },
                 [&](const roles::ReviseJob& revision) { revise(revision); },
                 Ignores<roles::PostMail>{}},
      change);
}

void ServerDisk::keep_items(const roles::SaveItems& save) {
  const std::tuple key{save.job, save.run, save.chunk.task(), save.chunk.chunk()};
  items[key] = roles::kept_items(items[key], save);
  for (const pb::ItemResult& item : save.chunk.results()) {
    if (wire::is_settled(item.marks()))
      open_votes.erase({save.job, save.run, item.request_digest()});
  }
}

void ServerDisk::keep_votes(const roles::SaveVotes& save) {
  for (const pb::OpenVotes& part : save.parts)
    roles::replace_votes(part,
                         open_votes[{save.job, save.run, part.request_digest()}][part.segment()]);
}

void ServerDisk::revise(const roles::ReviseJob& revision) {
  const auto found = rows.find(revision.job);
  if (found == rows.end()) return;
  pb::JobRow& row = found->second;
  roles::revise_row(revision, row);
  if (std::ranges::count(revision.removed, row.run()) == 0) return;
  removed[revision.job] = {revision.job, row.run(), row.epoch(), row.request().is_private()};
  rows.erase(found);
}

roles::server::ServerState ServerDisk::state() const {
  roles::server::ServerState state{.pool_epoch = pool_epoch,
                                   .pool = pool,
                                   .view = view,
                                   .live = {},
                                   .kept = {},
                                   .machines = {},
                                   .reasons = {},
                                   .tokens = {}};
  for (const auto& [id, row] : rows) {
    if (!wire::is_over(row.state())) {
      state.live.push_back(row);
    } else if (const auto run = roles::server::kept_run(row)) {
      state.kept.add(*run);
    }
  }
  for (const auto& [id, row] : machines) state.machines.push_back(row);
  for (const auto& [id, row] : sightings) state.sightings.push_back(row);
  for (const auto& [id, row] : tokens) state.tokens.push_back(row);
  for (const auto& [id, reason] : reasons) {
    if (is_of_latest_run(reason)) state.reasons.push_back(reason);
  }
  return state;
}

roles::FoundJobs ServerDisk::find(const roles::FindJobs& find) const {
  roles::FoundJobs found = find.named.empty() ? all() : named(find.named);
  if (find.history != roles::FindJobs::History::kNone) {
    if (removed.contains(find.named)) found.history = removed.at(find.named);
    found.history.job = find.named;
    found.history.is_private |= !found.rows.empty() && found.rows.front().request().is_private();
  }
  if (find.run > 0) {
    std::erase_if(found.rows, [&](const pb::JobRow& row) { return row.run() != find.run; });
  }
  if (find.with_items && found.rows.size() == 1) {
    const pb::JobRow& row = found.rows.front();
    if (find.task.empty()) found.marks = marks_of(row);
    if (!find.task.empty()) found.chunk = chunk_of(row, find.task, find.from);
  }
  for (const auto& [id, reason] : reasons) {
    if (!is_of_latest_run(reason)) continue;
    if (found.rows.size() == 1 && reason.job() == found.rows.front().job()) {
      found.reasons.push_back(reason);
    }
    if (!find.machine.empty() && reason.machine() == find.machine) {
      found.reasons_of_machine.push_back(reason);
    }
  }
  std::stable_sort(found.reasons_of_machine.begin(), found.reasons_of_machine.end(),
                   [](const auto& a, const auto& b) { return a.at_ms() < b.at_ms(); });
  return found;
}

// The tasks of a simulated job have equally many items.
std::map<uint32_t, const pb::ItemResult*> ServerDisk::answers_of(const pb::JobRow& row) const {
  std::map<uint32_t, const pb::ItemResult*> answers;
  const auto& tasks = row.request().tasks();
  for (auto it = items.lower_bound({row.job(), row.run(), "", 0}); it != items.end(); ++it) {
    const auto& [key, chunk] = *it;
    if (std::get<0>(key) != row.job() || std::get<1>(key) != row.run()) break;
    const auto task = std::find(tasks.begin(), tasks.end(), chunk.task()) - tasks.begin();
    uint32_t index = static_cast<uint32_t>(task) * chunk.items() + chunk.first();
    for (const pb::ItemResult& item : chunk.results()) {
      if (roles::is_new_answer(item)) answers[index] = &item;
      ++index;
    }
  }
  return answers;
}

std::map<uint32_t, pb::ItemResult> ServerDisk::own_answers(const pb::JobRow& row,
                                                           const roles::FrozenTasks& tasks) const {
  std::map<uint32_t, pb::ItemResult> answers;
  for (const auto& [index, item] : answers_of(row))
    answers[index] = roles::reusable_part(*item, /*is_own=*/true);
  if (open_votes.empty()) return answers;
  uint32_t next = 0;
  for (const roles::FrozenTask& task : tasks) {
    const auto facts = task.items.facts();
    for (const eval::ItemFacts& item : *facts) {
      const uint32_t index = next++;
      const auto parts = open_votes.find({row.job(), row.run(), std::string(item.digest.view())});
      if (parts == open_votes.end()) continue;
      pb::ItemResult& found = answers[index];
      if (found.votes_size() >= 2 && found.segment_votes() != 1) continue;
      found.Clear();
      found.set_request_digest(std::string(item.digest.view()));
      found.set_at_ms(1);
      for (const auto& [segment, part] : parts->second) *found.add_open_votes() = part;
    }
  }
  return answers;
}

pb::ItemChunk ServerDisk::chunk_of(const pb::JobRow& row, const std::string& task,
                                   uint32_t item) const {
  for (auto it = items.lower_bound({row.job(), row.run(), task, 0}); it != items.end(); ++it) {
    const auto& [job, run, of_task, number] = it->first;
    if (job != row.job() || run != row.run() || of_task != task) break;
    const pb::ItemChunk& chunk = it->second;
    const size_t end = chunk.first() + static_cast<size_t>(chunk.results_size());
    if (item >= chunk.first() && item < end) return chunk;
  }
  return {};
}

std::vector<pb::TaskMarks> ServerDisk::marks_of(const pb::JobRow& row) const {
  std::map<std::string, pb::TaskMarks> tasks;
  for (auto it = items.lower_bound({row.job(), row.run(), "", 0}); it != items.end(); ++it) {
    const pb::ItemChunk& chunk = it->second;
    if (std::get<0>(it->first) != row.job() || std::get<1>(it->first) != row.run()) break;
    pb::TaskMarks& task = tasks[chunk.task()];
    task.set_task(chunk.task());
    task.set_task_digest(chunk.task_digest());
    task.mutable_marks()->resize(std::max<size_t>(task.marks().size(), chunk.items()),
                                 wire::kOpenItem);
    for (int i = 0; i < chunk.results_size(); ++i) {
      (*task.mutable_marks())[chunk.first() + static_cast<size_t>(i)] =
          wire::to_mark(chunk.results(i).marks());
    }
  }
  std::vector<pb::TaskMarks> all;
  for (auto& [name, task] : tasks) all.push_back(std::move(task));
  return all;
}

roles::FoundJobs ServerDisk::named(const std::string& prefix) const {
  roles::FoundJobs found;
  for (auto it = rows.lower_bound(prefix); it != rows.end() && it->first.starts_with(prefix);
       ++it) {
    if (found.rows.size() < roles::kMostNamed) found.rows.push_back(it->second);
  }
  return found;
}

roles::FoundJobs ServerDisk::all() const {
  std::vector<const pb::JobRow*> latest;
  for (const auto& [id, row] : rows) latest.push_back(&row);
  std::stable_sort(latest.begin(), latest.end(), [](const auto* a, const auto* b) {
    return a->accepted_at_ms() > b->accepted_at_ms();
  });
  roles::FoundJobs found{.in_all = rows.size()};
  size_t bytes = 0;
  for (const pb::JobRow* row : latest) {
    bytes += row->ByteSizeLong();
    if (bytes > roles::kMostFound) break;
    found.rows.push_back(*row);
  }
  return found;
}

bool ServerDisk::is_of_latest_run(const pb::Reason& reason) const {
  const auto row = rows.find(reason.job());
  return row != rows.end() && row->second.run() == reason.run();
}

}  // namespace muster::sim
