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

// "p = 0.26" or "p < 0.001"
std::string p_in_words(double p);

// "On the same 100 items, B answers 6 more correctly than A, which is no clear difference (p =
// 0.26)." The judgement is the comparison's `trend`, and is left out if it has none. `names` apply
// only to a task without a test and to a KL divergence, which the summary has no row for.
std::string sentence_of(const TaskComparison& comparison, const SideNames& names = {});

// The sentences below that one: the bits per byte of the right answers, and then `notes`.
std::vector<std::string> notes_of(const TaskComparison& comparison);

// "6 questions whose targets have changed".
std::string changed_targets_in_words(const TaskComparison& comparison);

}  // namespace muster::results
