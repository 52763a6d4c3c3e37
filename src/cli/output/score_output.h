#pragma once

#include <string>
#include <vector>

#include "base/json.h"
#include "client/scored_responses.h"
#include "wire/pb.h"

// What `muster score` prints. docs/reference/answers.md describes the formats.
namespace muster::cli {

// The line of --json for one text.
Json scored_text_json(const client::ScoredResponses& scored, size_t text);

// A paragraph with the text's place, target and reason, and the text with its answer marked.
std::string scored_text_paragraph(const client::ScoredResponses& scored, size_t text);

// The causes of the misses, and the scorer's notes.
std::vector<std::string> scored_notes(const client::ScoredResponses& scored);

// The table of all tasks, with their misses and notes below it.
class ScoreSummary {
 public:
  void add(const client::ScoredResponses& scored);
  [[nodiscard]] std::string text() const;

 private:
  std::vector<std::vector<std::string>> rows_;
  std::vector<std::string> notes_;
};

}  // namespace muster::cli
