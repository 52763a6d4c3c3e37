#include "eval/files/images/class_names.h"

#include <string>
#include <utility>

namespace muster::eval::files {
namespace {

// The Hub writes the type of a list as [TYPE] or as {"feature": TYPE}.
const Json& names_of_feature(const Json& feature) {
  if (feature.is_array() && feature.size() == 1) return names_of_feature(feature.front());
  return feature.contains("feature") ? names_of_feature(feature["feature"])
                                     : get_or_null(feature, "names");
}

// `name` may be a path such as "meta.label".
const Json& feature_named(const Json& features, const std::string& name) {
  const size_t dot = name.find('.');
  if (dot == std::string::npos || features.contains(name)) return get_or_null(features, name);
  return feature_named(get_or_null(features, name.substr(0, dot)), name.substr(dot + 1));
}

Json with_class_names(Json cell, const Json& names) {
  if (cell.is_array()) {
    for (Json& one : cell) one = with_class_names(std::move(one), names);
  }
  if (cell == -1) return nullptr;  // The row has no label.
  const bool has_name = cell.is_number_unsigned() && cell.get<size_t>() < names.size();
  return has_name ? names[cell.get<size_t>()] : cell;
}

}  // namespace

Status name_classes(const Json& hub_metadata, Table& table) {
  const Json& features = get_or_null(get_or_null(hub_metadata, "info"), "features");
  for (size_t column = 0; column < table.columns().size(); ++column) {
    const Json& names = names_of_feature(feature_named(features, table.columns()[column]));
    if (!names.is_array()) continue;
    MUSTER_TRY_STATUS(table.fill_column(
        column, [&](const Row& row) { return with_class_names(row.at(column), names); }));
  }
  return {};
}

}  // namespace muster::eval::files
