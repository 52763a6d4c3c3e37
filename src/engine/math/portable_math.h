#pragma once

// Elementary functions that return the same bits on every machine. Those of libm differ between
// systems and versions, so nothing that affects an answer may call them. Operations that IEEE 754
// defines exactly, such as std::sqrt, std::floor and std::fma, are safe.
//
// The relative error of exp and log, and the absolute error of sin and cos, is below 1e-15.
namespace muster::engine::portable {

double exp(double x);
double log(double x);
// `base` must be positive. The relative error is about 1e-16 x |exponent x log(base)|.
double pow(double base, double exponent);

struct SineCosine {
  double sine, cosine;
};
// The stated error holds for |radians| < 2^40.
SineCosine sin_cos(double radians);

}  // namespace muster::engine::portable
