// lm-eval's command lines: what is applied, what gets a note and what is refused.
#include "cli/flags/lm_eval_flags.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "cli/flags/arguments.h"
#include "cli/flags/fewshot_flag.h"
#include "cli/flags/model_args.h"
#include "cli/flags/model_list.h"
#include "cli/flags/task_flags.h"
#include "cli/jobs/plugin_command.h"
#include "wire/job_options.h"
#include "wire/task_options.h"

namespace muster::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using Words = std::vector<std::string>;

struct Parsed {
  LmEvalFlags flags;
  client::RunOptions run;
  Result<Words> notes;
};

Parsed parse(Words words) {
  Parsed parsed;
  CLI::App app;
  CLI::App& command = *app.add_subcommand("run");
  add_lm_eval_flags(command, parsed.flags, parsed.run);
  add_other_lm_eval_flags(command, parsed.flags);
  words = canonical_arguments(std::move(words));
  std::reverse(words.begin(), words.end());
  app.parse(std::move(words));
  parsed.notes = apply_lm_eval_flags(parsed.flags, parsed.run);
  return parsed;
}

// A flag is followed by another one, which it must not take as its value.
Parsed parse_with_model(const std::string& flags) {
  return parse(CLI::detail::split("run " + flags + " --llm_name lab/m", ' '));
}

TEST(ModelArgs, EveryFormGivesTheSameModel) {
  const Words forms[] = {
      {"pretrained=lab/m,revision=step1,dtype=half"},
      {"pretrained=lab/m", "revision=step1", "dtype=float16"},
      {"pretrained=lab/m,", "revision=step1, dtype=torch.float16,,"},
      {R"(pretrained="lab/m",revision='step1',dtype="float16")"},
      {R"({"pretrained": "lab/m", "revision": "step1", "dtype": "half", "peft": null})"},
      {"pretrained=other,dtype=int8", R"({"pretrained": "lab/m"})", "revision=step1,dtype=fp16"},
      {R"(chat_template_args={"a":1,"b":[2,3]},pretrained=lab/m,revision=step1,dtype=half)"},
  };
  for (const Words& words : forms) {
    const auto args = parse_model_args(words);
    ASSERT_TRUE(args) << words[0] << ": " << args.error().message;
    EXPECT_EQ(args->pretrained, "lab/m") << words[0];
    EXPECT_EQ(args->revision, "step1") << words[0];
    EXPECT_EQ(args->options.ShortDebugString(), R"(dtype: "float16")") << words[0];
  }
}

TEST(ModelArgs, ArgumentsThatChangeScoresAreApplied) {
  const std::pair<const char*, const char*> cases[] = {
      {"dtype=float", R"(dtype: "float32")"},
      {"dtype=torch.bfloat16", R"(dtype: "bfloat16")"},
      {"tokenizer=lab/t", R"(tokenizer { name: "lab/t" })"},
      {"peft='runs/lr=1,b=2'", R"(adapter { name: "runs/lr=1,b=2" })"},
      {"peft='None'", R"(adapter { name: "None" })"},
      {"gguf_file=m.gguf", R"(gguf_file: "m.gguf")"},
      {"subfolder=a(1,2)", R"x(subfolder: "a(1,2)")x"},
      {"pretrained=ada's,max_length=64", "max_length: 64"},
      {"add_bos_token=True", "add_bos_token: true"},
      {"prefix_token_id=0", "prefix_token_id: 0"},
      {"prefix_token_id=None", ""},
      {"tensor_parallel_size=4", "tensor_parallel_size: 4"},
      {R"({"add_bos_token": false, "max_length": 8})", "max_length: 8 add_bos_token: false"},
      {"tokenizer=None,peft=None,max_length=None,add_bos_token=None,subfolder=", ""},
  };
  for (const auto& [word, options] : cases) {
    const auto args = parse_model_args({word});
    ASSERT_TRUE(args) << word << ": " << args.error().message;
    EXPECT_EQ(args->options.ShortDebugString(), options) << word;
    EXPECT_THAT(args->notes, ElementsAre()) << word;
  }
}

