#include "web/items/stored_task.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

#include "muster/v1/pages.pb.h"
#include "results/item_scores.h"
#include "web/items/packed_results.h"
#include "web/items/stored_grades.h"
#include "wire/pages/pages.h"
#include "wire/pages/run_items.h"
#include "wire/results/merge_scores.h"

namespace muster::web {
namespace {

constexpr size_t kMaxComparedValues = 10'000, kMaxComparedBytes = 32u << 20;
// Results are read without their texts, and take about 250 bytes each.
constexpr size_t kMaxComparedResultBytes = size_t{64} << 20U;
// Enough for the token lists of 16 runs on the default texts, each paired with the first.
constexpr size_t kMaxComparedChunkBytes = size_t{80} << 20U;
constexpr size_t kMaxGroupedBytes = size_t{64} << 20U;

struct ReadBudget {
  size_t values = kMaxComparedValues, bytes = kMaxComparedBytes;
  size_t result_bytes = kMaxComparedResultBytes, question_bytes = kMaxComparedBytes;
  size_t chunk_bytes = kMaxComparedChunkBytes;
};

// A page has a shared context once, but in memory each request has its own copy.
size_t bytes_in_memory(const std::string& unpacked) {
  pb::Page page;
  if (!page.ParseFromString(unpacked)) return unpacked.size();
  size_t bytes = unpacked.size();
  for (const pb::PageItem& item : page.items()) {
    size_t context = 0;
    for (const pb::Request& request : item.requests()) {
      if (request.has_context()) context = request.context().size();
      bytes += sizeof(eval::Request) + (request.has_context() ? 0 : context);
    }
  }
  return bytes;
}

// The bytes that the items take in memory are subtracted from `budget`.
Result<eval::TaskData> read_stored_task(io::Archive& archive, const pb::JobRow& run,
                                        const std::string& task, size_t count, size_t& budget,
                                        std::string_view digest = "") {
  const std::string& manifest = wire::manifest_of(run);
  const auto read = [&](const std::string& page) -> Result<std::string> {
    MUSTER_TRY(auto packed, archive.page(wire::page_owner(run), page));
    if (!packed) return fail(Code::kNotFound, "a page of the job is no longer stored");
    MUSTER_TRY(const std::string unpacked, wire::unpack_page(page, *packed));
    const size_t bytes = page == manifest ? unpacked.size() : bytes_in_memory(unpacked);
    if (bytes > budget) return fail(Code::kUnsupported, "the task is too large for the website");
    budget -= bytes;
    return *std::move(packed);
  };
  return wire::read_run_items(run, task, count, digest, read);
}

// `regraded` is as results::RunItems::scores.
Result<std::vector<double>> read_compared_values(io::Archive& archive, const pb::JobRow& run,
                                                 const std::vector<pb::ItemScores>& regraded,
                                                 const pb::TaskResult& task, uint32_t index,
                                                 size_t count, ReadBudget& budget) {
  const Error too_many{Code::kUnsupported, "only 'muster compare' tests this many items"};
  // The limit on values is for the bootstrap, which values of 0 and 1 do not need.
  const bool is_proportion = std::ranges::any_of(task.metrics(), [&](const pb::Metric& metric) {
    return metric.traits().value_index() == index && metric.traits().is_proportion();
  });
  if (!is_proportion && count > budget.values) return fail(too_many);
  if (!is_proportion) budget.values -= count;
  PackedResults stored(archive, run, task.task());
  const auto scores = std::ranges::find(regraded, task.task(), &pb::ItemScores::task);
  const auto read = [&](uint32_t item) -> Result<pb::ItemChunk> {
    if (stored.bytes_read() >= budget.result_bytes) return fail(too_many);
    MUSTER_TRY(const io::PackedItems* found, stored.seek(item));
    if (found == nullptr) return fail(Code::kNotFound, "an item's answers are not stored");
    MUSTER_TRY(const pb::ItemChunk* chunk, stored.without_texts());
    pb::ItemChunk shown = *chunk;
    if (scores != regraded.end()) wire::merge_scores(*scores, shown);
    return shown;
  };
  auto values = results::read_document_values(read, task, index, count);
  budget.result_bytes -= std::min(budget.result_bytes, stored.bytes_read());
  return values;
}

Result<pb::ItemChunk> read_compared_chunk(io::Archive& archive, const pb::JobRow& run,
                                          const std::string& task, uint32_t item,
                                          ReadBudget& budget) {
  if (budget.chunk_bytes == 0)
    return fail(Code::kUnsupported, "only 'muster compare' reads this many answers");
  PackedResults stored(archive, run, task);
  MUSTER_TRY(const io::PackedItems* found, stored.seek(item));
  if (found == nullptr) return fail(Code::kNotFound, "an item's answers are not stored");
  MUSTER_TRY(const pb::ItemChunk* chunk, stored.without_texts());
  budget.chunk_bytes -= std::min(budget.chunk_bytes, stored.bytes_read());
  return *chunk;
}

StoredAnswers answers_within(const ReadBudget& limits, io::Archive& archive,
                             const std::function<bool(const pb::TaskResult&)>& may_read) {
  return [&archive, may_read, budget = std::make_shared<ReadBudget>(limits)](
             const pb::JobRow& run, const std::string& name) -> Result<results::AnswerSource> {
    const auto task = std::ranges::find(run.result().tasks(), name, &pb::TaskResult::task);
    if (task == run.result().tasks().end() || !may_read(*task))
      return fail(Code::kPermission, "you may not read the answers of this task");
    MUSTER_TRY(eval::TaskData data,
               read_stored_task(archive, run, name, static_cast<size_t>(task->items()),
                                budget->question_bytes, task->task_digest()));
    const auto read = [&archive, &run, name, budget](uint32_t item) -> Result<pb::ItemChunk> {
      if (budget->result_bytes == 0)
        return fail(Code::kUnsupported, "the answers are too long for the website");
      MUSTER_TRY(pb::ItemChunk chunk, read_chunk(archive, run, name, item));
      budget->result_bytes -= std::min(budget->result_bytes, chunk.ByteSizeLong());
      return chunk;
    };
    return results::AnswerSource{std::move(data), *task, {name, read}};
  };
}

}  // namespace

Result<pb::ItemChunk> read_chunk(io::Archive& archive, const pb::JobRow& run,
                                 const std::string& task, uint32_t item) {
  MUSTER_TRY(auto chunks, archive.items(run.job(), run.run(), task, item, item + 1));
  if (chunks.empty()) return fail(Code::kNotFound, "an item's answers are not stored");
  MUSTER_TRY_STATUS(StoredGrades(archive, run, task).apply_to(chunks.front().chunk));
  return std::move(chunks.front().chunk);
}

Result<ColumnValues> read_column_values(io::Archive& archive, const pb::JobRow& run,
                                        const pb::TaskResult& task, const pb::Metric& metric,
                                        const std::string& column) {
  ReadBudget budget{.values = SIZE_MAX, .bytes = kMaxGroupedBytes};
  MUSTER_TRY(
      const eval::TaskData data,
      read_stored_task(archive, run, task.task(), static_cast<size_t>(task.items()), budget.bytes));
  ColumnValues out;
  MUSTER_TRY(out.cells, results::read_column(data.items, column, task.num_fewshot() > 0));
  MUSTER_TRY(out.scores, read_compared_values(archive, run, {}, task, metric.traits().value_index(),
                                              out.cells.values.size(), budget));
  return out;
}

Result<std::vector<std::string>> read_column_names(io::Archive& archive, const pb::JobRow& run,
                                                   const pb::TaskResult& task) {
  size_t budget = kMaxComparedBytes;
  MUSTER_TRY(const eval::TaskData data, read_stored_task(archive, run, task.task(), 1, budget));
  std::vector<std::string> names;
  if (data.items.empty()) return names;
  const eval::Item first = data.items.front();
  for (const auto& column : first.columns.items()) names.push_back(column.key());
  return names;
}

Result<results::TaskQuestions> read_first_questions(io::Archive& archive, const pb::JobRow& run,
                                                    const pb::TaskResult& task, size_t items) {
  size_t budget = kMaxComparedBytes;
  MUSTER_TRY(const eval::TaskData data,
             read_stored_task(archive, run, task.task(),
                              std::min(items, static_cast<size_t>(task.items())), budget));
  return results::read_questions(data, task, run.request().prompt_template());
}

results::CompareSources compare_sources(
    io::Archive& archive, const std::string& shown,
    const std::function<bool(const pb::TaskResult&)>& may_read) {
  const auto budgets = std::make_shared<std::array<ReadBudget, 2>>();
  const auto budget_of = [budgets, shown](const pb::TaskResult& task) -> ReadBudget& {
    return budgets->at(task.task() == shown ? 0 : 1);
  };
  return {.values =
              [&archive, budget_of](const results::RunItems& run, const pb::TaskResult& task,
                                    uint32_t index, size_t count) {
                return read_compared_values(archive, run.row, run.scores, task, index, count,
                                            budget_of(task));
              },
          .first_documents = [&archive, budget_of](const results::RunItems& run,
                                                   const pb::TaskResult& task,
                                                   size_t count) -> std::string {
            const auto data =
                read_stored_task(archive, run.row, task.task(), count, budget_of(task).bytes);
            return data ? std::string(results::first_documents_digest(task, data->items).view())
                        : "";
          },
          .questions = [&archive, budget_of, may_read](
                           const results::RunItems& run,
                           const pb::TaskResult& task) -> Result<results::TaskQuestions> {
            if (!may_read(task))
              return fail(Code::kPermission, "you may not read the questions of both runs");
            MUSTER_TRY(
                const eval::TaskData data,
                read_stored_task(archive, run.row, task.task(), static_cast<size_t>(task.items()),
                                 budget_of(task).question_bytes, task.task_digest()));
            return results::read_questions(data, task, run.row.request().prompt_template());
          },
          .answers = [&archive, budget_of](const results::RunItems& run,
                                           const pb::TaskResult& task) -> wire::ChunkReader {
            return [&archive, &run, &task, budget_of](uint32_t item) {
              return read_compared_chunk(archive, run.row, task.task(), item, budget_of(task));
            };
          }};
}

results::CompareSources verdict_sources(
    io::Archive& archive, const std::string& shown,
    const std::function<bool(const pb::TaskResult&)>& may_read) {
  results::CompareSources sources = compare_sources(archive, shown, may_read);
  sources.with_groups = true;
  sources.texts = [&archive, may_read, left = std::make_shared<size_t>(kMaxComparedResultBytes)](
                      const results::RunItems& run,
                      const pb::TaskResult& task) -> wire::ChunkReader {
    return [&archive, &run, &task, left,
            is_readable = may_read(task)](uint32_t item) -> Result<pb::ItemChunk> {
      if (!is_readable) return fail(Code::kPermission, "you may not read the answers of this task");
      if (*left == 0) return fail(Code::kUnsupported, "the answers are too long for the website");
      MUSTER_TRY(pb::ItemChunk chunk, read_chunk(archive, run.row, task.task(), item));
      *left -= std::min(*left, chunk.ByteSizeLong());
      return chunk;
    };
  };
  return sources;
}

StoredAnswers stored_answers(io::Archive& archive,
                             const std::function<bool(const pb::TaskResult&)>& may_read) {
  return answers_within({}, archive, may_read);
}

StoredAnswers whole_stored_answers(io::Archive& archive,
                                   const std::function<bool(const pb::TaskResult&)>& may_read) {
  return answers_within({.result_bytes = SIZE_MAX, .question_bytes = SIZE_MAX}, archive, may_read);
}

}  // namespace muster::web
