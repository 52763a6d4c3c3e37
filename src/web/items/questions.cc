#include "web/items/questions.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "eval/images/markers.h"
#include "eval/item.h"
#include "eval/questions/question.h"
#include "results/text_excerpt.h"
#include "web/items/conversation.h"
#include "wire/bounds.h"
#include "wire/pages/item_requests.h"
#include "wire/pages/pages.h"

namespace muster::web {
namespace {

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
  const size_t shared = shared_bytes(requests);
  question.prompt = first.context().substr(0, shared);
  for (const pb::Request& request : requests) {
    question.choices.push_back(request.continuation());
    if (shared == std::string::npos) continue;
    question.contexts.emplace_back();
    if (request.has_context()) question.contexts.back() = request.context().substr(shared);
  }
}

eval::Item item_to_show(const pb::PageItem& stored) {
  const auto parsed = [](const std::string& text) {
    return parse_json(text, wire::kMostPageBytes).value_or(Json());
  };
  eval::Item item;
  for (const pb::Request& request : stored.requests()) {
    eval::Request& added = item.requests.emplace_back();
    added.context = request.context();
    added.continuation = request.continuation();
    if (request.kind() == pb::REQUEST_KIND_ROLLING) added.kind = eval::Kind::kRolling;
    if (request.kind() == pb::REQUEST_KIND_GENERATE) added.kind = eval::Kind::kGenerate;
    if (item.requests.size() == 1) added.generation = wire::from_message(request.generation());
  }
  item.lengths = {stored.lengths().begin(), stored.lengths().end()};
  item.gold = stored.gold();
  item.doc = parsed(stored.doc());
  item.target = stored.target();
  item.labels = {stored.labels().begin(), stored.labels().end()};
  item.words = stored.words();
  item.bytes = stored.bytes();
  item.examples_bytes = stored.examples_bytes();
  if (!stored.messages().empty()) item.messages = conversation_of(stored.messages());
  if (stored.has_parent()) item.parent = stored.parent();
  item.columns = parsed(stored.columns());
  return item;
}

}  // namespace

std::string in_a_line(std::string text, size_t most) {
  std::replace_if(
      text.begin(), text.end(), [](unsigned char letter) { return letter < 0x20; }, ' ');
  // A marker becomes a small picture, so the first few are kept whole and do not count.
  constexpr size_t kMaxPictures = 4;
  const std::vector<eval::ImageMarker> markers = eval::find_image_markers(text);
  for (size_t i = 0; i < std::min(markers.size(), kMaxPictures) && markers[i].at < most; ++i)
    most += eval::kImageMarkerBytes;
  return markers.empty() ? wire::fit_text(text, most) : results::first_bytes_of(text, most);
}

Question question_of(const pb::PageItem& item, int64_t shots) {
  Question question;
  question.item = item_to_show(item);
  take_requests(item.requests(), question);
  question.examples = eval::folded_bytes(question.prompt, item.examples_bytes(), {shots});
  if (!question.item.doc.is_null()) question.doc = item.doc();
  question.subject = subject_of(question.item.doc);
  const eval::ItemQuestion asked = eval::question_of(question.item, {shots});
  for (const std::string& choice : asked.scored_choices())
    question.options.push_back(in_a_line(choice, Question::kMostOption));
  question.whole_begins = in_a_line(std::string(asked.predicted_text()), Question::kMostBegin);
  return question;
}

bool has_phrase(const pb::PageItem& item, int64_t shots, TextFinder& finder) {
  for (const pb::Request& request : item.requests()) {
    const std::string_view context = request.context();
    const size_t examples = eval::folded_bytes(context, item.examples_bytes(), {shots});
    if (finder.find_in(context.substr(examples)) || finder.find_in(request.continuation()))
      return true;
  }
  return finder.find_in(item.target()).has_value();
}

std::string subject_of(const Json& doc) {
  constexpr size_t kMaxSubject = 128;
  return in_a_line(get_string(doc, "subject").value_or(""), kMaxSubject);
}

}  // namespace muster::web
