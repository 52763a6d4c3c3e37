#pragma once

#include <cstdint>
#include <vector>

namespace muster::engine {

// The kernels compute this many tokens side by side, one in each lane. No operation combines lanes,
// so a token's result depends neither on its neighbours nor on the width of the CPU's vectors.
inline constexpr int64_t kLanes = 16;
// So few tokens would leave most lanes empty. Their products have one output in each lane instead.
inline constexpr int64_t kFewRows = 8;

constexpr int64_t divide_up(int64_t value, int64_t divisor) {
  return (value + divisor - 1) / divisor;
}

// Memory that is aligned for the kernels and only grows. Its contents are unspecified.
template <typename Number>
class LaneBuffer {
 public:
  // Room for `lines` x kLanes numbers.
  Number* reserve(int64_t lines) {
    if (static_cast<size_t>(lines) > lines_.size()) lines_.resize(static_cast<size_t>(lines));
    return reinterpret_cast<Number*>(lines_.data());
  }

 private:
  struct alignas(64) Line {
    Number lanes[kLanes];
  };
  std::vector<Line> lines_;
};

// A matrix with one row per token, stored in panels of kLanes rows: [panel][column][lane]. The
// lanes after the last row hold arbitrary values. Up to kFewRows rows have no such lanes:
// [column][row].
class Panels {
 public:
  Panels() = default;
  Panels(Panels&&) = default;
  Panels& operator=(Panels&&) = default;

  // Does not keep the contents.
  void resize(int64_t rows, int64_t columns) {
    rows_ = rows;
    columns_ = columns;
    step_ = rows <= kFewRows ? rows : kLanes;
    data_ = buffer_.reserve(panels() * stride() / kLanes);
  }
  // Drops the rows after the first `rows`, and keeps the step.
  void keep_rows(int64_t rows) { rows_ = rows; }

  [[nodiscard]] int64_t rows() const { return rows_; }
  [[nodiscard]] int64_t columns() const { return columns_; }
  [[nodiscard]] int64_t panels() const { return divide_up(rows_, kLanes); }
  // Numbers from one column to the next.
  [[nodiscard]] int64_t step() const { return step_; }
  // A panel's numbers, in lines of kLanes.
  [[nodiscard]] int64_t lines() const { return divide_up(columns_ * step_, kLanes); }
  // Numbers from one panel to the next. The odd length keeps panels in different cache sets, and a
  // whole line can be read from any column on.
  [[nodiscard]] int64_t stride() const { return ((lines() + 1) | 1) * kLanes; }

  [[nodiscard]] float* panel(int64_t index) { return data_ + index * stride(); }
  [[nodiscard]] const float* panel(int64_t index) const { return data_ + index * stride(); }
  // Column c of the row is at [c * step()].
  [[nodiscard]] float* row(int64_t index) { return panel(index / kLanes) + index % kLanes; }
  [[nodiscard]] const float* row(int64_t index) const {
    return panel(index / kLanes) + index % kLanes;
  }

 private:
  LaneBuffer<float> buffer_;
  float* data_ = nullptr;
  int64_t rows_ = 0, columns_ = 0, step_ = kLanes;
};

}  // namespace muster::engine
