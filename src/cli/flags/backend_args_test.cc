#include "cli/flags/backend_args.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "cli/flags/model_args.h"
#include "cli/jobs/plugin_command.h"
#include "cli/jobs/run_plan.h"
#include "eval/generation_kwargs.h"
#include "eval/tasks/task.h"
#include "wire/task_options.h"
#include "wire/token_limit.h"

namespace muster::cli {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;

RunFlags flags_of(const std::string& line) {
  RunFlags flags;
  CLI::App app;
  add_lm_eval_flags(app, flags.lm_eval, flags.run);
  add_other_lm_eval_flags(app, flags.lm_eval);
  app.parse(line);
  return flags;
}

Result<pb::JobRequest> request_of(const std::string& line) {
  MUSTER_TRY(const auto plans, plan_run(flags_of(line)));
  return client::make_request(plans.front().run);
}

eval::Generation gsm8k_settings(const std::string& line) {
  const pb::JobRequest request = request_of(line + " -t gsm8k").value();
  return eval::generation_of(**eval::find_task("gsm8k"), wire::task_options(request)).value();
}

TEST(VllmBackend, IsTheSameJobUnlessItGenerates) {
  const auto vllm = request_of(
      "--model vllm -t piqa -a pretrained=lab/m,max_model_len=64,lora_local_path=lab/a,seed=1,"
      "tensor_parallel_size=2,gpu_memory_utilization=0.6,max_gen_toks=9,tokenizer_mode=auto");
  const auto hf =
      request_of("-t piqa -a pretrained=lab/m,max_length=64,peft=lab/a,tensor_parallel_size=2");
  ASSERT_TRUE(vllm) << vllm.error().message;
  EXPECT_EQ(vllm->DebugString(), hf.value().DebugString());
}

TEST(VllmBackend, HasItsOwnDefaults) {
  const std::string sampled = " --gen_kwargs do_sample=True,temperature=0.5,top_p=0.9";
  const eval::Generation vllm =
      gsm8k_settings("-M vllm -a pretrained=lab/m,max_gen_toks=9,seed=7" + sampled);
  EXPECT_EQ(vllm.top_k, 0U);
  EXPECT_EQ(vllm.top_p, 0.9);
  EXPECT_EQ(vllm.min_p, 0);
  EXPECT_EQ(vllm.repetition_penalty, 1);
  EXPECT_EQ(vllm.max_tokens, 9U);
  EXPECT_EQ(vllm.seed, 7U);
  const eval::Generation hf = gsm8k_settings("-a pretrained=lab/m" + sampled);
  EXPECT_FALSE(hf.top_k || hf.min_p || hf.repetition_penalty);
  EXPECT_EQ(gsm8k_settings("-M vllm -a pretrained=lab/m,max_gen_toks=9 --gen_kwargs max_tokens=5")
                .max_tokens,
            5U);
  EXPECT_TRUE(wire::has_own_token_limit(request_of("-M vllm --llm_name lab/m -t gsm8k").value()));
}

TEST(VllmBackend, SchedulingSharesOneNote) {
  const std::vector<std::string> words = {
      "max_num_seqs=8,gpu_memory_utilization=.6,enforce_eager=True"};
  EXPECT_THAT(
      parse_model_args(words)->notes,
      ElementsAre(HasSubstr("max_num_seqs, gpu_memory_utilization, enforce_eager have no")));
  const auto local = parse_model_args(words, /*has_own_worker=*/true);
  EXPECT_THAT(local->notes, ElementsAre(HasSubstr("max_num_seqs, enforce_eager have no")));
  EXPECT_EQ(local->gpu_memory_utilization, 0.6);
  for (const std::string share : {"0", "60", "nan", "most"})
    EXPECT_FALSE(parse_model_args({"gpu_memory_utilization=" + share}, true)) << share;
}

TEST(VllmBackend, AllRefusalsAreInOneMessage) {
  const auto request = request_of(
      "-M vllm -a "
      "pretrained=lab/m,quantization=fp8,hf_overrides={},kv_cache_dtype=fp8,rope_theta=1");
  ASSERT_FALSE(request);
  EXPECT_EQ(request.error().code, Code::kUnsupported);
  EXPECT_THAT(request.error().message,
              AllOf(HasSubstr("quantization=fp8"), HasSubstr("kv_cache_dtype=fp8"),
                    HasSubstr("'hf_overrides', 'rope_theta' are not")));
}

TEST(VllmBackend, ThePluginCommandKeepsIt) {
  EXPECT_THAT(plugin_command(flags_of("-M vllm -a pretrained=lab/m,seed=7,hf_token=secret")).text,
              HasSubstr("pretrained=lab/m,seed=7,backend=vllm"));
}

TEST(Spellings, ThatDisagreeAreRefused) {
  const std::pair<std::string, std::string> cases[] = {
      {"-a max_length=1,max_model_len=", "max_length=1 are one setting"},
      {"-a peft=lab/1,lora_local_path=lab/", "peft=lab/1 are one setting"},
      {"-a seed=1 --gen_kwargs seed=", "--gen_kwargs has seed=2"},
      {"--seed 1 --gen_kwargs seed=", "--seed 1 and seed=2"},
      {"--seed 0,0,1,0 -a seed=", "--seed 1 and seed=2"}};
  for (const auto& [flags, refusal] : cases) {
    const std::string line =
        "--llm_name lab/m -t gsm8k --gen_kwargs do_sample=True,temperature=1 " + flags;
    EXPECT_TRUE(request_of(line + "1")) << flags;
    const auto request = request_of(line + "2");
    ASSERT_FALSE(request) << flags;
    EXPECT_THAT(request.error().message, HasSubstr(refusal));
  }
}

}  // namespace
}  // namespace muster::cli
