#include "served/chat/token_limit.h"

#include <algorithm>
#include <cctype>
#include <set>
#include <string>
#include <utility>

#include "base/lower_case.h"
#include "eval/tasks/task_sets.h"
#include "wire/token_limit.h"

namespace muster::served {
namespace {

// What a context leaves beside the prompts of most tasks.
int64_t room_for_text(int64_t context_length) {
  constexpr int64_t kPromptRoomTokens = 4096;
  return context_length - std::min(kPromptRoomTokens, context_length / 2);
}

// The tokenizer is not known, but each word takes at least one token.
int64_t fewest_tokens(std::string_view text) {
  int64_t words = 1;
  for (size_t i = 1; i < text.size(); ++i) words += text[i - 1] == ' ' && text[i] != ' ' ? 1 : 0;
  return words;
}

void lower_token_limit(int64_t room, eval::TaskData& task) {
  task.items = task.items.with_generation([room](size_t, eval::Generation& asked) {
    asked.max_tokens = std::min(asked.max_tokens, static_cast<uint32_t>(room));
  });
  task.config["generation_kwargs"]["max_gen_toks"] = room;
}

void lower_with_note(int64_t from, int64_t to, const std::string& cause, eval::TaskData& task) {
  lower_token_limit(to, task);
  task.note.append(task.note.empty() ? "" : "; ")
      .append("max_gen_toks was lowered from " + std::to_string(from) + " to " +
              std::to_string(to) + ", because " + cause);
}

// The whole numbers that are no part of a name, such as gpt-4o-2024, highest first. "16,384" is
// one, but "[1,8192]" has two.
std::set<uint32_t, std::greater<>> whole_numbers_in(std::string_view text) {
  const auto at = [&](size_t i) {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0;
  };
  const auto is_of_word = [&](size_t i) {
    return std::isalnum(at(i)) != 0 || at(i) == '-' || at(i) == '_';
  };
  std::set<uint32_t, std::greater<>> numbers;
  for (size_t begin = 0; begin < text.size(); ++begin) {
    if (is_of_word(begin - 1)) continue;
    uint64_t number = 0;
    for (size_t end = begin; std::isdigit(at(end)) != 0 && number < INT32_MAX / 10;) {
      number = number * 10 + (at(end++) - '0');
      if (!is_of_word(end)) numbers.insert(static_cast<uint32_t>(number));
      const bool is_separator =
          at(end) == ',' && text.size() > end + 3 &&
          std::min(text.find_first_not_of("0123456789", end + 1), text.size()) == end + 4;
      if (is_separator) ++end;
    }
  }
  return numbers;
}

}  // namespace

std::optional<uint32_t> find_stated_limit(std::string_view error, uint32_t refused,
                                          bool depends_on_prompt,
                                          const std::function<bool(uint32_t)>& takes) {
  // A trivial prompt is shorter than this, with any chat template's system message.
  constexpr uint32_t kTrivialPromptTokens = 1024;
  constexpr int kMaxTriedNumbers = 3;
  // If the prompt and the limit share a number, real prompts need more of it.
  const auto is_context = [&](uint32_t number) {
    return takes(number - std::min(kTrivialPromptTokens, number / 4));
  };
  const auto usable = [&](uint32_t maximum) {
    return depends_on_prompt ? static_cast<uint32_t>(room_for_text(maximum)) : maximum;
  };
  const auto numbers = whole_numbers_in(error);
  int tried = 0;
  for (const uint32_t number : numbers) {
    if (number >= refused || number <= 2 * kProbeTokens || ++tried > kMaxTriedNumbers) continue;
    if (takes(number)) {
      if (number + 1 == refused || !takes(number + 1)) return usable(number);
      break;  // The maximum is higher than this and all further numbers.
    }
    if (takes(number - 1)) return usable(number - 1);
    if (is_context(number)) return static_cast<uint32_t>(room_for_text(number));
  }
  // A context that is as long as the limit, or longer, still has no room for the prompt.
  const auto room = static_cast<uint32_t>(room_for_text(refused));
  const uint32_t highest = numbers.empty() ? 0 : *numbers.begin();
  const bool names_context = lower(error).find("context") != std::string::npos;
  const bool states_context =
      (names_context && highest >= refused) || (depends_on_prompt && highest > refused);
  if (states_context && takes(room)) return room;
  return std::nullopt;
}

uint32_t thinking_limit(Dialect dialect, int64_t context_length) {
  const int64_t room = dialect == Dialect::kVllm ? room_for_text(context_length) : 0;
  return static_cast<uint32_t>(
      std::min<int64_t>(room > 0 ? room : INT32_MAX, eval::kChatTaskTokens));
}

void fit_chat_tasks(Dialect dialect, int64_t context_length, std::vector<eval::TaskData>& tasks) {
  const uint32_t limit = thinking_limit(dialect, context_length);
  for (eval::TaskData& task : tasks) {
    if (eval::is_chat_task(task.task) && limit < eval::kChatTaskTokens)
      lower_token_limit(limit, task);
  }
}

bool make_room_for_thinking(const pb::JobRequest& request, uint32_t limit,
                            std::vector<eval::TaskData>& tasks) {
  bool has_raised = false;
  for (eval::TaskData& task : tasks) {
    const eval::Item first = task.items.read(0, eval::Detail::kScoring);
    if (wire::user_sets_token_limit(request, task) ||
        first.requests.front().generation.max_tokens >= limit)
      continue;
    task.items = task.items.with_generation(
        [limit](size_t, eval::Generation& asked) { asked.max_tokens = limit; });
    has_raised = true;
  }
  return has_raised;
}

void fit_token_limits(int64_t context_length, std::vector<eval::TaskData>& tasks) {
  const int64_t room = room_for_text(context_length);
  for (eval::TaskData& task : tasks) {
    for (size_t i = 0; room > 0 && i < task.items.size(); ++i) {
      const eval::Request request = task.items.read(i, eval::Detail::kRequests).requests.front();
      const int64_t limit = request.generation.max_tokens, prompt = fewest_tokens(request.context);
      if (limit + prompt <= context_length || room + prompt > context_length) continue;
      lower_with_note(limit, room,
                      "the server's context has " + std::to_string(context_length) + " tokens",
                      task);
      break;
    }
  }
}

void fit_stated_limit(uint32_t limit, std::vector<eval::TaskData>& tasks) {
  for (eval::TaskData& task : tasks) {
    uint32_t highest = 0;
    const auto facts = task.items.facts();
    for (const eval::ItemFacts& item : *facts)
      highest = std::max<uint32_t>(highest, item.max_tokens);
    if (highest > limit) lower_with_note(highest, limit, "the server has refused that limit", task);
  }
}

}  // namespace muster::served
