#include "results/comparison/question_pairs.h"

#include <algorithm>
#include <cstring>
#include <functional>
#include <numeric>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "base/digest.h"
#include "eval/files/lettered_choices.h"
#include "eval/files/prompt.h"
#include "eval/files/table.h"
#include "eval/images/markers.h"
#include "eval/questions/question.h"
#include "eval/text.h"
#include "results/answer_row.h"

namespace muster::results {
namespace {

using eval::files::PromptPart;

uint64_t key_of_text(std::string_view text) {
  uint64_t key = 0;
  std::memcpy(&key, sha256(text).bytes.data(), sizeof key);
  return key;
}

// Both keys are uniform, so a multiplication keeps their order apart.
uint64_t joined_keys(uint64_t first, uint64_t second) {
  return first * 0x9E3779B97F4A7C15U + second;
}

uint64_t key_of_json(const Json& value) {
  return key_of_text(value.dump(-1, ' ', false, Json::error_handler_t::replace));
}

// The text in each placeholder. Empty if the template does not fit.
std::vector<std::string_view> cells_in_prompt(std::string_view prompt,
                                              const std::vector<PromptPart>& parts) {
  std::vector<std::string_view> cells;
  if (!prompt.starts_with(parts.front().text)) return {};
  prompt.remove_prefix(parts.front().text.size());
  for (size_t i = 1; i < parts.size(); ++i) {
    const std::string& text = parts[i].text;
    const bool is_end = parts[i].column.empty();
    if (is_end && !prompt.ends_with(text)) return {};
    const size_t at = is_end ? prompt.size() - text.size() : prompt.find(text);
    if (at == std::string_view::npos) return {};
    cells.push_back(prompt.substr(0, at));
    prompt.remove_prefix(at + text.size());
  }
  return cells;
}

// The same for a row's prompt without its images. What follows the template counts to the last
// cell.
std::vector<std::string> cells_in_row(std::string_view prompt, const Json& doc,
                                      const std::vector<PromptPart>& parts) {
  if (parts.empty()) return {std::string(prompt)};
  if (const auto cells = cells_in_prompt(prompt, parts); !cells.empty())
    return {cells.begin(), cells.end()};
  for (const std::string& with_images : eval::files::lettered_endings(doc)) {
    const std::string ending = eval::replace_image_markers(with_images, "");
    if (!prompt.ends_with(ending)) continue;
    const auto found = cells_in_prompt(prompt.substr(0, prompt.size() - ending.size()), parts);
    if (found.empty()) continue;
    std::vector<std::string> cells(found.begin(), found.end());
    cells.back() += ending;
    return cells;
  }
  return {};
}

// The joined cells lack white space, because a cell may contain that which separates it from the
// next one, and is then cut in the wrong place.
std::vector<uint64_t> keys_of_cells(const std::vector<std::string>& cells, uint64_t choices) {
  std::vector<uint64_t> keys;
  std::string joined;
  for (const std::string& cell : cells) {
    keys.push_back(joined_keys(key_of_text(eval::strip(cell)), choices));
    joined += cell;
  }
  std::erase_if(joined, [](char byte) { return byte == ' ' || byte == '\n' || byte == '\t'; });
  if (!cells.empty()) keys.push_back(joined_keys(key_of_text(joined), choices));
  return keys;
}

// A table's input has its columns as paragraphs, and another file may order them otherwise.
uint64_t key_of_paragraphs(std::string_view input) {
  uint64_t sum = 0;
  for (size_t begin = 0; begin < input.size();) {
    const size_t end = std::min(input.find("\n\n", begin), input.size());
    sum += key_of_text(eval::strip(input.substr(begin, end - begin)));
    begin = end + 2;
  }
  return sum;
}

std::optional<uint64_t> key_of_target(const eval::Item& item, bool is_row) {
  if (const Json& target = get_or_null(item.doc, "target"); is_row && !target.is_null())
    return target.is_string() ? key_of_text(target.get<std::string>()) : key_of_json(target);
  if (item.requests.size() > 1 && item.lengths.size() == item.requests.size())
    return key_of_text(std::to_string(item.gold));
  return item.target.empty() ? std::nullopt : std::optional(key_of_text(item.target));
}

std::optional<RightChoice> right_choice_of(const eval::Item& item) {
  const size_t count = item.requests.size();
  const auto gold = static_cast<size_t>(item.gold);
  if (count < 2 || item.lengths.size() != count || !item.labels.empty() || gold >= count)
    return std::nullopt;
  const std::string& text = item.requests[gold].continuation;
  return RightChoice{static_cast<uint32_t>(gold), static_cast<uint32_t>(count),
                     static_cast<uint32_t>(eval::strip(text).empty() ? 0 : text.size())};
}

QuestionKeys keys_of_question(const eval::Item& item, const std::vector<PromptPart>& parts) {
  const eval::Request& first = item.requests.front();
  uint64_t choices = 0;
  for (size_t i = 0; item.requests.size() > 1 && i < item.requests.size(); ++i) {
    const eval::Request& request = item.requests[i];
    choices = joined_keys(choices, key_of_text(request.continuation));
    if (request.context != first.context)
      choices = joined_keys(choices, key_of_text(request.context));
  }
  const eval::ItemQuestion question = eval::question_of(item);
  const std::string* row = question.row();
  // A chat template changes the space before each choice.
  if (row != nullptr && item.requests.size() > 1 && item.doc.contains("choices"))
    choices = key_of_json(item.doc["choices"]);
  std::string_view prompt = first.kind == eval::Kind::kRolling ? first.continuation : first.context;
  // A row's images belong to each of its keys, wherever its template has put them. The prompt may
  // also have those of its examples.
  std::string images = question.images(), text_of_row;
  uint64_t in_prompt = choices;
  for (const eval::Image& image : first.images)
    in_prompt = joined_keys(in_prompt, key_of_text(image.name().view()));
  if (row != nullptr && !images.empty()) {
    choices = joined_keys(choices, key_of_text(images));
    row = &(text_of_row = eval::replace_image_markers(*row, ""));
  }
  if (row == nullptr) choices = in_prompt;
  QuestionKeys keys;
  keys.prompt = joined_keys(key_of_text(prompt), first.images.empty() ? choices : in_prompt);
  keys.target = key_of_target(item, row != nullptr);
  keys.document =
      item.doc.empty() ? joined_keys(keys.prompt, keys.target.value_or(0)) : key_of_json(item.doc);
  keys.right = right_choice_of(item);
  if (const std::optional<std::string> input = question.row_input()) {
    // The first cell is the bare question. The joined ones are the whole input, and the third
    // is that in any order.
    keys.cells = {keys_of_cells({*row}, choices).front(), keys_of_cells({*input}, choices).back(),
                  joined_keys(key_of_paragraphs(*input), choices)};
  } else if (row != nullptr) {
    prompt = *row;
    keys.cells = keys_of_cells(cells_in_row(prompt, item.doc, parts), choices);
  } else if (!question.own_context(0).empty()) {
    prompt = question.own_context(0);
  }
  keys.question = joined_keys(key_of_text(eval::strip(prompt)), choices);
  return keys;
}

// The template as it stands in prompts without their images. If it has no column, the images are
// the whole question.
std::vector<PromptPart> parts_of_template(const std::string& text, bool has_images) {
  const auto parse = [](const std::string& text) {
    return eval::files::parse_prompt(text).value_or(std::vector<PromptPart>());
  };
  if (!has_images || text.empty()) return parse(text);
  const std::string bare = eval::replace_all(text, eval::kImagePlaceholder, "");
  const std::vector<PromptPart> parts = parse(bare);
  return parts.size() > 1 ? parts : parse("{image}" + bare);
}

using KeyReader = std::function<std::optional<uint64_t>(const QuestionKeys&)>;

KeyReader reader_of_cells(std::vector<size_t> indices) {
  return [indices = std::move(indices)](const QuestionKeys& keys) -> std::optional<uint64_t> {
    uint64_t key = 0;
    for (const size_t index : indices) {
      if (index >= keys.cells.size()) return std::nullopt;
      key = joined_keys(key, keys.cells[index]);
    }
    return key;
  };
}

// The ways in which the cells of two templates can correspond. A run without a template has one
// cell, whose column is not known.
std::vector<std::pair<KeyReader, KeyReader>> corresponding_cells(
    const std::vector<std::string>& a, const std::vector<std::string>& b) {
  std::vector<std::pair<KeyReader, KeyReader>> ways;
  const auto add = [&](std::vector<size_t> in_a, std::vector<size_t> in_b) {
    ways.emplace_back(reader_of_cells(std::move(in_a)), reader_of_cells(std::move(in_b)));
  };
  add({std::max<size_t>(a.size(), 1)}, {std::max<size_t>(b.size(), 1)});
  if (a.empty() && b.empty()) add({2}, {2});
  for (size_t i = 0; b.empty() && i < a.size(); ++i) add({i}, {0});
  for (size_t i = 0; a.empty() && i < b.size(); ++i) add({0}, {i});
  std::vector<size_t> in_a, in_b;
  for (size_t i = 0; i < a.size(); ++i) {
    const auto found = std::ranges::find(b, a[i]);
    if (found == b.end()) continue;
    in_a.push_back(i);
    in_b.push_back(static_cast<size_t>(found - b.begin()));
  }
  if (!in_a.empty()) add(std::move(in_a), std::move(in_b));
  return ways;
}

// Pairs the documents of two runs in passes. Each pass takes only what the earlier ones have left.
class QuestionMatcher {
 public:
  static constexpr size_t kNone = SIZE_MAX;

