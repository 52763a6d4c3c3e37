#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "eval/task_data.h"
#include "wire/pb.h"

// Finds the questions that two runs have in common, whatever their order and their prompts.
namespace muster::results {

// Hashes that identify one document. All but `target` include its choices.
struct QuestionKeys {
  uint64_t document = 0;
  uint64_t prompt = 0;    // All that the model was given.
  uint64_t question = 0;  // The same without the examples. Of a file, its row's prompt.
  std::optional<uint64_t> target;
  // Only for a file: the cell in each placeholder of its template, and then all of them joined.
  std::vector<uint64_t> cells;
};

struct TaskQuestions {
  std::vector<QuestionKeys> documents;
  std::string prompt_template;
  std::vector<std::string> columns;  // Those of its placeholders. Empty without a template.
};

// Reads the first item of each document. `prompt_template` is as in pb::JobRequest. A file's
// documents hold only the filled template, so this takes the cells out of it again.
TaskQuestions read_questions(const eval::TaskData& task, const pb::TaskResult& result,
                             const std::string& prompt_template);

// The positions of one question among the documents of two runs.
struct DocumentPair {
  size_t a = 0, b = 0;
  bool operator==(const DocumentPair&) const = default;
};

struct QuestionPairs {
  std::vector<DocumentPair> pairs;                      // In A's order. No document occurs twice.
  bool prompts_differ = false, targets_differ = false;  // In some pair.
};

// Pairs equal documents, then equal prompts, and then, if the templates differ, equal cells.
// Duplicates pair in their order, those with equal targets first. Different questions that the
// cells cannot tell apart stay unpaired. Time and memory are linear in the number of documents.
QuestionPairs pair_questions(const TaskQuestions& a, const TaskQuestions& b);

}  // namespace muster::results
