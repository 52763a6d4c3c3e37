#include "io/database/jobs/archive.h"

#include "base/hex.h"
#include "base/lower_case.h"
#include "io/database/jobs/grading_rows.h"
#include "io/database/jobs/reason_paths.h"
#include "io/database/jobs/revise_job.h"
#include "io/database/jobs/voter_rows.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/packed_chunk.h"
#include "io/database/schema/person_keys.h"
#include "io/database/schema/private_jobs.h"
#include "io/database/schema/rows.h"

namespace muster::io {
namespace {

const std::string kMayBeUpload =
    "NOT EXISTS (SELECT 1 FROM results AS r WHERE r.job = jobs.job AND r.run = jobs.run)";

bool begins_an_id(const std::string& text) {
  return text.size() >= 4 && text.size() <= 16 && is_hex(text, text.size());
}

// SQL: whether a text is like this pattern of what lower() made. PostgreSQL's LOWER() changes
// letters beyond ASCII, too, unless the collation is "C"; SQLite's never does, and looks for none.
std::string is_like(const std::string& text, const std::string& pattern) {
  return "LOWER(" + text + " COLLATE \"C\") LIKE " + pattern + " ESCAPE '\\'";
}

// Of rows that are in order of a time, a job and a number of its.
std::string comes_before(const std::string& columns, const Archive::Place& place,
                         const char* order) {
  return "(" + columns + ") " + order + " (" + std::to_string(place.ms) + ", :job_of_place, " +
         std::to_string(place.number) + ")";
}

// Conditions, and the values of their placeholders.
class Where {
 public:
  void add(const std::string& condition, const std::vector<std::string>& values = {}) {
    text_ += (text_.empty() ? "" : " AND ") + condition;
    values_.insert(values_.end(), values.begin(), values.end());
  }
  [[nodiscard]] const std::string& text() const { return text_; }
  [[nodiscard]] const std::vector<std::string>& values() const { return values_; }

