#include "client/response_file.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <filesystem>
#include <iterator>
#include <map>
#include <utility>

#include "client/benchmark_file.h"
#include "eval/answers/target_kind.h"
#include "eval/files/documents.h"
#include "eval/files/responses.h"
#include "eval/files/table.h"
#include "eval/images/markers.h"
#include "eval/questions/question_key.h"
#include "eval/thinking.h"
#include "eval/values/tool_calls.h"
#include "host/imports/sample_layouts.h"
#include "host/imports/sampled_task.h"
#include "host/scores/model_column.h"
#include "host/scores/problems.h"
#include "host/scores/sources.h"
#include "wire/results/grades.h"

namespace muster::client {
namespace {

using eval::files::Row;
using eval::files::Table;

// Reads the cells of one column, which the table may lack.
class NamedColumn {
 public:
  NamedColumn(const Table& table, const char* name)
      : table_(table), index_(table.find_column(name)) {}

  const Json& operator[](const Row& row) const {
    static const Json kEmpty;
    return index_ ? row.at(*index_) : kEmpty;
  }

  // The same with its fractions as numbers.
  [[nodiscard]] const Json& value(const Row& row) const {
    return index_ ? row.value_at(*index_) : (*this)[row];
  }

  [[nodiscard]] Error error(const Row& row, const std::string& what) const {
    return {Code::kDataLoss, table_.place(row, index_.value_or(0)) + ": " + what};
  }

 private:
  const Table& table_;
  std::optional<size_t> index_;
};

// Rows without a question may ask anything, so each counts as a question of its own.
uint64_t key_of_response_row(const eval::files::ResponseRow& row) {
  const std::string& asked = row.input.empty() ? row.problem.question : row.input;
  if (asked.empty()) return row.number;
  uint64_t key = eval::extended_key(eval::extended_key(0, row.system), asked);
  for (const std::string& text : row.problem.choices) key = eval::extended_key(key, text);
  for (const std::string& text : row.problem.targets) key = eval::extended_key(key, text);
  return key;
}

Status read_response_rows(const Table& table, const eval::files::Settings& settings,
                          ResponseFile& file) {
  MUSTER_TRY(auto read, eval::files::read_response_table(table, settings));
  host::ResponseSet& set = file.set;
  set.unit = table.unit();
  set.kind = read.kind;
  set.storage = std::move(read.storage);
  for (eval::files::ResponseRow& row : read.rows) {
    if (const size_t index = set.problems.size(); settings.use.has_judge)
      set.sources.push_back(
          {std::move(row.shown), read.columns.empty() ? Json() : read.columns[index]});
    set.questions.push_back(key_of_response_row(row));
    file.tools.push_back(std::move(row.tools));
    set.inputs.push_back(row.system.empty() ? row.input : row.system + "\n\n" + row.input);
    file.inputs.emplace_back(std::move(row.system), std::move(row.input));
    set.texts.push_back({.problem = set.problems.size(), .text = std::move(row.response)});
    set.problems.push_back(std::move(row.problem));
    set.numbers.push_back(static_cast<int64_t>(row.number));
  }
  set.unrecorded_limit = host::logged_token_limit(Json());
  file.columns = std::move(read.columns);
  file.left_out = std::move(read.left_out);
  file.notes.insert(file.notes.end(), read.notes.begin(), read.notes.end());
  return {};
}

// `stored` is an entry of the list that results/samples_file.cc writes.
void read_stored_grade(const Json& stored, host::ResponseSet::Text& text, ResponseFile& file) {
  text.calls = eval::values::stored_calls_in(stored);
  const auto miss = wire::to_miss(get_string(stored, "cause").value_or(""));
  if (!miss) return;
  if (get_or_null(stored, "reached_limit") == true) text.obstacle = pb::MISS_CUT_AT_LIMIT;
  if (*miss == pb::MISS_UNFINISHED_THINKING) text.obstacle = *miss;
  pb::Grade& grade = file.grades.emplace_back();
  grade.set_miss(*miss);
  grade.set_answer(get_string(stored, "answer").value_or(""));
  grade.set_reason(get_string(stored, "reason").value_or(""));
  grade.set_program(get_string(stored, "program").value_or(""));
}

const Json& logged_argument(Json&&, size_t) = delete;  // The result would point into it.

// An argument of the first request. lm-eval has written the arguments as lists and as objects.
const Json& logged_argument(const Json& arguments, size_t index) {
  static const Json kAbsent;
  if (!arguments.is_structured() || arguments.empty()) return index == 0 ? arguments : kAbsent;
  const Json& request = arguments.front();
  if (!request.is_structured()) return index == 0 ? request : kAbsent;
  const auto named = request.find("arg_" + std::to_string(index));
  if (named != request.end()) return *named;
  return index < request.size() ? *std::next(request.begin(), static_cast<int64_t>(index))
                                : kAbsent;
}

std::string prompt_in(const Json& arguments) {
  const Json* value = &logged_argument(arguments, 0);
  while (value->is_structured() && !value->empty()) value = &value->front();
  return value->is_string() ? value->get<std::string>() : "";
}

class SampleReader {
 public:
  SampleReader(const Table& table, bool has_judge, ResponseFile& file)
      : table_(table), has_judge_(has_judge), file_(file) {}