TEST(ModelArgs, HarmlessArgumentsGetOneNote) {
  const Words cases = CLI::detail::split(
      "dtype=auto backend=causal truncation=True logits_cache=False device=cuda:0 batch_size=8 "
      "max_batch_size=8 trust_remote_code=True use_fast_tokenizer=True softmax_dtype=float32 "
      "mixed_precision_dtype=None parallelize=True max_memory_per_gpu=1GB "
      "max_cpu_memory=1GB offload_folder=x tp_plan=auto delta=None autogptq=False gptqmodel=false "
      "load_in_8bit=False "
      "attn_implementation=eager token=hf_secret",
      ' ');
  for (const std::string& word : cases) {
    const auto args = parse_model_args({word});
    ASSERT_TRUE(args) << word << ": " << args.error().message;
    EXPECT_EQ(args->options.ShortDebugString(), "") << word;
    ASSERT_THAT(args->notes, ElementsAre(HasSubstr(word.substr(0, word.find('=')))));
    EXPECT_THAT(args->notes[0], Not(HasSubstr("hf_secret")));
  }
}

TEST(ModelArgs, AnythingElseIsRefusedWithAdvice) {
  const std::pair<const char*, const char*> cases[] = {
      {"dtype=float64", "use float32, bfloat16"},
      {"torch_dtype=float16", "write dtype="},
      {"backend=seq2seq", "only causal"},
      {"softmax_dtype=bfloat16", "remove it"},
      {"mixed_precision_dtype=float16", "dtype="},
      {"use_fast_tokenizer=False", "remove it"},
      {"prefix_token_id=-1", "whole number"},
      {"delta=lab/d", "add the delta"},
      {"autogptq=model.safetensors", "does not quantize"},
      {"gptqmodel=True", "does not quantize"},
      {"load_in_4bit=True", "does not quantize"},
      {"load_in_8bit='false'", "does not quantize"},
      {"rope_theta=10", "'rope_theta' is not supported"},
      {"max_length=-1", "whole number"},
      {"max_length=1.5", "whole number"},
      {"max_length=99999999999", "whole number"},
      {"add_bos_token='False'", "without quotes"},
      {"add_bos_token=maybe", "True or False"},
      {"peft=", "has no value"},
      {"revision=", "has no value"},
      {"lab/m", "key=value"},
      {"{'pretrained': 'lab/m'}", "double quotes"},
      {R"({"pretrained": "a\u001bb"})", "one line"},
  };
  for (const auto& [word, advice] : cases) {
    const auto args = parse_model_args({word});
    ASSERT_FALSE(args) << word;
    EXPECT_EQ(args.error().code, Code::kUnsupported) << word;
    EXPECT_THAT(args.error().message, HasSubstr(advice)) << word;
  }
}

TEST(LmEvalFlags, EverySpellingGivesTheSameJob) {
  for (const char* line : {
           "run --model hf --model_args pretrained=lab/m,dtype=half --tasks a,b --limit 5 "
           "--num_fewshot 0 --output_path out --log_samples",
           "run -M hf-auto -a pretrained=lab/m dtype=half -t a b -L 5 -f 0 -o out -s",
           "--model huggingface --model-args=pretrained=lab/m --model_args dtype=half --task a "
           "--task b --limit 9 --limit=5 --num-fewshot 0 --output out -x",
           "run --llm_name lab/m -a dtype=half -t a, b -L5 -f0 -o out --log",
       }) {
    const Parsed parsed = parse(CLI::detail::split(line, ' '));
    ASSERT_TRUE(parsed.notes) << line << ": " << parsed.notes.error().message;
    EXPECT_THAT(*parsed.notes, ElementsAre()) << line;
    EXPECT_EQ(parsed.run.model, "lab/m") << line;
    EXPECT_EQ(parsed.run.model_options.dtype(), "float16") << line;
    EXPECT_THAT(parsed.run.tasks, ElementsAre("a", "b")) << line;
    EXPECT_EQ(parsed.run.limit, 5) << line;
    EXPECT_EQ(parsed.run.num_fewshot, 0) << line;
    EXPECT_EQ(parsed.flags.output_path, "out") << line;
    EXPECT_TRUE(parsed.flags.log_samples) << line;
  }
}

