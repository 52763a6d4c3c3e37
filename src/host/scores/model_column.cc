#include "host/scores/model_column.h"

#include <array>
#include <cmath>
#include <cstdio>
#include <map>
#include <vector>

#include "base/printable.h"
#include "eval/files/table.h"
#include "eval/metric.h"

namespace muster::host {
namespace {

// Empty if there is none.
std::string find_model_column(const Json& columns) {
  if (!columns.is_object()) return "";
  for (const auto& column : columns.items()) {
    const std::string key = eval::files::column_key(column.key());
    if (key == "model" || key == "modelname" || key == "modelid") return column.key();
  }
  return "";
}

}  // namespace

std::string warning_on_models(size_t rows, const std::function<Json(size_t)>& columns_of,
                              const std::string& metric,
                              const std::function<double(size_t)>& score_of) {
  constexpr size_t kMaxModels = 8, kMaxModelBytes = 60;
  const std::string column = rows == 0 ? "" : find_model_column(columns_of(0));
  if (column.empty()) return "";
  std::map<std::string, std::vector<double>> scores;
  for (size_t i = 0; i < rows; ++i) {
    const Json columns = columns_of(i);
    const std::string model = eval::files::cell_text(get_or_null(columns, column)).value_or("");
    if (model.empty()) continue;
    std::vector<double>& own = scores[model];
    if (const double score = score_of(i); !std::isnan(score)) own.push_back(score);
  }
  if (scores.size() < 2) return "";
  std::string text = "warning: the column '" + printable(column) + "' names " +
                     std::to_string(scores.size()) +
                     " models, whose answers count as one run; to compare them, give each a file";
  size_t listed = 0;
  for (const auto& [model, own] : scores) {
    if (own.empty()) continue;
    if (++listed > kMaxModels) return text + "; --group_by " + printable(column) + " lists all";
    std::array<char, 32> score{};
    std::snprintf(score.data(), score.size(), " %.4g", eval::mean(own));
    text.append(listed == 1 ? ". By " + printable(metric) + ": " : ", ")
        .append(printable(model, kMaxModelBytes) + score.data());
  }
  return text;
}

}  // namespace muster::host
