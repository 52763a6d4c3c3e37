#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/lower_case.h"
#include "base/network.h"
#include "io/database/schema/person_keys.h"
#include "web/accounts/accounts.h"
#include "web/api/api.h"
#include "web/api/find_run.h"
#include "web/api/given_lately.h"
#include "web/http/json_reply.h"
#include "web/json/pool_json.h"
#include "web/json/reason_json.h"
#include "web/live/private_topics.h"
#include "web/request/cursors.h"
#include "web/request/parameters.h"

namespace muster::web {
namespace {

constexpr size_t kMostTopics = 8, kMostStreamsOfStrangers = 32, kMostStreamsOfPeople = 64;
constexpr int64_t kWaitForStream_s = 10;

Answer tell_pool(const ApiSources& sources, const Request& request) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(const auto now, pool_now(sources));
  Json json = pool_json(*now, viewer_or_visitor(sources, request));
  json["settled"] = sources.settled();
  Reply reply = json_reply(json);
  set_tag(request, reply);
  return reply;
}

Answer tell_map(const ApiSources& sources, const Request& request) {
  const Parameters parameters(request, {});
  MUSTER_ANSWER_CHECK(parameters);
  const std::string event = sources.events.last();  // What comes behind it changes the map.
  MUSTER_ANSWER(const auto now, pool_now(sources));
  Reply reply = json_reply(pool_map_json(*now, event));
  set_tag(request, reply);
  return reply;
}

// ---- Machines, in the order in which they came.

bool is_operator(const std::optional<Caller>& caller) {
  return caller && caller->person.role == io::PersonRole::kOperator;
}

// Whoever asks, and what machines are called, which their owners and operators may know.
struct PoolViewer {
  std::optional<Caller> caller;
  std::map<std::string, std::string> labels;  // By machine.

  [[nodiscard]] bool owns(const pb::Machine& machine) const {
    return caller && io::is_same_name(machine.owner(), caller->person.name);
  }
  [[nodiscard]] bool sees_all_of(const pb::Machine& machine) const {
    return is_operator(caller) || owns(machine);
  }
  // Empty unless an operator asks.
  [[nodiscard]] std::string host_of(const pb::Machine& machine) const {
    return is_operator(caller) ? machine.hardware().host() : "";
  }
  // Empty: nothing that he may know.
  [[nodiscard]] std::string label_of(const pb::Machine& machine) const {
    const auto label = labels.find(machine.machine());
    return label != labels.end() && sees_all_of(machine) ? label->second : "";
  }
};

tl::expected<PoolViewer, Problem> find_viewer(const ApiSources& sources, const Request& request) {
  MUSTER_ANSWER(auto caller, sources.accounts.who(request));
  if (!caller) return PoolViewer();
  MUSTER_ANSWER(auto labels, sources.accounts.machines.labels());
  return PoolViewer{std::move(caller), std::move(labels)};
}

// Of what everybody may read: while nobody can be looked up, whoever asks is told as nobody is.
tl::expected<PoolViewer, Problem> find_reader(const ApiSources& sources, const Request& request) {
  auto viewer = find_viewer(sources, request);
  if (!viewer && viewer.error().kind == ProblemKind::kUnavailable) return PoolViewer();
  return viewer;
}

struct MachineFilter {
  std::set<std::string, std::less<>> states;  // Empty: all that are here.
  std::string text;                           // In its id, label or host; in lower case.
  std::string owner;                          // Empty: anybody's.

