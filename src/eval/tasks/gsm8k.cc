// GSM8K: K. Cobbe et al., "Training Verifiers to Solve Math Word Problems", 2021.

#include "eval/tasks/catalog.h"
#include "eval/tasks/definition.h"

namespace muster::eval {
namespace {

Result<Document> read_gsm8k(const Json& row) {
  MUSTER_TRY(const auto question, get_string(row, "question"));
  MUSTER_TRY(const auto answer, get_string(row, "answer"));
  return Document{.context = "Question: " + question + "\nAnswer:", .target = answer, .doc = row};
}

Scoring gsm8k_scoring() {
  const Filter marked_number{"strict-match", R"(#### (\-?[0-9\.\,]+))", 0};
  const Filter last_number{"flexible-extract", "(-?[$0-9.,]{2,})|(-?[0-9]+)", -1};
  return {
      .output = Output::kGenerate,
      .metrics = {{.name = "exact_match",
                   .measure = Measure::kExactMatch,
                   .filter = marked_number,
                   .is_main = true},
                  {.name = "exact_match", .measure = Measure::kExactMatch, .filter = last_number}},
      .exact_match = {.ignored_patterns = {",", R"(\$)", "(?s).*#### ", R"(\.$)"},
                      .ignore_case = true}};
}

}  // namespace

Task gsm8k_task() {
  const DataSet data{"openai/gsm8k", "main", "740312add88f781978c0658806c59bc2815b9866"};
  return {.name = "gsm8k",
          .version = "3.0",
          .summary = "Arithmetic word problems",
          .evaluation = data.split("test", 1319),
          .read = read_gsm8k,
          .examples = data.split("train", 7473),
          .default_fewshot = 5,
          .scoring = gsm8k_scoring(),
          .config = config_from(R"json({
            "tag": ["math_word_problems"],
            "training_split": "train", "test_split": "test", "fewshot_split": "train",
            "doc_to_text": "Question: {{question}}\nAnswer:",
            "doc_to_target": "{{answer}}",
            "generation_kwargs": {"until": ["Question:", "</s>", "<|im_end|>"],
                                  "do_sample": false, "temperature": 0.0}})json")};
}

}  // namespace muster::eval
