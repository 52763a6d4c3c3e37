// BoolQ: C. Clark et al., NAACL 2019. This is the version in SuperGLUE.

#include "eval/tasks/catalog.h"
#include "eval/tasks/definition.h"

namespace muster::eval {
namespace {

Result<Document> read_boolq(const Json& row) {
  MUSTER_TRY(const auto passage, get_string(row, "passage"));
  MUSTER_TRY(const auto question, get_string(row, "question"));
  MUSTER_TRY(const int64_t label, get_int(row, "label"));
  return Document{.context = passage + "\nQuestion: " + question + "?\nAnswer:",
                  .choices = {"no", "yes"},
                  .gold = label,
                  .doc = row};
}

}  // namespace

Task boolq_task() {
  const DataSet data{"aps/super_glue", "boolq", "3de24cf8022e94f4ee4b9d55a6f539891524d646"};
  return {.name = "boolq",
          .version = "2.0",
          .summary = "Yes-or-no questions about a passage",
          .evaluation = data.split("validation", 3270),
          .read = read_boolq,
          .examples = data.split("train", 9427),
          .sampler = Sampler::kRandomExceptOwn,
          .scoring = accuracy_scoring(),
          .config = config_from(R"json({
            "tag": ["super-glue-lm-eval-v1"],
            "training_split": "train", "validation_split": "validation",
            "doc_to_text": "{{passage}}\nQuestion: {{question}}?\nAnswer:",
            "doc_to_target": "label",
            "doc_to_choice": ["no", "yes"],
            "doc_to_decontamination_query": "passage"})json")};
}

}  // namespace muster::eval