TEST(LmEvalFlags, TheNarrowestNameSetsATasksShots) {
  const auto run = parse_with_model("-f 7 -f mmlu_stem=2,mmlu=5,1,mmlu_anatomy=0,arc_*=25").run;
  const pb::JobRequest request = client::job_options_of(run);
  const eval::TaskOptions options = wire::task_options(request);
  const eval::NamedShots expected = {{"mmlu_anatomy", 0},
                                     {"mmlu_astronomy", 2},
                                     {"mmlu_marketing", 5},
                                     {"arc_easy", 25},
                                     {"piqa", 1}};
  for (const auto& [task, shots] : expected) EXPECT_EQ(options.fewshot_of(task), shots) << task;
  EXPECT_EQ(wire::fewshot_text(request), "arc_*=25,mmlu=5,mmlu_anatomy=0,mmlu_stem=2,1");
}

TEST(LmEvalFlags, ASubsetIsAPositiveCountWithoutALimit) {
  const pb::JobRequest request = client::job_options_of(parse_with_model("--subset 200").run);
  EXPECT_EQ(request.subset(), 200U);
  for (const std::string value : {"0", "0.1", "-1", "x", "1e3", "4294967297", "5 --limit 5"})
    EXPECT_THROW(parse_with_model("--subset " + value), CLI::ParseError) << value;
}

TEST(LmEvalFlags, MalformedShotsAreRefused) {
  for (const std::string value :
       {"x", "1,2", "a=1,a=2", "=1", "a=", "a=-1", "a=1.5", "a=101", "\xff=1"}) {
    EXPECT_THROW(parse_with_model("-f " + value), CLI::ValidationError) << value;
  }
}

TEST(LmEvalFlags, EachJobGetsTheShotsOfItsOwnTasks) {
  const auto run = parse_with_model("-f arc_*=1,drop=2,mmlu=3,quiz.csv=4").run;
  TaskSources sources{{"arc_easy", "mmlu_anatomy"}, {"arc_de", "drop"}, {"quiz.csv"}};
  const JobShots shots = divide_task_fewshot(run, sources).value();
  EXPECT_EQ(shots.built_in, R"({"arc_*":1,"mmlu":3})");
  EXPECT_EQ(shots.lm_eval, R"({"arc_*":1,"drop":2})");
  sources.lm_eval.clear();
  EXPECT_THAT(divide_task_fewshot(run, sources).error().message, HasSubstr("'drop'"));
}

TEST(LmEvalFlags, MetadataHasTheTypesOfLmEval) {
  const auto read = [](const std::string& words) {
    Parsed parsed = parse_with_model("--metadata " + words);
    const Status applied = apply_metadata(parsed.flags.metadata, parsed.run);
    return applied ? parsed.run.options.lm_eval().metadata() : applied.error().message;
  };
  const std::string expected = R"({"a":[1,2],"b":["8P",null],"c":true,"d":"4k","e":"1"})";
  EXPECT_EQ(read(expected), expected);
  EXPECT_EQ(read("e='1',a=(1,2,) b=['8P',None] --metadata c=True,d=4k"), expected);
  EXPECT_THAT(read("a=[1"), HasSubstr("KEY=VALUE"));
  EXPECT_THAT(read("token=hf_a"), HasSubstr("HF_TOKEN"));
  EXPECT_THAT(read("a=" + std::string(5000, 'x')), HasSubstr("4096"));
}

