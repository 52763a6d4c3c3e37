// A website whose database has finished runs with their items in pages.
#pragma once

#include <string>
#include <thread>
#include <vector>

#include "base/hex.h"
#include "eval/documents_digest.h"
#include "eval/metric.h"
#include "eval/tasks/evaluate.h"
#include "eval/tasks/task.h"
#include "io/database/connection/dialect.h"
#include "io/database/jobs/item_rows.h"
#include "io/database/schema/rows.h"
#include "web/accounts_stage_for_test.h"
#include "wire/pages/item_requests.h"
#include "wire/pages/pages.h"
#include "wire/results/grades.h"
#include "wire/results/item_marks.h"

namespace muster::web {

using Responses = std::vector<pb::Response>;

inline constexpr const char *kFirst = "aa00000000000000", *kSecond = "bb00000000000000";

inline Responses likelihoods(const std::vector<double>& values) {
  Responses responses(values.size());
  for (size_t i = 0; i < values.size(); ++i) responses[i].set_loglikelihood(values[i]);
  return responses;
}

inline Responses generated(const std::string& text) {
  pb::Response response;
  response.set_text(text);
  response.set_tokens(9);
  return {response};
}

// A task with the scoring of the built-in task of that name.
inline eval::TaskData task_with(const std::string& name,
                                const std::vector<eval::Document>& documents) {
  const eval::Scoring& scoring = eval::find_task(name).value()->scoring;
  const eval::Prompting prompting{.output = scoring.output,
                                  .generation = {.until = {"Question:"}, .max_tokens = 64}};
  return {.task = name,
          .version = "1.0",
          .documents = std::ssize(documents),
          .items = eval::assemble_items(eval::view_of(documents), {}, prompting).value(),
          .scoring = scoring,
          .config = {{"doc_to_text", "secret template"}}};
}

inline eval::Document secret_question() {
  return {.context = "Which secret?",
          .choices = {"secret one", "secret two"},
          .gold = 1,
          .doc = {{"question", "Which secret?"}}};
}

inline eval::Document secret_sum() {
  return {.context = "A secret sum?", .target = "secret\n#### 18"};
}

struct Answered {
  eval::TaskData task;
  Responses responses;            // To each of its items.
  std::vector<pb::Grade> grades;  // If not empty, one per item, and the task has muster_acc.
  std::string scorer = "number";
};

// Each item says "Café: 18 €", which strict-match rejects.
inline Answered graded_sums(const std::vector<pb::Miss>& misses) {
  Answered sums{task_with("gsm8k", std::vector(misses.size(), secret_sum())),
                generated("Café: 18 €, secret")};
  for (const pb::Miss miss : misses) {
    pb::Grade& grade = sums.grades.emplace_back();
    grade.set_miss(miss);
    grade.set_answer("18");
    grade.set_begin(7);
    grade.set_end(9);
    grade.set_reason("a secret reason");
    grade.set_program("secret()");
  }
  return sums;
}

class PagedRunsStage : public AccountsStage {
 protected:
  void SetUp() override {
    AccountsStage::SetUp();
    pb::PoolRow pool;
    pool.set_pool("9be1");
    io::write_row(writer_->session(), pool);
  }

  static pb::JobRow done_run(const std::string& job) {
    pb::JobRow row;
    row.set_job(job);
    row.set_run(1);
    row.set_state(pb::JOB_STATE_DONE);
    row.set_researcher("Ada");
    row.set_ended_at_ms(5000);
    row.mutable_request()->set_model("org/" + job.substr(0, 2));
    row.mutable_request()->set_redundancy(2);
    row.mutable_model()->set_name(row.request().model());
    row.mutable_model()->set_commit("c1");
    return row;
  }
  // Visitors see its scores, so that a test can show what they do not see of it.
  static pb::JobRow upload(const std::string& job) {
    pb::JobRow row = done_run(job);
    row.set_has_published_scores(true);
    row.mutable_request()->set_manifest("set by save()");
    return row;
  }

  // Stores the pages, the items' results and the row, as a finished job leaves them.
  void save(pb::JobRow row, const std::vector<Answered>& tasks) {
    std::vector<eval::TaskData> all;
    for (const Answered& one : tasks) {
      all.push_back(one.task);
      row.mutable_request()->add_tasks(one.task.task);
      add_result(one, *row.mutable_result()->add_tasks());
      save_items(row, one);
    }
    save_row(std::move(row), all);
  }

