#include "host/model_directory.h"

#include <algorithm>

#include "base/digest.h"
#include "base/model_file.h"

namespace muster::host {

Result<std::vector<Path>> model_files(const Path& directory) {
  std::error_code error;
  if (!std::filesystem::exists(directory / model_file::kConfig, error)) {
    return fail(Code::kNotFound, (directory / model_file::kConfig).string() +
                                     ": no such file; a model is a directory with config.json, "
                                     "tokenizer.json and safetensors");
  }
  std::vector<Path> files;
  std::filesystem::directory_iterator entry(directory, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    if (model_file::is_one(entry->path().filename().string())) files.push_back(entry->path());
  }
  if (error) return fail(Code::kDisk, directory.string() + ": " + error.message());
  std::sort(files.begin(), files.end());
  return files;
}

Result<pb::ModelPin> pin_directory(const Path& directory) {
  MUSTER_TRY(const auto files, model_files(directory));
  Hasher all;
  uint64_t bytes = 0;
  for (const Path& path : files) {
    Hasher file;
    // Whoever trains may be saving into it: to read a mapped file then would end the process.
    MUSTER_TRY_STATUS(read_pieces(path, [&](std::string_view piece) -> Status {
      file.add(piece);
      bytes += piece.size();
      return {};
    }));
    all.add_field(path.filename().string());
    all.add_field(file.finish_sha256().view());
  }
  pb::ModelPin pin;
  pin.set_name(directory.filename().string());
  pin.set_path(directory.string());
  pin.set_commit(to_hex(all.finish()));
  pin.set_bytes(bytes);
  pin.set_dtype("float32");
  return pin;
}

}  // namespace muster::host
