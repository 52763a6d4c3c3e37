#pragma once

#include "base/result.h"
#include "eval/files/images/image_cells.h"
#include "eval/files/settings.h"
#include "eval/files/table.h"

namespace muster::eval::files {

// Finds a table's images, names them all, and leaves their markers in the cells
// (docs/reference/images.md). The image parts of conversations become text parts. It sets
// Table::image_columns and Table::has_images, and warns of images that the prompts will lack.
//
// kDataLoss: an image cannot be read, a named column is missing, several could be meant, or images
// would leave the machine although the user has not named their column.
Status take_images(Table& table, const Settings& settings, ImageSources& sources);

}  // namespace muster::eval::files
