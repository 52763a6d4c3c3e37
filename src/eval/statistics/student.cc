#include "eval/statistics/student.h"

#include <boost/math/distributions/students_t.hpp>
#include <cmath>

#include "base/check.h"

namespace muster::eval {
namespace {

boost::math::students_t distribution_of_mean(const SampleMean& sample) {
  MUSTER_CHECK(sample.count >= 2);
  return {static_cast<double>(sample.count - 1)};
}

}  // namespace

Interval student_interval(const SampleMean& sample, const Coverage& coverage) {
  const double t = boost::math::quantile(distribution_of_mean(sample), (1 + coverage.share) / 2);
  return {sample.mean - t * sample.standard_error, sample.mean + t * sample.standard_error};
}

double student_p(const SampleMean& sample) {
  const double t = std::abs(sample.mean) / sample.standard_error;
  if (std::isnan(t)) return 1;
  return std::isinf(t) ? 0 : 2 * boost::math::cdf(distribution_of_mean(sample), -t);
}

}  // namespace muster::eval
