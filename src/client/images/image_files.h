#pragma once

#include "base/file.h"
#include "eval/files/images/image_cells.h"

namespace muster::client {

// The ImageSources::open of a benchmark file. An image is read again when it is sent, so that no
// copy of the folder is made. That fails if its file has changed since.
decltype(eval::files::ImageSources::open) image_opener(const Path& benchmark_file);

}  // namespace muster::client
