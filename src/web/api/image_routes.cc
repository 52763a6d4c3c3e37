#include <memory>
#include <string>
#include <utility>

#include "base/hex.h"
#include "eval/images/image_file.h"
#include "eval/pictures/prepared_file.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "wire/pages/pages.h"
#include "wire/pages/stored_images.h"

namespace muster::web {
namespace {

Answer get_image(const ApiSources& sources, const Request& request, const Captured& captured) {
  constexpr size_t kDigits = 64;
  MUSTER_ANSWER(const JobNow job, find_run(sources, captured, request));
  const std::string& name = captured.at("sha256");
  if (!is_hex(name, kDigits))
    return problem(ProblemKind::kNotFound, "An image is named by 64 hexadecimal digits.");
  MUSTER_ANSWER(const auto reader, reader_of(sources, request, job.row));
  MUSTER_ANSWER(const wire::TextAccess access, text_access_of(sources, reader, job.row));
  if (access == wire::TextAccess::kNone)
    return problem(ProblemKind::kForbidden, "Only this run's owners may see its images.");
  const auto read = [&](const std::string& page) -> Result<std::string> {
    MUSTER_TRY(auto packed, sources.archive.page(wire::page_owner(job.row), page));
    if (!packed) return fail(Code::kNotFound, "the image is no longer stored");
    return *std::move(packed);
  };
  MUSTER_ANSWER(const Digest digest, from_hex(name).and_then(Digest::from_bytes));
  MUSTER_ANSWER(std::string bytes, wire::read_run_image(job.row, digest, read, access));
  // The server stores whatever a client uploads, and a browser must get nothing but an image.
  MUSTER_ANSWER_DONE(eval::count_pixels(bytes));
  Reply reply{.type = std::string(eval::image_type_of(bytes))};
  reply.body = std::make_shared<const std::string>(std::move(bytes));
  set_tag(request, job.row, reply);
  return reply;
}

}  // namespace

void add_image_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/jobs/{job}/runs/{run}/images/{sha256}",
             [sources](const Request& request, const Captured& captured) {
               return get_image(sources, request, captured);
             });
}

}  // namespace muster::web
