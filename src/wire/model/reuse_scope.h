#pragma once

#include <string>

#include "wire/pb.h"

namespace muster::wire {

// Which later jobs may reuse the answers of a run.
struct ReuseScope {
  // Equal for two runs whose models give the same answers to the same requests. In hex.
  std::string model;
  // Who may reuse them: kEveryone, or the same value as `submitter`.
  std::string audience;
  // Identifies the run's researcher, and whether the run is private. All operators count as one.
  std::string submitter;
  std::string researcher;  // The same for private and public runs.

  static constexpr const char* kEveryone = "everyone";
};

// Answers are for everyone only if both the requests and the model are public: the tasks are built
// in, and every file of the model comes from the Hub. Otherwise a job that finishes at once would
// tell one researcher what another has asked.
ReuseScope reuse_scope(const pb::JobRow& row);

}  // namespace muster::wire