  Status read() {
    const Row& first = table_.rows().front();
    const std::vector<const Row*> rows = rows_of_first_filter();
    const std::optional<size_t> wanted = responses_per_document(rows);
    size_t padded = 0;
    for (const Row* row : rows) {
      MUSTER_TRY_STATUS(add_document(*row, wanted.value_or(SIZE_MAX)));
      if (wanted && response_count(*row) > *wanted) ++padded;
    }
    if (padded > 0) file_.notes.push_back(host::note_on_padding(padded));
    if (!muster_[first].contains("grades"))
      file_.set.unrecorded_limit = host::logged_token_limit(logged_argument(arguments_[first], 1));
    for (const Json& name : NamedColumn(table_, "metrics")[first]) {
      // lm-eval lists "bypass" after --predict_only.
      if (name.is_string() && name != "bypass") file_.metrics.push_back(name.get<std::string>());
    }
    file_.scorer = eval::answers::to_scorer(get_string(muster_[first], "scorer").value_or(""));
    const auto kind =
        eval::answers::to_target_kind(get_string(muster_[first], "target_kind").value_or(""));
    file_.set.is_of_file = kind || eval::files::is_file_row(doc_[first]);
    if (file_.set.is_of_file)
      file_.set.kind =
          kind ? revised_kind(*kind, get_int(muster_[first], "rules_edition").value_or(0),
                              file_.set.problems)
               : target_kind_of(file_.set.problems);
    find_open_thinking(prompt_in(arguments_[first]));
    if (file_.grades.size() != file_.set.texts.size()) file_.grades.clear();
    table_.report(unanswered_, "the document has no answer, so it is left out", file_.notes);
    return {};
  }

 private:
  // A program that has rewritten the file may have made it "3" or 3.0.
  [[nodiscard]] std::optional<int64_t> id_of(const Row& row) const {
    if (id_[row].is_number_integer()) return id_[row].get<int64_t>();
    const double id = host::sampled_number(id_[row]).value_or(-1);
    if (id < 0 || id > INT32_MAX || id != std::floor(id)) return std::nullopt;
    return static_cast<int64_t>(id);
  }

  // A line without a filter is of a later one if it repeats an earlier line's id and responses.
  [[nodiscard]] std::vector<const Row*> rows_of_first_filter() const {
    const NamedColumn filter(table_, "filter");
    std::vector<const Row*> rows;
    std::map<int64_t, const Row*> by_id;
    for (const Row& row : table_.rows()) {
      if (filter[row] != filter[table_.rows().front()]) continue;
      if (const auto id = id_of(row); id && filter[row].is_null()) {
        const auto [earlier, is_new] = by_id.emplace(*id, &row);
        if (!is_new && responses_[*earlier->second] == responses_[row]) continue;
      }
      rows.push_back(&row);
    }
    return rows;
  }