  QuestionMatcher(const TaskQuestions& a, const TaskQuestions& b)
      : a_(&a.documents),
        b_(&b.documents),
        partners_(a.documents.size(), kNone),
        is_taken_(b.documents.size()) {}

  // With `is_partial`, different questions may have the same key.
  void match(const KeyReader& of_a, const KeyReader& of_b, bool is_partial) {
    const auto with_target = [](const KeyReader& read) -> KeyReader {
      return [&read](const QuestionKeys& keys) {
        const auto key = read(keys);
        return key ? std::optional(joined_keys(*key, keys.target.value_or(0))) : key;
      };
    };
    match_once(with_target(of_a), with_target(of_b), is_partial);
    match_once(of_a, of_b, is_partial);
  }

  // A target does not tell two passages apart, so the question must have only one in each run.
  void match_bare_questions() {
    const KeyReader read = reader_of_cells({0});
    match_once(read, read, /*is_partial=*/true);
  }

  [[nodiscard]] size_t count() const { return count_; }
  [[nodiscard]] const std::vector<size_t>& partners() const { return partners_; }

 private:
  struct Candidates {
    size_t first = kNone;  // B's first free document with the key. `next` links the others.
    std::optional<uint64_t> question_a, question_b;
    bool is_ambiguous = false;