  [[nodiscard]] bool takes(const MachineNow& machine, const PoolViewer& viewer) const {
    if (!text.empty() && !has_text(machine.machine, viewer)) return false;
    if (!owner.empty() && !io::is_same_name(machine.machine.owner(), owner)) return false;
    const bool is_gone =
        machine.state == MachineState::kAway || machine.state == MachineState::kRemoved;
    return states.empty() ? !is_gone : states.contains(to_word(machine.state));
  }
  [[nodiscard]] bool has_text(const pb::Machine& machine, const PoolViewer& viewer) const {
    return machine.machine().find(text) != std::string::npos ||
           lower(viewer.label_of(machine)).find(text) != std::string::npos ||
           lower(viewer.host_of(machine)).find(text) != std::string::npos;
  }
};

std::set<std::string, std::less<>> read_machine_states(Parameters& parameters) {
  static const std::set<std::string> known{"computing",   "storing", "idle", "coordinating",
                                           "quarantined", "paused",  "away", "removed"};
  std::set<std::string, std::less<>> states;
  for (const std::string& word : parameters.list("state", known.size())) {
    if (!known.contains(word)) parameters.refuse("state", "Unknown machine state: " + word);
    states.insert(word);
  }
  return states;
}

// With whose it is and what he calls it, for himself and for operators.
Json row_for(const PoolNow& now, const MachineNow& machine, const PoolViewer& viewer) {
  Json json = machine_json(now, machine, job_viewer(viewer.caller));
  json["mine"] = viewer.owns(machine.machine);
  if (!viewer.sees_all_of(machine.machine)) return json;
  const std::string& owner = machine.machine.owner();
  json["label"] = viewer.label_of(machine.machine);
  if (const std::string host = viewer.host_of(machine.machine); !host.empty()) json["host"] = host;
  json["owner"] = owner.empty() ? Json() : Json{{"name", owner}};
  return json;
}

Answer list_machines(const ApiSources& sources, const Request& request) {
  Parameters parameters(request, {"state", "mine", "owner", "q", "limit", "cursor"});
  MachineFilter filter{read_machine_states(parameters),
                       lower(parameters.text("q", kMostText).value_or("")), ""};
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  const bool mine = parameters.flag("mine");
  const auto owner = parameters.text("owner", kMostText);
  MUSTER_ANSWER_CHECK(parameters);
  const bool is_somebodys = mine || owner;
  MUSTER_ANSWER(const PoolViewer viewer,
                is_somebodys ? find_viewer(sources, request) : find_reader(sources, request));
  if (is_somebodys) {
    MUSTER_ANSWER(filter.owner, owner_asked_for(viewer.caller, owner));
  }
  MUSTER_ANSWER(const auto now, pool_now(sources));
  const Cursors cursors(now->pool);
  std::string list = "machines " + filter.text + "\nof " + filter.owner;
  for (const std::string& state : filter.states) list += " " + state;
  int64_t after = 0;
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *cursor, 0));
    after = place.get<int64_t>();
  }
  std::map<int64_t, const MachineNow*> by_number;
  for (const auto& [id, machine] : now->machines) {
    if (machine.number <= after || !filter.takes(machine, viewer)) continue;
    by_number[machine.number] = &machine;
  }
  Json page{{"items", Json::array()}, {"next", nullptr}};
  for (const auto& [number, machine] : by_number) {
    if (page["items"].size() == size) {
      page["next"] = cursors.make(list, page["items"].back()["number"]);
      break;
    }
    page["items"].push_back(row_for(*now, *machine, viewer));
  }
  add_given_lately(sources.accounts, page["items"]);
  Reply reply = json_reply(page);
  if (viewer.caller) make_private(reply);
  return reply;
}

// What was recorded of it, whether or not it is here.
Answer list_machine_reasons(const ApiSources& sources, const Request& request,
                            const Captured& captured) {
  Parameters parameters(request, {"limit", "cursor"});
  const auto size = static_cast<size_t>(page_size(parameters));
  const auto cursor = parameters.text("cursor", kMostCursor);
  MUSTER_ANSWER_CHECK(parameters);
  const std::string& machine = captured.at("machine");
  if (!is_id(machine)) {
    return problem(ProblemKind::kNotFound,
                   "'" + machine + "' is not a machine id. A machine id has 16 hex digits.");
  }
  MUSTER_ANSWER(const auto pool, sources.archive.pool());
  const Cursors cursors(pool.pool());
  const std::string list = "reasons about " + machine;
  std::optional<io::Archive::Place> before;
  if (cursor) {
    MUSTER_ANSWER(const Json place, cursors.read(list, *cursor, Json::array({0, "", 0})));
    before = {place.at(0).get<int64_t>(), place.at(1).get<std::string>(),
              place.at(2).get<uint64_t>()};
  }
  MUSTER_ANSWER(const wire::JobViewer viewer, job_viewer(sources, request));
  MUSTER_ANSWER(const auto reasons,
                sources.archive.reasons_about(machine, before, size + 1, viewer));
  Json page{{"items", Json::array()}, {"next", nullptr}};
  for (const pb::Reason& reason : reasons) {
    if (page["items"].size() == size) {
      page["next"] = cursors.make(list, Json::array({before->ms, before->job, before->number}));
      break;
    }
    page["items"].push_back(reason_json(reason));
    before = {reason.at_ms(), reason.job(), reason.number()};
  }
  return json_reply(page);
}

