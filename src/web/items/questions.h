#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/digest.h"
#include "base/result.h"
#include "eval/item.h"
#include "muster/v1/pages.pb.h"
#include "wire/pb.h"

namespace muster::web {

// An item of a task as it is asked, without the answers.
struct Question {
  eval::Kind kind = eval::Kind::kLoglikelihood;
  // The beginning that the contexts of all its requests share. Of a rolling request, the text.
  std::string prompt;
  // Empty if the requests have one context. Otherwise the rest of each request's context, or none
  // where it is that of the request before.
  std::vector<std::optional<std::string>> contexts;
  std::vector<std::string> choices;  // The continuation of each request.
  std::vector<std::string> options;  // How each begins, in a line; of a letter, what it stands for.
  std::vector<int64_t> lengths;      // Of each in code points, without the delimiter.
  int64_t gold = 0;
  std::vector<int64_t> labels;  // These four are as in eval::Item and eval::Request.
  std::string target;
  int64_t words = 0, bytes = 0;
  eval::Generation generation;
  std::string doc;                // JSON. Empty for an item from the bundle.
  size_t examples = 0;            // Bytes at the prompt's beginning that are examples.
  std::string subject;            // Empty: none.
  std::string begins;             // How the question begins, in a line of kMostBegin bytes.
  std::optional<Digest> digest;   // Of its requests. Known only for an item from the bundle.
  Json messages = Json::array();  // Before the chat template: objects with `role` and `content`.

  // Whether the question or a choice has this text, but for the case of ASCII letters; it is in
  // lower case. Examples are not looked at: a subject's items share them.
  [[nodiscard]] bool has(std::string_view lower) const;
};

// An item of a page, which need not be well-formed. `shots` is its task's number of examples.
Question question_of(const pb::PageItem& item, int64_t shots);

// The text on one line of at most `most` bytes.
std::string in_a_line(std::string text, size_t most);

// The items of a bundled task with so many examples, as this program builds them.
// Whoever shows one asks first whether the run's digest says that these were asked.
class Questions {
 public:
  static constexpr size_t kMostBegin = 200, kMostOption = 120;

  // kUnsupported: the bundle has no such task, or not with so many examples.
  static Result<std::shared_ptr<const Questions>> build(const std::string& task, int64_t shots);

  [[nodiscard]] size_t size() const { return questions_.size(); }
  [[nodiscard]] const Question& operator[](size_t i) const { return questions_[i]; }
  // The digest of the first so many, as TaskResult.task_digest has it. Costs O(items).
  [[nodiscard]] Digest digest_of_first(size_t items) const;

 private:
  std::vector<Question> questions_;
};

// Built when they are first asked for; those of kMostKept tasks stay. Null: there are none. Any
// thread, one of which builds at a time.
constexpr size_t kMostQuestionsKept = 4;
std::shared_ptr<const Questions> questions_of(const std::string& task, int64_t shots);

// Whether the first so many items of the task have this digest here.
bool are_our_questions(const std::string& task, int64_t shots, std::string_view digest,
                       size_t items);

}  // namespace muster::web
