#pragma once

#include <span>
#include <string>
#include <vector>

#include "results/comparison/gate.h"
#include "results/comparison/run_comparison.h"

// The text of `muster compare`. Each result is printable and ends with a newline, or is empty.
namespace muster::cli {

// "A: small, EleutherAI/pythia-14m, job c6389359515c6544 run 1"
std::string compared_side_line(const char* letter, std::span<const results::RunItems> parts);

// Both runs' scores on their common questions, with the numbers that were paired and left out.
std::string compared_scores_table(const std::vector<results::TaskComparison>& tasks);

// The test of one task. `label` follows its name. With `are_many`, p is also given unadjusted.
std::string comparison_paragraph(const results::TaskComparison& one, bool are_many,
                                 const char* label = "");

// Each note on a line of its own, after a blank line.
std::string notes_paragraph(const std::vector<std::string>& notes);

std::string gate_paragraph(const results::Gate& gate);

// Its first sentence, which begins with "Gate passed" or "Gate FAILED".
std::string gate_headline(const results::Gate& gate);

}  // namespace muster::cli
