#include "web/api/sample_text.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "eval/thinking.h"
#include "results/samples_file.h"
#include "web/items/stored_task.h"
#include "wire/model/hidden_paths.h"
#include "wire/pages/pages.h"
#include "wire/pages/run_items.h"
#include "wire/route.h"
#include "wire/token_limit.h"

namespace muster::web {
namespace {

constexpr size_t kSamplePieceBytes = 1U << 20;

// The number of the item that follows each page.
std::vector<size_t> sample_page_ends(const RunTask& task) {
  std::vector<size_t> ends;
  for (size_t next = 1; next <= task.marks.size(); ++next) {
    if (next == task.marks.size() || task.text.page_of(next) != task.text.page_of(next - 1))
      ends.push_back(next);
  }
  return ends;
}

results::SampleLines::ItemReader page_by_page(io::Archive& archive, const pb::JobRow& row,
                                              const RunTask& task) {
  return [&archive, run = row, name = task.name(), digest = task.digest,
          ends = sample_page_ends(task)](size_t from) -> Result<eval::TaskData> {
    const auto read = [&](const std::string& page) -> Result<std::string> {
      MUSTER_TRY(auto packed, archive.page(wire::page_owner(run), page));
      if (!packed) return fail(Code::kNotFound, "a page of the job is no longer stored");
      return *std::move(packed);
    };
    if (ends.size() == 1) return wire::read_run_items(run, name, ends.front(), digest, read);
    const size_t to = *std::ranges::upper_bound(ends, from);
    MUSTER_TRY(auto data, wire::unpack_items(run, read, name, from, to));
    wire::record_token_limit(run.model(), data.config);
    eval::apply_unawaited_think_end(run.request().think_end_token(), data.items);
    return data;
  };
}

wire::ItemCursor sample_answers(io::Archive& archive, const pb::JobRow& row, const RunTask& task) {
  const auto read = [&archive, run = row, name = task.name()](uint32_t item) {
    auto chunk = read_chunk(archive, run, name, item);
    if (!chunk) return chunk;
    for (pb::ItemResult& result : *chunk->mutable_results()) {
      if (!result.failure().empty())
        result.set_failure(wire::without_paths(result.failure(), run.model()));
    }
    return chunk;
  };
  if (wire::has_all_answers(row)) return {task.name(), read};
  return {task.name(), read, task.marks};
}

// It is shorter than kSamplePieceBytes only at the end of the file.
Result<std::string> next_sample_piece(results::SampleLines& lines) {
  std::string piece;
  while (piece.size() < kSamplePieceBytes) {
    MUSTER_TRY(const std::string line, lines.next());
    if (line.empty()) break;
    piece += line;
  }
  return piece;
}

}  // namespace

Result<Reply> samples_reply(io::Archive& archive, const pb::JobRow& run, const RunTask& task) {
  results::SampleLines::Source source{.items = task.marks.size(),
                                      .read_items = page_by_page(archive, run, task),
                                      .answers = sample_answers(archive, run, task),
                                      .result = task.outline.result};
  if (!wire::has_all_answers(run)) source.repeats = run.request().repeats();
  const auto lines = std::make_shared<results::SampleLines>(std::move(source));
  MUSTER_TRY(std::string first, next_sample_piece(*lines));
  Reply reply{.type = "application/jsonl"};
  if (first.size() < kSamplePieceBytes) {
    reply.body = std::make_shared<const std::string>(std::move(first));
    return reply;
  }
  reply.next = [lines, unsent = std::move(first)]() mutable -> Result<std::string> {
    if (unsent.empty()) return next_sample_piece(*lines);
    return std::exchange(unsent, {});
  };
  return reply;
}

}  // namespace muster::web
