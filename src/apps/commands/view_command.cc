// The command view: the website on the runs that a command's own pool has kept.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <future>
#include <iostream>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "apps/commands/commands.h"
#include "apps/commands/view_link.h"
#include "base/http/url.h"
#include "base/printable.h"
#include "cli/flags/flag_checks.h"
#include "cli/local/kept_runs.h"
#include "cli/runs/run_lookup.h"
#include "client/pool_client.h"
#include "client/rescoring.h"
#include "io/database/accounts/drawn_words.h"
#include "io/listening_socket.h"
#include "io/stop_signal.h"
#include "web/website.h"
#include "wire/runs/experiment.h"
#include "wire/runs/run_name.h"
#include "wire/runs/submitters.h"
#include "wire/runs/unfinished_run.h"

namespace muster::apps {
namespace {

constexpr const char* kViewHost = "127.0.0.1";
constexpr size_t kMaxSearchBytes = 200;  // As on the website.

struct ViewOptions {
  std::string run;
  int port = 0;
  bool no_browser = false;
};

void say_to_viewer(const std::string& text) {
  std::fprintf(stderr, "muster: %s\n", printable(text, 1000).c_str());
}

io::DatabaseAddress kept_runs_address() {
  return io::DatabaseAddress::of_file(cli::kept_runs_file());
}

// The server that changes the kept runs. None if the store can only be read.
Result<std::optional<cli::RunSource>> open_kept_runs() {
  cli::ServerAddress local;
  local.local = true;
  auto source = cli::RunSource::open(local);
  if (source) return std::optional(std::move(*source));
  if (!io::Archive(kept_runs_address()).pool()) return fail(source.error());
  say_to_viewer("runs cannot be renamed or removed: " + source.error().message);
  return std::nullopt;
}

Result<std::vector<pb::JobRow>> search_kept_runs(const std::string& text) {
  return io::Archive(kept_runs_address())
      .runs({.text = text, .viewer = wire::JobViewer::all_seeing(), .is_abridged = true}, {},
            io::Archive::kMostRuns);
}

// The page of the latest experiment that has this name or a part of this name, or of the run if the
// name means only one. Empty if there is no such experiment.
Result<std::string> experiment_view_page(const std::string& name) {
  constexpr size_t kMaxNamesakes = 100;  // Later experiments may have names in its group.
  const io::ExperimentFilter filter{.viewer = wire::JobViewer::all_seeing(), .name = name};
  io::Archive archive(kept_runs_address());
  MUSTER_TRY(const auto found, archive.experiments(filter, kMaxNamesakes));
  const std::vector<pb::ExperimentEntry> entries = wire::resolve_name(name, found, {});
  const auto named = std::ranges::find_if(found, [&](const pb::Experiment& one) {
    return !one.name().empty() && wire::is_selected_by(name, one.name());
  });
  if (named == found.end() || entries.empty()) return "";
  if (entries.size() == 1 && entries.front().runs_size() == 1) {
    const pb::ExperimentRun& run = entries.front().runs(0);
    MUSTER_TRY(const auto kept, archive.run(run.job(), run.run(), filter.viewer));
    // Until its command has kept the run, an earlier run may have that number.
    if (kept && (run.accepted_at_ms() == 0 || run.accepted_at_ms() == kept->accepted_at_ms()))
      return "jobs/" + run.job() + "/" + std::to_string(run.run());
  }
  return "experiments/" + named->id();
}

// The page of the experiment or run that `text` names, or else the list of the runs that match it.
// The path has no leading slash.
Result<std::string> first_view_page(const std::string& text) {
  if (text.empty()) return "";
  // A read-only store of an earlier release has no experiments.
  if (auto page = experiment_view_page(text); page && !page->empty()) return page;
  cli::RunName asked{.job = text};
  if (wire::looks_like_job_id(text)) asked = cli::parse_run_name(text).value_or(asked);
  MUSTER_TRY(auto runs, search_kept_runs(asked.job));
  if (asked.run != 0)
    std::erase_if(runs, [&](const pb::JobRow& run) { return run.run() != asked.run; });
  if (runs.empty()) {
    return fail(Code::kNotFound,
                "no kept run matches '" + text + "'; 'muster jobs --local' lists them");
  }
  const auto has_other_name = [&](const pb::JobRow& run) {
    return wire::run_name(wire::JobViewer::all_seeing(), run) != text;
  };
  if (!std::ranges::all_of(runs, has_other_name)) std::erase_if(runs, has_other_name);
  if (!std::ranges::all_of(runs, wire::is_snapshot)) std::erase_if(runs, wire::is_snapshot);
  const pb::JobRow& latest = runs.front();
  if (std::ranges::all_of(runs, [&](const pb::JobRow& run) { return run.job() == latest.job(); }))
    return "jobs/" + latest.job() + "/" + std::to_string(latest.run());
  return "jobs?q=" + url_encoded(asked.job, "");
}

Result<std::unique_ptr<web::Website>> open_view(const std::optional<cli::RunSource>& source,
                                                int port, const std::string& key) {
  web::Website::Options options{.address = {kViewHost, port}, .database = kept_runs_address()};
  options.status = []() -> Result<pb::PoolStatus> {
    pb::PoolStatus no_machines;
    no_machines.set_version(MUSTER_VERSION);
    return no_machines;
  };
  const bool is_writable = ::access(cli::kept_runs_file().c_str(), W_OK) == 0;
  if (source && is_writable) {
    options.acts.change_job = [access = source->access()](const pb::ChangeJob& change) {
      return client::PoolClient(access).change_job(change);
    };
  }
  options.on_news = say_to_viewer;
  options.policy.view_key = key;
  options.current_rules = client::regrade_without_python;
  return web::Website::open(std::move(options));
}

// The website's own error would name the flag --listen.
Status check_view_port(int port) {
  if (port == 0) return {};
  MUSTER_TRY(const int socket, io::open_listening_socket({kViewHost, port}, "--port"));
  const Descriptor closed(socket);
  return {};
}

void announce_view(const std::string& link, int port) {
  if (const auto runs = search_kept_runs(""); runs && runs->empty()) {
    say_to_viewer(
        "no runs are kept yet; they appear here when they start. Start one with: muster run "
        "--local "
        "--llm_name MODEL --tasks TASK");
  }
  if (const std::string tunnel = ssh_tunnel_command(port); !tunnel.empty()) {
    say_to_viewer("first run this on your own computer: " + tunnel);
  }
  say_to_viewer("open this link, and keep it to yourself; Ctrl-C stops the website");
  std::cout << link << '\n' << std::flush;
}

Status serve_view(const ViewOptions& options) {
  std::promise<void> stop;
  std::mutex browser_mutex;
  std::optional<BrowserLaunch> browser;
  io::StopSignal signal;
  MUSTER_TRY_STATUS(check_view_port(options.port));
  MUSTER_TRY(const auto source, open_kept_runs());
  MUSTER_TRY(const std::string page, first_view_page(options.run));
  const std::string key = io::drawn_word();
  MUSTER_TRY(const auto website, open_view(source, options.port, key));
  const std::string link =
      "http://" + Address{kViewHost, website->port()}.text() + "/" + key + "/" + page;
  announce_view(link, website->port());
  const auto stopped = stop.get_future();
  // A shutdown that times out runs no destructors, so the file with the link is deleted first.
  signal.on_stop([&] {
    const std::lock_guard lock(browser_mutex);
    browser.reset();
    stop.set_value();
  });
  if (!options.no_browser && has_desktop()) {
    const std::lock_guard lock(browser_mutex);
    browser.emplace(link);
  }
  // Any listing makes the server refresh its snapshots of unfinished runs.
  while (stopped.wait_for(std::chrono::seconds(3)) != std::future_status::ready) {
    if (source) std::ignore = client::PoolClient(source->access()).list("0000000000000000");
  }
  website->say_bye();
  return {};
}

}  // namespace

void add_view_command(CLI::App& app, cli::Commands& commands) {
  auto options = std::make_shared<ViewOptions>();
  auto* command = app.add_subcommand("view", "Browse the kept local runs in a web browser");
  command
      ->add_option("RUN", options->run,
                   "The name, model or id of the runs to show (default: all runs)")
      ->check(cli::line_of_text(kMaxSearchBytes));
  command->add_option("--port", options->port, "The port on 127.0.0.1 (default: any free one)")
      ->check(CLI::Range(0, 65535));
  command->add_flag("--no_browser", options->no_browser, "Only print the link");
  command->footer("Example:\n  muster view");
  commands["view"] = [options] { return serve_view(*options); };
}

}  // namespace muster::apps
