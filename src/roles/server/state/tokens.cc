#include "roles/server/state/tokens.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/digest.h"
#include "base/hex.h"
#include "base/name_key.h"
#include "base/probe.h"
#include "roles/server/state/client_replies.h"
#include "wire/failure.h"
#include "wire/most_asked.h"
#include "wire/pool_role.h"
#include "wire/records/token_access.h"
#include "wire/short_id.h"

namespace muster::roles::server {
namespace {

constexpr size_t kIdDigits = 16;
const Error kAway{Code::kTryLater, "the server's database is not responding; try again"};

const Error kOnlyWorkersAreTrusted{Code::kInvalidArgument,
                                   "only a token for the worker role can be trusted"};

const Error kDisabledAccount{Code::kPermission,
                             "its owner's account is disabled; ask an operator to enable it"};

pb::Envelope token_changed(const pb::Envelope& call, const pb::TokenRow& row) {
  pb::Envelope reply = to_client(call.from().machine());
  *reply.mutable_revoke_token_reply()->mutable_row() = row;
  reply.mutable_revoke_token_reply()->mutable_row()->clear_machines();
  return reply;
}

bool has_machine(const pb::TokenRow& row, const std::string& machine) {
  const auto& machines = row.machines();
  return std::find(machines.begin(), machines.end(), machine) != machines.end();
}

pb::Envelope join_reply(const pb::Envelope& call, const Result<pb::Holder>& holder) {
  pb::Envelope reply = to_client(call.from().machine());
  if (holder) {
    *reply.mutable_join_reply()->mutable_holder() = *holder;
  } else {
    *reply.mutable_join_reply()->mutable_failure() = to_failure(holder.error());
  }
  return reply;
}

// What its certificate says, by a token that is for `has`. An operator says whose a machine is.
Result<pb::Holder> holder_of(const pb::Holder& wanted, const pb::Holder& has) {
  pb::Holder holder = has;
  const std::string word(to_word(has.role()));
  if (wanted.role() == pb::POOL_ROLE_UNSPECIFIED) {
    if (!is_node(has.role())) return holder;
    return fail(Code::kPermission,
                "this token is for the " + word + " role; use it with 'muster " + word + "'");
  }
  if (!may_become(wanted.role(), has.role())) {
    return fail(Code::kPermission, "this token is for the " + word + " role, not for the " +
                                       std::string(to_word(wanted.role())) + " role");
  }
  holder.set_role(wanted.role());
  const bool may_say = has.role() == pb::POOL_ROLE_OPERATOR && !wanted.owner().empty();
  if (may_say) holder.set_owner(wanted.owner());
  return holder;
}

Status check_new(const pb::CreateToken& asked) {
  if (!is_hex(asked.id(), kIdDigits) || !Digest::from_bytes(asked.hash())) {
    return fail(Code::kInvalidArgument, "a token needs an id of 16 hex digits and a SHA-256");
  }
  if (to_word(asked.role()).empty()) {
    return fail(Code::kInvalidArgument, "this server does not know the token's role");
  }
  if (asked.trusted() && asked.role() != pb::POOL_ROLE_WORKER) return fail(kOnlyWorkersAreTrusted);
  if (asked.uses() > kMostTokenUses) {
    return fail(
        Code::kInvalidArgument,
        "a token may have at most " + std::to_string(kMostTokenUses) + " uses, or 0 for no limit");
  }
  if (asked.ttl_s() == 0 || asked.ttl_s() > Tokens::kMostSeconds) {
    return fail(Code::kInvalidArgument, "a token may be valid for at most 10 years");
  }
  return {};
}

}  // namespace

void Tokens::restore(pb::TokenRow row) {
  const std::string id = row.id();
  rows_[id] = std::move(row);
}

void Tokens::admit(int64_t now_ms, const pb::Envelope& call, Effects& effects) {
  const auto entry = find_entry(now_ms, call.join());
  if (!entry) return turn_away(now_ms, call, entry.error(), effects);
  if (entry->used == nullptr) return effects.send.push_back({join_reply(call, entry->holder)});
  pb::TokenRow& row = *entry->used;
  const std::string& machine = call.join().machine();
  Write use{row.id(), join_reply(call, entry->holder), join_reply(call, fail(kAway))};
  if (row.uses() == 0 || !has_machine(row, machine)) {
    row.set_used(row.used() + 1);
    if (row.uses() != 0) row.add_machines(machine);
    use.users.push_back(machine);
  }
  write(std::move(use), effects);
}

Result<pb::Holder> Tokens::examine(int64_t now_ms, const pb::Join& join) {
  MUSTER_TRY(Entry entry, find_entry(now_ms, join));
  return std::move(entry.holder);
}

int64_t Tokens::created_at_ms(const std::string& id) const {
  const auto found = rows_.find(id);
  return found == rows_.end() ? 0 : found->second.created_at_ms();
}

void Tokens::turn_away(int64_t now_ms, const pb::Envelope& call, const Error& why,
                       Effects& effects) {
  effects.send.push_back({join_reply(call, fail(why))});
  ++refused_;
  const bool is_set_back = now_ms < warn_due_ms_ - kWarnEveryMs;  // The clock.
  if (now_ms < warn_due_ms_ && !is_set_back) return;
  warn_due_ms_ = now_ms + kWarnEveryMs;
  const std::string &machine = call.join().machine(), &token = call.join().holder().token();
  const uint64_t others = std::exchange(refused_, 0) - 1;
  effects.warn("machine " + short_id(machine) + " was not admitted" +
                   (token.empty() ? "" : " with token " + short_id(token)) + ": " + why.message +
                   (others == 0 ? "" : " (and " + std::to_string(others) + " others recently)"),
               {.machine = machine});
}

Result<Tokens::Entry> Tokens::find_entry(int64_t now_ms, const pb::Join& join) {
  if (join.renewal()) {
    MUSTER_TRY_STATUS(may_be_here(join.holder()));
    return Entry{join.holder()};
  }
  pb::Holder has;
  has.set_token(join.holder().token());
  MUSTER_TRY_STATUS(may_be_here(has));
  for (const LocalToken& local : local_) {
    if (local.hash != join.token_hash()) continue;
    has.set_role(local.role);
    has.set_owner(local.owner);
    MUSTER_TRY(pb::Holder holder, holder_of(join.holder(), has));
    return Entry{std::move(holder)};
  }
  const auto found = rows_.find(has.token());
  if (found == rows_.end() || found->second.hash() != join.token_hash()) {
    return fail(Code::kPermission, "the server does not know this token; ask for a new one");
  }
  pb::TokenRow& row = found->second;
  has.set_role(row.role());
  has.set_owner(row.owner());
  if (is_disabled(row.owner())) return fail(kDisabledAccount);
  if (row.expires_at_ms() <= now_ms) {
    return fail(Code::kPermission, "this token has expired; ask for a new one");
  }
  const bool is_spent = row.uses() != 0 && row.used() >= row.uses();
  if (is_spent && !has_machine(row, join.machine())) {
    MUSTER_PROBE("a token is spent");
    return fail(Code::kPermission, "this token is spent; it allowed " + std::to_string(row.uses()) +
                                       (row.uses() == 1 ? " use" : " uses") +
                                       "; ask for a new one");
  }
  MUSTER_TRY(pb::Holder holder, holder_of(join.holder(), has));
  return Entry{std::move(holder), &row};
}

void Tokens::create(int64_t now_ms, const pb::Envelope& call, Effects& effects) {
  const pb::CreateToken& asked = call.create_token();
  const auto refuse = [&](const Error& error) {
    pb::Envelope reply = to_client(call.from().machine());
    *reply.mutable_create_token_reply()->mutable_failure() = to_failure(error);
    return reply;
  };
  if (const Status fits = check_new(asked); !fits) {
    return effects.send.push_back({refuse(fits.error())});
  }
  const auto known = rows_.find(asked.id());
  if (known != rows_.end() && known->second.hash() == asked.hash()) {  // Said again.
    pb::Envelope reply = to_client(call.from().machine());
    *reply.mutable_create_token_reply()->mutable_row() = known->second;
    return write({asked.id(), std::move(reply), refuse(kAway)}, effects);
  }
  if (known != rows_.end()) {
    return effects.send.push_back({refuse({Code::kFailed, "a token with this id already exists"})});
  }
  const auto dropped = make_room(now_ms);
  if (!dropped) return effects.send.push_back({refuse(dropped.error())});
  unwritten_.insert(asked.id());
  pb::TokenRow& row = rows_[asked.id()];
  row.set_id(asked.id());
  row.set_hash(asked.hash());
  row.set_role(asked.role());
  // Votes of machines that one token let in are one owner's, whoever that is.
  const bool has_owner = !asked.owner().empty() || asked.role() == pb::POOL_ROLE_OPERATOR;
  row.set_owner(has_owner ? asked.owner() : "token-" + short_id(asked.id()));
  former_users_.erase(muster::key_of(row.owner()));
  row.set_uses(asked.uses());
  row.set_created_at_ms(now_ms);
  row.set_expires_at_ms(now_ms + static_cast<int64_t>(asked.ttl_s()) * 1000);
  // Only operators get here (permissions), so whom one acts for is believed.
  const bool acts_for = !asked.acting_for().empty();
  row.set_created_by(acts_for ? asked.acting_for() : call.holder().owner());
  row.set_label(asked.label());
  row.set_trusted(asked.trusted());
  pb::Envelope reply = to_client(call.from().machine());
  *reply.mutable_create_token_reply()->mutable_row() = row;
  write({row.id(), std::move(reply), refuse(kAway)}, effects, *dropped);
}

Result<std::string> Tokens::make_room(int64_t now_ms) {
  if (rows_.size() < kMost) return "";
  std::string dropped = unused(now_ms);
  if (dropped.empty()) {
    return fail(Code::kFailed,
                "the pool has reached its limit of 100,000 active or used tokens; "
                "use one that 'muster token ls' lists");
  }
  rows_.erase(dropped);
  return dropped;
}

// Of those that let nobody in, and never did, the one that was made first.
std::string Tokens::unused(int64_t now_ms) const {
  const pb::TokenRow* oldest = nullptr;
  for (const auto& [id, row] : rows_) {
    if (row.used() != 0 || wire::admits_more(row, now_ms)) continue;
    if (oldest == nullptr || row.created_at_ms() < oldest->created_at_ms()) oldest = &row;
  }
  return oldest == nullptr ? "" : oldest->id();
}

Result<pb::TokenRow*> Tokens::find_by_prefix(const std::string& prefix) {
  const auto first = prefix.empty() ? rows_.end() : rows_.lower_bound(prefix);
  if (first == rows_.end() || !first->first.starts_with(prefix)) {
    return fail(Code::kNotFound,
                "there is no such token; give all 16 digits for one that is not listed");
  }
  if (const auto next = std::next(first); next != rows_.end() && next->first.starts_with(prefix)) {
    return fail(Code::kInvalidArgument, "this prefix matches several tokens; give more characters");
  }
  return &first->second;
}

void Tokens::trust(const pb::Envelope& call, Effects& effects) {
  const auto found = find_by_prefix(call.trust_token().id());
  if (!found) return effects.send.push_back({failed(call, found.error())});
  pb::TokenRow& row = **found;
  if (row.role() != pb::POOL_ROLE_WORKER)
    return effects.send.push_back({failed(call, kOnlyWorkersAreTrusted)});
  row.set_trusted(call.trust_token().trusted());
  const Error unsaved{
      Code::kTryLater,
      "the database is not responding; the change lasts only until the server stops, so repeat it"};
  write({.id = row.id(),
         .when_done = token_changed(call, row),
         .otherwise = failed(call, unsaved),
         .grants_trust = row.trusted()},
        effects);
}

bool Tokens::is_trusted(const std::string& id) const {
  const auto found = rows_.find(id);
  return found != rows_.end() && found->second.trusted();
}

std::vector<pb::TokenRow> Tokens::expiring(int64_t now_ms) const {
  constexpr int64_t kWarningMs = int64_t{14} * 86'400'000;
  std::vector<pb::TokenRow> found;
  for (const auto& [id, row] : rows_) {
    const bool is_standing = row.role() != pb::POOL_ROLE_RESEARCHER && row.uses() == 0 &&
                             row.used() > 0 &&
                             row.expires_at_ms() - row.created_at_ms() >= 2 * kWarningMs;
    if (is_standing && wire::admits_more(row, now_ms) && row.expires_at_ms() - now_ms <= kWarningMs)
      found.push_back(row);
  }
  return found;
}

void Tokens::revoke(int64_t now_ms, const pb::Envelope& call, Effects& effects) {
  const std::string& named = call.revoke_token().id();
  const std::string dropped = add_unknown(now_ms, named);
  const auto found = find_by_prefix(named);
  if (!found) return effects.send.push_back({failed(call, found.error())});
  pb::TokenRow& row = **found;
  if (row.revoked_at_ms() == 0) row.set_revoked_at_ms(now_ms);
  write({row.id(), token_changed(call, row),
         failed(call, {Code::kTryLater,
                       "the database is not responding; the token is revoked only until the "
                       "server stops, so revoke it again"}),
         true},
        effects, dropped);
}

// It may have let somebody in, who knows how often: it never goes for a new one. Whom it let in is
// sent away though there is no room.
std::string Tokens::add_unknown(int64_t now_ms, const std::string& named) {
  if (!is_hex(named, kIdDigits) || rows_.contains(named)) return "";
  std::string dropped = make_room(now_ms).value_or("");
  pb::TokenRow& row = rows_[named];
  row.set_id(named);
  row.set_used(1);
  row.set_created_at_ms(now_ms);
  row.set_expires_at_ms(now_ms);
  return dropped;
}

pb::TokenList Tokens::list(int64_t now_ms, const pb::ListTokens& call) const {
  std::vector<const pb::TokenRow*> wanted;
  for (const auto& [id, row] : rows_) {
    if (call.all() || wire::gives_access(row, now_ms)) wanted.push_back(&row);
  }
  std::sort(wanted.begin(), wanted.end(),
            [](const auto* a, const auto* b) { return a->created_at_ms() > b->created_at_ms(); });
  pb::TokenList list;
  list.set_in_all(wanted.size());
  for (const pb::TokenRow* row : wanted) {
    if (list.rows_size() == static_cast<int>(kMostListed)) break;
    *list.add_rows() = *row;
    list.mutable_rows()->rbegin()->clear_machines();
    list.mutable_rows()->rbegin()->set_is_suspended(is_disabled(row->owner()));
  }
  return list;
}

void Tokens::write(Write write, Effects& effects, const std::string& dropped) {
  const WriteId id = ids_.next();
  Commit commit{id, {SaveToken{rows_.at(write.id)}}};
  if (!dropped.empty()) commit.changes.emplace_back(DropToken{dropped});
  effects.commits.push_back(std::move(commit));
  writes_.emplace(id, std::move(write));
}

std::optional<Tokens::Settled> Tokens::settle(const Stored& stored, Effects& effects) {
  auto found = writes_.extract(stored.id);
  if (found.empty()) return std::nullopt;
  Write& write = found.mapped();
  const bool done = stored.outcome == Outcome::kDone;
  if (stored.outcome == Outcome::kFailed) take_back(stored.id, write);
  note_outcome(write.id, done);
  effects.send.push_back({std::move(done ? write.when_done : write.otherwise)});
  if (!write.revokes) return Settled{.grants_trust = write.grants_trust};
  effects.note("token " + short_id(write.id) + " is revoked");
  return Settled{write.id};
}

// Nobody was let in by a use that was not written. While a later write of the row is on its way,
// which says of it, too, that one decides; those before know nothing of it.
void Tokens::take_back(WriteId id, const Write& write) {
  const auto other = std::find_if(writes_.upper_bound(id), writes_.end(),
                                  [&](const auto& entry) { return entry.second.id == write.id; });
  if (other != writes_.end()) {
    auto& users = other->second.users;
    users.insert(users.end(), write.users.begin(), write.users.end());
    return;
  }
  const auto found = rows_.find(write.id);
  if (found == rows_.end()) return;
  pb::TokenRow& row = found->second;
  row.set_used(row.used() - write.users.size());
  auto& machines = *row.mutable_machines();
  for (const std::string& machine : write.users) {
    machines.erase(std::remove(machines.begin(), machines.end(), machine), machines.end());
  }
}

// Of one that is not in the database nobody was told the secret. But it may have been asked for
// twice, and the second write bring it there when the first has failed.
void Tokens::note_outcome(const std::string& id, bool done) {
  const bool is_tried = std::any_of(writes_.begin(), writes_.end(),
                                    [&](const auto& entry) { return entry.second.id == id; });
  if (done) {
    unwritten_.erase(id);
  } else if (!is_tried && unwritten_.erase(id) > 0) {
    rows_.erase(id);
  }
}

void Tokens::set_account(const pb::SetAccount& account) {
  const std::string key = muster::key_of(account.name());
  disabled_users_.erase(key);
  former_users_.erase(key);
  // The server's own tokens have no row and no account.
  const auto is_its = [&](const LocalToken& local) { return muster::key_of(local.owner) == key; };
  if (key.empty() || std::ranges::any_of(local_, is_its)) return;
  if (account.state() == pb::SetAccount::STATE_DISABLED) disabled_users_.insert(key);
  if (account.state() == pb::SetAccount::STATE_DELETED) former_users_.insert(key);
}

bool Tokens::is_disabled(const std::string& owner) const {
  return !disabled_users_.empty() && disabled_users_.contains(muster::key_of(owner));
}

std::vector<std::string> Tokens::suspended_logins(const std::string& name) const {
  std::vector<std::string> ids;
  if (!is_disabled(name)) return ids;
  for (const auto& [id, row] : rows_) {
    if (!is_node(row.role()) && is_same_name(row.owner(), name)) ids.push_back(id);
  }
  return ids;
}

Status Tokens::may_be_here(const pb::Holder& holder) const {
  const auto found = rows_.find(holder.token());
  if (found != rows_.end() && found->second.revoked_at_ms() != 0)
    return fail(Code::kPermission, "its token was revoked");
  if (!is_node(holder.role()) && is_disabled(holder.owner())) return fail(kDisabledAccount);
  return {};
}

void Tokens::check() const {
  for (const auto& [id, row] : rows_) {
    MUSTER_CHECK(row.id() == id);
    if (row.uses() == 0) continue;
    MUSTER_CHECK(row.used() <= row.uses());
    MUSTER_CHECK(static_cast<uint64_t>(row.machines_size()) == row.used());
  }
}

}  // namespace muster::roles::server
