#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "results/comparison/run_comparison.h"

// The sentences about a comparison, which the terminal, the report and the website share.
namespace muster::results {

// "14,042"
std::string in_thousands(int64_t count);

// "a, b and c", or with many "a, b, c, d, e and 52 more". It is printable.
std::string names_in_words(const std::vector<std::string>& names);

// "may be chance (p = 0.26)", or "is unlikely to be chance (p = 0.003)".
std::string chance_of(double p);

// "On the same 100 items, B answers 6 more correctly than A; that may be chance (p = 0.26)."
// If only the number of tests makes it so, it says that, because the interval then excludes 0.
std::string sentence_of(const TaskComparison& comparison);

// The sentences below that one: the bits per byte of the right answers, and then `notes`.
std::vector<std::string> notes_of(const TaskComparison& comparison);

}  // namespace muster::results