    void note(std::optional<uint64_t>& known, uint64_t question) {
      is_ambiguous |= known.value_or(question) != question;
      known = question;
    }
  };

  void match_once(const KeyReader& of_a, const KeyReader& of_b, bool is_partial) {
    if (count_ == std::min(a_->size(), b_->size())) return;
    std::unordered_map<uint64_t, Candidates> by_key(b_->size());
    std::vector<size_t> next(b_->size(), kNone);
    for (size_t i = b_->size(); i-- > 0;) {
      const auto key = of_b((*b_)[i]);
      if (!key) continue;
      Candidates& same = by_key[*key];
      same.note(same.question_b, (*b_)[i].question);
      if (!is_taken_[i]) next[i] = std::exchange(same.first, i);
    }
    std::vector<Candidates*> found(a_->size());
    for (size_t i = 0; i < a_->size(); ++i) {
      const auto key = of_a((*a_)[i]);
      const auto same = key ? by_key.find(*key) : by_key.end();
      if (same == by_key.end()) continue;
      found[i] = &same->second;
      found[i]->note(found[i]->question_a, (*a_)[i].question);
    }
    for (size_t i = 0; i < a_->size(); ++i) {
      Candidates* same = found[i];
      if (partners_[i] != kNone || same == nullptr || same->first == kNone ||
          (is_partial && same->is_ambiguous))
        continue;
      partners_[i] = std::exchange(same->first, next[same->first]);
      is_taken_[partners_[i]] = true;
      ++count_;
    }
  }

  const std::vector<QuestionKeys>*a_, *b_;
  std::vector<size_t> partners_;  // By A's document.
  std::vector<bool> is_taken_;    // By B's document.
  size_t count_ = 0;
};

// Joins the questions of both runs that some pair connects. A's come first.
class LinkedQuestions {
 public:
  LinkedQuestions(const TaskQuestions& a, const TaskQuestions& b)
      : in_a_(numbers_of(a)), in_b_(numbers_of(b)), parents_(in_a_.count + in_b_.count) {
    std::iota(parents_.begin(), parents_.end(), 0);
  }

  void link(const DocumentPair& pair) {
    const size_t root = of_a(pair.a);
    parents_[of_b(pair.b)] = root;
  }
  size_t of_a(size_t document) { return root_of(in_a_.of_row[document]); }
  size_t of_b(size_t document) { return root_of(in_a_.count + in_b_.of_row[document]); }

 private:
  static eval::QuestionNumbers numbers_of(const TaskQuestions& questions) {
    std::vector<uint64_t> keys;
    for (const QuestionKeys& one : questions.documents) keys.push_back(one.in_run);
    return eval::number_questions(keys);
  }

  size_t root_of(size_t node) {
    while (parents_[node] != node) node = parents_[node] = parents_[parents_[node]];
    return node;
  }

