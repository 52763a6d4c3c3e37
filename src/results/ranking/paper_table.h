#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "results/ranking/ranking.h"

// A ranking as a table that can be pasted into a paper or a model card.
namespace muster::results {

enum class TableFormat : uint8_t { kMarkdown, kLatex };

// One line that the format shows as it is, also in a table's cell or caption.
std::string escape_text(std::string_view text, TableFormat format);

// Has a row for each model and variant, in the order of `runs`, and for each task its score and
// the difference from the baseline, both with their intervals. The caption has the settings that
// the rows share. `ranking` is that of `runs`, and has at least one task. The LaTeX requires the
// packages booktabs and graphicx.
std::string paper_table(std::span<const RankedRun> runs, const Ranking& ranking,
                        TableFormat format);

}  // namespace muster::results
