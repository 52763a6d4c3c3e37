#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/file.h"
#include "eval/data_source.h"
#include "io/hub/hub_cache.h"
#include "io/hub/hub_client.h"
#include "io/hub/hub_settings.h"
#include "io/tasks/irt_file.h"

namespace muster::io {

// Local copies of benchmark data. Either path may be empty.
struct DataSettings {
  Path data_dir;  // Has a folder OWNER/NAME for each data set, laid out like its Hub repository.
  Path irt_file;  // tinyBenchmarks.pkl. If empty, it is looked for at the top of `data_dir`.
  IrtOrigin irt_origin;
};

// The data of built-in tasks: from DataSettings::data_dir if it has the split, otherwise from the
// Hub through the Hub's cache. io/tasks/split_files.h decides which files make up a split.
// Thread-safe; downloads run one at a time.
class DataSets final : public eval::DataSource {
 public:
  DataSets(const HubSettings& hub, DataSettings settings);

  // kTryLater if the Hub is needed and cannot be reached. kDataLoss, with the
  // file's name, if a file is invalid or the Hub's data does not have the published row count.
  Result<eval::Rows> read(const eval::Split& split) override;
  // kDataLoss if a local file has another SHA-256; kTryLater if the download fails.
  Result<std::string> irt_file() override;

  // Checks that read() can find the splits. It downloads no file and waits out no rate limit. Every
  // refusal by the Hub is kTryLater, since a mirror may serve only models.
  [[nodiscard]] Status check(std::span<const eval::Split> splits) const;

  [[nodiscard]] bool is_stopped() const { return stopped_; }

  // Once it is destroyed, calls that need the network return kInterrupted soon. Declare it after
  // the objects whose threads use the data, so that their destructors do not wait for a download.
  class Stopper {
   public:
    explicit Stopper(DataSets& data) : data_(data) {}
    ~Stopper() { data_.stopped_ = true; }
    Stopper(const Stopper&) = delete;
    Stopper& operator=(const Stopper&) = delete;

   private:
    DataSets& data_;
  };

 private:
  // The files of a split in the cache.
  struct Snapshot {
    HubCommit at;
    std::vector<HubFile> files;  // A hash is empty if it is not known.
  };

  [[nodiscard]] Result<std::vector<std::string>> local_files(const eval::Split& split) const;
  [[nodiscard]] Result<eval::Rows> read_local(const eval::Split& split,
                                              const std::vector<std::string>& paths) const;
  Result<eval::Rows> read_hub(const eval::Split& split);
  Result<Snapshot> obtain(const eval::Split& split);
  Result<Snapshot> download(const eval::Split& split);
  [[nodiscard]] std::optional<Snapshot> cached(const eval::Split& split) const;
  [[nodiscard]] Result<HubCommit> resolve(const eval::Split& split, const HubCall& call) const;
  [[nodiscard]] Result<Json> list_at_once(const eval::Split& split) const;
  [[nodiscard]] HubCall hub_call(std::chrono::seconds max_wait) const;

  const bool offline_;
  const DataSettings settings_;
  const HubClient client_;
  std::mutex download_mutex_;  // Guards the cache's methods that are not const.
  HubCache cache_;
  IrtFile irt_;
  std::atomic<bool> stopped_ = false;
};

}  // namespace muster::io
