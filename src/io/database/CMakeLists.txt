pkg_check_modules(PQ REQUIRED IMPORTED_TARGET libpq)
find_package(absl REQUIRED)
muster_library(io_database FOLDERS accounts connection jobs kept machines schema
  POSTGRES_CASES */OnPostgres:From/BackupTest.*
  DEPS muster_io muster_roles_server PkgConfig::PQ absl::time
  LIBS soci_core soci_sqlite3 soci_postgresql sodium utf8proc)
