#include "web/api/routes.h"

#include <algorithm>

#include "base/check.h"
#include "web/request/body.h"
#include "web/request/parameters.h"

namespace muster::web {
namespace {

bool is_name(const std::string& segment) { return segment.starts_with('{'); }

std::ptrdiff_t names_in(const std::vector<std::string>& segments) {
  return std::count_if(segments.begin(), segments.end(), is_name);
}

}  // namespace

void Routes::add(const std::string& method, const std::string& path, Handler handler) {
  insert({method, path, {}, std::move(handler), false});
}

void Routes::add_bare(const std::string& method, const std::string& path, Handler handler) {
  insert({method, path, {}, std::move(handler), true});
}

void Routes::insert(Route route) {
  const auto target = parse_target(route.path);
  MUSTER_CHECK(target.has_value());
  route.segments = target->segments;
  for (const Route& other : routes_) {
    MUSTER_CHECK(other.method != route.method || other.path != route.path);
  }
  const auto place = std::find_if(routes_.begin(), routes_.end(), [&](const Route& other) {
    return names_in(other.segments) > names_in(route.segments);
  });
  routes_.insert(place, std::move(route));
}

bool Routes::fits(const Route& route, const std::vector<std::string>& segments, size_t from,
                  Captured& captured) {
  captured.clear();
  if (route.segments.size() != segments.size() - from) return false;
  for (size_t i = 0; i < route.segments.size(); ++i) {
    const std::string &wanted = route.segments[i], &there = segments[from + i];
    if (!is_name(wanted) && wanted != there) return false;
    if (!is_name(wanted)) continue;
    const size_t end = wanted.find('}');
    const std::string behind = wanted.substr(end + 1);
    if (there.size() <= behind.size() || !there.ends_with(behind)) return false;
    captured[wanted.substr(1, end - 1)] = there.substr(0, there.size() - behind.size());
  }
  return true;
}

Answer Routes::answer(const Request& request, size_t from_segment) const {
  const std::string method = request.method == "HEAD" ? "GET" : request.method;
  Problem others{.kind = ProblemKind::kMethod};
  Captured captured;
  for (const Route& route : routes_) {
    if (!fits(route, request.target.segments, from_segment, captured)) continue;
    if (route.method == method) return answer_by(route, request, captured);
    others.allowed.push_back(route.method);
    if (route.method == "GET") others.allowed.emplace_back("HEAD");
  }
  if (others.allowed.empty())
    return problem(ProblemKind::kNotFound, "The API has no such path. See /api/v1/openapi.json.");
  others.detail = request.method + " is not allowed for this path.";
  return tl::make_unexpected(std::move(others));
}

Answer Routes::answer_by(const Route& route, const Request& request, const Captured& captured) {
  if (route.is_bare || route.method != "GET") {
    const auto checked = Parameters(request, {}).check();
    if (!checked) return to_problem(checked.error());
  }
  if (route.is_bare && !says_nothing(request.body)) {
    return problem(ProblemKind::kBadRequest,
                   "This request takes no fields. Send an empty body or {}.");
  }
  return route.handler(request, captured);
}

std::vector<std::string> Routes::list() const {
  std::vector<std::string> list;
  for (const Route& route : routes_) list.push_back(route.method + " " + route.path);
  std::sort(list.begin(), list.end());
  return list;
}

}  // namespace muster::web
