#include "io/database/machines/token_archive.h"

#include <cstdlib>

#include "identity/token.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/person_keys.h"
#include "wire/most_asked.h"
#include "wire/pool_role.h"
#include "wire/records/token_access.h"

namespace muster::io {
namespace {

constexpr size_t kBeginning = 17;  // "muster_", and ten letters, which are 60 bits of its id's 64.

Result<pb::TokenRow> to_row(const std::string& text) {
  pb::TokenRow row;
  if (from_text(text, row)) return row;
  return fail(Code::kDisk, "a row of table join_tokens cannot be read: " + text.substr(0, 60));
}

}  // namespace

// `values`: of the placeholders in `where`, in order.
Result<std::vector<pb::TokenRow>> TokenArchive::read(const std::string& where,
                                                     const std::vector<std::string>& values,
                                                     const std::optional<Place>& before,
                                                     size_t most) {
  const std::string place = before ? before->id : "";
  const std::string behind =
      before ? " AND (created_ms, token) < (" + std::to_string(before->ms) + ", :place)" : "";
  return connection_.read([&](soci::session& sql) -> Result<std::vector<pb::TokenRow>> {
    std::vector<pb::TokenRow> rows;
    std::string text;
    long long disabled_owners = 0;
    auto query =
        (sql.prepare << "SELECT row, (SELECT COUNT(*) FROM users WHERE name_key = owner AND "
                        "disabled_ms <> 0) FROM join_tokens WHERE "
                     << where << behind << " ORDER BY created_ms DESC, token DESC LIMIT " << most);
    for (const std::string& value : values) query, soci::use(value);
    if (before) query, soci::use(place);
    soci::statement statement = (query, soci::into(text), soci::into(disabled_owners));
    statement.execute();
    while (statement.fetch()) {
      MUSTER_TRY(auto row, to_row(text));
      row.set_is_suspended(disabled_owners > 0);
      rows.push_back(std::move(row));
    }
    return rows;
  });
}

Result<std::vector<pb::TokenRow>> TokenArchive::list(const std::string& owner, pb::PoolRole role,
                                                     const std::optional<Place>& before,
                                                     size_t most) {
  return read("owner = :owner AND role = :role", {key_of(owner), std::string(wire::to_word(role))},
              before, most);
}

Result<std::vector<pb::TokenRow>> TokenArchive::list_all(std::optional<int64_t> good_ms,
                                                         const std::optional<Place>& before,
                                                         size_t most) {
  const std::string where =
      good_ms ? "revoked_ms = 0 AND (used > 0 OR expires_ms > " + std::to_string(*good_ms) + ")"
              : "1 = 1";
  return read(where, {}, before, most);
}

Result<std::vector<std::string>> TokenArchive::unrevoked_ids(const std::string& owner) {
  MUSTER_TRY(const auto rows, read("owner = :owner AND revoked_ms = 0", {key_of(owner)},
                                   std::nullopt, wire::kMostPoolTokens));
  std::vector<std::string> ids;
  for (const pb::TokenRow& row : rows) ids.push_back(row.id());
  return ids;
}

Result<int64_t> TokenArchive::count_used(const std::string& owner) {
  return connection_.read([&](soci::session& sql) -> Result<int64_t> {
    const std::string key = key_of(owner);
    long long count = 0;
    sql << "SELECT COUNT(*) FROM join_tokens WHERE owner = :owner AND used > 0", soci::use(key),
        soci::into(count);
    return count;
  });
}

Result<std::optional<pb::TokenRow>> TokenArchive::find(const std::string& id) {
  MUSTER_TRY(auto rows, read("token = :id", {id}, std::nullopt, 1));
  return rows.empty() ? std::nullopt : std::optional(std::move(rows.front()));
}

Result<std::optional<pb::TokenRow>> TokenArchive::find_good(std::string_view word, int64_t now_ms) {
  const auto token = identity::Token::parse(word);
  if (!token) return std::optional<pb::TokenRow>();
  MUSTER_TRY(auto row, find(token->id));
  const bool is_good =
      row && row->hash() == token->hash().view() && wire::admits_more(*row, now_ms);
  if (!is_good) return std::optional<pb::TokenRow>();
  return row;
}

Status TokenArchive::note_use(const std::string& id, int64_t now_ms) {
  MUSTER_TRY(const long long before, connection_.read([&](soci::session& sql) -> Result<long long> {
    long long used = 0;
    sql << "SELECT used_ms FROM token_uses WHERE token = :token", soci::use(id), soci::into(used);
    return used;
  }));
  if (std::abs(now_ms - before) < kNoteEveryMs) return {};  // The clock may have been set back.
  const auto now = static_cast<long long>(now_ms);
  return connection_.write([&](soci::session& sql) -> Status {
    sql << "INSERT INTO token_uses (token, used_ms) VALUES (:token, :now) ON CONFLICT (token) DO "
           "UPDATE SET used_ms = excluded.used_ms",
        soci::use(id), soci::use(now);
    return {};
  });
}

Result<std::map<std::string, int64_t>> TokenArchive::last_uses(const std::string& owner) {
  using Uses = std::map<std::string, int64_t>;
  return connection_.read([&](soci::session& sql) -> Result<Uses> {
    const std::string key = key_of(owner);
    Uses uses;
    std::string id;
    long long used = 0;
    soci::statement statement =
        (sql.prepare << "SELECT token_uses.token, used_ms FROM token_uses JOIN join_tokens ON "
                        "join_tokens.token = token_uses.token WHERE owner = :owner",
         soci::use(key), soci::into(id), soci::into(used));
    statement.execute();
    while (statement.fetch()) uses[id] = used;
    return uses;
  });
}

std::string TokenArchive::beginning_of(const std::string& id) {
  return identity::Token{id, std::string(16, '\0'), {}}.word().substr(0, kBeginning);
}

}  // namespace muster::io
