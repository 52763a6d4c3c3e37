#include "cli/output/results.h"

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <string_view>
#include <utility>

#include "base/printable.h"
#include "cli/output/invocation.h"
#include "cli/output/table.h"
#include "results/results_file.h"
#include "results/run_settings.h"
#include "results/score_notes.h"
#include "wire/results/full_run_time.h"
#include "wire/results/partial_result.h"
#include "wire/results/result_table.h"
#include "wire/results/task_notes.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

constexpr size_t kMostModelWords = 2000;  // Bytes.
constexpr std::string_view kNumbers[] = {"Version", "n-shot", "Value", "Stderr", "votes"};

std::vector<Table::Column> columns_of(const std::vector<std::string>& head) {
  std::vector<Table::Column> columns;
  for (const std::string& name : head) {
    const bool has_numbers =
        std::find(std::begin(kNumbers), std::end(kNumbers), name) != std::end(kNumbers);
    columns.push_back({name, has_numbers ? Table::Align::kRight : Table::Align::kLeft});
  }
  return columns;
}

std::string table_text(const std::vector<std::vector<std::string>>& rows) {
  Table table(columns_of(rows.front()));
  for (size_t i = 1; i < rows.size(); ++i) table.add_row(rows[i]);
  return table.text();
}

std::string number_or_none(bool there, double value) {
  if (!there) return "None";
  char text[32];
  std::snprintf(text, sizeof text, "%.10g", value);
  return text;
}

}  // namespace

std::vector<std::string> table_notes(const pb::JobRow& row) {
  wire::ResultNotes notes = results::run_notes(
      row, invocation().is_brief ? wire::NoteLevel::kDetail : wire::NoteLevel::kExplanation);
  if (invocation().hides_pool())  // Only a pool ranks runs.
    std::erase_if(notes, [](const auto& note) { return note.kind == wire::NoteKind::kReported; });
  return wire::note_lines(notes);
}

std::vector<std::string> partial_run_advice(const pb::JobRow& row) {
  std::vector<std::string> lines;
  if (!wire::covers_only_part(row.result())) return lines;
  if (std::string time = wire::full_run_words(row.result()); !time.empty())
    lines.push_back(std::move(time));
  if (row.request().has_limit())
    lines.emplace_back("--limit takes the first items; for a random sample, use --subset N");
  return lines;
}

std::string results_table(const pb::JobRow& row) {
  const wire::ResultTable result = wire::result_table(wire::scores_of(row));
  std::string tables = table_text(result.rows);
  if (!result.group_rows.empty()) tables += "\n" + table_text(result.group_rows);
  std::string legend;
  for (const std::string& line : table_notes(row)) {
    legend += (legend.empty() ? "\n" : "") + line + "\n";
  }
  const pb::JobRequest& request = row.request();
  const std::string gen_kwargs =
      request.gen_kwargs().empty() ? "" : "gen_kwargs: (" + printable(request.gen_kwargs()) + "), ";
  Json settings = results::run_settings(request);
  settings.erase("gen_kwargs");
  const std::string chat = settings.empty() ? "" : ", " + results::describe_settings(settings);
  const std::string shots = printable(wire::fewshot_text(request));
  return (row.model().has_served() ? printable(row.model().served().backend()) : "hf") + " (" +
         printable(results::model_args(row), kMostModelWords) + "), " + gen_kwargs +
         "limit: " + number_or_none(request.has_limit(), request.limit()) +
         (request.has_subset() ? ", subset: " + std::to_string(request.subset()) : "") +
         ", num_fewshot: " + (shots.empty() ? "None" : shots) + chat + "\n" + tables + legend;
}

}  // namespace muster::cli
