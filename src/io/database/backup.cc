#include "io/database/backup.h"

#include <algorithm>

#include "base/json.h"
#include "identity/authority.h"
#include "io/database/backup_file.h"
#include "io/database/connection/connection.h"
#include "io/database/pool_authority.h"
#include "io/database/schema/schema.h"
#include "io/database/schema/table_rows.h"

namespace muster::io {
namespace {

// ---- Writing.

Result<long long> schema_of(Connection& connection) {
  try {
    long long version = 0;
    connection.session() << "SELECT version FROM schema_version", soci::into(version);
    if (version == kSchema) return version;
    return fail(Code::kUnsupported, connection.name() + " has schema " + std::to_string(version) +
                                        ", but this muster writes schema " +
                                        std::to_string(kSchema) +
                                        "; use the same version as the pool's server, or start "
                                        "this version's server once to migrate the database");
  } catch (const std::exception& error) {
    if (connection.is_lost(error)) throw;
    return fail(Code::kNotFound, connection.name() + ": no pool found (" + reason_of(error) + ")");
  }
}

// The authority's key, where it is in the folder and not in a row.
Status write_key(const Json& row, const Path& folder, BackupWriter& writer,
                 BackupContents& contents) {
  if (!row.value("sealed_key", "").empty()) {
    contents.key = BackupContents::Key::kSealed;
    return {};
  }
  const auto key = read_key_file(folder);
  if (!key) {
    return fail(key.error().code, key.error().message + "; pass the server's --state_dir");
  }
  if (!identity::Authority::read({row.value("certificate", ""), *key})) {
    return fail(
        Code::kDataLoss,
        folder.string() + ": authority.key belongs to another pool; pass the server's --state_dir");
  }
  contents.key = BackupContents::Key::kPlain;
  return writer.write(BackupKey{*key});
}

Status write_all(Connection& connection, const Path& folder, int64_t now_ms, BackupWriter& writer,
                 BackupContents& contents) {
  MUSTER_TRY(const long long schema, schema_of(connection));
  MUSTER_TRY_STATUS(writer.begin(schema, now_ms));
  for (const Table& table : kTables) {
    MUSTER_TRY_STATUS(visit_rows(connection.session(), table, [&](const Json& row) -> Status {
      ++contents.rows[table.name];
      MUSTER_TRY_STATUS(writer.write(BackupRow{table.name, row}));
      if (std::string_view(table.name) != "authority") return {};
      return write_key(row, folder, writer, contents);
    }));
  }
  return writer.end();
}

// ---- Reading.

const Table* table_named(const std::string& name) {
  const auto* found = std::find_if(std::begin(kTables), std::end(kTables),
                                   [&](const Table& table) { return table.name == name; });
  return found == std::end(kTables) ? nullptr : found;
}

// 0: no server has ever had it. One that was written before schemas had numbers is brought up to
// date to be seen.
Result<long long> epoch_there(Connection& connection) {
  MUSTER_TRY_STATUS(migrate(connection, kSchema));
  long long epoch = 0;
  connection.session() << "SELECT pool_epoch FROM pool", soci::into(epoch);
  return epoch;
}

void drop_all(soci::session& sql) {
  for (const Table& table : kTables) {
    sql << std::string("DROP TABLE IF EXISTS ") + table.name;
  }
  for (const char* table : kPassingTables) sql << std::string("DROP TABLE IF EXISTS ") + table;
  sql << "UPDATE schema_version SET version = 0";
}

struct Restored {
  BackupContents contents;
  std::string certificate, sealed_key, plain_key;
};

Status take_line(soci::session& sql, RowInserter& inserter, const BackupLine& line,
                 Restored& restored) {
  if (const auto* key = std::get_if<BackupKey>(&line)) {
    restored.plain_key = key->pem;
    return {};
  }
  const auto& [name, row] = std::get<BackupRow>(line);
  const Table* const table = table_named(name);
  if (table == nullptr) return fail(Code::kDataLoss, "the row belongs to an unknown table");
  ++restored.contents.rows[name];
  if (name == "pool") sql << "DELETE FROM pool";
  return inserter.insert(table->name, row);
}

// Where the authority's key is from now on: under the seal that is given, else as it was.
Status place_key(soci::session& sql, const RestoreOptions& options, Restored& restored) {
  sql << "SELECT certificate, sealed_key FROM authority", soci::into(restored.certificate),
      soci::into(restored.sealed_key);
  if (!sql.got_data()) return {};
  restored.contents.key = BackupContents::Key::kSealed;
  if (!restored.sealed_key.empty()) {
    if (!options.key || options.key->open(restored.sealed_key)) return {};
    return fail(Code::kPermission,
                "the CA key in this backup is encrypted with a different --pool_key; pass the "
                "original key, which the server will also need");
  }
  MUSTER_TRY_STATUS(
      identity::Authority::read({restored.certificate, restored.plain_key}).map([](const auto&) {
      }));
  if (!options.key) {
    restored.contents.key = BackupContents::Key::kPlain;
    return {};
  }
  const std::string sealed = options.key->seal(restored.plain_key);
  sql << "UPDATE authority SET sealed_key = :sealed", soci::use(sealed);
  return {};
}

// An authority that is nowhere else is not written over.
Status check_folder(const Path& folder, const Restored& restored, const RestoreOptions& options) {
  if (restored.contents.key != BackupContents::Key::kPlain || options.replace) return {};
  const auto key = read_key_file(folder);
  if (key ? *key == restored.plain_key : key.error().code == Code::kNotFound) return {};
  if (!key) return fail(key.error());
  return fail(Code::kFailed, folder.string() +
                                 " contains the authority.key of another pool; restore into "
                                 "another --state_dir, or pass --replace to delete that pool");
}

Result<Restored> restore_in(Connection& connection, const BackupReader& reader, const Path& folder,
                            const RestoreOptions& options) {
  soci::session& sql = connection.session();
  Restored restored;
  Transaction transaction(connection, Transaction::Kind::kMigration);
  MUSTER_TRY(const long long epoch, epoch_there(connection));
  if (epoch > 0 && !options.replace) {
    return fail(Code::kFailed, connection.name() +
                                   " already contains a pool; restore into an empty database, or "
                                   "pass --replace to delete that pool");
  }
  drop_all(sql);
  MUSTER_TRY_STATUS(migrate(connection, reader.schema()));
  RowInserter inserter(sql);
  MUSTER_TRY_STATUS(reader.visit(
      [&](const BackupLine& line) { return take_line(sql, inserter, line, restored); }));
  MUSTER_TRY_STATUS(migrate(connection, kSchema));
  MUSTER_TRY_STATUS(place_key(sql, options, restored));
  MUSTER_TRY_STATUS(check_folder(folder, restored, options));
  long long epoch_then = 0;
  sql << "SELECT pool_epoch FROM pool", soci::into(epoch_then);
  const long long epoch_now = std::max(epoch, epoch_then) + 1;
  sql << "UPDATE pool SET pool_epoch = :epoch", soci::use(epoch_now);
  MUSTER_TRY_STATUS(connection.still_there());
  transaction.commit();
  return restored;
}

// What is thrown is said.
template <typename Work>
auto said(Connection& connection, const Work& work) -> decltype(work()) {
  try {
    return work();
  } catch (const std::exception& error) {
    return fail(connection.passes(error) ? Code::kUnavailable : Code::kDisk,
                connection.name() + ": " + reason_of(error));
  }
}

// The pool's key, or its database, is one slip of a finger from the name of a backup.
Status may_replace(const Path& file) {
  std::error_code error;
  const auto status = std::filesystem::status(file, error);
  if (!std::filesystem::exists(status)) return {};
  if (std::filesystem::is_regular_file(status)) {
    MUSTER_TRY(const auto there, MappedFile::open(file));
    if (there.bytes().empty() || begins_as_backup(there.bytes())) return {};
  }
  return fail(Code::kInvalidArgument,
              file.string() + " exists and is not a backup; choose another file or delete it");
}

}  // namespace

Result<BackupContents> write_backup(const DatabaseAddress& address, const Path& folder,
                                    const Path& file, int64_t now_ms) {
  if (!address.is_postgres() && !std::filesystem::exists(address.file())) {
    return fail(Code::kNotFound,
                address.text() + ": no pool found; check --state_dir or --database");
  }
  MUSTER_TRY_STATUS(may_replace(file));
  const auto connection = Connection::to(address);
  MUSTER_TRY_STATUS(connection->open());
  BackupContents contents;
  MUSTER_TRY_STATUS(write_file_atomically(file, [&](const Sink& sink) {
    return said(*connection, [&] {
      const Transaction snapshot(*connection, Transaction::Kind::kSnapshot);
      BackupWriter writer(sink);
      return write_all(*connection, folder, now_ms, writer, contents);
    });
  }));
  contents.taken_ms = now_ms;
  return contents;
}

Result<BackupContents> restore_backup(const Path& file, const DatabaseAddress& address,
                                      const Path& folder, const RestoreOptions& options) {
  MUSTER_TRY(const auto mapped, MappedFile::open(file));
  MUSTER_TRY(const auto reader, BackupReader::open(mapped.bytes(), file.string(), kSchema));
  const auto connection = Connection::to(address);
  MUSTER_TRY_STATUS(connection->open());
  MUSTER_TRY(Restored restored,
             said(*connection, [&] { return restore_in(*connection, reader, folder, options); }));
  if (restored.contents.key == BackupContents::Key::kPlain) {
    MUSTER_TRY_STATUS(write_authority(folder, {restored.certificate, restored.plain_key}));
  }
  restored.contents.taken_ms = reader.taken_ms();
  return restored.contents;
}

}  // namespace muster::io
