#include "io/database/jobs/grading_rows.h"

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "base/name_key.h"
#include "base/printable.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/rows.h"
#include "wire/bounds.h"
#include "wire/results/merge_scores.h"
#include "wire/runs/audience.h"
#include "wire/runs/submitters.h"

namespace muster::io {
namespace {

// The caller binds :job.
std::string of_graded_run(uint32_t run) {
  return " WHERE job = :job AND run = " + std::to_string(run);
}

// `condition` selects rows of the table gradings.
void delete_gradings(soci::session& sql, const pb::JobRow& run, const std::string& owner,
                     const std::string& condition) {
  const std::string of_run = of_graded_run(run.run());
  const soci::rowset<std::string> rows = (sql.prepare << "SELECT grading FROM gradings" << of_run
                                                      << " AND owner = :owner AND " << condition,
                                          soci::use(run.job()), soci::use(owner));
  for (const std::string& id : std::vector<std::string>(rows.begin(), rows.end())) {
    for (const char* table : {"gradings", "grades"})
      sql << "DELETE FROM " << table << of_run << " AND grading = :id", soci::use(run.job()),
          soci::use(id);
  }
}

class GradingWriter {
 public:
  GradingWriter(soci::session& sql, const pb::JobRow& run, std::string owner,
                const std::string& digest)
      : sql_(sql),
        run_(run),
        owner_(std::move(owner)),
        id_(sha256(to_hex(digest) + " " + owner_).hex().substr(0, 16)),
        of_run_(of_graded_run(run.run())) {}

  [[nodiscard]] const std::string& id() const { return id_; }

  Status add_grades(const pb::ItemScores& grades) {
    MUSTER_TRY_STATUS(wire::check_scores(grades));
    MUSTER_TRY(const int64_t items, items_of(grades.task()));
    if (grades.first() % wire::kGradesPerPart != 0 || grades.items().empty() ||
        grades.items_size() != std::min<int64_t>(wire::kGradesPerPart, items - grades.first()))
      return fail(Code::kDataLoss, "the grades do not fit the items of " + grades.task());
    MUSTER_TRY_STATUS(reserve());
    const std::string text = to_text(grades);
    sql_ << "INSERT INTO grades (job, run, grading, task, first_item, data) VALUES (:job, "
         << run_.run() << ", :id, :task, " << grades.first() << ", :data) ON CONFLICT DO NOTHING",
        soci::use(run_.job()), soci::use(id_), soci::use(grades.task()), soci::use(text);
    return {};
  }

  // It replaces the owner's earlier grading by the same scorer, unless that one leads.
  Status complete(pb::Grading grading, int64_t now_ms) {
    MUSTER_TRY_STATUS(check(grading));
    grading.mutable_info()->set_id(id_);
    grading.set_at_ms(now_ms);
    if (grading.leads()) {
      sql_ << "UPDATE gradings SET leads = CASE WHEN grading = :id THEN 1 ELSE 0 END" << of_run_
           << " AND owner = :owner",
          soci::use(id_), soci::use(run_.job()), soci::use(owner_);
    }
    grading.clear_leads();
    const std::string scorer = "scorer_hex = '" + to_hex(grading.info().scorer()) + "'";
    const std::string text = to_text(grading);
    sql_ << "UPDATE gradings SET " << scorer << ", at_ms = " << now_ms << ", row = :text" << of_run_
         << " AND grading = :id",
        soci::use(text), soci::use(run_.job()), soci::use(id_);
    delete_gradings(sql_, run_, owner_, scorer + " AND leads = 0 AND grading <> '" + id_ + "'");
    return {};
  }

  Status link_judge_job(const std::string& job) {
    long long own = 0;
    sql_ << "SELECT COUNT(*) FROM jobs JOIN private_jobs ON job = private_job WHERE job = :job AND "
            "researcher = :owner",
        soci::use(job), soci::use(owner_), soci::into(own);
    if (own == 0 || job == run_.job())
      return fail(Code::kDataLoss, "a judge's job must be another private job of yours");
    sql_ << "INSERT INTO judge_jobs (job, run, judge_job, owner, unused) VALUES (:job, "
         << run_.run()
         << ", :judge, :owner, 0) ON CONFLICT (job, run, judge_job) DO UPDATE SET unused = 0",
        soci::use(run_.job()), soci::use(job), soci::use(owner_);
    return {};
  }

