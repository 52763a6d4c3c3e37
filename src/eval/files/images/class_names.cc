#include "eval/files/images/class_names.h"

namespace muster::eval::files {

Status name_classes(const Json& hub_metadata, Table& table) {
  const Json& features = get_or_null(get_or_null(hub_metadata, "info"), "features");
  for (size_t column = 0; column < table.columns().size(); ++column) {
    const Json& names = get_or_null(get_or_null(features, table.columns()[column]), "names");
    if (!names.is_array()) continue;
    MUSTER_TRY_STATUS(table.fill_column(column, [&](const Row& row) {
      const Json& cell = row.at(column);
      const bool has_name = cell.is_number_unsigned() && cell.get<size_t>() < names.size();
      return has_name ? names[cell.get<size_t>()] : cell;
    }));
  }
  return {};
}

}  // namespace muster::eval::files