  void save_row(pb::JobRow row, const std::vector<eval::TaskData>& all) {
    save_packed(std::move(row), wire::pack_pages(all).value());
  }
  void save_packed(pb::JobRow row, const wire::PackedJob& packed) {
    row.request().manifest().empty() ? row.set_manifest(packed.manifest)
                                     : row.mutable_request()->set_manifest(packed.manifest);
    const std::string owner = wire::page_owner(row);
    for (const wire::PackedPage& page : packed.pages) {
      const std::string digest = to_hex(page.digest);
      writer_->session() << "INSERT INTO pages (owner, digest, bytes, used_ms, data) VALUES "
                            "(:owner, :digest, 1, 1, "
                         << io::binary_literal(writer_->session(), page.read().value())
                         << ") ON CONFLICT DO NOTHING",
          soci::use(owner), soci::use(digest);
    }
    io::write_row(writer_->session(), row);
  }
  static void add_result(const Answered& one, pb::TaskResult& result) {
    const eval::TaskData& task = one.task;
    result.set_task(task.task);
    result.set_num_fewshot(task.num_fewshot);
    result.set_items(std::ssize(task.items));
    // A built-in task with these few documents would not be ranked, so its size is left unknown.
    if (!eval::find_task(task.task)) result.set_documents(task.documents);
    result.set_output_type(std::string(eval::to_string(task.scoring.output)));
    result.set_documents_digest(std::string(eval::documents_digest(task.items).view()));
    const std::vector responses(task.items.size(), wire::to_responses(one.responses));
    for (const eval::Score& score : eval::evaluate(task, responses).scores) {
      pb::Metric& metric = *result.add_metrics();
      metric.set_name(score.metric.key());
      metric.set_value(score.value);
      metric.mutable_traits()->set_is_main(score.metric.is_main);
      metric.mutable_traits()->set_lower_is_better(!score.metric.higher_is_better());
      metric.mutable_traits()->set_is_proportion(score.metric.is_proportion());
      metric.mutable_traits()->set_value_index(static_cast<uint32_t>(result.metrics_size() - 1));
    }
    if (one.grades.empty()) return;
    result.mutable_misses()->Resize(pb::Miss_ARRAYSIZE, 0);
    for (const pb::Grade& grade : one.grades)
      result.set_misses(grade.miss(), result.misses(grade.miss()) + 1);
    pb::Metric& own = *result.add_metrics();
    own.set_name("muster_acc," + one.scorer);
    own.set_value(static_cast<double>(result.misses(0)) / static_cast<double>(result.items()));
    own.mutable_traits()->set_is_of_scorer(true);
    own.mutable_traits()->set_rules_edition(wire::kRulesEdition);
    own.mutable_traits()->set_is_proportion(true);
    own.mutable_traits()->set_is_mean(true);
    own.mutable_traits()->set_value_index(static_cast<uint32_t>(result.metrics_size() - 1));
  }
  void save_items(const pb::JobRow& row, const Answered& one) {
    roles::SaveItems save{.job = row.job(), .run = 1, .at_ms = 4000};
    save.chunk.set_task(one.task.task);
    save.chunk.set_items(static_cast<uint32_t>(one.task.items.size()));
    save.chunk.set_task_digest(std::string(32, 'd'));
    for (const eval::Item& item : one.task.items) {
      const auto verdict = eval::judge(one.task.scoring, item, wire::to_responses(one.responses));
      const auto& values = verdict.values;
      const bool is_right = verdict.is_right();
      pb::ItemResult& result = *save.chunk.add_results();
      result.set_marks(wire::item_mark::kSettled | (is_right ? wire::item_mark::kRight : 0));
      result.mutable_responses()->Add(one.responses.begin(), one.responses.end());
      result.mutable_values()->Add(values.begin(), values.end());
      result.mutable_reused_from()->set_votes(3);
      if (one.grades.empty()) continue;
      *result.mutable_grade() = one.grades.at(static_cast<size_t>(save.chunk.results_size() - 1));
      result.add_values(result.grade().miss() == pb::MISS_NONE ? 1 : 0);
    }
    io::write_items(writer_->session(), save);
  }

  [[nodiscard]] Said get(const std::string& path, const Browser& browser = {}) const {
    return ask(browser, "GET", path);
  }
  [[nodiscard]] Json of_run(const std::string& path, const std::string& job = kFirst) const {
    return get("/jobs/" + job + "/runs/1" + path).json();
  }
  // The leaderboard once it knows this many models.
  [[nodiscard]] Json board_of(int models, const std::string& query) const {
    for (int tries = 0; tries < 1500 && get("/leaderboard").json()["models"] != models; ++tries) {
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return get("/leaderboard?" + query).json();
  }
  [[nodiscard]] int rows_of_results(const std::string& task) const {
    int rows = 0;
    writer_->session() << "SELECT COUNT(*) FROM results WHERE task = :task", soci::use(task),
        soci::into(rows);
    return rows;
  }
};

}  // namespace muster::web