 private:
  [[nodiscard]] Result<int64_t> items_of(const std::string& name) const {
    const auto& tasks = run_.result().tasks();
    const auto task = std::ranges::find(tasks, name, &pb::TaskResult::task);
    if (task != tasks.end()) return task->items();
    return fail(Code::kDataLoss, "job " + run_.job() + " has no task '" + printable(name) + "'");
  }

  bool is_full() {
    long long others = 0;
    sql_ << "SELECT COUNT(*) FROM gradings" << of_run_ << " AND owner = :owner AND grading <> :id",
        soci::use(run_.job()), soci::use(owner_), soci::use(id_), soci::into(others);
    return others >= wire::kMaxGradingsOfOwner;
  }

  // An empty `row` marks an upload that is in progress or was abandoned.
  Status reserve() {
    if (is_full()) delete_gradings(sql_, run_, owner_, "row = ''");
    if (is_full()) {
      return fail(Code::kUnsupported, "a run keeps at most " +
                                          std::to_string(wire::kMaxGradingsOfOwner) +
                                          " gradings of one user");
    }
    sql_ << "INSERT INTO gradings (job, run, grading, owner, scorer_hex, leads, at_ms, row) VALUES "
            "(:job, "
         << run_.run() << ", :id, :owner, '', 0, 0, '') ON CONFLICT DO NOTHING",
        soci::use(run_.job()), soci::use(id_), soci::use(owner_);
    return {};
  }

  Status check(const pb::Grading& grading) {
    MUSTER_TRY_STATUS(wire::check_scores(grading.scores()));
    MUSTER_TRY_STATUS(wire::check_bounds(grading.info()));
    const std::string& scorer = grading.info().scorer();
    if (scorer.empty() || scorer != printable(scorer) || grading.scores().tasks().empty() ||
        grading.rubric().size() > wire::kMaxRubricBytes)
      return fail(Code::kDataLoss,
                  "a grading needs a printable scorer, a task, and a rubric within 16 KiB");
    for (const pb::TaskResult& task : grading.scores().tasks()) {
      MUSTER_TRY(const int64_t items, items_of(task.task()));
      long long parts = 0;
      sql_ << "SELECT COUNT(*) FROM grades" << of_run_ << " AND grading = :id AND task = :task",
          soci::use(run_.job()), soci::use(id_), soci::use(task.task()), soci::into(parts);
      if (parts * wire::kGradesPerPart < items)
        return fail(Code::kDataLoss, "some grades of " + task.task() + " are missing");
    }
    return {};
  }

