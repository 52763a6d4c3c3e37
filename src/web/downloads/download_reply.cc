#include "web/downloads/download_reply.h"

#include <charconv>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "web/http/json_reply.h"

namespace muster::web {
namespace {

constexpr int kPart = 206, kNoSuchPart = 416;

// Where he goes on; 0: he gets all of it, as does who wants another kind of part, or has the
// beginning of a file that was another.
uint64_t first_byte_for(const Request& request, const std::string& tag) {
  constexpr std::string_view kBegin = "bytes=";
  std::string_view range = request.field("range");
  const std::string_view of = request.field("if-range");
  if (!range.starts_with(kBegin) || !range.ends_with('-') || (!of.empty() && of != tag)) return 0;
  range.remove_prefix(kBegin.size());
  uint64_t first = 0;
  const auto [end, error] = std::from_chars(range.data(), range.data() + range.size(), first);
  return error == std::errc() && end + 1 == range.data() + range.size() ? first : 0;
}

// NAME.sha256 for a file NAME, as sha256sum writes it. It is unavailable while it is computed.
std::optional<Reply> checksum_reply(const Downloads& downloads, const std::string& name) {
  constexpr int kNotYet = 503;
  for (const Downloads::Listed& file : downloads.list()) {
    if (file.name + ".sha256" != name) continue;
    if (file.sha256.empty()) return Reply{.status = kNotYet, .fields = {{"Retry-After", "5"}}};
    return Reply{
        .type = "text/plain; charset=utf-8",
        .body = std::make_shared<const std::string>(file.sha256 + "  " + file.name + "\n")};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Reply> download_reply(const Downloads& downloads, const Request& request) {
  const auto& segments = request.target.segments;
  if (segments.size() != 2 || segments[0] != "downloads") return std::nullopt;
  auto opened = downloads.open(segments[1]);
  if (!opened) return checksum_reply(downloads, segments[1]);
  const std::string tag = opened->sha256.empty() ? "" : '"' + opened->sha256 + '"';
  const uint64_t bytes = opened->bytes, first = first_byte_for(request, tag);
  const std::string of_all = "/" + std::to_string(bytes);
  if (first > 0 && first >= bytes) {
    return Reply{.status = kNoSuchPart, .fields = {{"Content-Range", "bytes *" + of_all}}};
  }
  Reply reply{.type = "application/octet-stream",
              .tag = tag,
              .file = std::make_shared<const FilePart>(
                  FilePart{std::move(opened->file), first, bytes - first}),
              .fields = {{"Content-Disposition", "attachment; filename=\"" + segments[1] + "\""},
                         {"Accept-Ranges", "bytes"}}};
  if (first > 0) {
    reply.status = kPart;
    reply.fields.emplace_back("Content-Range", "bytes " + std::to_string(first) + "-" +
                                                   std::to_string(bytes - 1) + of_all);
  }
  if (!tag.empty()) set_tag(request, reply);
  return reply;
}

}  // namespace muster::web
