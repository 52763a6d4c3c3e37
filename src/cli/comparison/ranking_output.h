#pragma once

#include <string>

#include "cli/output/screen_text.h"
#include "results/ranking/ranking.h"

// Shows the ranking of variants or quantized models (docs/reference/jobs.md).
namespace muster::cli {

// For each task its table, plot and notes. Long settings are shortened, so that the table of one
// model's variants has at most 100 columns.
std::string ranking_text(const results::Ranking& ranking);

// Its tables for a terminal, without the warnings.
void add_ranking(const results::Ranking& ranking, ScreenText& screen);

// The same as an SVG document, with the warnings.
std::string ranking_svg(const results::Ranking& ranking);

}  // namespace muster::cli
