#include "engine/program/requests_file.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "base/json.h"
#include "engine/cores/core_share.h"

namespace muster::engine {
namespace {

constexpr size_t kMaxRequestsBytes = size_t{4} << 30;
constexpr size_t kMaxRequestLineBytes = 16u << 20;

Error at_line(const Error& error, const Path& path, int64_t number) {
  return error.in(path.string() + ":" + std::to_string(number));
}

Result<std::vector<Item>> read_requests(const Path& path,
                                        const std::function<Result<Request>(const Json&)>& parse) {
  MUSTER_TRY(const auto input, read_input(path, kMaxRequestsBytes));
  std::vector<Item> items;
  std::string_view rest = input;
  for (int64_t number = 1; !rest.empty(); ++number) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    if (line.find_first_not_of(" \t\r") == std::string_view::npos) continue;
    auto request = parse_json(line, kMaxRequestLineBytes).and_then(parse);
    if (!request) return fail(at_line(request.error(), path, number));
    items.emplace_back().id = number;
    items.back().requests.push_back(*std::move(request));
  }
  return items;
}

void show_progress(size_t done, size_t total) {
  if (::isatty(STDERR_FILENO) == 0) return;
  std::fprintf(stderr, "\r%zu of %zu requests%s", done, total, done == total ? "\n" : "");
}

}  // namespace

Result<std::vector<Item>> read_score_requests(const Path& path) {
  return read_requests(path, parse_score_request);
}

Result<std::vector<Item>> read_generate_requests(const Path& path, const GenerationConfig& config) {
  auto items = read_requests(path, [&](const Json& line) -> Result<Request> {
    MUSTER_TRY(GenerateRequest request, parse_generate_request(line));
    if (!line.contains("end_tokens")) request.end_tokens = config.end_tokens;
    if (!line.contains("repetition_penalty")) {
      request.decoding.repetition_penalty = config.repetition_penalty;
    }
    return request;
  });
  // Texts start in the order of their items, and those that run together share their prefixes.
  const auto context = [](const Item& item) -> const std::string& {
    return std::get<GenerateRequest>(item.requests.front()).context;
  };
  if (items) std::ranges::stable_sort(*items, {}, context);
  return items;
}

Result<std::string> answer_requests(EngineModel& model, std::vector<Item> items,
                                    const CommandLine& command) {
  const size_t total = items.size();
  CoreShare share(command.threads);
  model.predictor().set_threads(share.begin());
  if (command.what == CommandLine::What::kScore) {
    // All requests are sorted together, so a prefix that the next batch lacks will not come again.
    model.predictor().limit_cache(2 * model.predictor().efficient_batch_tokens() +
                                  model.predictor().limits().max_positions);
  }
  Scheduler scheduler(model, {}, model.predictor().efficient_texts());
  scheduler.add(std::move(items));
  std::map<int64_t, std::string> lines;
  size_t cut = 0;
  while (scheduler.has_work()) {
    model.predictor().set_threads(share.begin());
    for (const Answer& answer : scheduler.step([](int64_t) {})) {
      const auto& responses = answer.responses;
      if (!responses) return fail(at_line(responses.error(), command.requests, answer.item));
      if (answer.is_cut) ++cut;
      lines[answer.item] = to_line(responses->front()).dump();
    }
    show_progress(lines.size(), total);
  }
  if (cut > 0) {
    std::fprintf(stderr, "muster-engine: note: %zu of %zu prompts were cut to fit the model\n", cut,
                 total);
  }
  if (command.prints_stats) {
    const Json stats = {{"requests", total},
                        {"computed_tokens", model.predictor().computed_tokens()}};
    std::fprintf(stderr, "%s\n", stats.dump().c_str());
  }
  std::string output;
  for (const auto& line : lines) output.append(line.second).push_back('\n');
  return output;
}

}  // namespace muster::engine
