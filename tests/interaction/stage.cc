#include "interaction/stage.h"

#include <algorithm>
#include <cmath>

#include "base/check.h"
#include "eval/task_data.h"
#include "eval/tasks/evaluate.h"
#include "roles/server/server.h"
#include "roles/server/state/job_row.h"
#include "sim/world/process.h"
#include "wire/envelope.h"
#include "wire/job_state.h"
#include "wire/pages/item_requests.h"
#include "wire/pool_role.h"
#include "wire/records/keys.h"
#include "wire/results/item_marks.h"
#include "wire/results/notes.h"
#include "wire/runs/redundancy.h"
#include "wire/short_id.h"

namespace muster::interaction {
namespace {

std::string range(std::vector<uint32_t> items) {
  std::string text;
  for (size_t i = 0; i < items.size();) {
    size_t last = i;
    while (last + 1 < items.size() && items[last + 1] == items[last] + 1) ++last;
    text += (text.empty() ? "" : ",") + std::to_string(items[i]);
    if (last > i) text += ".." + std::to_string(items[last]);
    i = last + 1;
  }
  return text;
}

// What is said of a machine that is lent to a job: by the server and the coordinator, and by
// itself.
bool is_lending(const std::string& note) {
  return note.starts_with("loading ") || note.starts_with("lent to job ") ||
         (note.starts_with("machine ") && note.find(" is lent to job ") != std::string::npos);
}

}  // namespace

void NodeFaults::set_lying(const std::string& name, bool lying) {
  pool_.node(name).engine.lie = lying ? "lie" : "";
}

void NodeFaults::set_seconds_to_load(const std::string& name, double s) {
  pool_.node(name).engine.loading = from_seconds(s);
}

void NodeFaults::set_seconds_per_item(const std::string& name, double s) {
  pool_.node(name).engine.per_item = from_seconds(s);
}

void NodeFaults::set_engine_failing(const std::string& name, bool failing) {
  pool_.node(name).engine.failing = failing;
}

void NodeFaults::set_objecting(const std::string& name, const std::string& to) {
  pool_.node(name).engine.objects_to_model = to == "model";
  pool_.node(name).engine.objects_to_items = to == "items";
}

void NodeFaults::set_disk_full(const std::string& name, bool full) {
  pool_.node(name).disk.full = full;
}

void NodeFaults::hang_disk(const std::string& name) { pool_.hang_disk(pool_.node(name), true); }

void NodeFaults::rot(const std::string& name, uint64_t record) {
  pool_.node(name).records.rot(record);
}

void NodeFaults::lose(const std::string& name, uint64_t record) {
  sim::RecordDisk& records = pool_.node(name).records;
  records.drop({{records.records().at(record).digest}});
}

void NodeFaults::set_model_missing(const std::string& name, bool missing) {
  pool_.node(name).engine.missing_model = missing;
}

void NodeFaults::set_class(const std::string& name, const std::string& numeric_class) {
  pool_.node(name).engine.model_class.name = numeric_class;
}

void ServerSetup::know(const std::string& name, uint64_t agreed) {
  const sim::HashKeys keys = sim::keys_of(name);
  pb::MachineRow row;
  row.set_machine(wire::machine_id(keys.public_key()));
  row.set_agreed(agreed);
  pool_.node("server").database.machines[row.machine()] = row;
}

void ServerSetup::trust(const std::string& name) {
  const std::string machine = wire::machine_id(sim::keys_of(name).public_key());
  pb::MachineRow& row = pool_.node("server").database.machines[machine];
  row.set_machine(machine);
  row.set_trusted(true);
}

void ServerSetup::set_retain(Duration retain) { pool_.server_options.retain = retain; }

void ServerSetup::expect_no_other_worker() { pool_.server_options.has_own_worker = true; }

// Everything is exact: every machine gives the very same answers.
Stage::Stage() : pool_(1, *this) {
  pool_.roles_are_checked = true;
  pool_.lines.reconnect = false;
  pool_.add("server", pb::ROLE_FLAG_UNSPECIFIED);
  for (const char* name : {"c1", "c2"}) {
    const sim::HashKeys keys = sim::keys_of(name);
    pool_.server_options.coordinators.push_back(wire::machine_id(keys.public_key()));
  }
}

sim::Node& Stage::node(const std::string& name) { return pool_.node(name); }

void Stage::start_server() { pool_.start(node("server")); }

void Stage::join(const std::string& name, pb::RoleFlag flag, const std::string& owner,
                 int bytes_per_second) {
  pool_.add(name, flag).engine.model_class.exact = true;
  node(name).owner = owner;
  node(name).line.bytes_per_second = static_cast<uint64_t>(bytes_per_second);
  if (bytes_per_second > 0) pool_.lines.have_limits = true;
  pool_.start_and_connect_now(node(name));
  advance({});
}

bool Stage::has(const std::string& name) const { return pool_.nodes().contains(name); }

bool Stage::is_running(const std::string& name) const {
  auto found = pool_.nodes().find(name);
  return found != pool_.nodes().end() && found->second->process != nullptr;
}

void Stage::kill(const std::string& name) {
  pool_.kill(node(name));
  advance({});
}

void Stage::leave(const std::string& name) {
  pool_.leave(node(name), seconds(60));
  advance({});
}

void Stage::restart(const std::string& name) {
  pool_.start_and_connect_now(node(name));
  if (name == "server") {
    for (const auto& [other, n] : pool_.nodes()) {
      if (other != "server") pool_.lines.open(*n);
    }
  }
  advance({});
}

void Stage::rebuild_storage() {
  pb::Envelope envelope;
  auto* state = envelope.mutable_pool_state();
  *state->mutable_view() = node("server").database.view;
  for (const auto& [id, row] : node("server").database.rows) {
    auto* live = wire::is_over(row.state()) ? state->add_kept() : state->add_live();
    live->set_job(id);
    live->set_run(row.run());
    *live->mutable_assignments() = row.assignments();
  }
  state->set_pool(node("server").database.pool.pool());
  for (const auto& [name, n] : pool_.nodes()) {
    if (!n->stores() || !n->process) continue;
    pool_.in_process(*n, n->life, [&](sim::Process& process) {
      process.rebuild_storage();
      process.driver().deliver(pool_.now(), pb::ROLE_STORAGE, roles::Received{envelope});
    });
  }
}

void Stage::back_up() { backup_ = node("server").database; }

void Stage::restore(const std::string& unknown) {
  pool_.kill(node("server"));
  node("server").database = backup_;
  if (!unknown.empty()) std::erase(pool_.server_options.coordinators, node(unknown).machine);
  restart("server");
}

void Stage::cut(const std::string& name) {
  node(name).line.cut_up = node(name).line.cut_down = true;
}

void Stage::heal(const std::string& name) {
  node(name).line.cut_up = node(name).line.cut_down = false;
  pool_.lines.close(node(name));
  pool_.lines.open(node(name));
  advance({});
}

void Stage::pause(const std::string& name) { pool_.pause(node(name)); }
void Stage::resume(const std::string& name) {
  pool_.resume(node(name));
  for (const auto& [other, n] : pool_.nodes()) {
    if (other != "server") pool_.lines.open(*n);
  }
  advance({});
}

void Stage::pardon(const std::string& name) {
  pb::Envelope envelope = wire::envelope_to_server();
  envelope.mutable_pardon()->set_machine(node(name).machine);
  ask(std::move(envelope));
}

void Stage::distrust(const std::string& name) {
  pb::Envelope envelope = wire::envelope_to_server();
  envelope.mutable_trust_machine()->set_machine(node(name).machine);
  ask(std::move(envelope));
}

void Stage::pause_machine(const std::string& name, int length_s) {
  pb::Envelope envelope = wire::envelope_to_server();
  envelope.mutable_remove_machine()->set_machine(node(name).machine);
  envelope.mutable_remove_machine()->set_pause(true);
  envelope.mutable_remove_machine()->set_pause_s(static_cast<uint32_t>(length_s));
  ask(std::move(envelope));
}

void Stage::resume_machine(const std::string& name) {
  pb::Envelope envelope = wire::envelope_to_server();
  envelope.mutable_pardon()->set_machine(node(name).machine);
  envelope.mutable_pardon()->set_resume(true);
  ask(std::move(envelope));
}

void Stage::why(const std::string& what) {
  pb::Envelope envelope = wire::envelope_to_server();
  envelope.mutable_why()->set_what(what == "job" ? job_ : node(what).machine);
  ask(std::move(envelope));
}

std::string Stage::show_machines() const {
  std::string text;
  for (const auto& [name, n] : pool_.nodes()) {
    const auto& machines = pool_.nodes().at("server")->database.machines;
    auto found = machines.find(n->machine);
    if (n->machine.empty() || found == machines.end()) continue;
    const pb::MachineRow& row = found->second;
    text += name + ": agreed on " + std::to_string(row.agreed()) + " in a row";
    if (row.strikes() > 0) text += ", outvoted " + std::to_string(row.strikes()) + " times";
    if (row.quarantined()) text += ", quarantined";
    text += "\n";
  }
  return text;
}

std::string Stage::name_of(const pb::Address& address) const {
  if (address.role() == pb::ROLE_SERVER) return "server";
  if (address.role() == pb::ROLE_CLIENT) return "researcher";
  for (const auto& [name, n] : pool_.nodes()) {
    if (name != "server" && n->machine == address.machine()) return name;
  }
  return "?";
}

std::string Stage::with_names(std::string text) const {
  auto replace = [&](const std::string& from, const std::string& to) {
    for (size_t at = text.find(from); at != std::string::npos;
         at = text.find(from, at + to.size())) {
      text.replace(at, from.size(), to);
    }
  };
  for (const auto& [name, n] : pool_.nodes()) {
    if (!n->machine.empty()) replace(wire::short_id(n->machine), name);
  }
  if (!job_.empty()) {
    replace(job_, "JOB");
    replace(wire::short_id(job_), "JOB");
  }
  return text;
}

void Stage::tell(const std::string& who, const std::string& text) {
  if (told == Told::kNothing) return;
  transcript +=
      who + std::string(who.size() < 11 ? 11 - who.size() : 1, ' ') + with_names(text) + "\n";
}

void Stage::on_note(const sim::Node& from, const roles::Note& note) {
  // Each record stored is too much to tell; show records says what is there.
  if (note.text.starts_with("storage: ") && note.text.ends_with(" stored")) return;
  if (told == Told::kAllButLending && is_lending(note.text)) return;
  tell(from.name, note.text);
}

void Stage::on_send(const sim::Node& from, const pb::Envelope& e) {
  std::string text;
  if (e.has_grant()) {
    std::vector<uint32_t> items;
    for (const auto& item : e.grant().items()) items.push_back(item.item());
    text = "Grant lease=" + std::to_string(e.grant().lease().number()) + " items=" + range(items);
    int drafts = 0;
    for (const auto& item : e.grant().items()) drafts += item.drafts_size();
    if (drafts > 0) text += " drafts=" + std::to_string(drafts);
  } else if (e.has_withdraw()) {
    text = "Withdraw lease=" + std::to_string(e.withdraw().lease().number());
  } else if (e.has_assign()) {
    text = "Assign epoch=" + std::to_string(e.assign().row().epoch());
  } else if (e.has_finish()) {
    text = e.finish().has_failure() ? "Finish failure" : "Finish";
  } else if (e.has_submit_reply()) {
    const auto& reply = e.submit_reply();
    text = reply.has_failure() ? "refused: " + reply.failure().message()
                               : "accepted run=" + std::to_string(reply.run()) +
                                     (reply.attached() ? " attached" : "");
  } else if (e.has_job_update() && !e.job_update().message().empty()) {
    text = e.job_update().message();
  } else if (e.has_append_reply() && e.append_reply().has_failure()) {
    text = "refused: " + e.append_reply().failure().message();
  } else if (e.has_cancel_reply()) {
    text = e.cancel_reply().has_failure() ? e.cancel_reply().failure().message() : "cancelled";
  } else if (e.has_report_charge()) {
    text = "ReportCharge " + e.report_charge().charge().machine();
  } else if (e.has_why_reply()) {
    text = e.why_reply().has_failure() ? e.why_reply().failure().message() : e.why_reply().now();
    for (const auto& reason : e.why_reply().reasons()) {
      text += "\n             " + reason.machine().substr(0, 8) +
              (reason.machine().empty() ? "" : " ") + reason.text() +
              (reason.times() > 1 ? " (" + std::to_string(reason.times()) + " times)" : "");
    }
  } else if (e.has_pardon_reply()) {
    text = e.pardon_reply().has_failure() ? e.pardon_reply().failure().message() : "pardoned";
  } else {
    return;
  }
  tell(from.name, "-> " + name_of(e.to()) + "  " + text);
}

void Stage::advance(Duration duration) { pool_.agenda.run_until(pool_.now() + duration); }

void Stage::ask(pb::Envelope envelope) {
  pool_.lines.ask_server("call", std::move(envelope));
  advance({});
}

void Stage::submit(const pb::JobRequest& request, const std::string& idempotency_key,
                   const std::string& researcher) {
  pb::Envelope envelope = wire::envelope_to_server();
  *envelope.mutable_holder() = wire::make_holder(pb::POOL_ROLE_RESEARCHER, researcher);
  *envelope.mutable_submit()->mutable_request() = request;
  envelope.mutable_submit()->set_idempotency_key(idempotency_key);
  pb::JobRequest complete = request;
  if (complete.redundancy() == 0) complete.set_redundancy(2);
  job_ = *roles::server::job_id(complete, request.directory_pin(), researcher);
  ask(envelope);
  envelope.mutable_watch()->set_job(job_);
  envelope.mutable_watch()->set_takes_changes(true);
  ask(envelope);
}

void Stage::cancel() {
  pb::Envelope envelope = wire::envelope_to_server();
  envelope.mutable_cancel_job()->set_job(job_);
  ask(envelope);
}

void Stage::ask_to_append(pb::Append append) {
  pb::Envelope envelope = wire::envelope_to_server();
  *envelope.mutable_holder() = wire::make_holder(pb::POOL_ROLE_RESEARCHER, row().researcher());
  append.set_job(job_);
  append.set_run(row().run());
  append.set_first(appended());
  *envelope.mutable_append() = std::move(append);
  ask(std::move(envelope));
}

void Stage::append(std::vector<eval::Item> items) {
  pb::Append append;
  *append.mutable_page() = pool_.pages.store(std::move(items));
  ask_to_append(std::move(append));
}

void Stage::close() {
  pb::Append append;
  append.set_close(true);
  ask_to_append(std::move(append));
}

void Stage::await_replies(Duration limit) {
  const Instant until = pool_.now() + limit;
  const auto& items = node("server").database.items;
  const auto is_of_job = [this](const auto& entry) { return std::get<0>(entry.first) == job_; };
  const uint32_t awaited = appended();
  while (std::ranges::count_if(items, is_of_job) < awaited && pool_.agenda.run_next(until)) {
  }
  advance({});
}

void Stage::offer_for_reuse() {
  std::vector<roles::ReusableAnswer> answers;
  for (const auto& [item, result] : replies()) answers.push_back({item, result});
  pool_.reusable = roles::ReusableAnswers(answers);
}

uint32_t Stage::appended() const {
  const pb::JobRow job = row();
  uint32_t items = 0;
  for (const pb::AppendedPage& page : job.appended()) items += page.items();
  return items;
}

std::map<uint32_t, pb::ItemResult> Stage::replies() const {
  std::map<uint32_t, pb::ItemResult> found;
  for (const auto& [key, chunk] : pool_.nodes().at("server")->database.items) {
    if (std::get<0>(key) == job_) found[chunk.first()] = chunk.results(0);
  }
  return found;
}

std::string Stage::show_replies() const {
  const auto found = replies();
  std::string text;
  for (uint32_t item = 0; item < appended(); ++item) {
    text += "item " + std::to_string(item) + ":";
    const auto reply = found.find(item);
    if (reply == found.end()) {
      text += " no reply\n";
    } else if (const pb::ItemResult& result = reply->second; wire::is_failed(result.marks())) {
      text += (result.is_impossible() ? " impossible: " : " failed: ") + result.failure() + "\n";
    } else {
      text += " tokens=" + std::to_string(result.responses(0).tokens()) +
              " votes=" + std::to_string(result.votes_size()) + "\n";
    }
  }
  return with_names(text);
}

void Stage::run_job(Duration limit) {
  const Instant until = pool_.now() + limit;
  while (!wire::is_over(row().state()) && pool_.agenda.run_next(until)) {
  }
  advance({});
}

pb::JobRow Stage::row() const {
  const auto& rows = pool_.nodes().at("server")->database.rows;
  auto found = rows.find(job_);
  return found == rows.end() ? pb::JobRow() : found->second;
}

int64_t Stage::stored_answers() const {
  int64_t count = 0;
  for (const auto& [key, chunk] : pool_.nodes().at("server")->database.items) {
    for (const pb::ItemResult& item : chunk.results())
      count += wire::is_settled(item.marks()) ? 1 : 0;
  }
  return count;
}

std::string Stage::show_view() const {
  const pb::View& view = pool_.nodes().at("server")->database.view;
  std::string text = "view " + std::to_string(view.number()) + ":";
  for (const auto& member : view.members())
    text += " " + name_of(wire::address(pb::ROLE_STORAGE, member.machine()));
  for (const auto& joiner : view.joiners())
    text += " +" + name_of(wire::address(pb::ROLE_STORAGE, joiner.machine()));
  return text;
}

std::string Stage::show_records() const {
  std::string text;
  for (const auto& [name, n] : pool_.nodes()) {
    std::map<std::string, int> kinds;
    for (const auto& stored : n->records.records()) {
      if (stored.run.job.empty()) continue;  // Dropped.
      pb::SignedRecord signed_record;
      if (!n->records.holds(stored.digest)) {
        if (!stored.bytes.empty()) ++kinds["damaged"];
        continue;
      }
      MUSTER_CHECK(signed_record.ParseFromString(stored.bytes));
      for (const pb::Record& record : sim::record_entries(signed_record)) {
        ++kinds[record.has_answer() ? "answers" : record.has_settled() ? "settled" : "seals"];
      }
    }
    if (kinds.empty()) continue;
    text += name + ":";
    for (const auto& [kind, count] : kinds) text += " " + std::to_string(count) + " " + kind;
    text += "\n";
  }
  return text;
}

std::string Stage::outcome() const {
  const pb::JobRow job = row();
  std::string text = pb::JobState_Name(job.state()) + " " + job.reason() + "\n";
  for (pb::TaskResult task : job.result().tasks()) {
    // Who is trusted to answer what alone depends on who was there.
    if (wire::has_lone_voters(job.request())) {
      task.clear_items_below();
      task.clear_tolerance();  // It is 0 if no item had two votes.
    }
    if (job.request().trusted_alone()) {
      task.clear_least_votes();
      task.clear_items_trusted_alone();
    }
    task.clear_numeric_classes();  // Any supporter can give a value.
    // A provisional score depends on who answered first.
    wire::Notes notes = wire::notes_of(task);
    std::erase_if(
        notes, [](const pb::Note& note) { return note.text().starts_with("the checks changed"); });
    wire::set_notes(std::move(notes), task);
    // How many agree beyond those that are wanted, too: it depends on who was asked by then.
    task.set_least_votes(std::min(task.least_votes(), task.wanted_votes()));
    text += task.ShortDebugString() + "\n";
  }
  std::map<uint32_t, std::string> settled;
  for (const auto& [name, n] : pool_.nodes()) {
    for (const auto& stored : n->records.records()) {
      pb::SignedRecord signed_record;
      if (!n->records.holds(stored.digest)) continue;  // Dropped, or damaged.
      MUSTER_CHECK(signed_record.ParseFromString(stored.bytes));
      for (const pb::Record& record : sim::record_entries(signed_record)) {
        if (!record.has_settled()) continue;
        std::string& value = settled[record.settled().item()];
        value.clear();
        for (const auto& response : record.settled().responses())
          value += " " + std::to_string(response.loglikelihood());
      }
    }
  }
  for (const auto& [item, value] : settled) text += "item " + std::to_string(item) + value + "\n";
  return with_names(text);
}

bool Stage::result_equals_alone() const {
  const pb::JobRow job = row();
  const auto frozen = *pool_.freeze(job.request());
  size_t index = 0;
  for (const auto& task : job.result().tasks()) {
    const roles::FrozenTask& data = frozen->at(index++);
    std::vector<std::vector<eval::Response>> answers;
    answers.reserve(data.items.size());
    for (const eval::Item& item : data.items) {
      answers.push_back(wire::to_responses(sim::answers_of({.exact = true}, item.requests, 0)));
    }
    const auto metrics = eval::evaluate(data, answers).scores;
    for (size_t i = 0; i < metrics.size(); ++i) {
      if (metrics[i].value != task.metrics(static_cast<int>(i)).value()) return false;
    }
  }
  return job.result().tasks_size() > 0;
}

}  // namespace muster::interaction
