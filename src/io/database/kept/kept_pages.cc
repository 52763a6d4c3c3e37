#include "io/database/kept/kept_pages.h"

#include <algorithm>
#include <map>
#include <string>

#include "io/database/jobs/answer_rows.h"
#include "io/database/kept/store_lock.h"
#include "io/database/schema/message_text.h"
#include "io/database/schema/rows.h"

namespace muster::io {
namespace {

// It covers the requests that both have looked up, as far as one message can hold their answers.
pb::FindAnswersReply merge_found_answers(const pb::FindAnswers& asked,
                                         const pb::FindAnswersReply& own,
                                         const pb::FindAnswersReply& kept) {
  std::map<std::string, const pb::ItemResult*> answers;
  for (const auto* reply : {&own, &kept}) {
    for (const pb::ItemResult& item : reply->found()) answers.emplace(item.request_digest(), &item);
  }
  pb::FindAnswersReply merged;
  size_t bytes = 0;
  for (uint32_t i = 0; i < std::min(own.looked_up(), kept.looked_up()); ++i) {
    const auto answer = answers.find(asked.request_digests(static_cast<int>(i)));
    if (answer != answers.end()) {
      bytes += answer->second->ByteSizeLong();
      if (bytes > kMostAnswerReplyBytes && !merged.found().empty()) break;
      *merged.add_found() = *answer->second;
    }
    merged.set_looked_up(i + 1);
  }
  return merged;
}

}  // namespace

KeptPages::KeptPages(PageStore& own, const RunStore& runs)
    : own_(own),
      runs_(runs),
      kept_(DatabaseAddress::of_file(runs.file()), {}),
      own_reader_(DatabaseAddress::of_file(runs.own_file())),
      kept_reader_(DatabaseAddress::of_file(runs.file())) {}

Result<pb::PutReportReply> KeptPages::report(const pb::Holder& caller, const pb::PutReport& asked) {
  auto reply = own_.report(caller, asked);
  if (reply || reply.error().code != Code::kNotFound) return reply;
  pb::PutReport stored = asked;
  stored.set_run(runs_.stored_run(asked.job(), asked.run()));
  MUSTER_TRY(const Descriptor lock, lock_store(runs_.file()));
  return kept_.report(caller, stored);
}

Result<pb::GetPageReply> KeptPages::get(const pb::Holder& caller, const pb::GetPage& asked) {
  auto reply = own_.get(caller, asked);
  if (reply || reply.error().code != Code::kNotFound) return reply;
  pb::GetPage stored = asked;
  stored.set_run(runs_.stored_run(asked.job(), asked.run()));
  auto kept = kept_.get(caller, stored);
  // The first error says why a running job lacks the page.
  const bool is_own = !kept && kept.error().code == Code::kNotFound &&
                      read_own_run(asked.job(), asked.run()).has_value();
  return is_own ? reply : kept;
}

Result<pb::PutGradingReply> KeptPages::keep_grading(const pb::Holder& caller,
                                                    const pb::PutGrading& asked) {
  auto reply = own_.keep_grading(caller, asked);
  if (reply || reply.error().code != Code::kNotFound) return reply;
  pb::PutGrading stored = asked;
  stored.set_run(runs_.stored_run(asked.job(), asked.run()));
  MUSTER_TRY(const Descriptor lock, lock_store(runs_.file()));
  return kept_.keep_grading(caller, stored);
}

// An ended run is in the server's own database only if the store has failed.
Result<pb::GetGradingsReply> KeptPages::gradings(const pb::Holder& caller,
                                                 const pb::GetGradings& asked) {
  if (asked.runs_size() == 1 && read_own_run(asked.runs(0).job(), asked.runs(0).run()))
    return own_.gradings(caller, asked);
  pb::GetGradings stored = asked;
  for (pb::GradedRun& run : *stored.mutable_runs())
    run.set_run(runs_.stored_run(run.job(), run.run()));
  return kept_.gradings(caller, stored);
}

// Experiments are only in the store. Its lock keeps the runs from moving meanwhile.
Result<pb::PutExperimentReply> KeptPages::keep_experiment(const pb::Holder& caller,
                                                          const pb::PutExperiment& asked) {
  MUSTER_TRY(const Descriptor lock, lock_store(runs_.file()));
  if (!asked.has_experiment()) return kept_.keep_experiment(caller, asked);
  pb::PutExperiment stored = asked;
  for (pb::ExperimentEntry& entry : *stored.mutable_experiment()->mutable_entries()) {
    for (pb::ExperimentRun& run : *entry.mutable_runs()) {
      if (run.job().empty()) continue;
      if (const auto own = read_own_run(run.job(), run.run())) {
        run.set_accepted_at_ms(own->accepted_at_ms());
      } else {
        run.set_run(runs_.stored_run(run.job(), run.run()));
      }
    }
  }
  return kept_.keep_experiment(caller, stored);
}

Result<pb::GetExperimentsReply> KeptPages::experiments(const pb::Holder& caller,
                                                       const pb::GetExperiments& asked) {
  return kept_.experiments(caller, asked);
}

Result<pb::JobRow> KeptPages::read_own_run(const std::string& job, uint32_t run) {
  return own_reader_.read([&](soci::session& sql) -> Result<pb::JobRow> {
    std::string text;
    sql << "SELECT " << abridged_row_of("jobs") << " FROM jobs WHERE job = :job AND run = " << run,
        soci::use(job), soci::into(text);
    pb::JobRow row;
    if (sql.got_data() && from_text(text, row)) return row;
    return fail(Code::kNotFound, "the run has ended");
  });
}

Result<pb::FindAnswersReply> KeptPages::find(const pb::FindAnswers& asked) {
  MUSTER_TRY(pb::FindAnswersReply own, own_.find(asked));
  const auto kept = read_own_run(asked.job(), asked.run()).and_then([&](const pb::JobRow& row) {
    return kept_reader_.read([&](soci::session& sql) {
      return find_answers(sql, row, asked, AnswerSource::kOtherDatabase);
    });
  });
  if (!kept) return own;
  return merge_found_answers(asked, own, *kept);
}

}  // namespace muster::io