  // 0 if the line is malformed.
  [[nodiscard]] size_t response_count(const Row& row) const {
    const Json& requests = responses_[row];
    const bool is_one_request =
        requests.is_array() && requests.size() == 1 && requests.front().is_array();
    return is_one_request ? requests.front().size() : 0;
  }

  // Nothing if the documents really have different numbers, which this reader accepts.
  [[nodiscard]] std::optional<size_t> responses_per_document(std::vector<const Row*> rows) const {
    const auto has_id = [&](const Row* row) { return id_of(*row).has_value(); };
    if (!std::ranges::all_of(rows, has_id)) return std::nullopt;
    std::ranges::stable_sort(rows, {}, [&](const Row* row) { return id_of(*row); });
    std::vector<size_t> counts;
    for (const Row* row : rows) counts.push_back(std::max<size_t>(response_count(*row), 1));
    return host::unpadded_responses(counts);
  }

  // A file does not say whether the thinking was removed. It was not if some text has its end.
  void find_open_thinking(const std::string& prompt) {
    const eval::PromptThinking thinking = eval::thinking_in_prompt(prompt, "");
    if (!thinking.is_open || thinking.format == nullptr) return;
    const auto has_end = [&](const host::ResponseSet::Text& one) {
      return one.text.find(thinking.format->end) != std::string::npos;
    };
    if (std::ranges::any_of(file_.set.texts, has_end)) {
      file_.set.open_thinking = thinking.format;
    } else if (!table_.find_column("thinking")) {
      file_.notes.emplace_back(
          "the prompts begin the thinking, and no text has its end; unless the run removed the "
          "thinking, unfinished thinking counts as an answer here");
    }
  }

  Status add_document(const Row& row, size_t max_texts) {
    const Json& requests = responses_[row];
    const bool is_one_request = response_count(row) > 0;
    if (is_one_request && std::ranges::any_of(requests.front(), &Json::is_null)) {
      unanswered_.add(row.number);
      return {};
    }
    // A perplexity is a string too, but its request has only one argument.
    const Json& arguments = arguments_[row];
    const bool is_rolling = arguments.size() == 1 && arguments.front().size() == 1;
    if (!is_one_request || is_rolling || !std::ranges::all_of(requests.front(), &Json::is_string))
      return fail(responses_.error(row, "expected generated text; a scorer cannot read scores"));
    const Json& target = target_[row];
    host::ResponseSet& set = file_.set;
    eval::Item& item = file_.items.emplace_back();
    item.requests = {{.context = prompt_in(arguments), .kind = eval::Kind::kGenerate}};
    item.doc = doc_[row];
    item.target = eval::files::cell_text(target).value_or("");
    item.messages = host::messages_in_prompt(logged_argument(arguments, 0));
    set.problems.push_back(host::problem_of(item));
    set.problems.back().tools = eval::files::tool_defaults_of_row(doc_.value(row));
    if (target.is_array()) {
      auto targets = eval::files::texts_of(target);
      if (!targets) return fail(target_.error(row, targets.error().message));
      set.problems.back().targets = *std::move(targets);
      set.problems.back().is_array = true;
    }
    file_.columns.push_back(columns_[row]);
    if (has_judge_) {
      set.sources.push_back(host::source_of(item, columns_[row]));
      set.sources.back().has_named_media |= !logged_argument(arguments, 2).empty();
    }
    if (const std::string prompt = prompt_in(arguments); !prompt.empty())
      set.questions.push_back(eval::extended_key(
          eval::extended_key(0, prompt + host::media_line(logged_argument(arguments, 2))),
          target.dump(-1, ' ', false, Json::error_handler_t::replace)));
    const Json& grades = get_or_null(muster_.value(row), "grades");
    const size_t count = std::min(response_count(row), max_texts);
    for (size_t i = 0; i < count; ++i) {
      set.texts.push_back(
          {.problem = set.numbers.size(), .text = requests.front()[i].get<std::string>()});
      if (grades.is_array() && i < grades.size())
        read_stored_grade(grades[i], set.texts.back(), file_);
    }
    const std::string own = eval::files::cell_text(exact_match_[row]).value_or("");
    file_.is_exact_match.push_back(count == 1 && (own == "1" || own == "1.0"));
    set.numbers.push_back(id_of(row).value_or(std::ssize(set.numbers)));
    return {};
  }

