#include "io/database/connection/sqlite_connection.h"

#include <fcntl.h>
#include <soci/sqlite3/soci-sqlite3.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "io/records/journal_mode.h"

namespace muster::io {
namespace {

// SQLite's result codes.
constexpr int kBusy = 5, kLocked = 6, kFull = 13;

// 0: it is none of SQLite's.
int result_of(const std::exception& error) {
  const auto* known = dynamic_cast<const soci::sqlite3_soci_error*>(&error);
  return known == nullptr ? 0 : known->result();
}

// One that is new is for nobody else: whoever reads it can sign in as others by the links in its
// mails. One that is there is not opened, since SQLite's locks on it would end when it is closed.
void make_private(int folder, const Path& file) {
  const Descriptor made(
      ::openat(folder, file.filename().c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
}

// SQLite cannot read a WAL database without creating its log, unless it is told that the file never
// changes. That is assumed only of a store of kept runs, which has the marker FILE.used. A pool's
// database may be written by a server that starts later, and a store with the marker FILE.shared
// by other hosts. That one has a rollback journal, so it is readable anyway.
bool is_frozen_store(const Path& file) {
  const auto has_beside = [&](const char* suffix) {
    return ::access((file.string() + suffix).c_str(), F_OK) == 0;
  };
  return has_beside(".used") && !has_beside("-wal") && !has_beside(".shared") &&
         ::access(file.parent_path().c_str(), W_OK) != 0;
}

}  // namespace

Status SqliteConnection::open() {
  // SOCI takes words apart at blanks and quotes; under this name the file is without any.
  const Descriptor folder(::open(file_.parent_path().empty() ? "." : file_.parent_path().c_str(),
                                 O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (folder.fd < 0) {
    return fail(Code::kDisk, file_.parent_path().string() + ": " + std::strerror(errno));
  }
  make_private(folder.fd, file_);
  try {
    const std::string name =
        "/proc/self/fd/" + std::to_string(folder.fd) + "/" + file_.filename().string();
    const bool is_frozen = is_frozen_store(file_);
    sql_.open(soci::sqlite3,
              "dbname=" + (is_frozen ? "file:" + name + "?immutable=1" : name) + " timeout=5");
    // A removed run's texts are overwritten, and its space can be returned. The second setting must
    // precede a new file's first write, and would take the write lock of any other file.
    sql_ << "PRAGMA secure_delete = ON";
    std::error_code unknown;
    if (std::filesystem::file_size(file_, unknown) == 0) sql_ << "PRAGMA auto_vacuum = INCREMENTAL";
    MUSTER_TRY_STATUS(set_journal_mode(file_, [&](const char* sql) {
      sql_ << sql;
      return Status();
    }));
    sql_ << "PRAGMA synchronous = FULL";
  } catch (const std::exception& error) {
    return fail(Code::kDisk, file_.string() + ": " + reason_of(error));
  }
  MUSTER_TRY(identity_, FileIdentity::of(file_));
  return {};
}

bool SqliteConnection::passes(const std::exception& error) const {
  const int result = result_of(error);
  return result == kBusy || result == kLocked;
}

bool SqliteConnection::may_be_done(const std::exception& error) const {
  return result_of(error) != kFull;
}

Fence SqliteConnection::fence() {
  Fence fence;
  sql_ << "SELECT pool_epoch FROM pool", soci::into(fence.epoch);
  return fence;
}

}  // namespace muster::io