TEST(LmEvalFlags, HarmlessFlagsGetOneNote) {
  const Words cases = CLI::detail::split(
      "--batch_size auto:4|-b 8|--batch 1 --batch 2|--max_batch_size 8|--device cuda:0|"
      "--seed 42 -f 0|--seed 0,None,8,None -t piqa|--seed 7 -f 5 -t tinyMMLU,mmlu|"
      "--use_cache db|-c db|--cache_requests|--cache_requests refresh|--check_integrity|"
      "--gen_kwargs temperature=0 top_p=1|--verbosity DEBUG|-v INFO|--write_out|"
      "-w|--show_config|--wandb_args project=p name=n|--wandb_config_args a=1|--trackio_args a=1|"
      "--hf_hub_log_args token=hf_secret|--trust_remote_code|-a enable_thinking=False",
      '|');
  for (const std::string& flags : cases) {
    const Parsed parsed = parse_with_model(flags);
    ASSERT_TRUE(parsed.notes) << flags << ": " << parsed.notes.error().message;
    ASSERT_THAT(*parsed.notes, ElementsAre(HasSubstr("has no effect"))) << flags;
    EXPECT_THAT(parsed.notes->front(), Not(HasSubstr("hf_secret")));
    EXPECT_EQ(parsed.run.model, "lab/m") << flags;
  }
}

TEST(LmEvalFlags, FlagsThatCouldChangeAScoreAreRefused) {
  for (const char* flags :
       {"--model vllm", "--fewshot_as_multiturn", "--fewshot_as_multiturn True",
        "-a enable_thinking=maybe", "--samples {}", "-E {}", "-a chat_template_args=[]",
        "--config x.yaml", "-C x.yaml", "--seed 4294967296 -f 5", "--seed 0,1,2,None -f 5",
        "-t gsm8k --gen_kwargs num_beams=4", "-t gsm8k --gen_kwargs do_sample=True",
        "-t gsm8k --gen_kwargs max_gen_toks=1e6"}) {
    const Parsed parsed = parse_with_model(flags);
    ASSERT_FALSE(parsed.notes) << flags;
    EXPECT_EQ(parsed.notes.error().code, Code::kUnsupported) << flags;
  }
}

TEST(LmEvalFlags, AnotherBackendGetsTheRightSpelling) {
  const std::pair<const char*, const char*> cases[] = {
      {"run --model gpt2", "did you mean --llm_name gpt2?"},
      {"run --model lab/m-chat -a dtype=half", "did you mean --llm_name lab/m-chat?"},
      {"run --model vllm -a pretrained=gpt2", "remove it, because each worker chooses"},
      {"run --model vllm", "and name the model with --llm_name"},
      {"run --model local-completions -a model=m", "a server needs 'muster run'"}};
  for (const auto& [line, advice] : cases) {
    EXPECT_THAT(parse(CLI::detail::split(line, ' ')).notes.error().message, HasSubstr(advice));
  }
}

TEST(LmEvalFlags, ModelsMayFollowTheCommand) {
  const std::pair<const char*, const char*> cases[] = {
      {"run gpt2 -t piqa", "run --llm_name gpt2 -t piqa"},
      {"run --local a/1 a/2 -a dtype=half", "run --local --llm_name a/1 a/2 -a dtype=half"},
      {"run piqa", nullptr},
      {"run gpt2 ifeval", nullptr},
      {"run ifeval --llm_name=gpt2", nullptr},
      {"run ifeval -a pretrained=gpt2", nullptr},
      {"run --local", nullptr},
      {"run", nullptr}};
  for (const auto& [line, meant] : cases) {
    EXPECT_EQ(canonical_arguments(CLI::detail::split(line, ' ')),
              CLI::detail::split(meant == nullptr ? line : meant, ' '));
  }
}

