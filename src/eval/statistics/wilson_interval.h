#pragma once

#include <cstdint>

#include "eval/statistics/interval.h"

namespace muster::eval {

// Two-sided Wilson score interval for a proportion such as accuracy.
//
//   correct, total  item counts; 0 <= correct <= total, total >= 1 (checked)
//   z               standard normal quantile, at least 0 (checked): kCoverage95.z
//   returns         {low, high}, both in [0, 1], no unit; holds correct / total
//
// Preferred to mean +- z * stderr, which leaves [0, 1] on small shards and has no width where all
// are right or none is.
// Source: E. B. Wilson, JASA 22(158), 1927, pp. 209-212.
Interval wilson_interval(int64_t correct, int64_t total, double z);

// The mean of `count` values that lie between 0 and 1, such as avg@K or a probability mass.
struct MeanShare {
  double mean = 0;            // From 0 to 1 (checked).
  double standard_error = 0;  // Finite and not negative (checked), as mean_stderr gives it.
  int64_t count = 1;          // At least 1 (checked).
  int64_t samples = 0;        // The samples behind all values, if each value has several; else 0.
};

// Wilson's interval at the effective sample size: the number of values of 0 or 1 that would have
// this mean and standard error. It lies in [0, 1], holds the mean, and has a width if z > 0. It is
// Wilson's own for values of 0 and 1, and approaches mean +- z * stderr as the count grows.
//
// Equal values say nothing about the variance, so their size is `count`, which assumes the largest
// variance. The size is at most `samples`.
//
// Source of the size: E. L. Korn, B. I. Graubard, Survey Methodology 24(2), 1998, pp. 193-201.
Interval wilson_interval(const MeanShare& share, double z);

}  // namespace muster::eval
