#include "eval/tasks/catalog.h"

#include <utility>

namespace muster::eval {

std::vector<Task> make_catalog() {
  std::vector<Task> catalog = tiny_benchmarks_tasks();
  for (const auto define :
       {arc_challenge_task, arc_easy_task, boolq_task, gsm8k_task, hellaswag_task,
        lambada_openai_task, openbookqa_task, piqa_task, truthfulqa_mc1_task, truthfulqa_mc2_task,
        wikitext_task, winogrande_task}) {
    catalog.push_back(define());
  }
  for (Task& subject : mmlu_tasks()) catalog.push_back(std::move(subject));
  for (Task& task : catalog) {
    task.fewshot_fixed = !task.examples;
    task.documents = task.evaluation.rows;
    task.dataset_path = task.evaluation.repository;
    task.split = task.evaluation.name;
    task.main_metric = task.scoring.main()->key();
  }
  return catalog;
}

std::vector<Group> make_groups() {
  std::vector<Group> all = mmlu_groups();
  all.push_back(tiny_benchmarks_group());
  return all;
}

}  // namespace muster::eval
