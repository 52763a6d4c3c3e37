#include "cli/runs/pool_comparison.h"

#include <algorithm>
#include <utility>

#include "cli/output/run_note.h"
#include "client/gradings.h"
#include "client/job_pages.h"
#include "client/outage.h"
#include "client/rescoring.h"
#include "results/comparison/rules_editions.h"
#include "results/item_scores.h"
#include "results/summary/model_pairs.h"
#include "results/summary/value_rows.h"
#include "wire/results/merge_scores.h"
#include "wire/route.h"

namespace muster::cli {
namespace {

using results::RunItems;

// Both arguments must outlive the result.
wire::ChunkReader compared_chunks(const RunItems& run, const pb::TaskResult& task) {
  return [&run, &task](uint32_t item) -> Result<pb::ItemChunk> {
    MUSTER_TRY(pb::ItemChunk chunk, run.read_chunk(run.row, task, item));
    const auto scores = std::ranges::find(run.scores, task.task(), &pb::ItemScores::task);
    if (scores != run.scores.end()) wire::merge_scores(*scores, chunk);
    return chunk;
  };
}

// Texts that are restricted, expired or of another release leave a task unpaired. Other errors end
// the comparison.
bool is_lasting_text_error(const Error& error) {
  return error.code == Code::kPermission || error.code == Code::kNotFound ||
         error.code == Code::kUnsupported;
}

// `failure` receives the first error of the server, which compare_runs() would only describe.
results::CompareSources readable_sources(const std::string& metric, wire::Lead lead,
                                         KnownQuestions* known, Status& failure) {
  return {
      .metric = metric,
      .values =
          [&](const RunItems& run, const pb::TaskResult& task, uint32_t index, size_t count) {
            auto values =
                results::read_document_values(compared_chunks(run, task), task, index, count);
            if (!values && failure) failure = fail(values.error());
            return values;
          },
      .first_documents =
          [](const RunItems& run, const pb::TaskResult& task, size_t count) {
            auto data = run.read_task(run.row, task);
            if (!data || data->items.size() < count) return std::string();
            data->items = data->items.slice(0, count);
            return std::string(results::first_documents_digest(task, data->items).view());
          },
      .questions = [&failure, known](const RunItems& run,
                                     const pb::TaskResult& task) -> Result<results::TaskQuestions> {
        if (known != nullptr && known->contains(&task)) return known->at(&task);
        const auto data = run.read_task(run.row, task);
        if (data) {
          results::TaskQuestions read =
              results::read_questions(*data, task, run.row.request().prompt_template());
          if (known != nullptr) known->emplace(&task, read);
          return read;
        }
        if (failure && !is_lasting_text_error(data.error())) failure = fail(data.error());
        return fail(data.error());
      },
      .with_groups = true,
      .lead = lead,
      .answers = compared_chunks,
      .texts = compared_chunks};
}

Result<results::Regrading> regrade_readable(RunItems& run) {
  return results::regrade_other_editions(
      run, [&](const std::string& task) -> Result<pb::ItemScores> {
        MUSTER_TRY(results::AnswerSource source, open_answers({&run, 1}, task));
        return client::regrade_by_current_rules(std::move(source.answers), source.task, run.row);
      });
}

}  // namespace

RunItems readable_in_pool(client::PoolClient& pool, RunItems run) {
  run.read_task = [&pool](const pb::JobRow& row, const pb::TaskResult& task) {
    return client::read_run_task(pool, row, task);
  };
  run.read_chunk = [&pool](const pb::JobRow& row, const pb::TaskResult& task, uint32_t item) {
    return client::through_outage(pool,
                                  [&] { return client::graded_answers(pool, row, task, item); });
  };
  run.read_thumbnail = [&pool](const pb::JobRow& row, const Digest& name) {
    return client::read_run_thumbnail(pool, row, name);
  };
  return run;
}

Result<std::vector<results::TaskComparison>> compare_readable(
    std::span<const RunItems> a, std::span<const RunItems> b, const std::string& metric,
    wire::Lead lead, results::Insight insight, KnownQuestions* known,
    const results::SideNames& names) {
  Status failure;
  results::CompareSources sources = readable_sources(metric, lead, known, failure);
  sources.insight = [insight](const std::string&) { return insight; };
  sources.names = names;
  auto tasks = results::compare_runs(a, b, sources);
  MUSTER_TRY_STATUS(failure);
  return tasks;
}

Status align_readable(std::span<results::ModelResult> models) {
  MUSTER_TRY(const auto notes, results::align_rules_editions(models, {regrade_readable}));
  std::ranges::for_each(notes, print_run_note);
  return {};
}

results::ExperimentSummary summarize_readable(std::span<results::ModelResult> models,
                                              wire::Lead lead,
                                              std::span<const results::TaskColumn> columns) {
  KnownQuestions known;
  const auto compare = [&](const results::ModelResult& a, const results::ModelResult& b,
                           const results::SideNames& names) {
    auto paired =
        compare_readable(a.parts, b.parts, "", lead, results::Insight::kBits, &known, names);
    // Only the first model's questions are needed again.
    for (const RunItems& part : b.parts) {
      for (const pb::TaskResult& task : part.row.result().tasks()) known.erase(&task);
    }
    return paired;
  };
  const auto read_parts = [&](const results::ModelResult& model) {
    return read_readable_columns(model, {}, lead);
  };
  return results::pair_and_summarize(models, {regrade_readable, compare, read_parts}, lead,
                                     {columns.begin(), columns.end()});
}

Result<results::TaskColumns> read_readable_columns(const results::ModelResult& model,
                                                   const std::vector<std::string>& names,
                                                   wire::Lead lead) {
  return results::read_model_columns(model, names, lead,
                                     [](const RunItems& run, const std::string& task) {
                                       return open_answers({&run, 1}, task);
                                     });
}

Result<results::AnswerSource> open_answers(std::span<const RunItems> parts,
                                           const std::string& task) {
  for (const RunItems& run : parts) {
    const auto& scored = run.row.result().tasks();
    const auto result = std::ranges::find(scored, task, &pb::TaskResult::task);
    const auto marks = std::ranges::find(run.tasks, task, &pb::TaskMarks::task);
    if (result == scored.end() || marks == run.tasks.end()) continue;
    MUSTER_TRY(eval::TaskData data, run.read_task(run.row, *result));
    std::optional<std::string> open_marks;
    if (!wire::has_all_answers(run.row)) open_marks = marks->marks();
    results::AnswerSource source{
        std::move(data), *result, {task, compared_chunks(run, *result), std::move(open_marks)}};
    if (run.read_thumbnail)
      source.read_thumbnail = [&run](const Digest& name) {
        return run.read_thumbnail(run.row, name);
      };
    return source;
  }
  return fail(Code::kNotFound, "the run has no finished task " + task);
}

}  // namespace muster::cli
