#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/file.h"
#include "eval/data_source.h"
#include "io/hub_cache.h"
#include "io/hub_client.h"
#include "io/hub_settings.h"

namespace muster::io {

// Local copies of benchmark data. Either path may be empty.
struct DataSettings {
  Path data_dir;  // Has a folder OWNER/NAME for each data set, laid out like its Hub repository.
  Path irt_file;  // tinyBenchmarks.pkl.
};

// The data of built-in tasks: from DataSettings::data_dir if it has the split, otherwise from the
// Hub through the Hub's cache. A split consists of the Parquet files of its folder whose path names
// it, in name order. Thread-safe; downloads run one at a time.
class DataSets final : public eval::DataSource {
 public:
  DataSets(const HubSettings& hub, DataSettings settings);

  // host::data_unavailable_error() if the Hub is needed and cannot be reached. kDataLoss, with the
  // file's name, if a file is invalid or the Hub's data does not have the published row count.
  Result<eval::Rows> read(const eval::Split& split) override;
  // kDataLoss if a local file has another SHA-256; kTryLater if the download fails.
  Result<std::string> irt_file() override;

  // Checks that read() can find the splits, with the same errors. It downloads no file and waits
  // out no rate limit.
  [[nodiscard]] Status check(std::span<const eval::Split> splits) const;

  // Makes running and later calls that need the network return kInterrupted soon.
  void stop() { stopped_ = true; }

 private:
  // The files of a split in a repository on the Hub.
  struct Listed {
    HubCommit at;
    Json tree;
    std::vector<HubFile> files;
  };
  // Files on this machine.
  struct Located {
    std::vector<Path> files;
    std::string commit;
  };

  [[nodiscard]] Result<std::vector<Path>> local_files(const eval::Split& split) const;
  [[nodiscard]] std::optional<Located> cached_files(const eval::Split& split) const;
  [[nodiscard]] Result<Listed> list(const eval::Split& split, const HubCall& call) const;
  Result<Located> download(const eval::Split& split);
  Result<Located> hub_files(const eval::Split& split);
  Result<std::string> download_irt_file();
  [[nodiscard]] Fetch fetch() const;

  const HubSettings hub_;
  const DataSettings settings_;
  const HubClient client_;
  std::mutex download_mutex_;  // Guards the cache's methods that are not const.
  HubCache cache_;
  std::atomic<bool> stopped_ = false;
};

}  // namespace muster::io
