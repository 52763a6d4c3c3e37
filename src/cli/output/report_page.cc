#include "cli/output/report_page.h"

#include <string_view>

#include "results/report/report_answers.h"

__asm__(
    ".section .rodata\n"
    ".global muster_report_page\n"
    "muster_report_page:\n.incbin \"" MUSTER_SITE "\"\n.byte 0\n.previous\n");
extern "C" const char muster_report_page[];

namespace muster::cli {

Result<std::string> report_page(const Json& data) {
  constexpr std::string_view kPlaceholder = "REPORT_DATA";
  std::string page = muster_report_page;
  const size_t at = page.find(kPlaceholder);
  if (at == std::string::npos) {
    return fail(Code::kUnsupported,
                "--html needs the website's pages, and this program was built without them; run "
                "./dev build");
  }
  page.replace(at, kPlaceholder.size(), results::script_json(data));
  return page;
}

}  // namespace muster::cli