 private:
  std::string text_;
  std::vector<std::string> values_;
};

void add_states(const std::vector<std::string>& states, Where& where) {
  if (states.empty()) return;
  std::string list;
  for (size_t i = 0; i < states.size(); ++i) {
    list += (list.empty() ? ":state" : ", :state") + std::to_string(i);
  }
  where.add("state IN (" + list + ")", states);
}

// Only the researcher who began a run is public. A run that this researcher has left names nobody,
// as an operator's does, but it has submitters.
void add_researcher(const Archive::Filter& filter, Where& where) {
  const std::string key = key_of(filter.researcher);
  if (!filter.viewer.sees_all && key != key_of(filter.viewer.name))
    return where.add("researcher = :researcher", {key});
  const std::string others = filter.or_operators ? ", '', 'local')" : ")";
  where.add("((researcher IN (:researcher" + others +
                " AND NOT EXISTS (SELECT 1 FROM submitters AS s WHERE s.job = jobs.job AND s.run = "
                "jobs.run)) OR (job, run) IN (SELECT "
                "job, run FROM submitters WHERE researcher IN (:submitter" +
                others + "))",
            {key, key});
}

void add_text(const Archive::Filter& filter, Where& where) {
  const std::string pattern = pattern_of(lower(filter.text)), viewer = key_of(filter.viewer.name);
  std::string condition = is_like("model", ":text");
  std::vector<std::string> values = {pattern};
  if (begins_an_id(filter.text)) {
    condition += " OR (job >= :first AND job < :last)";
    values.insert(values.end(), {filter.text, filter.text + "g"});
  }
  if (filter.viewer.sees_all || !viewer.empty()) {
    condition += " OR (job, run) IN (SELECT job, run FROM submitters WHERE " +
                 is_like("name", ":run_name") + " AND :viewer IN ('', researcher))";
    values.insert(values.end(), {pattern, filter.viewer.sees_all ? "" : viewer});
  }
  where.add("(" + condition + ")", values);
}

Where where_of(const Archive::Filter& filter, const std::optional<Archive::Place>& before) {
  Where where;
  where.add(visible_to(filter.viewer));
  add_states(filter.states, where);
  if (!filter.model.empty()) where.add("model = :model", {filter.model});
  if (!filter.commit.empty()) where.add("commit_sha = :commit", {filter.commit});
  if (filter.hub_only) where.add("LENGTH(commit_sha) <> 64");
  if (filter.may_be_upload) where.add(kMayBeUpload);
  if (!filter.researcher.empty()) add_researcher(filter, where);
  if (!filter.task.empty()) {
    where.add(is_like("(',' || tasks || ',')", ":task"),
              {pattern_of("," + lower(filter.task) + ",")});
  }
  if (!filter.text.empty()) add_text(filter, where);
  if (!filter.machine.empty()) {
    where.add("(job, run) IN (SELECT job, run FROM machine_shares WHERE machine = :machine)",
              {filter.machine});
  }
  if (filter.shares) {
    // Digests of requests cannot decide: a chat template or another --limit changes them.
    where.add(
        std::string("EXISTS (SELECT 1 FROM item_marks there JOIN item_marks here ON (there.task = "
                    "here.task") +
            (filter.or_uploads ? " OR (there.part = 0 AND here.part = 0 AND " + kMayBeUpload + ")"
                               : "") +
            ") WHERE there.job = "
            "jobs.job AND there.run = jobs.run AND here.job = :job_of_shares AND here.run = " +
            std::to_string(filter.shares->number) +
            " AND (there.job <> here.job OR there.run <> here.run))",
        {filter.shares->job});
    wire::JobViewer member = filter.viewer;
    member.is_visitor = false;  // Only the caller can tell whether a visitor has that run's link.
    where.add("EXISTS (SELECT 1 FROM jobs WHERE job = :shared AND " + visible_to(member) + ")",
              {filter.shares->job});
  }
  if (before) where.add(comes_before("accepted_ms, job, run", *before, "<"), {before->job});
  return where;
}

std::vector<pb::JobRow> without_timelines(std::vector<pb::JobRow> rows) {
  for (pb::JobRow& row : rows) {
    if (row.has_result()) row.mutable_result()->clear_timeline();
  }
  return rows;
}

}  // namespace

Result<pb::PoolRow> Archive::pool() {
  MUSTER_TRY(auto rows, read<pb::PoolRow>({"identity", "", "id", {}, 1}));
  if (rows.empty())
    return fail(Code::kUnavailable, "the database has no pool yet; start 'muster server' first");
  return std::move(rows.front());
}

Result<std::vector<pb::JobRow>> Archive::runs(const Filter& filter,
                                              const std::optional<Place>& before, size_t most) {
  const Where where = where_of(filter, before);
  return read<pb::JobRow>({"jobs", where.text(), "accepted_ms DESC, job DESC, run DESC",
                           where.values(), most,
                           filter.is_abridged ? abridged_row_of("jobs") : "row"})
      .map(without_timelines);
}

Result<std::vector<pb::JobRow>> Archive::runs_of(const std::string& job,
                                                 const wire::JobViewer& viewer) {
  MUSTER_TRY(auto rows, read<pb::JobRow>({"jobs", "job = :job", "run DESC", {job}, kMostRuns}));
  std::erase_if(rows, [&](const pb::JobRow& row) { return !wire::may_see(viewer, row); });
  return without_timelines(std::move(rows));
}

Result<std::optional<pb::JobRow>> Archive::run(const std::string& job,
                                               std::optional<uint32_t> number,
                                               const wire::JobViewer& viewer) {
  if (viewer.has_link) {
    MUSTER_TRY(auto linked, run(job, number));
    if (linked && wire::may_see(viewer, *linked)) return linked;
  }
  const std::string where =
      " AND " + visible_to(viewer) + (number ? " AND run = " + std::to_string(*number) : "");
  MUSTER_TRY(auto rows, read<pb::JobRow>({"jobs", "job = :job" + where, "run DESC", {job}, 1}));
  if (rows.empty()) return std::optional<pb::JobRow>();
  return std::optional(std::move(rows.front()));
}

Result<std::vector<Archive::Model>> Archive::models(const std::string& text,
                                                    const ModelPlace& after, size_t most,
                                                    const wire::JobViewer& viewer) {
  // SOCI cuts all to what there is; of SQLite's, one row into room for one is none.
  std::vector<std::string> names(most + 1), directories(most + 1);
  std::vector<long long> runs(most + 1);
  MUSTER_TRY_STATUS(connection_.ask([&](Connection& connection) -> Status {
    const std::string pattern = pattern_of(lower(text)), visible = visible_to(viewer);
    // A digest has 64 digits, and a commit of the Hub 40. The names are found first, by an index
    // that has them in order: else each page would read and sort all runs there are. Of the first
    // one all may have been listed.
    connection.session() << "SELECT model, directory, COUNT(*) FROM (SELECT model, CASE WHEN "
                            "LENGTH(commit_sha) = 64 THEN commit_sha ELSE '' END AS directory FROM "
                            "jobs WHERE "
                         << visible << " AND model IN (SELECT model FROM jobs WHERE " << visible
                         << " AND model >= :first AND " << is_like("model", ":text")
                         << " GROUP BY model ORDER BY model LIMIT " << most + 1
                         << ")) AS named WHERE (model, directory) > (:name, :directory) GROUP BY "
                            "model, directory ORDER BY model, directory LIMIT "
                         << most,
        soci::use(after.name), soci::use(pattern), soci::use(after.name),
        soci::use(after.directory), soci::into(names), soci::into(directories), soci::into(runs);
    return {};
  }));
  std::vector<Model> models;
  for (size_t i = 0; i < names.size(); ++i) {
    MUSTER_TRY(auto latest, this->runs({.model = names[i],
                                        .commit = directories[i],
                                        .viewer = viewer,
                                        .hub_only = directories[i].empty()},
                                       {}, 1));
    if (latest.empty()) continue;
    models.push_back({{names[i], directories[i]}, runs[i], std::move(latest.front())});
  }
  return models;
}

Result<std::vector<Archive::Count>> Archive::count_runs(const wire::JobViewer& viewer) {
  std::vector<Count> counts;
  MUSTER_TRY_STATUS(connection_.ask([&](Connection& connection) -> Status {
    std::vector<std::string> states(pb::JobState_ARRAYSIZE);
    std::vector<long long> runs(pb::JobState_ARRAYSIZE);  // SOCI cuts both to what there is.
    connection.session() << "SELECT state, COUNT(*) FROM jobs WHERE " + visible_to(viewer) +
                                " GROUP BY state ORDER BY state",
        soci::into(states), soci::into(runs);
    counts.clear();
    for (size_t i = 0; i < states.size(); ++i) counts.push_back({states[i], runs[i]});
    return {};
  }));
  return counts;
}

Result<std::vector<pb::JobRow>> Archive::done_runs(const Place& after, size_t most,
                                                   const wire::JobViewer& viewer) {
  const std::string where = "state = 'done' AND " + visible_to(viewer) + " AND " +
                            comes_before("ended_ms, job, run", after, ">");
  return read<pb::JobRow>({"jobs", where, "ended_ms, job, run", {after.job}, most})
      .map(without_timelines);
}

Result<int64_t> Archive::recount_revision() {
  int64_t revision = 0;
  MUSTER_TRY_STATUS(connection_.ask([&](Connection& connection) -> Status {
    revision = io::recount_revision(connection.session()) + withdrawal_count(connection.session());
    return {};
  }));
  return revision;
}

Result<std::vector<pb::Reason>> Archive::reasons(const std::string& job, uint32_t run,
                                                 int64_t before, size_t most) {
  const std::string where =
      "job = :job AND run = " + std::to_string(run) + " AND number < " + std::to_string(before);
  return read<pb::Reason>({"reasons", where, "number DESC", {job}, most});
}

Result<std::vector<pb::Reason>> Archive::reasons_about(const std::string& machine,
                                                       const std::optional<Place>& before,
                                                       size_t most, const wire::JobViewer& viewer) {
  Where where;
  where.add(visible_to(viewer));
  where.add("machine = :machine", {machine});
  if (before) where.add(comes_before("at_ms, job, number", *before, "<"), {before->job});
  MUSTER_TRY(auto reasons,
             read<pb::Reason>({"reasons", where.text(), "at_ms DESC, job DESC, number DESC",
                               where.values(), most}));
  MUSTER_TRY_STATUS(connection_.ask([&](Connection& connection) -> Status {
    hide_reason_paths(connection.session(), viewer, reasons);
    return {};
  }));
  return reasons;
}

Result<std::vector<pb::TaskMarks>> Archive::marks(const std::string& job, uint32_t run) {
  std::vector<pb::TaskMarks> marks;
  MUSTER_TRY_STATUS(connection_.ask([&](Connection& connection) -> Status {
    marks = read_marks(connection.session(), job, run);
    return {};
  }));
  return marks;
}

Result<std::vector<KeptChunk>> Archive::items(const std::string& job, uint32_t run,
                                              const std::string& task, uint32_t from, uint32_t to) {
  std::vector<KeptChunk> chunks;
  MUSTER_TRY_STATUS(connection_.ask([&](Connection& connection) -> Status {
    MUSTER_TRY(chunks, read_chunks(connection.session(), job, run, task, from, to));
    return {};
  }));
  return chunks;
}

Result<std::vector<PackedItems>> Archive::packed_items(const std::string& job, uint32_t run,
                                                       const std::string& task, uint32_t from) {
  return connection_.read(
      [&](soci::session& sql) { return read_packed_chunks(sql, job, run, task, from); });
}

Result<pb::PackedTexts> Archive::packed_text(const std::string& digest) {
  return connection_.read([&](soci::session& sql) { return read_packed_text(sql, digest); });
}

Result<std::optional<std::string>> Archive::page(const std::string& owner,
                                                 const std::string& digest) {
  std::optional<std::string> packed;
  MUSTER_TRY_STATUS(connection_.ask([&](Connection& connection) -> Status {
    auto read = read_page(connection.session(), owner, digest);
    if (!read && read.error().code == Code::kNotFound) return {};
    MUSTER_TRY(packed, std::move(read));
    return {};
  }));
  return packed;
}

Result<std::optional<StoredReport>> Archive::report(const std::string& job, uint32_t run) {
  std::optional<StoredReport> report;
  MUSTER_TRY_STATUS(connection_.ask([&](Connection& connection) -> Status {
    MUSTER_TRY(report, read_report(connection.session(), job, run));
    return {};
  }));
  return report;
}

Result<wire::Gradings> Archive::gradings(const pb::JobRow& run, const wire::JobViewer& viewer) {
  return connection_.read([&](soci::session& sql) { return read_gradings(sql, run, viewer); });
}

Result<std::vector<pb::Experiment>> Archive::experiments(const ExperimentFilter& filter,
                                                         size_t most) {
  return connection_.read([&](soci::session& sql) { return read_experiments(sql, filter, most); });
}

Result<pb::ItemScores> Archive::grades(const std::string& job, uint32_t run, const std::string& id,
                                       const std::string& task, uint32_t from, uint32_t to) {
  return connection_.read(
      [&](soci::session& sql) { return read_grades(sql, job, run, id, task, from, to); });
}

template <typename Message>
Result<std::vector<Message>> Archive::read(const Question& question) {
  std::vector<Message> messages;
  MUSTER_TRY_STATUS(connection_.ask([&](Connection& connection) -> Status {
    messages.clear();
    const std::string where = question.where.empty() ? "" : " WHERE " + question.where;
    auto query = (connection.session().prepare << "SELECT " << question.column << " FROM "
                                               << question.table << where << " ORDER BY "
                                               << question.order << " LIMIT " << question.most);
    for (const std::string& value : question.values) query, soci::use(value);
    soci::rowset<std::string> rows = query;
    for (const std::string& text : rows) {
      if (from_text(text, messages.emplace_back())) continue;
      return fail(Code::kDisk, connection.name() + ": a row of table " + question.table +
                                   " cannot be read: " + text.substr(0, 60));
    }
    return {};
  }));
  return messages;
}

}  // namespace muster::io
