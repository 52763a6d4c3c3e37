#pragma once

#include <cstdint>
#include <string>

#include "eval/task_data.h"
#include "wire/pb.h"
#include "wire/results/task_answers.h"

// The part of a task's result that does not depend on who answered. A coordinator, a served run and
// an import all get it here, and add only their own counts and notes. Pure.
namespace muster::wire {

// The task's name, sizes and own notes, which need no answer.
pb::TaskResult describe_task(const eval::TaskData& task);

// What finish_task() has noted, for a caller that knows of a further cause.
struct AnswerFindings {
  int64_t full_contexts = 0;  // Texts that ended at a limit below max_gen_toks.
  // All samples of each document are equal, although the settings leave the model a choice.
  bool has_unexplained_equal_samples = false;
};

// Adds the counts and notes on thinking, cut prompts, cut texts and sampling to the result of
// describe_task(). A run that does not record its settings (wire/route.h) gets only those on cuts.
AnswerFindings finish_task(const pb::JobRow& row, const eval::TaskData& task,
                           const TaskAnswers& answers, pb::TaskResult& result);

// Why a job has failed although it has this result; empty if every task is complete.
std::string incomplete_reason(const pb::JobResult& result);

}  // namespace muster::wire
