// PIQA: Y. Bisk et al., AAAI 2020.

#include "eval/tasks/catalog.h"
#include "eval/tasks/definition.h"

namespace muster::eval {
namespace {

Result<Document> read_piqa(const Json& row) {
  MUSTER_TRY(const auto goal, get_string(row, "goal"));
  MUSTER_TRY(const auto first, get_string(row, "sol1"));
  MUSTER_TRY(const auto second, get_string(row, "sol2"));
  MUSTER_TRY(const int64_t label, get_int(row, "label"));
  return Document{.context = "Question: " + goal + "\nAnswer:",
                  .choices = {first, second},
                  .gold = label,
                  .doc = row};
}

}  // namespace

Task piqa_task() {
  const DataSet data{"baber/piqa", "", "142f6d7367fd9877f0fb3b5734ea6a545f54cdd1"};
  return {.name = "piqa",
          .version = "1.0",
          .summary = "Physical common sense",
          .evaluation = data.split("validation", 1838),
          .read = read_piqa,
          .examples = data.split("train", 16113),
          .sampler = Sampler::kRandomExceptOwn,
          .scoring = normalized_accuracy_scoring(),
          .config = config_from(R"json({
            "training_split": "train", "validation_split": "validation",
            "doc_to_text": "Question: {{goal}}\nAnswer:",
            "doc_to_target": "label",
            "doc_to_choice": "{{[sol1, sol2]}}",
            "doc_to_decontamination_query": "goal"})json")};
}

}  // namespace muster::eval