  const Table& table_;
  bool has_judge_;
  ResponseFile& file_;
  NamedColumn id_{table_, "doc_id"}, doc_{table_, "doc"}, target_{table_, "target"};
  NamedColumn arguments_{table_, "arguments"}, responses_{table_, "resps"};
  NamedColumn muster_{table_, "muster"}, exact_match_{table_, "exact_match"};
  NamedColumn columns_{table_, "columns"};
  eval::files::RowCount unanswered_;
};

Status read_responses(const Table& table, const eval::files::Settings& settings,
                      ResponseFile& file) {
  const bool is_samples_file = table.find_column("resps") && !table.find_column("response") &&
                               settings.response_column.empty() && !table.rows().empty();
  if (is_samples_file && !settings.given.empty())
    return fail(Code::kInvalidArgument,
                "--" + settings.given.front() + " does not apply to a samples file; remove it");
  MUSTER_TRY_STATUS(is_samples_file ? SampleReader(table, settings.use.has_judge, file).read()
                                    : read_response_rows(table, settings, file));
  return file.set.texts.empty() ? fail(Code::kDataLoss, "it has no answers") : Status();
}

void keep_only_questions(ResponseFile& file) {
  bool had_more = false;
  for (size_t i = 0; i < file.set.sources.size(); ++i) {
    const Json messages = std::exchange(file.set.sources[i].messages, Json());
    eval::answers::Problem& problem = file.set.problems[i];
    const std::string last =
        messages.empty() ? "" : get_string(messages.back(), "content").value_or("");
    if (problem.images.empty() && !eval::find_image_marker(problem.question)) {
      for (const eval::ImageMarker& marker : eval::find_image_markers(last))
        problem.images += eval::image_marker(marker.digest);
    }
    had_more |=
        messages.size() > 1 || (!messages.empty() && last != problem.images + problem.question);
  }
  if (!had_more) return;
  file.notes.emplace_back(
      "warning: the judge sees only the questions, without system messages, earlier turns or "
      "passages; add --send_restricted_texts to send those to the pool's lenders too");
}

}  // namespace

Result<ResponseFile> read_response_file(const std::string& path, const ResponseFormat& format) {
  MUSTER_TRY(eval::files::Settings settings, eval::files::to_settings(format.settings));
  settings.keep_spaces = settings.has_responses = true;
  settings.response_column = format.response_column;
  settings.use = format.use;
  ResponseFile file{.set = {.name = std::filesystem::path(path).filename().string()}};
  MUSTER_TRY(const Table table,
             read_file_table(path, settings, format.takes_images ? &file.set.images : nullptr));
  file.notes = table.notes;
  if (const Status read = read_responses(table, settings, file); !read)
    return fail(read.error().in(path));
  if (!file.inputs.empty()) {  // A samples file has one model.
    std::vector<std::string> explained = format.use.named;
    explained.insert(explained.end(), format.use.optional.begin(), format.use.optional.end());
    const Status one =
        host::check_has_one_model(file.set, file.columns, format.group_by, explained);
    if (!one) return fail(one.error().in(path));
  }
  if (format.shows_only_questions) keep_only_questions(file);
  return file;
}

}  // namespace muster::client
