#include "results/listed_question.h"

#include <algorithm>
#include <string_view>

#include "eval/images/markers.h"
#include "eval/questions/question.h"
#include "eval/text.h"

namespace muster::results {
namespace {

// A shorter frame helps to read the question, and leaves room for it on a phone.
constexpr size_t kMaxKeptFrameBytes = 48;
constexpr size_t kMaxListedImages = 4;

size_t shared_beginning(std::string_view a, std::string_view b) {
  return static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

size_t shared_ending(std::string_view a, std::string_view b) {
  return static_cast<size_t>(std::mismatch(a.rbegin(), a.rend(), b.rbegin(), b.rend()).first -
                             a.rbegin());
}

// Where a cut at `at` moves, so that the part after it (`step` is -1) or before it (+1) has whole
// words. Some scripts have no spaces, so a near boundary of characters also does.
size_t word_boundary(std::string_view text, size_t at, int step) {
  constexpr size_t kMaxWordBytes = 24;
  const auto is_boundary = [&](size_t place) {
    return place == 0 || place == text.size() || text[place] == ' ' || text[place] == '\n';
  };
  size_t place = at = eval::outside_image_marker(text, at);
  for (size_t i = 0; i < kMaxWordBytes; ++i, place += static_cast<size_t>(step)) {
    if (is_boundary(place)) return eval::outside_image_marker(text, place);
  }
  while (at > 0 && at < text.size() && (text[at] & 0xC0) == 0x80) at += static_cast<size_t>(step);
  return at;
}

// The same for whole sentences, if one ends nearby. A number alone would not be a question.
size_t sentence_boundary(std::string_view text, size_t at, int step) {
  size_t place = at;
  for (size_t i = 0; i < kMaxKeptFrameBytes; ++i, place += static_cast<size_t>(step)) {
    if (place == 0 || place == text.size() || text[place] == '\n' ||
        (text[place] == ' ' && std::string_view(".?!").find(text[place - 1]) != std::string::npos))
      return place;
  }
  return word_boundary(text, at, step);
}

std::string listed_turns(const eval::Item& item, bool has_all_turns) {
  const eval::ItemQuestion question = eval::question_of(item);
  if (!has_all_turns) return question.shown_turn();
  if (question.shown() != question.shown_turn()) return question.shown();
  std::string turns;
  for (const Json& message : item.messages) {
    const std::string text = get_string(message, "content").value_or("");
    if (text.empty() || get_or_null(message, "role") == "tool") continue;
    turns += (turns.empty() ? "" : "\n") + text;
  }
  return turns.empty() ? question.shown() : turns;
}

}  // namespace

QuestionFrame question_frame(const std::vector<eval::Item>& first) {
  if (first.empty()) return {};
  for (const bool has_all_turns : {false, true}) {
    const std::string text = listed_turns(first.front(), has_all_turns);
    size_t before = text.size(), after = text.size();
    bool varies = false;
    for (const eval::Item& item : first) {
      const std::string other = listed_turns(item, has_all_turns);
      before = std::min(before, shared_beginning(text, other));
      after = std::min(after, shared_ending(text, other));
      varies |= other != text;
    }
    if (varies) return {text.substr(0, before), text.substr(text.size() - after), has_all_turns};
  }
  return {};
}

QuestionFrame question_frame(const eval::ItemList& items, size_t samples) {
  std::vector<eval::Item> first;
  for (size_t i = 0; i < items.size() && first.size() < QuestionFrame::kSampledDocuments;
       i += std::max<size_t>(samples, 1))
    first.push_back(items[i]);
  return question_frame(first);
}

ListedQuestion::ListedQuestion(const eval::Item& item, const QuestionFrame& frame) {
  const eval::ItemQuestion question = eval::question_of(item);
  turn_ = listed_turns(item, frame.has_all_turns);
  ends_prompt_ = question.shows_prompt();
  begin_ = sentence_boundary(turn_, shared_beginning(turn_, frame.before), -1);
  end_ = sentence_boundary(turn_, turn_.size() - shared_ending(turn_, frame.after), +1);
  if (begin_ >= end_) begin_ = 0, end_ = turn_.size();
  std::string texts = question.shown() + question.images();
  for (const Json& message : item.messages) texts += get_string(message, "content").value_or("");
  for (const eval::ImageMarker& found : eval::find_image_markers(texts)) {
    const std::string marker = eval::image_marker(found.digest);
    if (images_.size() < kMaxListedImages && std::ranges::count(images_, marker) == 0)
      images_.push_back(marker);
  }
}

std::string ListedQuestion::within(size_t bytes) const {
  const auto fits = [&](std::string_view text) {
    const size_t markers = std::min(eval::find_image_markers(text).size(), kMaxListedImages);
    return text.size() - markers * eval::kImageMarkerBytes <= bytes;
  };
  const auto without_frame = [&](size_t kept) {
    const size_t from = begin_ > kept ? begin_ : 0,
                 to = turn_.size() - end_ > kept ? end_ : turn_.size();
    std::string part = turn_.substr(from, to - from);
    if (from > 0) part = "… " + eval::strip(part);
    return to < turn_.size() ? eval::strip(part) + " …" : part;
  };
  std::string text = without_frame(kMaxKeptFrameBytes);
  if (!fits(text)) text = without_frame(0);
  if (!fits(text)) text = eval::replace_image_markers(text, "");
  if (!fits(text)) {
    const size_t head = ends_prompt_ && begin_ == 0 ? 0 : word_boundary(text, bytes / 2, -1);
    const size_t tail = word_boundary(text, text.size() - (bytes - head), +1);
    text = text.substr(0, head) + (head > 0 ? " … " : "… ") + eval::strip(text.substr(tail));
  }
  std::string images;
  for (const std::string& marker : images_)
    images += text.find(marker) == std::string::npos ? marker : "";
  return images + text;
}

}  // namespace muster::results
