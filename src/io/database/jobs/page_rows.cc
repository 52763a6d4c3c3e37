#include "io/database/jobs/page_rows.h"

#include "base/digest.h"
#include "io/database/connection/dialect.h"

namespace muster::io {

std::string sql_list_of(std::span<const std::string> digests) {
  std::string list;
  for (const std::string& digest : digests) {
    list.append(list.empty() ? "('" : ", '").append(to_hex(digest)) += '\'';
  }
  return list + ")";
}

Result<std::string> read_page(soci::session& sql, const std::string& owner,
                              const std::string& digest) {
  const std::string name = to_hex(digest);
  std::string data;
  sql << "SELECT " << hex_column(sql, "data")
      << " FROM pages WHERE owner = :owner AND digest = :digest",
      soci::use(owner), soci::use(name), soci::into(data);
  if (sql.got_data()) return from_hex(data);
  return fail(Code::kNotFound, "the server does not have the job's requests (page " + name +
                                   "): they were never uploaded, or were unused for longer than "
                                   "--retain; submit the job again with the original command");
}

Result<std::optional<StoredReport>> read_report(soci::session& sql, const std::string& job,
                                                uint32_t run) {
  StoredReport stored;
  std::string text;
  long long at_ms = 0;
  sql << "SELECT reporter, at_ms, report FROM reports WHERE job = :job AND run = " +
             std::to_string(run),
      soci::use(job), soci::into(stored.reporter), soci::into(at_ms), soci::into(text);
  if (!sql.got_data()) return std::optional<StoredReport>();
  stored.at_ms = at_ms;
  MUSTER_TRY(stored.report, wire::parse_report(text));
  return std::optional(std::move(stored));
}

}  // namespace muster::io
