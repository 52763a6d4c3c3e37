#include "cli/flags/model_args.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "base/engines.h"
#include "base/printable.h"
#include "cli/flags/flag_checks.h"
#include "cli/flags/key_values.h"
#include "wire/model/option_values.h"
#include "wire/model/processor.h"

namespace muster::cli {
namespace {

// vLLM's name of an argument, and that of the backend `hf`.
constexpr std::pair<std::string_view, std::string_view> kRenamedModelArgs[] = {
    {"max_model_len", "max_length"}, {"lora_local_path", "peft"}};

// vLLM's arguments for memory and scheduling. They cannot change a score, and share one note.
constexpr std::string_view kSchedulingArgs[] = {"async_scheduling",
                                                "attention_backend",
                                                "block_size",
                                                "compilation_config",
                                                "cpu_offload_gb",
                                                "data_parallel_size",
                                                "disable_custom_all_reduce",
                                                "disable_log_stats",
                                                "distributed_executor_backend",
                                                "enable_chunked_prefill",
                                                "enable_expert_parallel",
                                                "enable_lora",
                                                "enable_prefix_caching",
                                                "enforce_eager",
                                                "gpu_memory_utilization",
                                                "kv_cache_memory_bytes",
                                                "language_model_only",
                                                "limit_mm_per_prompt",
                                                "max_logprobs",
                                                "max_lora_rank",
                                                "max_loras",
                                                "max_num_batched_tokens",
                                                "max_num_seqs",
                                                "max_seq_len_to_capture",
                                                "num_scheduler_steps",
                                                "pipeline_parallel_size",
                                                "swap_space"};

// Arguments that cannot change a score, whatever their value, and the reason. For a job that
// generates text, check_generation_args() makes one exception.
const std::map<std::string_view, std::string_view>& harmless_model_args() {
  constexpr std::string_view kDevice = "each worker chooses its own devices",
                             kBatch = "each worker chooses its own batch size",
                             kCache = "each worker manages its own model cache",
                             kToken = "set HF_TOKEN in the environment instead",
                             kGeneration = "it applies only to tasks that generate text";
  static const std::map<std::string_view, std::string_view> reasons = {
      {"device", kDevice},
      {"device_map", kDevice},
      {"parallelize", kDevice},
      {"tp_plan", kDevice},
      {"max_memory_per_gpu", kDevice},
      {"max_cpu_memory", kDevice},
      {"offload_folder", kDevice},
      {"low_cpu_mem_usage", kDevice},
      {"batch_size", kBatch},
      {"max_batch_size", kBatch},
      {"logits_cache", "each worker decides which computations it shares"},
      {"attn_implementation", "each worker chooses its own attention implementation"},
      {"cache_dir", kCache},
      {"download_dir", kCache},
      {"local_files_only", kCache},
      {"force_download", kCache},
      {"token", kToken},
      {"hf_token", kToken},
      {"use_auth_token", kToken},
      {"trust_remote_code", "muster never runs code that comes with a model"},
      {"truncation", kGeneration},
  };
  return reasons;
}

// An argument that muster does not implement. It is harmless only with None or with one of the
// values that describe what muster does anyway.
struct FixedModelArg {
  std::vector<std::string_view> values;
  std::string_view advice;
  std::string_view reason = {};  // For the note. Empty: the value is what muster uses.
};

const std::map<std::string_view, FixedModelArg>& fixed_model_args() {
  constexpr std::string_view kQuantized =
      "muster does not quantize models; remove it and use dtype=bfloat16 to save memory";
  static const std::map<std::string_view, FixedModelArg> args = {
      {"backend", {{"default", "causal"}, "muster evaluates only causal language models"}},
      {"softmax_dtype",
       {{"float32", "float"}, "muster computes the softmax in at least float32; remove it"}},
      {"mixed_precision_dtype", {{}, "remove it and choose the precision with dtype="}},
      {"use_fast_tokenizer", {{"true"}, "muster uses the model's default tokenizer; remove it"}},
      {"use_safetensors", {{"true"}, "muster prefers safetensors files; remove it"}},
      {"delta", {{}, "add the delta to the weights, save the model and pass that directory"}},
      {"torch_dtype", {{}, "write dtype= instead"}},
      {"autogptq", {{"false"}, kQuantized}},
      {"gptqmodel", {{"false"}, kQuantized}},
      {"load_in_8bit", {{"false"}, kQuantized}},
      {"load_in_4bit", {{"false"}, kQuantized}},
      // vLLM takes these methods only for a checkpoint that has them. With others, such as fp8, it
      // quantizes the weights itself.
      {"quantization",
       {{"awq", "awq_marlin", "gptq", "gptq_marlin", "compressed-tensors", "modelopt",
         "modelopt_fp4"},
        "muster does not quantize models; remove it, and name a quantized checkpoint",
        "muster reads the method from the checkpoint's config.json"}},
      {"kv_cache_dtype", {{"auto"}, "muster does not quantize the cache; remove it"}},
      {"tokenizer_mode", {{"auto", "hf"}, "muster uses the model's default tokenizer; remove it"}},
      {"tokenizer_revision", {{}, "write tokenizer=NAME@REVISION instead"}},
      {"config_format", {{"auto", "hf"}, "muster reads config.json; remove it"}},
      {"load_format", {{"auto", "safetensors"}, "muster finds the weights itself; remove it"}},
      {"truncation_side", {{"left"}, "muster cuts a long prompt from the left; remove it"}},
  };
  return args;
}

Status refuse_value(const KeyValue& arg, std::string_view advice) {
  return fail(Code::kUnsupported,
              arg.key + "=" + arg.value + " is not supported: " + std::string(advice));
}

void note_no_effect(const KeyValue& arg, std::string_view reason, ModelArgs& out) {
  out.notes.push_back("--model_args " + arg.key + " has no effect: " + std::string(reason));
}

Status apply_dtype(const KeyValue& arg, ModelArgs& out) {
  static const std::map<std::string_view, std::string_view> kSpellings = {
      {"float32", "float32"}, {"float", "float32"}, {"fp32", "float32"},
      {"float16", "float16"}, {"half", "float16"},  {"bfloat16", "bfloat16"},
      {"fp16", "float16"},    {"bf16", "bfloat16"}, {kPackedDtype, kPackedDtype}};
  if (arg.is_none() || arg.value == "auto") {
    out.notes.emplace_back(
        "--model_args dtype=auto means float32 for a model of up to 1 billion parameters and the "
        "checkpoint's dtype for a larger one; lm-eval always uses the checkpoint's dtype");
    return {};
  }
  constexpr std::string_view kModule = "torch.";
  std::string_view name = arg.value;
  if (name.starts_with(kModule)) name.remove_prefix(kModule.size());
  const auto found = kSpellings.find(name);
  if (found == kSpellings.end())
    return refuse_value(arg, "use float32, bfloat16, float16 or auto, or packed for a GGUF file");
  out.options.set_dtype(std::string(found->second));
  return {};
}

Status apply_text(const KeyValue& arg, std::string& field) {
  if (arg.is_none()) return {};
  // An unset shell variable must not silently select the base model or the main branch.
  if (arg.value.empty() && arg.key != "subfolder") {
    return fail(Code::kUnsupported, arg.key + "= has no value; give one or remove the argument");
  }
  if (printable(arg.value, kMostModelBytes) != arg.value) {
    return fail(Code::kUnsupported, arg.key + " must be one line of at most " +
                                        std::to_string(kMostModelBytes) + " bytes");
  }
  field = arg.value;
  return {};
}

Result<Json> option_value(const KeyValue& arg, const ModelOption& option) {
  if (option.type == ModelOption::Type::kNumber) {
    if (const auto number = arg.as_whole_number(); number && *number <= INT32_MAX)
      return Json(*number);
    return fail(refuse_value(arg, option.advice).error());
  }
  if (option.type == ModelOption::Type::kBool) {
    if (const auto flag = arg.as_bool()) return Json(*flag);
    return fail(refuse_value(arg, "write True or False, without quotes").error());
  }
  std::string text;
  MUSTER_TRY_STATUS(apply_text(arg, text));
  return Json(text);
}

Status apply_option(const KeyValue& arg, const ModelOption& option, ModelArgs& out) {
  if (arg.is_none()) return {};
  MUSTER_TRY(const Json value, option_value(arg, option));
  wire::set_option(option, value, out.options);
  return {};
}

Status apply_fixed(const KeyValue& arg, const FixedModelArg& fixed, ModelArgs& out) {
  const std::optional<bool> flag = arg.as_bool();
  // Python takes the string "false" for true, so a quoted value never matches a truth value.
  const bool is_quoted_bool = !flag && KeyValue{arg.key, arg.value, false}.as_bool();
  const std::string value = !flag ? arg.value : *flag ? "true" : "false";
  const bool matches = !is_quoted_bool && std::ranges::count(fixed.values, value) > 0;
  if (!matches && !arg.is_none()) return refuse_value(arg, fixed.advice);
  const std::string usual = arg.value + " is what muster uses anyway";
  note_no_effect(arg, fixed.reason.empty() ? std::string_view(usual) : fixed.reason, out);
  return {};
}

Status apply_effort(const nlohmann::json& effort, ModelArgs& out) {
  if (*out.template_args.emplace("reasoning_effort", effort).first == effort) return {};
  return fail(Code::kUnsupported, "reasoning_effort has another value in chat_template_args");
}

Status apply_template_arg(const KeyValue& arg, ModelArgs& out) {
  if (arg.is_none()) return {};
  if (arg.key == "enable_thinking") {
    const std::optional<bool> flag = arg.as_bool();
    if (!flag) return refuse_value(arg, "write True or False, without quotes");
    out.template_args[arg.key] = *flag;
    return {};
  }
  const auto args = parse_json(arg.value, arg.value.size());
  if (!args || !args->is_object())
    return refuse_value(arg, R"(write a JSON object, such as {"reasoning_effort": "low"})");
  if (args->contains("reasoning_effort"))
    MUSTER_TRY_STATUS(apply_effort(args->at("reasoning_effort"), out));
  for (const auto& entry : args->items()) out.template_args.emplace(entry.key(), entry.value());
  return {};
}

// processor_args, or one of its keys that lm-eval takes by itself.
Status apply_processor_arg(const KeyValue& arg, ModelArgs& out) {
  if (arg.is_none()) return {};
  Json given = parse_json(arg.value, wire::kMaxProcessorBytes).value_or(Json());
  if (arg.key != wire::kProcessorArgs) {
    if (!given.is_number_unsigned()) return refuse_value(arg, "give a whole number of pixels");
    given = Json{{arg.key, given}};
  }
  if (!given.is_object())
    return refuse_value(arg, R"(write a JSON object, such as {"do_image_splitting": false})");
  Json args = wire::processor_args(out.options);
  args.update(given);
  wire::set_processor(nullptr, args, out.options);
  return {};
}

Status apply_memory_share(const KeyValue& arg, ModelArgs& out) {
  if (arg.is_none()) return {};
  double share = 0;
  if (!CLI::detail::lexical_cast(arg.value, share) || !(share > 0 && share <= 1))
    return refuse_value(arg, "give a share of the card above 0 and at most 1, such as 0.8");
  out.gpu_memory_utilization = share;
  return {};
}

// kNotFound: no table has the argument.
Status apply_model_arg(const KeyValue& arg, ModelArgs& out) {
  if (arg.key == "dtype") return apply_dtype(arg, out);
  if (arg.key == "pretrained") return apply_text(arg, out.pretrained);
  if (arg.key == "revision") return apply_text(arg, out.revision);
  if (arg.key == "think_end_token") return apply_text(arg, out.think_end_token);
  // "none" is an effort too, whereas Python's None leaves the template's default.
  if (arg.key == "reasoning_effort")
    return arg.value == "None" ? Status() : apply_effort(arg.value, out);
  if (arg.key == "enable_thinking" || arg.key == "chat_template_args")
    return apply_template_arg(arg, out);
  if (arg.key == wire::kProcessorArgs || arg.key == "min_pixels" || arg.key == "max_pixels")
    return apply_processor_arg(arg, out);
  for (const ModelOption& option : kModelOptions) {
    if (arg.key == option.name && option.type != ModelOption::Type::kProcessor)
      return apply_option(arg, option, out);
  }
  if (const auto found = fixed_model_args().find(arg.key); found != fixed_model_args().end()) {
    return apply_fixed(arg, found->second, out);
  }
  const auto harmless = harmless_model_args().find(arg.key);
  if (harmless == harmless_model_args().end()) return fail(Code::kNotFound, arg.key);
  note_no_effect(arg, harmless->second, out);
  return {};
}

// Returns the refusals of arguments that have different values under their two names.
std::vector<std::string> rename_model_args(std::vector<KeyValue>& args) {
  std::vector<std::string> refusals;
  for (const auto& [other, own] : kRenamedModelArgs) {
    const auto renamed = std::ranges::find(args, other, &KeyValue::key);
    const auto given = std::ranges::find(args, own, &KeyValue::key);
    if (renamed == args.end()) continue;
    if (given != args.end() && !given->is_none() && !renamed->is_none() &&
        given->value != renamed->value) {
      refusals.push_back(fmt::format("{}={} and {}={} are one setting; remove one", other,
                                     renamed->value, own, given->value));
    }
    renamed->key = own;
  }
  return refusals;
}

std::string refusal_of_unknown_args(const std::vector<std::string>& keys) {
  const bool is_one = keys.size() == 1;
  return fmt::format(
      "'{}' {} not supported and could change the scores; remove {}, or save the model with {} and "
      "pass that directory. muster applies {}",
      fmt::join(keys, "', '"), is_one ? "is" : "are", is_one ? "it" : "them",
      is_one ? "this setting" : "these settings", applied_model_args());
}

Result<ModelArgs> read_model_args(const std::vector<std::string>& words, bool has_own_worker) {
  MUSTER_TRY(auto args, parse_key_values(words));
  ModelArgs out;
  std::vector<std::string> refusals = rename_model_args(args), unknown, scheduling;
  for (const KeyValue& arg : args) {
    const bool is_share = arg.key == "gpu_memory_utilization";
    if (std::ranges::count(kSchedulingArgs, arg.key) > 0 && !(is_share && has_own_worker)) {
      scheduling.push_back(arg.key);
      continue;
    }
    const Status applied = is_share ? apply_memory_share(arg, out) : apply_model_arg(arg, out);
    if (applied) continue;
    (applied.error().code == Code::kNotFound ? unknown : refusals)
        .push_back(applied.error().message);
  }
  if (!unknown.empty()) refusals.push_back(refusal_of_unknown_args(unknown));
  if (!refusals.empty())
    return fail(Code::kUnsupported, fmt::format("{}", fmt::join(refusals, ". ")));
  if (!scheduling.empty()) {
    out.notes.push_back(
        fmt::format("--model_args {} {} no effect: each worker plans its own memory and batches",
                    fmt::join(scheduling, ", "), scheduling.size() == 1 ? "has" : "have"));
  }
  return out;
}

}  // namespace

Result<ModelArgs> parse_model_args(const std::vector<std::string>& words, bool has_own_worker) {
  auto args = read_model_args(words, has_own_worker);
  if (!args) return fail(args.error().in("--model_args"));
  return args;
}

Status check_generation_args(const std::vector<std::string>& words) {
  MUSTER_TRY(const auto args, parse_key_values(words));
  for (const KeyValue& arg : args) {
    if (arg.is_none()) continue;
    if (arg.key == "truncation" && arg.as_bool().value_or(true)) {
      return fail(Code::kUnsupported,
                  "--model_args: truncation=True is not supported for tasks that generate text, "
                  "because the pool cuts a long prompt from the left; remove it");
    }
  }
  return {};
}

std::string applied_model_args() {
  std::string names =
      "pretrained, revision, dtype, enable_thinking, reasoning_effort, think_end_token, "
      "chat_template_args";
  for (const ModelOption& option : kModelOptions) {
    if (option.type != ModelOption::Type::kProcessor) names.append(", ").append(option.name);
  }
  return names + ", processor_args, min_pixels and max_pixels";
}

}  // namespace muster::cli
