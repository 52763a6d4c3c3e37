#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "results/ranking/ranking.h"

// What tells the rows of a ranking apart, within the width of a terminal. All texts are printable,
// and each list has one for each row.
namespace muster::cli {

struct TextColumn {
  std::string header;
  std::vector<std::string> cells{};

  // As Table lays it out, without the borders.
  [[nodiscard]] size_t width() const;
};

// What `muster compare` takes: each run's name if that is short, or else its job id's first digits.
std::vector<std::string> run_labels(const results::Ranking::Task& task);

// The models if they differ, and a column for each setting that does. With one border each, they
// take at most `room` columns, unless their headers alone need more. Long texts first lose the
// beginning that they share.
std::vector<TextColumn> label_columns_of(const results::Ranking::Task& task, size_t room);

// Those columns joined, for a plot.
std::vector<std::string> plot_labels(const results::Ranking::Task& task);

}  // namespace muster::cli
