#include "client/directory_pin.h"

#include <atomic>
#include <cstdio>
#include <future>
#include <utility>

#include "base/printable.h"
#include "client/engine_info.h"
#include "client/folder_hint.h"
#include "client/model_shorthand.h"
#include "host/engine_program.h"
#include "host/model/model_directory.h"
#include "host/model/parameter_count.h"
#include "wire/model/model_needs.h"

namespace muster::client {
namespace {

constexpr size_t kMaxDirectoryBytes = 1000, kMaxRefusalBytes = 300;
constexpr size_t kMaxVocabularyBytes = 256u << 20;

Result<Path> resolve_directory(const std::string& typed) {
  std::error_code error;
  Path directory = std::filesystem::canonical(expanded(typed), error);
  if (error)
    return fail(Code::kNotFound, typed + ": no such directory" + neighbour_folders_hint(typed));
  if (!std::filesystem::is_directory(directory, error)) {
    return fail(Code::kNotFound, typed + ": not a directory; name the folder that holds this file");
  }
  if (!is_utf8(directory.string()) || directory.string().size() > kMaxDirectoryBytes) {
    return fail(Code::kUnsupported,
                directory.string() +
                    ": the path must be UTF-8 of at most 1000 bytes; rename or move the directory");
  }
  return directory;
}

// Errors about a file have its whole path already.
Error naming_folder(const Path& folder, const Error& error) {
  return error.message.starts_with('/') ? error : error.in(folder.string());
}

Path chosen_folder(const Path& directory, const host::FileChoice& choice) {
  return choice.folder.empty() ? directory : directory / choice.folder;
}

// The syntax of the tokenizer's and the adapter's JSON files, which a cut copy breaks.
Status check_json_files(const Path& folder, const host::ModelLayout& layout) {
  for (const std::string& name : layout.files) {
    if (!name.ends_with(".json") || name == layout.weights) continue;
    MUSTER_TRY(const std::string text, read_file(folder / name, kMaxVocabularyBytes));
    if (Json::accept(text) || host::parse_model_config(text)) continue;
    return fail(Code::kDataLoss,
                (folder / name).string() + ": the file is not valid JSON; save or copy it again");
  }
  return {};
}

Result<host::ModelReader> open_checked(const Path& directory, const host::FileChoice& choice) {
  const Path folder = chosen_folder(directory, choice);
  auto reader = host::open_directory(directory, choice);
  if (!reader) return fail(naming_folder(folder, reader.error()));
  MUSTER_TRY_STATUS(check_json_files(folder, reader->layout));
  return reader;
}

// A pin is public, and the message need not repeat where the model is.
std::string without_directory(std::string message, const Path& directory) {
  for (const std::string& prefix : {directory.string() + "/", directory.string() + ": "}) {
    for (size_t at = 0; (at = message.find(prefix, at)) != std::string::npos;) {
      message.erase(at, prefix.size());
    }
  }
  return message;
}

// The native engine has no option but the tokenizer, and only the workers download one.
bool can_ask_native_engine(pb::ModelOptions options) {
  if (!options.tokenizer().path().empty()) options.clear_tokenizer();
  return !wire::has_options(options);
}

// Why the native engine refuses a model of one of its families; empty if it reads it.
Result<std::string> ask_native_engine(const std::string& typed, const Path& directory,
                                      const Path& tokenizer) {
  const auto info = engine_info(host::engine_program(), directory, tokenizer);
  if (!info && info.error().code != Code::kUnsupported) return fail(info.error());
  if (!info) {
    std::string refusal = without_directory(info.error().message, directory);
    if (!tokenizer.empty()) refusal = without_directory(refusal, tokenizer);
    return "the native engine refuses it (" + printable(refusal, kMaxRefusalBytes) + ")";
  }
  if (const std::string note = get_string(*info, "note").value_or(""); !note.empty()) {
    std::fprintf(stderr, "muster: %s: %s\n", printable(typed).c_str(), printable(note).c_str());
  }
  return std::string();
}

}  // namespace

bool looks_like_path(const std::string& typed) {
  std::error_code error;
  return typed.starts_with('/') || typed.starts_with('.') || typed.starts_with('~') ||
         std::filesystem::is_directory(typed, error) || is_gguf_file(typed);
}

Result<pb::ModelPin> pin_model_directory(const std::string& typed,
                                         const pb::ModelOptions& options) {
  MUSTER_TRY(const Path directory, resolve_directory(typed));
  MUSTER_TRY(const auto choice, host::file_choice(options));
  MUSTER_TRY(const auto reader, open_checked(directory, choice));
  auto summary = host::summarize_model(reader, host::ReadHeaders::kAlways);
  if (!summary) return fail(naming_folder(chosen_folder(directory, choice), summary.error()));
  std::atomic<bool> is_refused = false;
  auto hashing = std::async(std::launch::async, [&] {
    return host::pin_directory(directory, choice, [&](uint64_t) {
      return is_refused ? fail(Code::kInterrupted, "the model was refused") : Status();
    });
  });
  if (summary->native_obstacle.empty() && can_ask_native_engine(options)) {
    auto refusal = ask_native_engine(typed, directory, options.tokenizer().path());
    is_refused = !refusal;
    if (!refusal) return fail(refusal.error());
    if (!refusal->empty()) summary->native_obstacle = *std::move(refusal);
  }
  MUSTER_TRY(pb::ModelPin pin, hashing.get());
  summary->bytes = pin.bytes();
  summary->fill(options, pin);
  return pin;
}

Status update_gguf_pin(const pb::ModelOptions& options, pb::ModelPin& pin) {
  MUSTER_TRY(const auto choice, host::file_choice(options));
  MUSTER_TRY(const auto reader, open_checked(pin.path(), choice));
  MUSTER_TRY(const auto summary, host::summarize_model(reader, host::ReadHeaders::kAlways));
  summary.fill(options, pin);
  return {};
}

Result<PinnedPart> pin_part_directory(const std::string& typed, const pb::ModelOptions& options,
                                      host::FileSet set) {
  MUSTER_TRY(const Path directory, resolve_directory(typed));
  MUSTER_TRY(const auto choice, host::file_choice(options, set));
  MUSTER_TRY(const auto reader, open_checked(directory, choice));
  MUSTER_TRY(const pb::ModelPin pin, host::pin_directory(directory, choice));
  PinnedPart pinned{.has_pickle = reader.layout.format == host::WeightFormat::kPickle};
  pinned.part.set_name(pin.name());
  pinned.part.set_path(pin.path());
  pinned.part.set_commit(pin.commit());
  pinned.part.set_bytes(pin.bytes());
  pinned.part.set_has_pickle(pinned.has_pickle);
  return pinned;
}

}  // namespace muster::client
