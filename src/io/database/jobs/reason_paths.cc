#include "io/database/jobs/reason_paths.h"

#include <map>
#include <string>

#include "io/database/schema/message_text.h"
#include "wire/model/hidden_paths.h"

namespace muster::io {

void hide_reason_paths(soci::session& sql, const wire::JobViewer& viewer,
                       std::vector<pb::Reason>& reasons) {
  std::map<std::string, pb::JobRow> rows;
  for (pb::Reason& reason : reasons) {
    if (viewer.sees_all || reason.text().find_first_of("/:") == std::string::npos) continue;
    pb::JobRow& row = rows[reason.job()];
    if (row.job().empty()) {
      std::string text;
      sql << "SELECT row FROM jobs WHERE job = :job AND run = " << reason.run(),
          soci::use(reason.job()), soci::into(text);
      if (!from_text(text, row)) continue;
    }
    if (wire::may_see_paths(viewer, row)) continue;
    reason.set_text(wire::public_message(reason.text(), row));
  }
}

}  // namespace muster::io
