#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "roles/role.h"
#include "roles/server/state/local_token.h"
#include "roles/server/state/write_ids.h"
#include "wire/most_asked.h"

namespace muster::roles::server {

// What lets somebody in for the first time: rows in the database, of each token's secret only the
// hash. Whoever is let in has a certificate that names the token, and is in for as long as that is
// not revoked, though it may have expired or be spent.
//
// Nothing is answered before what it rests on is written: that a token was made, used or revoked.
// What could not be written is said to whoever asked, who asks again; a use is taken back then, and
// a revocation counts from the moment it was asked for.
//
// A server's own tokens have no row, nor has one that was made after the backup which this database
// is from. Whom they let in is sent away as others are, by the token's whole id: it has a row then.
//
// Invariants: each row has a hash of its own; one with a number of uses has as many machines as
// were let in, and no more than that number.
class Tokens {
 public:
  // Then one that let nobody in has to go for a new one.
  static constexpr size_t kMost = kMostPoolTokens;
  static constexpr size_t kMostListed = 500;
  static constexpr uint64_t kMostSeconds = 10L * 365 * 86'400;

  Tokens(std::vector<LocalToken> local, WriteIds& ids) : local_(std::move(local)), ids_(ids) {}
  // As it was written by a server before.
  void restore(pb::TokenRow row);

  // ---- Calls, answered at once or when it is written. `now_ms` is Unix time.

  // Somebody asks for a certificate: by a token, or again by the one that he had.
  void admit(int64_t now_ms, const pb::Envelope& call, Effects& effects);
  // Whether admit() would let the machine in, and as whom. It does not use the token.
  Result<pb::Holder> examine(int64_t now_ms, const pb::Join& join);
  // Unix time; 0 for a token without a row.
  [[nodiscard]] int64_t created_at_ms(const std::string& id) const;
  // He is not let in. The log has the first, then one every kWarnEveryMs, with how many there were.
  static constexpr int64_t kWarnEveryMs = 10'000;
  void turn_away(int64_t now_ms, const pb::Envelope& call, const Error& why, Effects& effects);
  void create(int64_t now_ms, const pb::Envelope& call, Effects& effects);
  void revoke(int64_t now_ms, const pb::Envelope& call, Effects& effects);
  void trust(const pb::Envelope& call, Effects& effects);
  // A disabled account's tokens admit nobody, and its logins are refused. Its machines stay.
  void set_account(const pb::SetAccount& account);
  [[nodiscard]] pb::TokenList list(int64_t now_ms, const pb::ListTokens& call) const;

  // ---- A row was written, or not.

  struct Settled {
    std::string revoked;  // The id of the token that is so by this; empty: none is.
    bool grants_trust = false;
  };
  // None: it was no row of a token.
  std::optional<Settled> settle(const Stored& stored, Effects& effects);
  [[nodiscard]] size_t writing() const { return writes_.size(); }

  // ---- How things stand.

  // kPermission: by this token nobody is in any more, or the holder's account is disabled.
  [[nodiscard]] Status may_be_here(const pb::Holder& holder) const;
  // The ids of the tokens whose logins are refused, because this account is disabled.
  [[nodiscard]] std::vector<std::string> suspended_logins(const std::string& name) const;
  // The key_of() of the names of deleted accounts. It lives as long as this object.
  [[nodiscard]] const std::set<std::string>& former_users() const { return former_users_; }
  // The tokens that expire within 14 days, and that a deployment probably keeps in a file: those of
  // nodes and operators that have been used, have no limit of uses and last at least 28 days.
  [[nodiscard]] std::vector<pb::TokenRow> expiring(int64_t now_ms) const;
  [[nodiscard]] bool is_trusted(const std::string& id) const;
  // Looks at all of it (checked).
  void check() const;

 private:
  struct Write {
    std::string id;
    pb::Envelope when_done, otherwise;  // Answers; `to` unset: nobody waits.
    bool revokes = false;
    std::vector<std::string> users{};  // Machines whose first use of it this is.
    bool grants_trust = false;
  };
  // What his certificate may say, and the row that is to be written first; null: none is.
  struct Entry {
    pb::Holder holder;
    pb::TokenRow* used = nullptr;
  };
  [[nodiscard]] bool is_disabled(const std::string& owner) const;
  Result<Entry> find_entry(int64_t now_ms, const pb::Join& join);
  Result<pb::TokenRow*> find_by_prefix(const std::string& prefix);
  [[nodiscard]] std::string unused(int64_t now_ms) const;
  // For one more row. The id of the one that went for it; empty: none had to. kFailed.
  Result<std::string> make_room(int64_t now_ms);
  // Adds the row of a token that has none, if this is the whole id of one, though there is no room.
  // The id of one that went for it; empty: none had to.
  std::string add_unknown(int64_t now_ms, const std::string& named);
  void note_outcome(const std::string& id, bool done);
  void take_back(WriteId id, const Write& write);
  void write(Write write, Effects& effects, const std::string& dropped = "");

  std::vector<LocalToken> local_;
  WriteIds& ids_;
  // By id; as they were asked to be written last. kMost, and those that were revoked beyond it.
  std::map<std::string, pb::TokenRow> rows_;
  // One a call that waits. What the database has no room for has failed at once, and its call is
  // answered so.
  std::map<WriteId, Write> writes_;
  std::set<std::string> unwritten_;  // Rows that no write has brought to the database yet.
  std::set<std::string> disabled_users_, former_users_;  // By key_of().
  uint64_t refused_ = 0;                                 // Since the log told of one.
  int64_t warn_due_ms_ = 0;
};

}  // namespace muster::roles::server
