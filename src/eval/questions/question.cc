#include "eval/questions/question.h"

#include <algorithm>
#include <utility>

#include "eval/files/documents.h"
#include "eval/files/responses.h"
#include "eval/files/table.h"
#include "eval/images/markers.h"
#include "eval/text.h"
#include "eval/values/lists.h"

namespace muster::eval {
namespace {

struct QuestionField {
  const char* key;
  bool is_whole;  // Otherwise a template usually adds the task or the options to it.
};

// The first one that a document fills is its question. Beside another, `context` is a passage.
constexpr QuestionField kQuestionFields[] = {
    {"question", true}, {"Question", true},       {"problem", true}, {"Problem", true},
    {"input", true},    {"query", false},         {"ctx", false},    {"sentence", false},
    {"goal", false},    {"question_stem", false}, {"context", true}, {"text", false},
    {"prompt", false}};

// The bytes of the instructions and examples. A malformed item has none.
size_t preamble_bytes(std::string_view context, int64_t examples_bytes) {
  const auto at = static_cast<size_t>(std::max<int64_t>(examples_bytes, 0));
  if (at >= context.size()) return at == context.size() ? at : 0;
  const bool splits_character = (static_cast<unsigned char>(context[at]) & 0xC0U) == 0x80U;
  return splits_character ? 0 : at;
}

std::string_view first_context(const Item& item) {
  return item.requests.empty() ? std::string_view() : item.requests.front().context;
}

std::string_view preamble_of(const Item& item) {
  const std::string_view context = first_context(item);
  return context.substr(0, preamble_bytes(context, item.examples_bytes));
}

// A request without a context has that of the first.
std::string_view context_of_request(const Item& item, size_t index) {
  const std::string& own = item.requests[index].context;
  return own.empty() ? first_context(item) : own;
}

bool is_rolling_item(const Item& item) {
  return !item.requests.empty() && item.requests.front().kind == Kind::kRolling;
}

struct ContextGap {
  size_t before = 0, after = 0;  // Bytes of whole words that all contexts share.
};

std::optional<ContextGap> context_gap(const Item& item) {
  const std::string_view first = first_context(item);
  size_t before = first.size(), after = first.size(), shortest = first.size();
  bool differ = false;
  for (size_t i = 1; i < item.requests.size(); ++i) {
    const std::string_view other = context_of_request(item, i);
    if (other.data() == first.data() || other == first) continue;
    differ = true;
    shortest = std::min(shortest, other.size());
    before = std::min<size_t>(before, std::ranges::mismatch(first, other).in1 - first.begin());
    const auto ends = std::mismatch(first.rbegin(), first.rend(), other.rbegin(), other.rend());
    after = std::min<size_t>(after, ends.first - first.rbegin());
  }
  if (!differ) return std::nullopt;
  before = first.substr(0, before).find_last_of(" \n") + 1;
  after = std::min(after, shortest - before);
  const size_t rest = first.find_first_of(" \n<", first.size() - after);  // "<" begins a marker.
  return ContextGap{before, rest == std::string_view::npos ? 0 : first.size() - rest};
}

std::string scored_choice(const Item& item, size_t index, std::optional<ContextGap> gap) {
  const Json& listed = get_or_null(item.doc, "choices");
  if (listed.is_array() && listed.size() == item.requests.size() && listed[index].is_string())
    return listed[index].get<std::string>();
  if (!gap) return item.requests[index].continuation;
  const Json& option = get_or_null(item.doc, "option" + std::to_string(index + 1));
  if (option.is_string()) return option.get<std::string>();
  const std::string_view context = context_of_request(item, index);
  return strip(context.substr(gap->before, context.size() - gap->before - gap->after));
}

// The context of a file's conversation is its transcript, in which earlier turns may have answers.
std::string_view last_user_turn(std::string_view text) {
  constexpr std::string_view kFirstTurn = "user: ", kLaterTurn = "\n\nuser: ";
  if (const size_t at = text.rfind(kLaterTurn); at != std::string_view::npos)
    return text.substr(at + kLaterTurn.size());
  return text.substr(text.starts_with(kFirstTurn) ? kFirstTurn.size() : 0);
}

std::string last_user_message(const Json& messages) {
  std::string text;
  for (const Json& message : messages) {
    if (get_or_null(message, "role") == "user") text = get_string(message, "content").value_or("");
  }
  return text;
}

// Each example has at least two messages, so the document's own are never removed.
Json without_example_turns(Json messages, int64_t examples) {
  const auto first = std::find_if(messages.begin(), messages.end(), [](const Json& message) {
    return get_or_null(message, "role") != "system";
  });
  const int64_t count = 2 * std::clamp<int64_t>(examples, 0, INT32_MAX);
  if (messages.end() - first > count) messages.erase(first, first + count);
  return messages;
}

}  // namespace

ItemQuestion question_of(const Item& item, Preamble preamble) {
  ItemQuestion question(item, preamble);
  const bool predicts_end =
      item.requests.size() == 1 && item.requests.front().kind == Kind::kLoglikelihood;
  for (const auto& [key, is_whole] : kQuestionFields) {
    const auto* text = get_or_null(item.doc, key).get_ptr<const std::string*>();
    if (text == nullptr || text->empty()) continue;
    if (predicts_end && key == std::string_view("text")) {
      question.predicted_ = text;
    } else {
      (is_whole ? question.whole_ : question.part_) = text;
    }
    break;
  }
  // A table's row has its bare question in `context`, which its `input` repeats.
  if (const std::optional<std::string> input = question.row_input()) {
    const std::string bare = strip(*question.row());
    if (!bare.empty() && input->find(bare) != std::string::npos) question.whole_ = question.row();
  }
  return question;
}

std::string shared_instructions(const ItemList& items) {
  std::optional<std::string> shared;
  for (const Item& item : items) {
    const std::string_view preamble = preamble_of(item);
    if (!shared) shared = std::string(preamble);
    shared->erase(std::ranges::mismatch(*shared, preamble).in1, shared->end());
    if (shared->empty()) break;
  }
  const std::string text = shared.value_or("");
  return text.substr(0, text.find_last_of("\n.!?") + 1);
}

size_t folded_bytes(std::string_view context, int64_t examples_bytes, Preamble preamble) {
  const size_t at = preamble_bytes(context, examples_bytes);
  const size_t first_end = context.substr(0, at).find("\n\n");
  const bool has_more = first_end != std::string_view::npos && first_end + 2 < at;
  return preamble.examples > 0 || has_more || at == context.size() ? at : 0;
}

bool ItemQuestion::is_chat() const {
  return item_->messages.is_array() && !item_->messages.empty();
}

std::string ItemQuestion::instructions() const {
  if (!is_chat())
    return std::string(preamble_.examples > 0 ? preamble_.instructions : preamble_of(*item_));
  std::string text;
  for (const Json& message : item_->messages) {
    if (get_or_null(message, "role") == "system")
      text.append(text.empty() ? "" : "\n\n").append(get_string(message, "content").value_or(""));
  }
  return text;
}

bool ItemQuestion::locates_examples() const { return !is_chat() && item_->examples_bytes > 0; }

std::string_view ItemQuestion::own_context(size_t request) const {
  if (request >= item_->requests.size()) return {};
  const std::string_view context = item_->requests[request].context;
  return context.substr(is_chat() ? 0 : preamble_bytes(context, item_->examples_bytes));
}

std::string ItemQuestion::prompt() const {
  std::string text = last_user_message(item_->messages);
  if (!text.empty() || item_->requests.empty()) return text;
  const Request& first = item_->requests.front();
  if (is_rolling_item(*item_)) return first.continuation;
  text = first.context;
  size_t begin = preamble_bytes(text, item_->examples_bytes);
  if (const std::optional<ContextGap> gap = context_gap(*item_)) {
    text.replace(gap->before, text.size() - gap->before - gap->after, "_");
    text += first.continuation;
    begin = std::min(begin, gap->before);
  }
  return begin < text.size() ? text.substr(begin) : text;
}

std::string ItemQuestion::text() const { return whole_ != nullptr ? *whole_ : prompt(); }

std::string ItemQuestion::last_turn() const {
  std::string turn = whole_ != nullptr ? std::string(last_user_turn(*whole_)) : prompt();
  if (find_image_marker(turn)) turn = strip(replace_image_markers(turn, ""));
  return turn;
}

std::string ItemQuestion::shown() const { return part_ != nullptr ? *part_ : text(); }

std::string ItemQuestion::shown_turn() const {
  return whole_ != nullptr && row() != nullptr ? std::string(last_user_turn(*whole_)) : shown();
}

bool ItemQuestion::shows_prompt() const {
  return whole_ == nullptr && part_ == nullptr && !item_->requests.empty() &&
         !is_rolling_item(*item_) && last_user_message(item_->messages).empty();
}

std::string_view ItemQuestion::predicted_text() const {
  return predicted_ != nullptr ? *predicted_ : std::string_view();
}

Json ItemQuestion::messages() const {
  if (is_chat()) return without_example_turns(item_->messages, preamble_.examples);
  Json messages = Json::array();
  const auto add = [&](const char* role, std::string_view content) {
    messages.push_back({{"role", role}, {"content", std::string(content)}});
  };
  const std::string_view own = own_context(0);
  const std::string asked = row_input().value_or(whole_ != nullptr ? *whole_ : "");
  const size_t at = asked.empty() ? std::string_view::npos : own.rfind(asked);
  const size_t begin = at == 0 || at == std::string_view::npos ? 0 : own.rfind('\n', at - 1) + 1;
  if (const std::string system = instructions(); !files::is_blank(system)) add("system", system);
  if (!files::is_blank(own.substr(0, begin))) add("context", own.substr(0, begin));
  if (!own.empty()) add("user", own.substr(begin));
  return messages;
}

std::vector<std::string> ItemQuestion::listed_choices() const {
  for (const char* key : {"choices", "options"}) {
    const Json& value = get_or_null(item_->doc, key);
    const Json& list = value.is_object() ? get_or_null(value, "text") : value;
    if (list.is_array()) return files::texts_of(list).value_or(std::vector<std::string>());
  }
  return {};
}

std::vector<std::string> ItemQuestion::scored_choices() const {
  std::vector<std::string> choices(item_->requests.size());
  if (is_rolling_item(*item_)) return choices;
  const std::optional<ContextGap> gap = context_gap(*item_);
  for (size_t i = 0; i < choices.size(); ++i) choices[i] = scored_choice(*item_, i, gap);
  return choices;
}

bool ItemQuestion::has_gap() const { return context_gap(*item_).has_value(); }

ItemQuestion::Targets ItemQuestion::targets() const {
  const std::string& target = item_->target;
  // The document has the target with its type, so a text that only looks like a list stays a text.
  if (get_or_null(item_->doc, "target") == target && !files::is_blank(target)) return {{target}};
  Targets targets{values::answers_in_text(target)};
  targets.is_array = !targets.accepted.empty() && targets.accepted.front() != target;
  return targets;
}

std::string ItemQuestion::images() const { return markers_of_document(item_->doc); }

const std::string* ItemQuestion::row() const {
  if (!files::is_file_row(item_->doc)) return nullptr;
  return get_or_null(item_->doc, "context").get_ptr<const std::string*>();
}

std::optional<std::string> ItemQuestion::row_input() const {
  if (!item_->doc.contains(files::kInputKey) || row() == nullptr) return std::nullopt;
  return get_string(item_->doc, files::kInputKey).value_or("");
}

}  // namespace muster::eval
