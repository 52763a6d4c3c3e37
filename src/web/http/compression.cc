#include "web/http/compression.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "web/http/gzip.h"

namespace muster::web {
namespace {

bool is_text(std::string_view type) {
  return type.starts_with("text/") || type.find("json") != std::string_view::npos ||
         type.find("svg") != std::string_view::npos;
}

bool is_packed(const Reply& reply) {
  return std::any_of(reply.fields.begin(), reply.fields.end(),
                     [](const auto& field) { return field.first == "Content-Encoding"; });
}

bool is_worth_it(const Reply& reply) {
  return reply.body && reply.body->size() >= kWorthBytes && is_text(reply.type) &&
         !is_packed(reply);
}

void compress_pieces(Reply& reply) {
  reply.next = [next = std::move(reply.next),
                gzip = std::make_shared<Gzip>(1)]() mutable -> Result<std::string> {
    if (!gzip) return std::string();
    while (gzip->packed_bytes() == 0) {
      MUSTER_TRY(const std::string piece, next());
      if (piece.empty()) return std::exchange(gzip, nullptr)->finish();
      gzip->add(piece);
    }
    return gzip->take();
  };
}

}  // namespace

bool can_unpack(const Request& request) {
  return request.field("accept-encoding").find("gzip") != std::string_view::npos;
}

void pack(Reply& reply) {
  if (!is_worth_it(reply) || reply.packed) return;
  Gzip gzip;
  gzip.add(*reply.body);
  reply.packed = std::make_shared<const std::string>(gzip.finish());
}

void compress(const Request& request, Reply& reply) {
  if (!reply.next && !is_worth_it(reply)) return;
  reply.fields.emplace_back("Vary", "Accept-Encoding");
  if (!can_unpack(request)) return;
  if (reply.next) compress_pieces(reply);
  pack(reply);
  reply.body = reply.packed;
  reply.fields.emplace_back("Content-Encoding", "gzip");
}

}  // namespace muster::web