  soci::session& sql_;
  const pb::JobRow& run_;
  const std::string owner_, id_, of_run_;
};

// The owner of an operator's grading is empty, like the name of a visitor.
bool is_graded_runs_submitter(const wire::JobViewer& viewer, const pb::JobRow& run) {
  return (viewer.sees_all || !key_of(viewer.name).empty()) && wire::is_submitter(viewer.name, run);
}

bool may_see_grading_of(const std::string& owner, const wire::JobViewer& viewer,
                        const pb::JobRow& run) {
  if (viewer.sees_all) return true;
  const bool is_published = wire::may_see_gradings(wire::JobViewer(), run);
  if (is_published && owner == key_of(run.researcher())) return true;
  return is_graded_runs_submitter(viewer, run) && (owner.empty() || owner == key_of(viewer.name));
}

}  // namespace

Result<std::string> write_grading_part(soci::session& sql, const wire::JobViewer& author,
                                       const pb::JobRow& run, const pb::PutGrading& part,
                                       int64_t now_ms) {
  if (!wire::may_change(author, run))
    return fail(Code::kPermission, "job " + run.job() + " is another user's");
  const std::string owner = key_of(author.name);
  if (part.ends_lead()) {
    sql << "UPDATE gradings SET leads = 0" << of_graded_run(run.run()) << " AND owner = :owner",
        soci::use(run.job()), soci::use(owner);
    return std::string();
  }
  GradingWriter writer(sql, run, owner, part.digest());
  if (!part.has_judge_job() && run.state() != pb::JOB_STATE_DONE)
    return fail(Code::kUnsupported, "job " + run.job() + " is not done");
  MUSTER_TRY_STATUS(part.has_judge_job() ? writer.link_judge_job(part.judge_job())
                    : part.has_grades()  ? writer.add_grades(part.grades())
                                         : writer.complete(part.grading(), now_ms));
  return writer.id();
}

Result<wire::Gradings> read_gradings(soci::session& sql, const pb::JobRow& run,
                                     const wire::JobViewer& viewer) {
  const std::string leader =
      key_of(is_graded_runs_submitter(viewer, run) ? viewer.name : run.researcher());
  std::string owner, text;
  long long leads = 0;
  soci::statement rows =
      (sql.prepare << "SELECT owner, leads, row FROM gradings" << of_graded_run(run.run())
                   << " AND row <> '' ORDER BY at_ms DESC, grading",
       soci::use(run.job()), soci::into(owner), soci::into(leads), soci::into(text));
  rows.execute();
  wire::Gradings gradings;
  while (rows.fetch()) {
    if (!may_see_grading_of(owner, viewer, run)) continue;
    if (!from_text(text, gradings.emplace_back()))
      return fail(Code::kDisk, "a grading of job " + run.job() + " cannot be read");
    gradings.back().set_leads(leads != 0 && owner == leader);
  }
  return gradings;
}

Result<pb::ItemScores> read_grades(soci::session& sql, const std::string& job, uint32_t run,
                                   const std::string& id, const std::string& task, uint32_t from,
                                   uint32_t to) {
  pb::ItemScores grades;
  grades.set_task(task);
  grades.set_first(from - (from % wire::kGradesPerPart));
  const soci::rowset<std::string> rows =
      (sql.prepare << "SELECT data FROM grades" << of_graded_run(run)
                   << " AND grading = :id AND task = :task AND first_item >= " << grades.first()
                   << " AND first_item < " << to << " ORDER BY first_item",
       soci::use(job), soci::use(id), soci::use(task));
  for (const std::string& text : rows) {
    pb::ItemScores part;
    if (!from_text(text, part))
      return fail(Code::kDisk, "the grades of job " + job + " cannot be read");
    grades.mutable_items()->MergeFrom(part.items());
  }
  return grades;
}

void erase_gradings(soci::session& sql, const pb::JobRow& before, const pb::JobRow* after) {
  const std::string of_run = of_graded_run(before.run());
  if (after == nullptr) {
    for (const char* start :
         {"DELETE FROM gradings", "DELETE FROM grades", "UPDATE judge_jobs SET unused = 1"})
      sql << start << of_run, soci::use(before.job());
    return;
  }
  for (const pb::Submitter& submitter : wire::submitters_of(before)) {
    if (wire::is_submitter(submitter.researcher(), *after)) continue;
    const std::string owner = key_of(submitter.researcher());
    delete_gradings(sql, before, owner, "1 = 1");
    sql << "UPDATE judge_jobs SET unused = 1" << of_run << " AND owner = :owner",
        soci::use(before.job()), soci::use(owner);
  }
}

std::vector<pb::GradedRun> take_unused_judge_runs(soci::session& sql) {
  const std::string ended =
      "judge_jobs WHERE unused = 1 AND NOT EXISTS (SELECT 1 FROM jobs AS judging WHERE judging.job "
      "= "
      "judge_job AND judging.state NOT IN " +
      std::string(list_of_what_is_over()) + ")";
  std::string job;
  long long run = 0;
  soci::statement rows =
      (sql.prepare << "SELECT job, run FROM jobs WHERE job IN (SELECT judge_job FROM " << ended
                   << ") AND job NOT IN (SELECT judge_job FROM judge_jobs WHERE unused = 0)",
       soci::into(job), soci::into(run));
  rows.execute();
  std::vector<pb::GradedRun> runs;
  while (rows.fetch()) {
    runs.emplace_back().set_job(job);
    runs.back().set_run(static_cast<uint32_t>(run));
  }
  sql << "DELETE FROM " << ended;
  return runs;
}

}  // namespace muster::io
