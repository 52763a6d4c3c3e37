#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "eval/files/column_use.h"
#include "eval/files/documents.h"
#include "eval/task_data.h"

namespace muster::client {

// What a task was built from.
struct ImagesOfFile {
  const Path& path;
  const eval::files::FileDocuments &documents, &examples;  // They may be the same.
  const eval::files::ImageUse& use;
  bool sends_columns;  // The items' kept columns go to a pool too.
};

// Prepares the images of the items that are asked: all of `task`, or those that `subset` keeps. The
// images of the others lose their readers, so that none can be sent. Returns the words that count
// the images and say where they go, which are empty without any. kDataLoss names the row. It is
// also the error for a photo that would leave the machine inside a text.
Result<std::string> prepare_file_images(const ImagesOfFile& file, std::optional<int64_t> subset,
                                        eval::TaskData& task);

}  // namespace muster::client
