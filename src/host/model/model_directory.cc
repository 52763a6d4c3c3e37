#include "host/model/model_directory.h"

#include <algorithm>
#include <set>

#include "base/digest.h"
#include "base/disk/file_digest.h"
#include "base/model_file.h"

namespace muster::host {
namespace {

Path folder_in(const Path& directory, const FileChoice& choice) {
  return choice.folder.empty() ? directory : directory / choice.folder;
}

Error file_error(const Path& path, const std::error_code& error) {
  const bool is_missing = error == std::errc::no_such_file_or_directory ||
                          error == std::errc::not_a_directory ||
                          error == std::errc::filename_too_long;
  return {is_missing ? Code::kNotFound : Code::kDisk, path.string() + ": " + error.message()};
}

Result<std::set<std::string>> names_in_folder(const Path& folder) {
  std::set<std::string> names;
  std::error_code error;
  std::filesystem::directory_iterator entry(folder, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    names.insert(entry->path().filename().string());
  }
  if (error) return fail(file_error(folder, error));
  return names;
}

}  // namespace

Result<std::string> read_start_of(const Path& path, uint64_t bytes) {
  std::string start;
  const Status read = read_pieces(path, [&](std::string_view piece) -> Status {
    start += piece.substr(0, bytes - start.size());
    return start.size() < bytes ? Status() : fail(Code::kInterrupted, "enough was read");
  });
  if (!read && start.size() < bytes) return fail(read.error());
  return start;
}

Result<std::vector<Path>> model_files(const Path& directory, const FileChoice& choice) {
  const Path folder = folder_in(directory, choice);
  MUSTER_TRY(const auto names, names_in_folder(folder));
  const ModelLayout layout = choose_files(names, choice);
  std::set<std::string> pinned(layout.files.begin(), layout.files.end());
  pinned.insert(layout.shards.begin(), layout.shards.end());
  if (choice.set == FileSet::kModel) {
    const std::string required = choice.gguf.empty() ? model_file::kConfig : choice.gguf;
    if (!names.contains(required)) {
      return fail(Code::kNotFound, (folder / required).string() + ": no such file");
    }
    for (const std::string& name : names) {
      // The digests of existing jobs cover all of these.
      if (choice.gguf.empty() && model_file::is_one(name)) pinned.insert(name);
    }
  }
  std::vector<Path> files;
  for (const std::string& name : pinned) files.push_back(folder / name);
  return files;
}

Result<pb::ModelPin> pin_directory(const Path& directory, const FileChoice& choice,
                                   const HashProgress& progress) {
  MUSTER_TRY(const auto files, model_files(directory, choice));
  Hasher all;
  uint64_t bytes = 0, hashed = 0;
  const DigestCache cache = DigestCache::of_user();
  const auto count = [&](uint64_t more) {
    hashed += more;
    return progress ? progress(hashed) : Status();
  };
  for (const Path& path : files) {
    MUSTER_TRY(const HashedFile file, file_digest(path, cache, count));
    all.add_field(choice.path_of(path.filename().string()));
    all.add_field(file.digest.view());
    bytes += file.bytes;
  }
  pb::ModelPin pin;
  pin.set_name(directory.filename().string());
  pin.set_path(directory.string());
  pin.set_commit(to_hex(all.finish()));
  pin.set_bytes(bytes);
  pin.set_dtype("float32");
  return pin;
}

Result<ModelReader> open_directory(const Path& directory, const FileChoice& choice) {
  const Path folder = folder_in(directory, choice);
  MUSTER_TRY(const auto names, names_in_folder(folder));
  MUSTER_TRY_STATUS(check_files(names, choice));
  ModelReader reader{.layout = choose_files(names, choice)};
  for (const auto* some : {&reader.layout.files, &reader.layout.shards}) {
    for (const std::string& name : *some) {
      std::error_code error;
      reader.sizes[name] = std::filesystem::file_size(folder / name, error);
      if (error) return fail(file_error(folder / name, error));
    }
  }
  if (names.contains(kGenerationConfig)) {
    std::error_code error;
    const uint64_t bytes = std::filesystem::file_size(folder / kGenerationConfig, error);
    reader.generation_config_bytes = error ? 0 : bytes;
  }
  if (reader.layout.has_template_file) {
    std::error_code error;
    const uint64_t bytes = std::filesystem::file_size(folder / kChatTemplateFile, error);
    reader.template_bytes = error ? 0 : bytes;
  }
  reader.read_start = [folder](const std::string& name, uint64_t bytes) {
    return read_start_of(folder / name, bytes);
  };
  return reader;
}

}  // namespace muster::host
