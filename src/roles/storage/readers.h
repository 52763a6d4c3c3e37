#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "roles/role.h"
#include "wire/records/run_key.h"

namespace muster::roles::storage {

// The readers that wait for something new after their cursors. kMost may wait, each once for a run.
// One that finds no room asks again.
class Readers {
 public:
  static constexpr size_t kMost = 4096;

  // There is nothing after its cursor yet.
  void wait(const pb::Address& reader, const pb::Subscribe& request);
  // It asks anew, of this run.
  void forget(const pb::Address& reader, const pb::Subscribe& request);
  // There is news of these jobs: reads for whoever waits for that.
  void wake(const std::set<std::string>& jobs, Effects& effects);
  using IsLive = std::function<bool(const RunKey& run)>;
  void keep_only(const IsLive& is_live);
  [[nodiscard]] size_t waiting() const { return waiting_.size(); }

 private:
  struct Reader {
    pb::Address address;
    pb::Subscribe request;
  };
  std::vector<Reader> waiting_;
};

}  // namespace muster::roles::storage