  eval::QuestionNumbers in_a_, in_b_;
  std::vector<size_t> parents_;
};

}  // namespace

TaskQuestions read_questions(const eval::TaskData& task, const pb::TaskResult& result,
                             const std::string& prompt_template) {
  TaskQuestions questions;
  std::vector<PromptPart> parts = parts_of_template(prompt_template, task.has_images());
  for (const PromptPart& part : parts) {
    if (!part.column.empty()) questions.columns.push_back(eval::files::column_key(part.column));
  }
  if (questions.columns.empty()) {
    parts.clear();
  } else {
    questions.prompt_template = prompt_template;
  }
  const std::vector<size_t> starts = document_starts(task, result);
  questions.documents.reserve(starts.size() - 1);
  eval::RightAnswers answers;
  for (size_t i = 0; i + 1 < starts.size(); ++i) {
    const eval::Item item = task.items[starts[i]];
    questions.documents.push_back(keys_of_question(item, parts));
    questions.documents.back().in_run = eval::question_key(item, task.num_fewshot > 0);
    const eval::ItemQuestion question = eval::question_of(item);
    questions.are_rows &= question.row() != nullptr;
    questions.has_inputs |= question.row_input().has_value();
    answers.add(item);
  }
  questions.controls = answers.controls();
  questions.option_shares = answers.option_shares();
  return questions;
}

bool has_other_target(const QuestionKeys& a, const QuestionKeys& b) {
  return a.document != b.document && a.target && b.target && a.target != b.target;
}

QuestionPairs pair_questions(const TaskQuestions& a, const TaskQuestions& b) {
  QuestionMatcher matcher(a, b);
  for (const auto member :
       {&QuestionKeys::document, &QuestionKeys::question, &QuestionKeys::prompt}) {
    const KeyReader read = [member](const QuestionKeys& keys) { return keys.*member; };
    matcher.match(read, read, /*is_partial=*/false);
  }
  const bool has_inputs = a.has_inputs || b.has_inputs;
  if (a.prompt_template != b.prompt_template || has_inputs) {
    const QuestionMatcher before = matcher;
    for (const auto& [of_a, of_b] : corresponding_cells(a.columns, b.columns)) {
      QuestionMatcher tried = before;
      tried.match(of_a, of_b, /*is_partial=*/true);
      if (tried.count() > matcher.count()) matcher = std::move(tried);
    }
  }
  QuestionPairs found;
  if (const size_t whole = matcher.count(); has_inputs && a.columns.empty() && b.columns.empty()) {
    matcher.match_bare_questions();
    found.inputs_differ = matcher.count() > whole;
  }
  for (size_t i = 0; i < a.documents.size(); ++i) {
    const size_t partner = matcher.partners()[i];
    if (partner == QuestionMatcher::kNone) continue;
    const QuestionKeys &of_a = a.documents[i], &of_b = b.documents[partner];
    found.pairs.push_back({i, partner});
    found.prompts_differ |= of_a.prompt != of_b.prompt;
    found.targets_differ |= has_other_target(of_a, of_b);
  }
  return found;
}

eval::QuestionNumbers group_by_question(const TaskQuestions& a, const TaskQuestions& b,
                                        std::vector<DocumentPair>& pairs) {
  LinkedQuestions linked(a, b);
  std::vector<bool> is_paired_a(a.documents.size()), is_paired_b(b.documents.size());
  for (const DocumentPair& pair : pairs) {
    linked.link(pair);
    is_paired_a[pair.a] = is_paired_b[pair.b] = true;
  }
  std::unordered_map<size_t, DocumentPair> first_pairs(pairs.size());
  for (const DocumentPair& pair : pairs) first_pairs.try_emplace(linked.of_a(pair.a), pair);
  for (size_t i = 0; i < a.documents.size(); ++i) {
    const auto first = is_paired_a[i] ? first_pairs.end() : first_pairs.find(linked.of_a(i));
    if (first != first_pairs.end())
      pairs.push_back({i, first->second.b, DocumentPair::Counts::kOnlyA});
  }
  for (size_t i = 0; i < b.documents.size(); ++i) {
    const auto first = is_paired_b[i] ? first_pairs.end() : first_pairs.find(linked.of_b(i));
    if (first != first_pairs.end())
      pairs.push_back({first->second.a, i, DocumentPair::Counts::kOnlyB});
  }
  if (first_pairs.size() == pairs.size()) return {};
  std::vector<uint64_t> keys;
  for (const DocumentPair& pair : pairs) keys.push_back(linked.of_a(pair.a));
  return eval::number_questions(keys);
}

}  // namespace muster::results
