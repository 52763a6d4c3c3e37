#include "cli/cluster/pipe_queue.h"

#include <utility>

namespace muster::cli {

PipeQueue::PipeQueue(NodeSetup setup, std::unique_ptr<NodePipes> pipes,
                     std::unique_ptr<ShippedProgram> program)
    : setup_(std::move(setup)), pipes_(std::move(pipes)), program_(std::move(program)) {
  std::error_code ignored;
  std::filesystem::remove(setup_.folder / kNodeStatesFile, ignored);
}

PipeQueue::~PipeQueue() { (void)close(); }

Result<std::string> PipeQueue::submit(size_t slot) {
  std::string id = std::to_string(slot + 1);
  std::unique_ptr<NodeSession>& session = sessions_[id];
  failed_.erase(id);
  if (session && session->job().failure) failed_.insert(id);
  session = std::make_unique<NodeSession>(slot, setup_, *pipes_, *program_);
  return id;
}

Result<std::vector<BatchJob>> PipeQueue::list() {
  std::vector<BatchJob> jobs;
  std::vector<NodeState> states;
  for (const auto& [id, session] : sessions_) {
    jobs.push_back(session->job());
    jobs.back().id = id;
    states.push_back(session->state());
    if (failed_.contains(id)) states.back().is_starting = false;
  }
  if (std::string text = encode_node_states(states); text != written_states_) {
    MUSTER_TRY_STATUS(write_file_atomically(setup_.folder / kNodeStatesFile, text));
    written_states_ = std::move(text);
  }
  return jobs;
}

Status PipeQueue::cancel(const std::vector<std::string>& ids) {
  for (const std::string& id : ids) sessions_.at(id)->stop();
  return {};
}

Status PipeQueue::close() {
  for (const auto& [id, session] : sessions_) session->stop();
  sessions_.clear();
  return {};
}

}  // namespace muster::cli
