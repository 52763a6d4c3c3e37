#include "apps/doctor/benchmark.h"

#include <gnu/libc-version.h>
#include <spdlog/fmt/fmt.h>
#include <sys/utsname.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "apps/daemon/ability_probe.h"
#include "apps/daemon/hardware.h"
#include "apps/doctor/engine_trial.h"
#include "apps/doctor/random_model.h"
#include "base/byte_size.h"
#include "base/printable.h"
#include "cli/flags/pasted.h"
#include "engine/cores/gpus.h"
#include "eval/text.h"
#include "host/engine_program.h"
#include "wire/model/model_needs.h"

namespace muster::apps::doctor {
namespace {

constexpr size_t kBatchTexts = 16;

volatile std::sig_atomic_t is_benchmark_stopped = 0;

std::string for_bug_report(const std::string& text) {
  std::string home = expanded("~").string();
  while (home.ends_with('/')) home.pop_back();
  return printable(cli::without_tokens(home.empty() ? text : eval::replace_all(text, home, "~")),
                   1000);
}

Json machine_facts(const AbilityProbe::Report& report) {
  utsname system{};
  ::uname(&system);
  const pb::Hardware hardware = this_hardware();
  Json facts = {{"muster", MUSTER_VERSION},
                {"system", std::string("Linux ") + system.release + " " + system.machine +
                               ", glibc " + gnu_get_libc_version()},
                {"cpu", fmt::format("{} x {}, {} of memory", hardware.cores(),
                                    hardware.cpu().empty() ? "core" : hardware.cpu(),
                                    format_bytes(hardware.memory_bytes()))},
                {"gpus", report.cards.empty() ? "none in use" : report.cards}};
  if (const auto gpus = engine::find_gpus()) facts["driver"] = "for CUDA " + gpus->cuda_version;
  if (!report.runtimes.empty()) facts["runtime"] = report.runtimes;
  if (!report.abilities.notice().empty())
    facts["notice"] = for_bug_report(report.abilities.notice());
  facts["model"] = "a random Llama with 50 M parameters, in float32";
  return facts;
}

// Fills `row` as far as the engine gets.
Status try_engine(io::EngineGroup& group, EngineTrial& reference, Json& row) {
  EngineTrial trial(group, [] { return is_benchmark_stopped != 0; });
  const auto start = std::chrono::steady_clock::now();
  MUSTER_TRY_STATUS(trial.load());
  row["load_seconds"] =
      std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  row["numeric_class"] = printable(group.numeric_class());
  MUSTER_TRY(const auto agreement, trial.compare_with(reference));
  MUSTER_TRY(row["scoring_speed"], trial.scoring_speed());
  MUSTER_TRY(row["generation_speed"], trial.generation_speed(1));
  MUSTER_TRY(row["batch_generation_speed"], trial.generation_speed(kBatchTexts));
  row.update({{"ok", agreement.holds()},
              {"difference", agreement.difference},
              {"tolerance", agreement.tolerance},
              {"same_digest", agreement.has_same_digest},
              {"texts", agreement.texts},
              {"accepted_texts", agreement.accepted_texts}});
  return {};
}

void print_fact(const std::string& name, const std::string& value) {
  std::printf("%-13s %s\n", name.c_str(), value.c_str());
  std::fflush(stdout);
}

void print_engine_row(const Json& row) {
  const auto number = [&](const char* key) { return row.at(key).get<double>(); };
  if (row.contains("numeric_class")) {
    print_fact("  class", row.at("numeric_class").get<std::string>());
    print_fact("  load", fmt::format("{:.1f} s", number("load_seconds")));
  }
  if (row.contains("error")) return print_fact("  FAILED", row.at("error").get<std::string>());
  print_fact("  scoring", fmt::format("{:.0f} tokens/s", number("scoring_speed")));
  print_fact("  generation", fmt::format("{:.0f} tokens/s with 1 text per engine, {:.0f} with {}",
                                         number("generation_speed"),
                                         number("batch_generation_speed"), kBatchTexts));
  print_fact("  answers",
             fmt::format("{} with the reference: scores differ by {:.1e} per token (limit {:.1e}), "
                         "{:.0f} of {:.0f} sampled texts accepted",
                         row.at("ok") == true ? "agree" : "DISAGREE", number("difference"),
                         number("tolerance"), number("accepted_texts"), number("texts")));
  if (row.at("same_digest") == false) print_fact("  digest", "DIFFERS from the reference");
}

Status benchmark_in(const Path& folder, const WorkerOptions& options,
                    const AbilityProbe::Report& report, bool as_json) {
  Json output = machine_facts(report);
  for (const auto& fact : output.items()) {
    if (!as_json) print_fact(fact.key(), fact.value().get<std::string>());
  }
  MUSTER_TRY(const pb::ModelPin pin, write_random_model(folder));
  if (const Status able = wire::can_run(report.abilities, pin); !able) {
    return fail(Code::kFailed, for_bug_report("this machine " + able.error().message));
  }
  const io::EngineGroup::Model model{pin, {.model = folder}};
  const io::EngineGroup::Settings settings{.program = host::engine_program(),
                                           .threads = options.threads};
  // The native engine checks at each start that it gives the same bits as on every other machine.
  io::EngineGroup native(settings, model, {kNativeEngine.name, std::vector<std::vector<int>>(1)});
  EngineTrial reference(native, [] { return is_benchmark_stopped != 0; });
  if (const Status loaded = reference.load(); !loaded) {
    return fail(loaded.error().code,
                for_bug_report("the native engine: " + loaded.error().message));
  }
  size_t failed = 0;
  for (const wire::Placement& placement : wire::placements(report.abilities, pin)) {
    io::EngineGroup group(settings, model, placement);
    if (!as_json) std::printf("\n%s\n", group.describe().c_str());
    Json row = {{"engine", placement.engine},
                {"device", group.on_gpu() ? "cuda" : "cpu"},
                {"copies", group.size()},
                {"ok", false}};
    const Status tried = try_engine(group, reference, row);
    if (is_benchmark_stopped != 0) return fail(Code::kInterrupted, "interrupted");
    if (!tried) row["error"] = for_bug_report(tried.error().message);
    if (!as_json) print_engine_row(row);
    failed += row["ok"] == true ? 0 : 1;
    output["engines"].push_back(std::move(row));
  }
  output["ok"] = failed == 0;
  if (as_json) std::printf("%s\n", output.dump().c_str());
  if (failed == 0) return {};
  return fail(Code::kFailed,
              fmt::format("{} of {} engines failed or disagreed; please report this output", failed,
                          output["engines"].size()));
}

}  // namespace

Status run_benchmark(const WorkerOptions& options, bool as_json) {
  if (options.engine == kLlamaEngine.name)
    return fail(Code::kUnsupported,
                "--benchmark does not measure the llama engine; remove --engine");
  MUSTER_TRY(AbilityProbe probe, AbilityProbe::create(options));
  const AbilityProbe::Report report = probe.run();
  std::error_code error;
  std::string folder = std::filesystem::temp_directory_path(error) / "muster-benchmark-XXXXXX";
  if (error || ::mkdtemp(folder.data()) == nullptr) {
    return fail(Code::kDisk,
                "cannot create a temporary directory; set TMPDIR to one with 100 MB free");
  }
  // The folder is also removed after Ctrl-C.
  for (const int signal : {SIGINT, SIGTERM})
    (void)std::signal(signal, [](int) { is_benchmark_stopped = 1; });
  Status done = benchmark_in(folder, options, report, as_json);
  std::filesystem::remove_all(folder, error);
  return done;
}

}  // namespace muster::apps::doctor
