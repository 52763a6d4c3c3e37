#include "apps/commands/hub_download.h"

#include <chrono>
#include <cstdio>
#include <mutex>
#include <set>

#include "base/printable.h"
#include "cli/jobs/arithmetic.h"
#include "cli/local/local_run.h"
#include "cli/output/terminal.h"
#include "io/hub/hub.h"

namespace muster::apps {
namespace {

Result<io::HubSettings> hub_settings_of_command(const std::string& proxy) {
  MUSTER_TRY(auto settings, io::HubSettings::from_environment());
  settings.proxy = proxy;
  set_hub_outage_rule(cli::hub_outage_rule(), settings);
  return settings;
}

}  // namespace

void set_hub_outage_rule(const std::string& rule, io::HubSettings& settings) {
  using OnOutage = io::HubSettings::OnOutage;
  settings.on_outage = rule == cli::kUseHubCache    ? OnOutage::kUseCache
                       : rule == cli::kNameHubCache ? OnOutage::kNameCache
                                                    : OnOutage::kFail;
  settings.on_warning = [](const std::string& warning) {
    static std::mutex mutex;
    static std::set<std::string> printed;
    const std::scoped_lock lock(mutex);
    if (!printed.insert(warning).second) return;
    // A coordinator shares only stderr with the terminal, so print_message() would not wrap this.
    const size_t columns = cli::terminal_columns();
    for (const std::string& line : cli::lines_of_words(
             "muster: warning: " + printable(warning, 2000), columns > 0 ? columns : SIZE_MAX))
      std::fprintf(stderr, "%s%s\n", cli::erase_progress(), line.c_str());
  };
}

Result<client::LocalModel> download_from_hub(const pb::JobRequest& request,
                                             const std::string& proxy, const client::Say& say) {
  MUSTER_TRY(const auto settings, hub_settings_of_command(proxy));
  io::Hub hub(settings);
  std::chrono::steady_clock::time_point next_line;
  const auto say_now_and_then = [&](const std::string& progress) {
    const auto now = std::chrono::steady_clock::now();
    if (now < next_line) return;
    next_line = now + std::chrono::seconds(5);
    say(progress);
  };
  const io::Fetch fetch{say_now_and_then, [] { return false; }};

  client::LocalModel local;
  MUSTER_TRY(local.pin, hub.pin(request, fetch.stopped));
  const pb::ModelPin& pin = local.pin;
  const auto folder_of = [&](const pb::ModelPart& part, io::Hub::Part which) -> Result<Path> {
    if (part.path().empty()) return hub.obtain_part(pin, which, fetch);
    return Path(part.path());
  };
  local.model = pin.path();
  if (local.model.empty()) {
    MUSTER_TRY(local.model, hub.obtain(pin, fetch));
  }
  if (pin.options().has_tokenizer()) {
    MUSTER_TRY(local.tokenizer, folder_of(pin.options().tokenizer(), io::Hub::Part::kTokenizer));
  }
  if (pin.options().has_adapter()) {
    MUSTER_TRY(local.adapter, folder_of(pin.options().adapter(), io::Hub::Part::kAdapter));
  }
  return local;
}

Result<pb::ModelPin> pin_on_hub(const pb::JobRequest& request, const std::string& proxy) {
  MUSTER_TRY(auto settings, hub_settings_of_command(proxy));
  settings.on_warning = [](const std::string&) {};  // The coordinator pins it again, and warns.
  io::Hub hub(settings);
  return hub.pin(request, [] { return false; });
}

void find_gguf_models_on_hub(const CLI::App& app) {
  cli::set_gguf_finder([&app](const pb::JobRequest& request) -> std::string {
    auto settings = io::HubSettings::from_environment();
    const auto name = eval::parse_model_name(request.model());
    if (!settings || !name) return "";
    for (const CLI::App* command : app.get_subcommands()) {
      const CLI::Option* proxy = command->get_option_no_throw("--proxy");
      if (proxy != nullptr && !proxy->empty()) settings->proxy = proxy->results().back();
    }
    return io::Hub(*settings).only_gguf_model(*name, request.options().subfolder());
  });
}

}  // namespace muster::apps
