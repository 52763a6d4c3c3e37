#include "client/weights_sharing.h"

#include <memory>
#include <optional>
#include <set>

#include "base/byte_size.h"
#include "base/digest.h"
#include "base/disk/file_digest.h"
#include "client/weights_conversion.h"
#include "client/weights_upload.h"
#include "host/model/model_directory.h"
#include "wire/model/shared_weights.h"

namespace muster::client {
namespace {

constexpr size_t kMaxShareOwners = 64;  // As wire/bounds.cc allows.

bool names_hub_repository(const pb::JobRequest& request) {
  if (!request.has_directory_pin()) return true;
  const pb::ModelOptions& options = request.options();
  return (options.has_tokenizer() && options.tokenizer().path().empty()) ||
         (options.has_adapter() && options.adapter().path().empty());
}

LocalModel as_pinned_directories(const pb::ModelPin& pin) {
  return {pin, pin.path(), pin.options().tokenizer().path(), pin.options().adapter().path()};
}

std::string copy_warning(const std::set<std::string>& owners) {
  std::string names;
  for (const std::string& owner : owners) names += (names.empty() ? "" : ", ") + owner;
  if (names.empty()) {
    return "warning: the server's operator and anyone who lends a machine to this job can copy the "
           "weights; --share_with OWNER,... limits the machines";
  }
  return "warning: the server's operator and these lenders can copy the weights: " + names;
}

// Collects the files of a job, with their digests and their places on this machine.
class SharedFileList {
 public:
  SharedFileList(pb::ModelOptions options, const Say& say)
      : options_(std::move(options)), say_(say) {}

  // Adds the files of one part and pins it to them. `Pin` is a ModelPin or a ModelPart.
  template <typename Pin>
  Status add(std::string_view part, host::FileSet set, const Path& directory, Pin& pin) {
    MUSTER_TRY(const uint64_t bytes, add_files(part, set, directory));
    if (pin.path().empty()) {
      say_("sharing " + pin.name() + " at commit " + pin.commit());
      pin.set_path(std::string(wire::kSharedHubFolder) + pin.name());
      pin.set_name(Path(pin.path()).filename().string());
    }
    pin.set_commit(wire::shared_part_digest(shared_, part));
    pin.set_bytes(bytes);
    return {};
  }

  [[nodiscard]] const pb::SharedWeights& shared() const { return shared_; }
  [[nodiscard]] const std::vector<Path>& paths() const { return paths_; }
  // Set if the model was converted, which may remove what kept it from the native engine.
  [[nodiscard]] const std::optional<std::string>& new_obstacle() const { return new_obstacle_; }

 private:
  Result<uint64_t> add_files(std::string_view part, host::FileSet set, const Path& original) {
    MUSTER_TRY(const auto choice, host::file_choice(options_, set));
    MUSTER_TRY(const Path directory, in_safetensors(original, choice));
    MUSTER_TRY(const auto paths, host::model_files(directory, choice));
    uint64_t bytes = 0;
    for (const Path& path : paths) {
      pb::SharedFile& file = *shared_.add_files();
      file.set_name(std::string(part) + "/" + choice.path_of(path.filename().string()));
      MUSTER_TRY_STATUS(describe(path, file));
      paths_.push_back(path);
      bytes += file.bytes();
    }
    return bytes;
  }

  Result<Path> in_safetensors(const Path& directory, const host::FileChoice& choice) {
    MUSTER_TRY(const auto reader, host::open_directory(directory, choice));
    if (reader.layout.format != host::WeightFormat::kPickle) return directory;
    say_("converting " + reader.layout.weights + " to safetensors");
    MUSTER_TRY(auto copy, ConvertedCopy::make(directory, choice));
    if (choice.set == host::FileSet::kModel) {
      MUSTER_TRY(const auto converted, host::open_directory(copy->directory(), choice));
      MUSTER_TRY(const auto summary,
                 host::summarize_model(converted, host::ReadHeaders::kIfNeeded));
      new_obstacle_ = summary.native_obstacle;
    }
    return copies_.emplace_back(std::move(copy))->directory();
  }

  static Status describe(const Path& path, pb::SharedFile& file) {
    MUSTER_TRY(const HashedFile hashed,
               file_digest(path, DigestCache::of_user(), [](uint64_t) { return Status(); }));
    file.set_bytes(hashed.bytes);
    file.set_digest(hashed.digest.hex());
    MUSTER_TRY(const std::string head, host::read_start_of(path, wire::kSharedHeadBytes));
    return wire::check_shared_head(file, head);
  }

