#include "eval/tasks/kl_divergence.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "eval/few_shot.h"
#include "eval/tasks/task.h"
#include "eval/text.h"

namespace muster::eval {
namespace {

// English of this length has about 140 tokens, which all get a list.
constexpr size_t kPieceBytes = 600, kMaxPieceBytes = 700, kMaxFirstWordBytes = 40;
// Each takes about 35 kB for each model and vote.
constexpr int64_t kMaxDivergenceItems = 4096;
constexpr std::string_view kPieceSpaces = " \t\r\n";

struct TextPiece {
  std::string_view context, continuation;
};

size_t character_start(std::string_view text, size_t at) {
  while (at > 0 && (static_cast<unsigned char>(text[at]) & 0xC0U) == 0x80U) --at;
  return at;
}

// A piece ends before white space, where tokenizers split too, if its second half has any.
size_t piece_length(std::string_view text) {
  if (text.size() <= kMaxPieceBytes) return text.size();
  const size_t space = text.find_last_of(kPieceSpaces, kPieceBytes);
  const size_t last = space == text.npos ? space : text.find_last_not_of(kPieceSpaces, space);
  return last != text.npos && last >= kPieceBytes / 2 ? last + 1
                                                      : character_start(text, kPieceBytes);
}

// Whether the text has a character of a script that puts no spaces between words. UTF-8 sorts as
// its code points do.
bool has_unspaced_script(std::string_view text) {
  using Range = std::pair<std::string_view, std::string_view>;  // Without its end.
  constexpr auto kScripts =
      std::to_array<Range>({{"\u0E00", "\u10A0"},    // Thai, Lao, Tibetan, Myanmar.
                            {"\u1780", "\u1800"},    // Khmer.
                            {"\u3040", "\u3130"},    // Kana and Bopomofo.
                            {"\u3400", "\uA000"}});  // Han.
  const auto begins_text = [&](const Range& script) {
    return text >= script.first && text < script.second;
  };
  while (!text.empty() && std::ranges::none_of(kScripts, begins_text)) text.remove_prefix(1);
  return !text.empty();
}

// Returns whether the text has any.
bool add_text_pieces(std::string_view text, std::vector<TextPiece>& pieces) {
  const size_t before = pieces.size();
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(kPieceSpaces)));
  size_t word = text.find_first_of(kPieceSpaces);
  const size_t end = text.find_last_not_of(kPieceSpaces) + 1;
  if (std::min(word, text.size()) > kMaxFirstWordBytes) {  // A script without spaces.
    word = character_start(text, kMaxFirstWordBytes / 4);
  } else if (word >= end) {
    if (!has_unspaced_script(text)) return false;
    word = character_start(text, std::min(kMaxFirstWordBytes / 4, end / 2));
  }
  std::string_view context = text.substr(0, word);
  for (text.remove_prefix(word); !text.empty(); text.remove_prefix(context.size())) {
    const std::string_view own = text.substr(0, piece_length(text));
    if (!strip(context).empty() && !strip(own).empty()) pieces.push_back({context, own});
    context = own;
  }
  return pieces.size() > before;
}

Item item_of_piece(const TextPiece& piece, size_t number) {
  const std::string context(piece.context), scored(piece.continuation);
  return {.doc_id = static_cast<int64_t>(number),
          .requests = {{.context = context, .continuation = scored, .lists_tokens = true}},
          .doc = {{"context", context}, {"text", scored}},
          .target = scored,
          .words = count_words(scored),
          .bytes = std::ssize(scored)};
}

}  // namespace

Result<TaskData> build_divergence_task(const std::string& name,
                                       std::span<const std::string_view> texts,
                                       std::optional<double> limit, std::optional<int64_t> subset) {
  std::vector<TextPiece> pieces;
  size_t skipped = 0;
  for (const std::string_view text : texts) skipped += add_text_pieces(text, pieces) ? 0 : 1;
  if (pieces.empty()) return fail(Code::kUnsupported, "no text has more than one word");
  const int64_t count = limited(std::ssize(pieces), limit);
  if (std::min(count, subset.value_or(count)) > kMaxDivergenceItems) {
    return fail(Code::kUnsupported, "its texts make " + std::to_string(count) +
                                        " items, and the limit for a KL divergence is " +
                                        std::to_string(kMaxDivergenceItems) +
                                        "; a few hundred are enough, so pass --subset 500");
  }
  Task task{.name = name, .version = "1.0"};
  task.scoring = {.output = Output::kRolling,
                  .metrics = {{.name = "bits_per_byte",
                               .measure = Measure::kLoglikelihood,
                               .aggregation = Aggregation::kBitsPerByte,
                               .is_main = true}}};
  task.config = {{"doc_to_text", "context"}, {"doc_to_target", "text"}};
  TaskData data{.task = name,
                .version = task.version,
                .documents = std::ssize(pieces),
                .scoring = task.scoring};
  if (skipped > 0) data.note = "texts of one word were left out: " + std::to_string(skipped);
  for (size_t i = 0; std::cmp_less(i, count); ++i)
    data.items.push_back(item_of_piece(pieces[i], i));
  MUSTER_TRY(data.config, task_config(task, {.limit = limit}));
  return data;
}

bool is_divergence_task(const TaskData& task) {
  if (task.items.empty()) return false;
  const Item first = task.items.read(0, Detail::kScoring);
  return !first.requests.empty() && first.requests.front().lists_tokens;
}

}  // namespace muster::eval
