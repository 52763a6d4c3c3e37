#include "cli/jobs/pool_comparison.h"

#include "client/gradings.h"
#include "client/job_pages.h"
#include "results/item_scores.h"

namespace muster::cli {
namespace {

// `failure` receives the first error of the server, which compare_runs() would only describe.
results::CompareSources pool_sources(client::PoolClient& pool, const std::string& metric,
                                     wire::Lead lead, Status& failure) {
  return {.metric = metric,
          .values =
              [&](const results::RunItems& run, const pb::TaskResult& task, uint32_t index,
                  size_t count) {
                const auto read = [&](uint32_t item) {
                  return client::graded_answers(pool, run.row, task, item);
                };
                auto values = results::read_document_values(read, task, index, count);
                if (!values && failure) failure = fail(values.error());
                return values;
              },
          .first_documents =
              [&](const results::RunItems& run, const pb::TaskResult& task, size_t count) {
                auto data = client::read_run_task(pool, run.row, task);
                if (!data || data->items.size() < count) return std::string();
                data->items = data->items.slice(0, count);
                return std::string(results::first_documents_digest(task, data->items).view());
              },
          .with_groups = true,
          .lead = lead};
}

}  // namespace

Result<std::vector<results::TaskComparison>> compare_in_pool(client::PoolClient& pool,
                                                             const results::RunItems& a,
                                                             const results::RunItems& b,
                                                             const std::string& metric,
                                                             wire::Lead lead) {
  Status failure;
  auto tasks = results::compare_runs(a, b, pool_sources(pool, metric, lead, failure));
  MUSTER_TRY_STATUS(failure);
  return tasks;
}

}  // namespace muster::cli