TEST(LmEvalFlags, AHubUrlIsTheNameThatItStandsFor) {
  const std::pair<const char*, const char*> cases[] = {
      {"https://huggingface.co/lab/m", "lab/m"},
      {"https://huggingface.co/gpt2/tree/main/", "gpt2"},
      {"https://huggingface.co/lab/m/tree/step1", "lab/m@step1"},
      {"hf.co/lab/m/?library=transformers", "lab/m"},
      {"hf://lab/m@step1", "lab/m@step1"}};
  for (const auto& [url, name] : cases) {
    EXPECT_THAT(list_models({url}, {}).value().models, ElementsAre(name));
    client::RunOptions run{.model = url};
    run.model_options.mutable_tokenizer()->set_name("https://huggingface.co/lab/t");
    const pb::JobRequest request = client::make_request(run).value();
    EXPECT_EQ(request.model(), name);
    EXPECT_EQ(request.options().tokenizer().name(), "lab/t");
  }
}

TEST(LmEvalFlags, AnotherUrlIsRefused) {
  const std::pair<const char*, const char*> cases[] = {
      {"https://huggingface.co/lab/m/tree/main/checkpoint-5", "write lab/m, with subfolder="},
      {"https://huggingface.co/lab/m/blob/step1/q4.bin", "write lab/m@step1, with"},
      {"https://huggingface.co/datasets/lab/d", "like EleutherAI/pythia-14m"},
      {"llama3.2:3b", "'ollama show llama3.2:3b --modelfile'"},
      {"https://example.org/lab/m", "like EleutherAI/pythia-14m"}};
  for (const auto& [url, advice] : cases) {
    const auto list = list_models({url}, {});
    ASSERT_TRUE(list) << url;
    const auto request = client::make_request({.model = list->models.front()});
    ASSERT_FALSE(request) << url;
    EXPECT_THAT(request.error().message, HasSubstr(advice));
  }
}

TEST(LmEvalFlags, ChatFlagsHaveTheDefaultsOfLmEval) {
  const std::pair<const char*, const char*> cases[] = {
      {"--apply_chat_template", "apply_chat_template: true fewshot_as_multiturn: true"},
      {"--apply_chat_template rag --fewshot_as_multiturn False",
       R"(apply_chat_template: true template_name: "rag")"},
      {"--system_instruction x", R"(system_instruction: "x")"},
      {"--include_path tasks", ""},
      {"--apply_chat_template false --confirm_run_unsafe_code", "built in"}};
  for (const auto& [flags, options] : cases) {
    const Parsed parsed = parse_with_model(flags);
    ASSERT_TRUE(parsed.notes) << flags << ": " << parsed.notes.error().message;
    EXPECT_EQ(parsed.run.lm_eval ? parsed.run.options.lm_eval().ShortDebugString() : "built in",
              options);
  }
  const Parsed parsed = parse_with_model(
      R"(--apply_chat_template -a enable_thinking=True,think_end_token=</think>,chat_template_args={"enable_thinking":false,"a":1})");
  EXPECT_EQ(parsed.run.options.lm_eval().template_args(), R"({"a":1,"enable_thinking":true})");
  EXPECT_EQ(parsed.run.options.think_end_token(), "</think>");
}

TEST(LmEvalFlags, ReasoningEffortIsAnArgumentOfTheTemplate) {
  const std::string flags = "--apply_chat_template -a ", high = R"({"reasoning_effort":"high"})";
  EXPECT_EQ(parse_with_model(flags + "reasoning_effort=high").run.options.lm_eval().template_args(),
            high);
  EXPECT_TRUE(parse_with_model(flags + "reasoning_effort=high,chat_template_args=" + high).notes);
  EXPECT_FALSE(parse_with_model(flags + "reasoning_effort=low,chat_template_args=" + high).notes);
  EXPECT_FALSE(
      parse_with_model(flags + "chat_template_args=" + high + ",reasoning_effort=low").notes);
}

TEST(LmEvalFlags, MistakesAreUsageErrors) {
  for (const char* flags : {"--seed x", "--seed 1,2", "-a pretrained=lab/n", "-a revision=v1"}) {
    const Parsed parsed = parse_with_model(flags);
    ASSERT_FALSE(parsed.notes) << flags;
    EXPECT_EQ(parsed.notes.error().code, Code::kInvalidArgument) << flags;
  }
  EXPECT_EQ(parse({"run"}).notes.error().code, Code::kInvalidArgument);
  EXPECT_THROW(parse_with_model("--mod hf"), CLI::ExtrasError);
  EXPECT_THROW(parse_with_model("--log_samples"), CLI::RequiresError);
}