  const pb::ModelOptions options_;
  const Say& say_;
  pb::SharedWeights shared_;
  std::vector<Path> paths_;
  std::vector<std::unique_ptr<ConvertedCopy>> copies_;
  std::optional<std::string> new_obstacle_;
};

// The model's pin with every part pinned to the files in `list`.
Result<pb::ModelPin> pin_shared_files(const LocalModel& local, SharedFileList& list) {
  pb::ModelPin pin = local.pin;
  MUSTER_TRY_STATUS(list.add(wire::kSharedModel, host::FileSet::kModel, local.model, pin));
  if (pin.options().has_tokenizer()) {
    MUSTER_TRY_STATUS(list.add(wire::kSharedTokenizer, host::FileSet::kTokenizer, local.tokenizer,
                               *pin.mutable_options()->mutable_tokenizer()));
  }
  if (pin.options().has_adapter()) {
    MUSTER_TRY_STATUS(list.add(wire::kSharedAdapter, host::FileSet::kAdapter, local.adapter,
                               *pin.mutable_options()->mutable_adapter()));
    pin.mutable_options()->mutable_adapter()->clear_has_pickle();
  }
  pin.set_has_pickle(false);
  if (list.new_obstacle()) pin.set_native_obstacle(*list.new_obstacle());
  *pin.mutable_shared() = list.shared();
  return pin;
}

void set_shared_pin(pb::JobRequest& request, const pb::ModelPin& pin) {
  request.set_model(pin.name());
  *request.mutable_directory_pin() = pin;
  if (const std::string& file = pin.options().gguf_file(); !file.empty())
    request.mutable_options()->set_gguf_file(file);  // The request may have had a tag.
  if (pin.options().has_tokenizer()) {
    *request.mutable_options()->mutable_tokenizer() = pin.options().tokenizer();
  }
  if (pin.options().has_adapter()) {
    *request.mutable_options()->mutable_adapter() = pin.options().adapter();
  }
}

}  // namespace

bool ShareOptions::applies_to(const pb::JobRequest& request) const {
  return !only_directories || request.has_directory_pin() ||
         !request.options().tokenizer().path().empty() ||
         !request.options().adapter().path().empty();
}

Result<LocalModel> obtain_model(const pb::JobRequest& request, const ShareOptions& options) {
  if (!names_hub_repository(request)) return as_pinned_directories(request.directory_pin());
  return options.download(request, options.proxy, options.say);
}

Result<pb::JobRequest> share_weights(PoolClient& pool, pb::JobRequest request,
                                     const ShareOptions& options) {
  const std::set<std::string> owners(options.owners.begin(), options.owners.end());
  if (owners.contains("") || owners.size() > kMaxShareOwners) {
    return fail(Code::kInvalidArgument, "--share_with takes 1 to 64 names, none of them empty");
  }
  // A server that takes no weights says so before a long download or conversion.
  MUSTER_TRY_STATUS(pool.begin_upload(pb::BeginUpload()));
  if (options.has_lenders) options.say(copy_warning(owners));

  MUSTER_TRY(const LocalModel local, obtain_model(request, options));
  SharedFileList list(local.pin.options(), options.say);
  MUSTER_TRY(pb::ModelPin pin, pin_shared_files(local, list));
  pin.mutable_shared()->mutable_owners()->Assign(owners.begin(), owners.end());
  MUSTER_TRY_STATUS(wire::check_shared(pin));
  set_shared_pin(request, pin);
  if (options.check) MUSTER_TRY_STATUS(options.check(pin));
  MUSTER_TRY_STATUS(pool.check_job(request));
  if (!options.has_lenders) {
    uint64_t bytes = 0;
    for (const pb::SharedFile& file : pin.shared().files()) bytes += file.bytes();
    options.say("each worker gets " + pin.name() + " (" + format_bytes(bytes) + ")");
  }

  // The copy to a server on this machine is worth mentioning only if it takes long.
  const auto quiet_until = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  const Say say = [&](const std::string& line) {
    if (options.has_lenders || std::chrono::steady_clock::now() >= quiet_until) options.say(line);
  };
  const UploadPorts ports{[&pool](const auto& begin) { return pool.begin_upload(begin); },
                          [&pool](pb::UploadChunk chunk) { return pool.upload(std::move(chunk)); },
                          say};
  MUSTER_TRY_STATUS(upload_weights(request, list.paths(), ports));
  return request;
}

}  // namespace muster::client
