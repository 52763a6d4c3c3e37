#pragma once

#include <string>

#include "apps/cluster/node_python.h"
#include "apps/daemon/worker_options.h"
#include "cli/cluster/node_messages.h"
#include "engine/cores/gpus.h"
#include "io/model_source.h"

// What a worker does in addition on a borrowed node. Its stdout is the pipe to the user's machine.
namespace muster::apps {

void tell_borrower(const cli::NodeMessage& message);

// The same for all names by which a user reaches this machine, until it restarts. Rented machines
// often have equal host names.
std::string unique_host_name();

class BorrowedNode {
 public:
  // Chooses the Python, and the GPUs if the node has any: its CPU would be far slower, and is used
  // only if the user asks for it. Call it before any thread starts.
  static Result<BorrowedNode> prepare(WorkerOptions& options, const std::string& python);

  // Sends the node's report. Fails if the engines cannot use the chosen GPUs.
  [[nodiscard]] Status report(const pb::Abilities& abilities) const;

 private:
  NodePython python_;
  bool needs_gpu_ = false;
  Result<engine::Gpus> gpus_ = fail(Code::kNotFound, "");
};

// Tells the user's machine how far shared weights have come, and refuses the node if it cannot get
// a model. It is for a temporary pool, which cannot wait for a better machine.
class BorrowedNodeModels final : public io::ModelSource {
 public:
  explicit BorrowedNodeModels(io::ModelSource& source) : source_(source) {}

  Result<Path> obtain(const pb::ModelPin& model, const io::Fetch& fetch) override;
  Result<Path> obtain_part(const pb::ModelPin& model, Part part, const io::Fetch& fetch) override;
  void release(const pb::ModelPin& model) override { source_.release(model); }
  bool still_has(const Path& place, const pb::ModelPin& model) override {
    return source_.still_has(place, model);
  }

 private:
  io::ModelSource& source_;
};

}  // namespace muster::apps