TEST(LmEvalFlags, SeedsAndGenerationSettingsAreApplied) {
  EXPECT_EQ(parse_with_model("--seed 42").run.options.fewshot_seed(), 42);
  EXPECT_EQ(parse_with_model("--seed 1,2,3").run.options.fewshot_seed(), 1234);
  const Parsed parsed = parse_with_model(
      R"(-t gsm8k --seed 1,2,3,4 --gen_kwargs temperature=.5,do_sample=True until=["a,b"])");
  ASSERT_TRUE(parsed.notes) << parsed.notes.error().message;
  EXPECT_THAT(*parsed.notes, ElementsAre());
  EXPECT_EQ(parsed.run.options.sampling_seed(), 3);
  EXPECT_EQ(parsed.run.options.fewshot_seed(), 4);
  EXPECT_EQ(parsed.run.options.gen_kwargs(),
            R"({"do_sample":true,"temperature":0.5,"until":["a,b"]})");
  EXPECT_THAT(*parse_with_model("-t gsm8k --gen_kwargs temperature=1").notes,
              ElementsAre(HasSubstr("without do_sample=True")));
}

TEST(LmEvalFlags, ThePluginCommandAsksForTheSameRun) {
  const Parsed parsed = parse({"run", "--llm_name", "lab/m@step1", "-a", "dtype=half,token=secret",
                               "-t", "drop,arc_*", "-L", "5", "-b", "8", "--apply_chat_template",
                               "--system_instruction", "Don't guess", "-o", "out"});
  EXPECT_EQ(
      plugin_command(
          {.run = parsed.run, .lm_eval = parsed.flags, .server = {.ip = "pool", .port = 30001}})
          .text,
      "lm_eval --model muster --model_args "
      "pretrained=lab/m,revision=step1,dtype=half,server=pool:30001 --tasks 'drop,arc_*' "
      R"(--limit 5 --apply_chat_template --system_instruction 'Don'\''t guess' )"
      "--output_path out");
}

TEST(LmEvalFlags, ThePluginAdviceDropsNoFlagSilently) {
  const auto advice = [](const std::string& flags) {
    const Parsed parsed = parse_with_model(flags);
    return with_plugin_advice({Code::kUnsupported, ""},
                              plugin_command({.run = parsed.run, .lm_eval = parsed.flags}))
        .message;
  };
  EXPECT_THAT(advice("--repeats 4 -b 8 -L 5 -a token=secret"),
              HasSubstr("but without --repeats and --batch_size and the Hub token, install"));
  EXPECT_THAT(advice("-L 5 --apply_chat_template -E x"), Not(HasSubstr("without")));
  for (const wire::JobOption& option : wire::kJobOptions) {
    if (option.help == nullptr) continue;
    EXPECT_THAT(advice(option.flag() + " 2"), HasSubstr(option.flag()));
  }
}

TEST(LmEvalFlags, ThePluginCommandKeepsASweepAndItsSharing) {
  const Parsed parsed = parse({"run", "--llm_name", "lab/m", "-t", "drop"});
  RunFlags flags{.run = parsed.run, .lm_eval = parsed.flags};
  flags.revisions = {"step1", "step2"};
  flags.share_weights = true;
  flags.share.owners = {"a", "b"};
  flags.run.quorum_wait_seconds = 5;
  EXPECT_EQ(plugin_command(flags).text,
            "for model in pretrained=lab/m@step1 pretrained=lab/m@step2; do lm_eval --model muster "
            R"(--model_args "$model"',quorum_wait=5,share_weights=True,share_with="a,b"' )"
            "--tasks drop; done");
}

}  // namespace
}  // namespace muster::cli
