#include "cli/comparison/answer_pair_text.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/printable.h"
#include "cli/output/marked_text.h"
#include "results/column_scores.h"
#include "wire/results/grades.h"

namespace muster::cli {
namespace {

using PairedSample = results::AnswerRow;
using PairedSide = results::AnswerPair::Side;

constexpr size_t kPairedFieldBytes = 300, kPairedTextBytes = 600;

std::string paired_line(const char* label, const std::string& text) {
  return text.empty() ? "" : std::string("  ") + label + text + "\n";
}

std::string paired_columns(const Json& columns) {
  constexpr size_t kMaxValueBytes = 60;
  std::string text;
  for (const auto& column : columns.items()) {
    if (column.value().is_null()) continue;
    text.append(text.empty() ? "" : ", ").append(column.key()).append("=");
    text += printable(results::column_value_text(column.value()), kMaxValueBytes);
  }
  return printable(text, kPairedFieldBytes);
}

std::string graded_excerpt(const PairedSide& side, const PairedSide& other, size_t bytes) {
  const auto typical = std::ranges::find_if(side.samples, [&](const PairedSample& sample) {
    return wire::is_right(sample.grade) == (side.score > other.score);
  });
  const PairedSample& sample = typical == side.samples.end() ? side.samples.front() : *typical;
  return marked_excerpt(sample.labelled_response(), sample.grade, bytes);
}

// Long texts are quoted from shortly before their first difference.
std::string ungraded_excerpt(const PairedSide& side, const PairedSide& other, size_t bytes) {
  const auto [own, others] = std::ranges::mismatch(
      side.samples, other.samples, {}, &PairedSample::response, &PairedSample::response);
  if (own == side.samples.end() || others == other.samples.end())
    return printable(side.samples.front().labelled_response(), bytes);
  const std::string text = own->labelled_response();
  const auto shared =
      static_cast<size_t>(std::ranges::mismatch(text, others->response).in1 - text.begin());
  size_t from = shared > bytes / 2 ? shared - bytes / 4 : 0;
  while (from > 0 && (static_cast<unsigned char>(text[from]) & 0xC0U) == 0x80U) --from;
  return (from > 0 ? "…" : "") + printable(text.substr(from), bytes);
}

}  // namespace

std::string answer_excerpt(const PairedSide& side, const PairedSide& other, size_t bytes) {
  return (side.score ? graded_excerpt : ungraded_excerpt)(side, other, bytes);
}

std::string answer_pair_paragraph(const results::TaskComparison& comparison,
                                  const results::AnswerPair& pair) {
  const results::AnswerRow &row = pair.a.samples.front(), &of_b = pair.b.samples.front();
  std::string text = printable(comparison.task) + ", document " + std::to_string(row.doc_id);
  if (of_b.doc_id != row.doc_id) text += " (" + std::to_string(of_b.doc_id) + " in B)";
  if (pair.a.score) {
    text += ": A " + results::outcome_text(comparison, pair.a) + ", B " +
            results::outcome_text(comparison, pair.b);
  }
  text += "\n" + paired_line("question: ", question_excerpt(row.listed, kPairedFieldBytes)) +
          paired_line("columns:  ", paired_columns(row.columns)) +
          paired_line("target:   ", marked_excerpt(row.labelled_target(), {}, kPairedFieldBytes));
  const std::string a = answer_excerpt(pair.a, pair.b, kPairedTextBytes),
                    b = answer_excerpt(pair.b, pair.a, kPairedTextBytes);
  if (a.empty() && b.empty()) return text;
  return text + paired_line("A:        ", a.empty() ? "(empty)" : a) +
         paired_line("B:        ", b.empty() ? "(empty)" : b);
}

}  // namespace muster::cli
