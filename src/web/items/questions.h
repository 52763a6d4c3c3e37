#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/json.h"
#include "eval/item.h"
#include "muster/v1/pages.pb.h"
#include "web/items/text_finder.h"
#include "wire/pb.h"

namespace muster::web {

// An item of a task as it is asked, without the answers.
struct Question {
  static constexpr size_t kMostBegin = 200, kMostOption = 120;

  // For results::answer_row(). Only the requests that were stored with a context have one, and only
  // the first has its generation settings. A malformed item may have no request.
  eval::Item item;
  eval::Kind kind = eval::Kind::kLoglikelihood;
  // The beginning that the contexts of all its requests share. Of a rolling request, the text.
  std::string prompt;
  // Empty if the requests have one context. Otherwise the rest of each request's context, or none
  // where it is that of the request before.
  std::vector<std::optional<std::string>> contexts;
  std::vector<std::string> choices;  // The continuation of each request.
  std::vector<std::string> options;  // How each begins, in a line; of a letter, what it stands for.
  std::string doc;                   // JSON. Empty for a rebuilt item.
  size_t examples = 0;               // Bytes at the prompt's beginning that are examples.
  std::string subject;               // Empty: none.
  std::string whole_begins;          // How eval::ItemQuestion::predicted_text() begins, in a line.
  std::optional<Digest> digest;      // Of its requests. Known only for a rebuilt item.

  // `kind` is kGenerate.
  [[nodiscard]] const eval::Generation& generation() const {
    return item.requests.front().generation;
  }
};

// An item of a page, which need not be well-formed. `shots` is its task's number of examples.
Question question_of(const pb::PageItem& item, int64_t shots);

// Whether the item's prompt, a choice or its target has the phrase. Few-shot examples do not count,
// because many items share them.
bool has_phrase(const pb::PageItem& item, int64_t shots, TextFinder& finder);

// The text on one line of at most `most` bytes.
std::string in_a_line(std::string text, size_t most);

// The subject that a document names; empty if it has none.
std::string subject_of(const Json& doc);

}  // namespace muster::web
