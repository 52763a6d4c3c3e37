#include "io/database/tables.h"

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "base/overloaded.h"
#include "io/database/accounts/mail_rows.h"
#include "io/database/connection/execute_once.h"
#include "io/database/jobs/answer_rows.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/jobs/reason_paths.h"
#include "io/database/jobs/revise_job.h"
#include "io/database/jobs/voter_rows.h"
#include "io/database/machines/sighting_rows.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/private_jobs.h"
#include "io/database/schema/rows.h"
#include "io/database/schema/submitter_rows.h"
#include "io/records/machine_keys.h"
#include "wire/runs/run_name.h"
#include "wire/wide_job.h"

namespace muster::io {
namespace {

// Where a kind of message lies: the table, and what names a row there.
struct Place {
  const char* table;
  const char* key;
};
Place place_of(const pb::PoolRow&) { return {"identity", "'id = 1'"}; }
Place place_of(const pb::JobRow&) {
  return {"jobs", "'job = ''' || job || ''' AND run = ' || run"};
}
Place place_of(const pb::MachineRow&) { return {"machines", "'machine = ''' || machine || ''''"}; }
Place place_of(const pb::Sighting&) {
  return {"machine_sightings", "'machine = ''' || machine || ''''"};
}
Place place_of(const pb::TokenRow&) { return {"join_tokens", "'token = ''' || token || ''''"}; }
Place place_of(const pb::Reason&) {
  return {"reasons", "'job = ''' || job || ''' AND run = ' || run || ' AND number = ' || number"};
}

// Of a job's runs its latest.
const std::string kLatest = "t.run = (SELECT MAX(run) FROM jobs WHERE job = t.job)";

RunCondition selection_of_jobs(const roles::FindJobs& find) {
  const std::string& text = find.selected;
  if (text.empty()) return {"1 = 1", {}};
  if (wire::looks_like_job_id(text)) return {"job >= :first AND job < :last", {text, text + "g"}};
  if (find.viewer.name.empty() && !find.viewer.sees_all) return {"1 = 0", {}};
  return named_by(find.viewer.name, text);
}

// In the order of a list of jobs. A row without a job stands before the first.
void keep_runs_after(const pb::JobRow& row, RunCondition& selection) {
  if (row.job().empty()) return;
  const std::string ms = std::to_string(row.accepted_at_ms());
  selection.sql += " AND (accepted_ms < " + ms + " OR (accepted_ms = " + ms +
                   " AND (job > :after OR (job = :same AND run < " + std::to_string(row.run()) +
                   "))))";
  selection.values.insert(selection.values.end(), 2, row.job());
}

struct Page {
  std::vector<std::string> keys, texts;
};

Page read_page(soci::session& sql, const std::string& query, const std::vector<std::string>& values,
               size_t from, size_t most) {
  Page page{std::vector<std::string>(most), std::vector<std::string>(most)};
  soci::statement statement(sql);
  statement.exchange(soci::into(page.keys));
  statement.exchange(soci::into(page.texts));
  for (const std::string& value : values) statement.exchange(soci::use(value));
  const std::string limit = " LIMIT " + std::to_string(most) + " OFFSET " + std::to_string(from);
  if (!execute_once(statement, query + limit)) return {};
  return page;
}

// A deleted account leaves no name behind, but its tokens are revoked. So a name counts as deleted
// if it has neither an account nor a token that still works.
std::vector<pb::SetAccount> read_inactive_accounts(soci::session& sql) {
  std::vector<pb::SetAccount> accounts;
  const auto add = [&](pb::SetAccount::State state, const char* query) {
    for (const std::string& name : soci::rowset<std::string>(sql.prepare << query)) {
      accounts.emplace_back().set_name(name);
      accounts.back().set_state(state);
    }
  };
  add(pb::SetAccount::STATE_DISABLED,
      "SELECT name FROM users WHERE disabled_ms <> 0 AND deleted_ms = 0");
  add(pb::SetAccount::STATE_DELETED,
      "SELECT researcher FROM jobs UNION SELECT owner FROM machine_owners EXCEPT SELECT name_key "
      "FROM users EXCEPT SELECT owner FROM join_tokens WHERE revoked_ms = 0");
  return accounts;
}

}  // namespace

void ServerTables::take_over() {
  Transaction transaction(connection_);
  connection_.session() << "UPDATE pool SET pool_epoch = pool_epoch + 1";
  connection_.session() << "SELECT pool_epoch FROM pool", soci::into(epoch_);
  transaction.commit();
}

Result<roles::server::ServerState> ServerTables::load(int64_t today_ms) {
  roles::server::ServerState state;
  state.pool_epoch = static_cast<uint64_t>(epoch_);
  MUSTER_TRY(state.pool, identity());
  MUSTER_TRY(state.view, view());
  const std::string goes_on = "state NOT IN " + list_of_what_is_over();
  MUSTER_TRY(state.live, read<pb::JobRow>({goes_on + " AND " + kLatest, "job", {}}));
  MUSTER_TRY_STATUS(
      visit<pb::JobRow>({"ended_ms > 0 AND " + kLatest, "ended_ms DESC, job", {}, SIZE_MAX, true},
                        [&](const pb::JobRow& row) {
                          if (auto run = roles::server::kept_run(row)) state.kept.add(*run);
                          return !state.kept.has_overflowed();
                        }));
  MUSTER_TRY(state.machines, read<pb::MachineRow>({"", "machine", {}}));
  MUSTER_TRY(state.sightings, read<pb::Sighting>({"", "machine", {}}));
  MUSTER_TRY(state.reasons,
             read<pb::Reason>({"EXISTS (SELECT 1 FROM jobs WHERE job = t.job AND run = t.run AND " +
                                   goes_on + ")",
                               "job, number",
                               {}}));
  MUSTER_TRY(state.tokens, read<pb::TokenRow>({"", "token", {}}));
  state.accounts = read_inactive_accounts(connection_.session());
  MUSTER_TRY_STATUS(visit<pb::JobRow>(
      {"accepted_ms > " + std::to_string(today_ms), "job, run", {}, SIZE_MAX, true},
      [&](const pb::JobRow& row) {
        const auto items = static_cast<uint64_t>(row.total_items());
        state.counted.push_back(roles::server::counted_run(row, items));
        return true;
      }));
  // These come last, because they replace the entry of a run that has passed to another submitter.
  for (auto& run : read_removed_runs(connection_.session(), today_ms))
    state.counted.push_back(std::move(run));
  return state;
}

// Drawn when the database is made: another one is another pool, whatever its address.
Result<pb::PoolRow> ServerTables::identity() {
  MUSTER_TRY(const auto rows, read<pb::PoolRow>({"", "id", {}}));
  if (!rows.empty()) return rows.front();
  pb::PoolRow row;
  row.set_pool(to_hex(random_bytes(16)));
  write_row(connection_.session(), row);
  return row;
}

Result<pb::View> ServerTables::view() {
  std::string text;
  connection_.session() << "SELECT view FROM pool", soci::into(text);
  pb::View view;
  if (!from_text(text, view)) return unreadable("pool", "id = 1");
  return view;
}

Result<roles::FoundJobs> ServerTables::find(const roles::FindJobs& find) {
  const std::string& prefix = find.named;
  const std::string visible = visible_to(find.viewer);
  if (find.with_items) return run_with_items(find, prefix, visible);
  if (find.history != roles::FindJobs::History::kNone) return job_with_history(find, visible);
  MUSTER_TRY(roles::FoundJobs found,
             prefix.empty() ? all_jobs(find, visible) : jobs_named(prefix, visible));
  if (find.machine.empty()) return found;
  MUSTER_TRY(found.reasons_of_machine,
             read<pb::Reason>({"machine = :machine AND " + kLatest + " AND " + visible,
                               "at_ms DESC, job, number",
                               {find.machine},
                               roles::kMostReasons}));
  hide_reason_paths(connection_.session(), find.viewer, found.reasons_of_machine);
  std::reverse(found.reasons_of_machine.begin(), found.reasons_of_machine.end());
  return found;
}

// Names are in hexadecimal: what begins so comes before its end with a g.
Result<roles::FoundJobs> ServerTables::jobs_named(const std::string& prefix,
                                                  const std::string& visible) {
  roles::FoundJobs found;
  MUSTER_TRY(found.rows,
             read<pb::JobRow>({"job >= :first AND job < :last AND " + kLatest + " AND " + visible,
                               "job",
                               {prefix, prefix + "g"},
                               roles::kMostNamed}));
  if (found.rows.size() != 1) return found;
  MUSTER_TRY(found.reasons,
             read<pb::Reason>({"job = :job AND " + kLatest, "number", {found.rows.front().job()}}));
  return found;
}

Result<roles::FoundJobs> ServerTables::run_with_items(const roles::FindJobs& find,
                                                      const std::string& prefix,
                                                      const std::string& visible) {
  roles::FoundJobs found;
  const std::string which = find.run > 0 ? "run = " + std::to_string(find.run) : kLatest;
  MUSTER_TRY(found.rows,
             read<pb::JobRow>({"job >= :first AND job < :last AND " + which + " AND " + visible,
                               "job",
                               {prefix, prefix + "g"},
                               roles::kMostNamed,
                               !find.task.empty()}));
  if (found.rows.size() != 1) return found;
  const pb::JobRow& row = found.rows.front();
  if (find.task.empty()) {
    found.marks = read_marks(connection_.session(), row.job(), row.run());
    return found;
  }
  MUSTER_TRY(auto kept, read_chunks(connection_.session(), row.job(), row.run(), find.task,
                                    find.from, find.from + 1));
  if (!kept.empty()) found.chunk = std::move(kept.front().chunk);
  // They hold the log-probabilities that a later checker has to compute.
  for (pb::ItemResult& item : *found.chunk.mutable_results()) item.clear_first_votes();
  gated_.withhold(connection_.session(), find.viewer, row, found.chunk);
  return found;
}

Result<roles::FoundJobs> ServerTables::job_with_history(const roles::FindJobs& find,
                                                        const std::string& visible) {
  const bool has_all = find.history == roles::FindJobs::History::kWithAllRuns;
  const std::string where = "job = :job AND " + visible + (has_all ? "" : " AND " + kLatest);
  roles::FoundJobs found;
  MUSTER_TRY(found.rows, read<pb::JobRow>({where, "run", {find.named}, SIZE_MAX, has_all}));
  found.history = read_history(connection_.session(), find.named);
  found.may_be_contradicted = !has_all && !found.rows.empty() &&
                              may_be_contradicted(connection_.session(), found.rows.front());
  return found;
}

Result<roles::FoundJobs> ServerTables::all_jobs(const roles::FindJobs& find,
                                                const std::string& visible) {
  RunCondition selection = selection_of_jobs(find);
  keep_runs_after(find.after, selection);
  const std::string where = visible + " AND " + selection.sql;
  roles::FoundJobs found;
  long long in_all = 0;
  soci::statement count(connection_.session());
  count.exchange(soci::into(in_all));
  for (const std::string& value : selection.values) count.exchange(soci::use(value));
  // A name selects every run that carries it. Otherwise the latest run stands for its job.
  const bool is_by_name = !find.selected.empty() && !wire::looks_like_job_id(find.selected);
  const std::string counted = is_by_name ? "*" : "DISTINCT job";
  execute_once(count, "SELECT COUNT(" + counted + ") FROM jobs AS t WHERE " + where);
  found.in_all = static_cast<uint64_t>(in_all);
  size_t bytes = 0;
  MUSTER_TRY_STATUS(
      visit<pb::JobRow>({is_by_name ? where : kLatest + " AND " + where,
                         "accepted_ms DESC, job, run DESC", selection.values, SIZE_MAX, true},
                        [&](pb::JobRow row) {
                          if (row.has_result()) row.mutable_result()->clear_timeline();
                          row = wire::abridged(row);
                          bytes += row.ByteSizeLong();
                          if (bytes > roles::kMostFound) return false;
                          found.rows.push_back(std::move(row));
                          return true;
                        }));
  return found;
}

bool ServerTables::is_mine() {
  long long current = 0;
  connection_.session() << "SELECT pool_epoch FROM pool", soci::into(current);
  return current == epoch_;
}

Result<std::string> ServerTables::fence() {
  has_removed_ = false;
  unused_weights_.clear();
  const Fence fence = connection_.fence();
  if (fence.epoch == epoch_) return fence.transaction;
  return fail(Code::kUnavailable, "another server has taken over this pool");
}

void ServerTables::apply(const roles::Change& change, JobRows& jobs) {
  soci::session& sql = connection_.session();
  std::visit(overloaded{[&](const roles::SavePool& save) { write_row(sql, save.row); },
                        [&](const roles::SaveView& save) { write(save.view); },
                        [&](const roles::SaveJob& save) {
                          jobs.add(save.row);
                          // A write that is repeated after an unknown outcome undoes a recount.
                          if (save.row.has_result()) {
                            set_recounted(sql, {save.row.job(), save.row.run()}, false);
                          }
                        },
                        [&](const roles::SaveMachine& save) {
                          write_row(sql, save.row);
                          write_owner(sql, save.row);
                          write_trust(sql, save.row);
                        },
                        [&](const roles::SaveSighting& save) { write_row(sql, save.row); },
                        [&](const roles::DropSighting& drop) { drop_sighting(drop.machine); },
                        [&](const roles::SaveReason& save) { write_row(sql, save.reason); },
                        [&](const roles::SaveToken& save) { write_row(sql, save.row); },
                        [&](const roles::DropToken& drop) { drop_token(drop.id); },
                        [&](const roles::SaveItems& save) { write_items(sql, save); },
                        [&](const roles::SaveVotes& save) { write_votes(sql, save); },
                        [&](const roles::ReviseJob& revision) {
                          jobs.flush();
                          revise(revision);
                        },
                        [&](const roles::PostMail& mail) { write_row(sql, mail); }},
             change);
}

void ServerTables::write(const pb::View& view) {
  const std::string text = to_text(view);
  const auto number = static_cast<long long>(view.number());
  connection_.session() << "UPDATE pool SET view_number = :number, view = :view", soci::use(number),
      soci::use(text);
}

void ServerTables::revise(const roles::ReviseJob& revision) {
  unused_weights_.merge(revise_job(connection_, revision));
  has_removed_ |= !revision.removed.empty();
}

std::set<std::string> ServerTables::finish_removals() {
  if (std::exchange(has_removed_, false)) reclaim_space(connection_);
  return std::exchange(unused_weights_, {});
}

void ServerTables::drop_sighting(const std::string& machine) {
  connection_.session() << "DELETE FROM machine_sightings WHERE machine = :machine",
      soci::use(machine);
}

void ServerTables::drop_token(const std::string& id) {
  connection_.session() << "DELETE FROM join_tokens WHERE token = :token", soci::use(id);
  connection_.session() << "DELETE FROM token_uses WHERE token = :token", soci::use(id);
}

// A page after the other: the only one who writes is who reads here.
template <typename Message>
Status ServerTables::visit(const Pick& pick, const std::function<bool(Message)>& take) {
  const Place place = place_of(Message());
  const std::string picked =
      std::string("SELECT ") + place.key + ", " +
      (pick.is_abridged ? abridged_row_of("t") : "row") + " FROM " + place.table + " AS t" +
      (pick.where.empty() ? "" : " WHERE " + pick.where) + " ORDER BY " + pick.order;
  for (size_t from = 0; from < pick.most; from += kPage) {
    const size_t page = std::min(kPage, pick.most - from);
    const Page rows = read_page(connection_.session(), picked, pick.values, from, page);
    for (size_t i = 0; i < rows.texts.size(); ++i) {
      Message message;
      if (!from_text(rows.texts[i], message)) return unreadable(place.table, rows.keys[i]);
      if (!take(std::move(message))) return {};
    }
    if (rows.texts.size() < page) return {};
  }
  return {};
}

template <typename Message>
Result<std::vector<Message>> ServerTables::read(const Pick& pick) {
  std::vector<Message> messages;
  MUSTER_TRY_STATUS(visit<Message>(pick, [&](Message message) {
    messages.push_back(std::move(message));
    return true;
  }));
  return messages;
}

tl::unexpected<Error> ServerTables::unreadable(const std::string& table,
                                               const std::string& where) const {
  return fail(Code::kDisk,
              connection_.name() + ": the row of table " + table + " where " + where +
                  " cannot be read. Restore the database from a backup, or delete the row: " +
                  connection_.command_for("DELETE FROM " + table + " WHERE " + where));
}

}  // namespace muster::io
