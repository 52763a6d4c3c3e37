#include "eval/tasks/published_sizes.h"

#include <fnmatch.h>

#include <array>

#include "eval/tasks/task.h"

namespace muster::eval {
namespace {

// The evaluation split of lm-eval's tasks that match a pattern. They score all of its rows.
struct PublishedSize {
  const char *tasks, *repository, *folder, *split;
  int64_t rows;
};

constexpr auto kPublishedSizes = std::to_array<PublishedSize>({
    {"aime24", "Maxwell-Jia/AIME_2024", "", "train", 30},
    {"aime25", "math-ai/aime25", "", "test", 30},
    {"gpqa_diamond_*", "Idavidrein/gpqa", "gpqa_diamond", "train", 198},
    {"gpqa_extended_*", "Idavidrein/gpqa", "gpqa_extended", "train", 546},
    {"gpqa_main_*", "Idavidrein/gpqa", "gpqa_main", "train", 448},
    {"gsm8k_cot*", "openai/gsm8k", "main", "test", 1319},
    {"gsm8k_llama", "openai/gsm8k", "main", "test", 1319},
    {"hendrycks_math500", "HuggingFaceH4/MATH-500", "", "test", 500},
    {"ifeval", "google/IFEval", "", "train", 541},
    {"leaderboard_ifeval", "wis-k/instruction-following-eval", "", "train", 541},
    {"minerva_math500", "HuggingFaceH4/MATH-500", "", "test", 500},
    {"muster_aime24", "Maxwell-Jia/AIME_2024", "", "train", 30},
    {"muster_aime25", "math-ai/aime25", "", "test", 30},
    {"muster_gpqa_diamond", "Idavidrein/gpqa", "gpqa_diamond", "train", 198},
    {"muster_humaneval", "openai/openai_humaneval", "", "test", 164},
    {"muster_ifeval", "google/IFEval", "", "train", 541},
    {"muster_math500", "HuggingFaceH4/MATH-500", "", "test", 500},
    {"muster_mmlu_pro", "TIGER-Lab/MMLU-Pro", "", "test", 12032},
});

}  // namespace

std::vector<Split> published_splits() {
  std::vector<Split> splits;
  for (const Task& task : tasks()) {
    splits.push_back(task.evaluation);
    if (task.examples) splits.push_back(*task.examples);
  }
  for (const PublishedSize& size : kPublishedSizes) {
    splits.push_back({.repository = size.repository,
                      .folder = size.folder,
                      .name = size.split,
                      .rows = size.rows});
  }
  std::erase_if(splits, [](const Split& split) { return split.rows == 0; });
  return splits;
}

int64_t lm_eval_documents(const std::string& task) {
  for (const PublishedSize& size : kPublishedSizes) {
    if (fnmatch(size.tasks, task.c_str(), 0) == 0) return size.rows;
  }
  return 0;
}

}  // namespace muster::eval
