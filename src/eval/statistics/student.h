#pragma once

#include <cstddef>

#include "eval/statistics/coverage.h"
#include "eval/statistics/interval.h"

namespace muster::eval {

// The mean of `count` >= 2 values (checked) and its standard error, in the values' unit.
struct SampleMean {
  double mean = 0, standard_error = 0;
  size_t count = 0;
};

// Student's t interval of the mean. It has no width if the standard error is 0.
Interval student_interval(const SampleMean& sample, const Coverage& coverage);

// The two-sided p-value of Student's t test that the true mean is 0.
double student_p(const SampleMean& sample);

}  // namespace muster::eval
