#include "web/items/questions.h"

#include <algorithm>
#include <optional>

#include "eval/item.h"
#include "web/items/conversation.h"
#include "wire/bounds.h"
#include "wire/pages/item_requests.h"
#include "wire/pages/pages.h"

namespace muster::web {
namespace {

std::string text_of(const Json& doc, std::initializer_list<const char*> keys) {
  for (const char* key : keys) {
    const auto found = doc.find(key);
    if (found != doc.end() && found->is_string()) return found->get<std::string>();
  }
  return "";
}

bool continues_a_character(char byte) { return (byte & 0xC0) == 0x80; }

// The length of the beginning that all contexts share, up to a space or a line break.
size_t shared_bytes(const wire::PackedRequests& requests) {
  const std::string& first = requests[0].context();
  size_t shared = first.size();
  bool differ = false;
  for (const pb::Request& request : requests) {
    if (!request.has_context() || request.context() == first) continue;
    const std::string& other = request.context();
    const auto end = std::mismatch(first.begin(), first.end(), other.begin(), other.end()).first;
    shared = std::min(shared, static_cast<size_t>(end - first.begin()));
    differ = true;
  }
  if (!differ) return std::string::npos;
  const size_t space = std::string_view(first).substr(0, shared).find_last_of(" \n");
  return space == std::string::npos ? 0 : space + 1;
}

void take_requests(const wire::PackedRequests& requests, Question& question) {
  if (requests.empty()) return;
  const pb::Request& first = requests[0];
  if (first.kind() == pb::REQUEST_KIND_ROLLING) {
    question.kind = eval::Kind::kRolling;
    question.prompt = first.continuation();
    question.choices.resize(static_cast<size_t>(requests.size()));
    return;
  }
  if (first.kind() == pb::REQUEST_KIND_GENERATE) question.kind = eval::Kind::kGenerate;
  question.generation = wire::from_message(first.generation());
  const size_t shared = shared_bytes(requests);
  question.prompt = first.context().substr(0, shared);
  for (const pb::Request& request : requests) {
    question.choices.push_back(request.continuation());
    if (shared == std::string::npos) continue;
    question.contexts.emplace_back();
    if (request.has_context()) question.contexts.back() = request.context().substr(shared);
  }
}

std::vector<std::string> options_of(const Question& question, const Json& doc) {
  const Json& texts = get_or_null(doc, "choices");
  std::vector<std::string> options;
  for (size_t i = 0; i < question.choices.size(); ++i) {
    const bool is_listed = texts.is_array() && i < texts.size() && texts[i].is_string();
    options.push_back(in_a_line(is_listed ? texts[i].get<std::string>() : question.choices[i],
                                Question::kMostOption));
  }
  return options;
}

// The bytes at the prompt's beginning that are examples. Without shots, a single paragraph before
// the question is the task's description.
size_t examples_in(std::string_view prompt, int64_t before_question, int64_t shots) {
  const auto at = static_cast<size_t>(std::max<int64_t>(0, before_question));
  if (at >= prompt.size() || continues_a_character(prompt[at])) return at == prompt.size() ? at : 0;
  const size_t first_end = prompt.substr(0, at).find("\n\n");
  const bool has_more = first_end != std::string_view::npos && first_end + 2 < at;
  return shots > 0 || has_more ? at : 0;
}

// The document's question if it has one. Otherwise the end of the prompt, where the question is.
std::string headline_of(const Question& question, const Json& doc) {
  std::string text = text_of(doc, {"question", "query", "ctx", "sentence", "goal", "question_stem",
                                   "context", "text", "problem", "Question", "prompt"});
  for (auto turn = question.messages.rbegin(); text.empty() && turn != question.messages.rend();
       ++turn) {
    if (turn->at("role") == "user") text = turn->at("content").get<std::string>();
  }
  const std::string& prompt = question.prompt;
  if (text.empty() && question.kind == eval::Kind::kRolling) text = prompt;
  if (!text.empty()) return in_a_line(std::move(text), Question::kMostBegin);
  constexpr size_t kTailBytes = 100;
  size_t from = std::max(question.examples, prompt.size() - std::min(prompt.size(), kTailBytes));
  while (from < prompt.size() && continues_a_character(prompt[from])) ++from;
  return in_a_line((from > question.examples ? "…" : "") + prompt.substr(from),
                   Question::kMostBegin);
}

}  // namespace

std::string in_a_line(std::string text, size_t most) {
  std::replace_if(
      text.begin(), text.end(), [](unsigned char letter) { return letter < 0x20; }, ' ');
  return wire::fit_text(text, most);
}

Question question_of(const pb::PageItem& item, int64_t shots) {
  Question question{.lengths = {item.lengths().begin(), item.lengths().end()},
                    .gold = item.gold(),
                    .labels = {item.labels().begin(), item.labels().end()},
                    .target = item.target(),
                    .words = item.words(),
                    .bytes = item.bytes()};
  take_requests(item.requests(), question);
  question.examples = examples_in(question.prompt, item.examples_bytes(), shots);
  const Json doc = parse_json(item.doc(), wire::kMostPageBytes).value_or(Json());
  if (!doc.is_null()) question.doc = item.doc();
  if (!item.messages().empty()) question.messages = conversation_of(item.messages());
  if (item.has_parent()) question.parent = item.parent();
  question.columns = item.columns();
  question.options = options_of(question, doc);
  question.subject = subject_of(doc);
  question.begins = headline_of(question, doc);
  return question;
}

bool has_phrase(const pb::PageItem& item, int64_t shots, TextFinder& finder) {
  for (const pb::Request& request : item.requests()) {
    const std::string_view context = request.context();
    const size_t examples = examples_in(context, item.examples_bytes(), shots);
    if (finder.find_in(context.substr(examples)) || finder.find_in(request.continuation()))
      return true;
  }
  return finder.find_in(item.target()).has_value();
}

std::string subject_of(const Json& doc) {
  constexpr size_t kMaxSubject = 128;
  return in_a_line(text_of(doc, {"subject"}), kMaxSubject);
}

}  // namespace muster::web