// ---- Events.

bool is_topic(const std::string& topic) {
  if (topic == "pool" || topic == "board") return true;
  for (const std::string_view kind : {"job:", "machine:"}) {
    if (topic.starts_with(kind)) return is_id(topic.substr(kind.size()));
  }
  return false;
}

// Null: his network has as many as it may have, so that it has connections left for answers.
tl::expected<std::shared_ptr<EventQueue>, Problem> open_stream(const ApiSources& sources,
                                                               const Request& request,
                                                               const std::set<std::string>& topics,
                                                               const std::string& after) {
  const std::string network = network_of(sources.accounts.client(request).address);
  if (auto events = sources.events.follow(topics, after, network, kMostStreamsOfStrangers)) {
    return events;
  }
  MUSTER_ANSWER(const auto caller, sources.accounts.who(request));
  if (caller) return sources.events.follow(topics, after, network, kMostStreamsOfPeople);
  return nullptr;
}

// A visitor who has a run's link gets that job's events too.
std::set<std::string> topics_for(const ApiSources& sources, const Request& request,
                                 const std::vector<std::string>& topics) {
  const wire::JobViewer viewer = viewer_or_visitor(sources, request);
  std::set<std::string> followed = topics_to_follow(topics, viewer);
  for (const std::string& topic : topics) {
    if (!viewer.has_link || !topic.starts_with("job:")) continue;
    const auto run = sources.archive.run(topic.substr(topic.find(':') + 1), std::nullopt);
    if (run && *run && viewer.has_link(**run))
      followed.insert(topics_of_audience({topic}, {}).front());
  }
  return followed;
}

Answer follow_events(const ApiSources& sources, const Request& request) {
  Parameters parameters(request, {"topics", "after"});
  const auto topics = parameters.list("topics", kMostTopics);
  for (const std::string& topic : topics) {
    if (!is_topic(topic)) parameters.refuse("topics", "Unknown topic: " + topic);
  }
  if (topics.empty()) parameters.refuse("topics", "List at least one topic, such as pool.");
  const std::string_view again = request.field("last-event-id");
  const std::string after =
      again.empty() ? parameters.text("after", kMostText).value_or("") : std::string(again);
  MUSTER_ANSWER_CHECK(parameters);
  MUSTER_ANSWER(auto events,
                open_stream(sources, request, topics_for(sources, request, topics), after));
  if (!events) {
    return to_problem(
        Problem{.kind = ProblemKind::kTooManyRequests,
                .detail = "Too many event streams are open from this address. Close a tab.",
                .retry_after_s = kWaitForStream_s});
  }
  return Reply{.type = "text/event-stream",
               .events = std::move(events),
               .fields = {{"Cache-Control", "no-store"}, {"X-Accel-Buffering", "no"}}};
}

}  // namespace

void add_pool_routes(Routes& routes, const ApiSources& sources) {
  routes.add("GET", "/pool",
             [=](const Request& request, const Captured&) { return tell_pool(sources, request); });
  routes.add("GET", "/pool/map",
             [=](const Request& request, const Captured&) { return tell_map(sources, request); });
  routes.add("GET", "/machines", [=](const Request& request, const Captured&) {
    return list_machines(sources, request);
  });
  routes.add("GET", "/machines/{machine}/reasons",
             [=](const Request& request, const Captured& captured) {
               return list_machine_reasons(sources, request, captured);
             });
  routes.add("GET", "/events", [=](const Request& request, const Captured&) {
    return follow_events(sources, request);
  });
}

}  // namespace muster::web
