#pragma once

#include <cstddef>
#include <vector>

namespace muster::eval {

// The sum with the rounding error of each addition carried along, as in CPython 3.12.
// Source: A. Neumaier, ZAMM 54(1), 1974.
double compensated_sum(const std::vector<double>& values);

// exp(-mean). `loglikelihoods` is not empty (checked).
double perplexity(const std::vector<double>& loglikelihoods);

// lm-eval's number of bootstrap resamples.
constexpr size_t kPerplexityResamples = 100'000;

// kPerplexityResamples for up to 20,000 items. Above that it is lower, so that a bootstrap never
// costs more than about 2,000,000,000 draws. Always a positive multiple of 1,000.
size_t perplexity_resamples(size_t items);

// lm-eval's bootstrap standard error of perplexity(), from the same random draws.
double perplexity_stderr(const std::vector<double>& loglikelihoods);

}  // namespace muster::eval
