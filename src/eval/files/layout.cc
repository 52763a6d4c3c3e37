#include "eval/files/layout.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "base/printable.h"
#include "base/suggestion.h"
#include "eval/files/column_names.h"
#include "eval/files/column_path.h"
#include "eval/files/conversation.h"
#include "eval/files/messages.h"
#include "eval/files/prompt.h"
#include "eval/files/side_columns.h"
#include "eval/files/targets.h"
#include "eval/text.h"
#include "eval/values/lists.h"
#include "eval/values/tool_calls.h"

namespace muster::eval::files {
namespace {

using Columns = std::vector<size_t>;

// All names are in the form that column_key() returns.
// These hold the response only if another column holds the answer.
constexpr std::string_view kOutputNames[] = {"output", "completion"};
// Followed by a letter or a number, these name the column of one choice.
constexpr std::string_view kChoicePrefixes[] = {"",    "choice", "choices", "option",
                                                "opt", "answer", "ending",  "sol"};
// These begin the name of a column with wrong choices.
constexpr std::string_view kDistractorPrefixes[] = {"incorrect", "wrong", "distractor",
                                                    "falseanswer", "bestincorrect"};

struct ChoiceName {
  std::string series;  // The prefix, followed by "a" for letters or "1" for numbers.
  int position = 0;    // A is 1.
};

std::optional<ChoiceName> as_choice_name(std::string_view key) {
  for (const std::string_view prefix : kChoicePrefixes) {
    if (!key.starts_with(prefix)) continue;
    const std::string rest(key.substr(prefix.size()));
    if (rest.size() == 1 && rest[0] >= 'a' && rest[0] <= 'z') {
      // "choices", "options" and "answers" are plurals.
      if (rest == "s" && !prefix.empty()) continue;
      return ChoiceName{std::string(prefix) + "a", rest[0] - 'a' + 1};
    }
    if (!rest.empty() && rest.size() <= 2 && rest.find_first_not_of("0123456789") == rest.npos) {
      return ChoiceName{std::string(prefix) + "1", std::stoi(rest)};
    }
  }
  return std::nullopt;
}

std::vector<std::string> names_of(const Table& table, const Columns& columns) {
  std::vector<std::string> names;
  names.reserve(columns.size());
  for (const size_t column : columns) names.push_back(table.columns()[column]);
  return names;
}

Columns prompt_columns(const Layout& layout) {
  Columns columns;
  for (const Layout::Part& part : layout.prompt) {
    if (part.column && std::ranges::count(columns, *part.column) == 0) {
      columns.push_back(*part.column);
    }
  }
  return columns;
}

// The columns without a meaning: either those that number the rows, or all others.
Columns spare_columns(const Layout& layout, const Table& table, bool wants_index) {
  constexpr std::string_view kIndexNames[] = {"", "id", "idx", "index", "unnamed0", "no", "nr"};
  const Columns used = used_columns(layout);
  Columns spare;
  for (size_t column = 0; column < table.columns().size(); ++column) {
    const bool is_index = is_among(kIndexNames, table.meaning(column));
    if (is_index == wants_index && !is_or_has_part_among(table, column, used))
      spare.push_back(column);
  }
  return spare;
}

// The unused columns that the user has not named either.
Columns unexplained_columns(const Layout& layout, const Table& table) {
  Columns columns = unused_columns(layout, table);
  std::erase_if(columns,
                [&](size_t column) { return std::ranges::count(layout.named, column) > 0; });
  return columns;
}

// The keys by which a header can show that it has the named columns or paths.
std::set<std::string> header_keys_of(const std::vector<std::string>& names) {
  std::set<std::string> keys;
  for (const std::string& name : names) keys.insert({column_key(name), root_key(name)});
  return keys;
}

bool may_name_answer(std::string_view key) {
  return is_among(kAnswerNames, key) || is_among(kLastAnswerNames, key) ||
         is_among(kAnswerSourceNames, key) || is_further_target_name(key);
}

HeaderScore response_header_score(const Settings& settings) {
  return [responses = header_keys_of({settings.response_column}),
          answers = header_keys_of({settings.gold_column})](const std::vector<std::string>& cells) {
    bool has_response = false, has_answer = false, has_prompt = false, has_old_ragas_key = false;
    for (const std::string& cell : cells) {
      const std::string key = column_key(cell);
      if (key.empty()) continue;
      const bool is_response = responses.contains(key) || is_among(kResponseNames, key) ||
                               is_among(kOutputNames, key) || is_further_response_name(key);
      has_answer |=
          (has_response || !is_response) && (answers.contains(key) || may_name_answer(key));
      has_response |= is_response;
      has_prompt |= is_among(kContextNames, key) || is_among(kPromptSourceNames, key) ||
                    is_further_prompt_name(key);
      has_old_ragas_key |= key == "contexts";
    }
    has_response |= has_old_ragas_key && has_answer;  // Its response is called `answer`.
    return HeaderFit{int{has_response} + int{has_answer},
                     has_response && (has_answer || has_prompt)};
  };
}

class LayoutFinder {
 public:
  LayoutFinder(const Table& table, const Settings& settings) : table_(table), settings_(settings) {
    for (size_t i = 0; i < table.columns().size(); ++i) keys_.push_back(table.meaning(i));
    for (const size_t column : table.image_columns) {
      if (!as_choice_name(keys_[column]) && !is_among(kListNames, keys_[column]))
        keys_[column].clear();
    }
  }

  Result<Layout> find() const {
    Layout layout;
    MUSTER_TRY(layout.named, named_columns());
    const bool may_have_choices =
        settings_.task_type.value_or(Output::kMultipleChoice) == Output::kMultipleChoice;
    if (may_have_choices) {
      MUSTER_TRY(layout.choices, choice_columns());
    }
    const bool has_choices = !layout.choices.empty() || !settings_.choices.empty();
    layout.type = settings_.task_type.value_or(inferred_type(has_choices));
    if (layout.type == Output::kRolling && table_.has_images) {
      return bad_file(
          std::string("it has images, with which a model can only generate text; name the answer "
                      "with --gold_column and ask with --prompt") +
          kWithoutImages);
    }
    MUSTER_TRY(layout.prompt, prompt(layout.type).map_error([&](Error error) {
      return layout.type == Output::kRolling ? error
                                             : with_unclear_target(std::move(error), layout);
    }));
    layout.images = table_.image_columns;
    for (const size_t column : prompt_columns(layout)) std::erase(layout.images, column);
    for (const size_t column : layout.choices) std::erase(layout.images, column);
    if (layout.type == Output::kRolling) {
      MUSTER_TRY_STATUS(check_perplexity_is_meant(layout));
      return layout;
    }
    layout.messages = messages_column(layout);
    if (const auto messages = fuller_prompt(layout)) {
      layout.replaced_prompt = layout.prompt.front().column;
      layout.messages = layout.prompt.front().column = messages;
    }
    if (layout.type == Output::kMultipleChoice && !has_choices) {
      return missing("choices", "--choice_columns");
    }
    layout.hidden_answer = hidden_answer_column();
    if (!layout.hidden_answer && !lacks_targets(layout)) MUSTER_TRY_STATUS(find_answer(layout));
    MUSTER_TRY(layout.system, system_column(layout));
    layout.has_calls = has_calls(layout);
    MUSTER_TRY(layout.tools, tools_column(layout));
    if (!layout.has_answer) {
      MUSTER_TRY_STATUS(check_no_targets_is_meant(layout));
    } else if (layout.type == Output::kGenerate && !settings_.task_type) {
      MUSTER_TRY_STATUS(check_no_distractors(layout));
      MUSTER_TRY_STATUS(check_exact_match_is_meant(layout));
    }
    if (!settings_.prompt) MUSTER_TRY_STATUS(check_no_passage(layout));
    return layout;
  }

  // Each column that gets a meaning loses its key, so that it gets no second one.
  Result<Layout> find_for_responses() && {
    Layout layout{.type = Output::kGenerate};
    MUSTER_TRY(layout.named, named_columns());
    hide_verdict_columns(layout.named);
    MUSTER_TRY(layout.response, response_column().map_error([&](Error error) {
      return with_unclear_target(std::move(error), layout);
    }));
    keys_[*layout.response].clear();
    if (settings_.task_type != Output::kGenerate) {
      auto choices = choice_columns();
      if (!choices && !settings_.choice_columns.empty()) return fail(choices.error());
      layout.choices = choices.value_or(columns_like("choices"));
    }
    if (settings_.prompt) {
      MUSTER_TRY(layout.prompt, template_prompt(*settings_.prompt));
    } else if (const auto question = table_.find_column("question")) {
      layout.prompt = {{"", question}};
    } else {
      layout.prompt = prompt(layout.type).value_or(layout.prompt);
    }
    if (may_have_answer_column()) {
      MUSTER_TRY_STATUS(find_answer(layout));
    } else if (!settings_.use.needs_no_targets) {
      return bad_file("no column is called 'target'; " + found_columns() +
                      ". Rename a column or pass --gold_column. Only a judge or your own function "
                      "can grade responses without targets");
    }
    layout.has_calls =
        (settings_.tools_column || !columns_among(kToolsNames).empty()) && has_calls(layout);
    MUSTER_TRY(layout.tools, tools_column(layout));
    layout.images = table_.image_columns;
    return layout;
  }

 private:
  Result<Columns> named_columns() const {
    Columns columns;
    for (const std::string& name : settings_.use.named) {
      MUSTER_TRY(columns.emplace_back(), named_column(name, "the command"));
    }
    for (const std::string& name : settings_.use.optional) {
      if (const auto column = named_column(name, "")) columns.push_back(*column);
    }
    return columns;
  }

  [[nodiscard]] bool may_have_answer_column() const {
    return has_answer_column() || !columns_among(kLastAnswerNames).empty();
  }

  // Adds what the next attempt would be refused for, so that one message names both flags.
  [[nodiscard]] Error with_unclear_target(Error error, const Layout& layout) const {
    if (!settings_.gold_column.empty()) return error;
    if (may_have_answer_column()) {
      if (const auto answer = answer_column(layout); !answer)
        error.message += ". Also, " + answer.error().message;
    } else if (!settings_.use.needs_no_targets && columns_among(kMessagesNames).empty()) {
      error.message += ". No column is called 'target' either; name it with --gold_column";
    }
    return error;
  }

  // Beside a response, "label" and "correct" often say whether it is right, and are no target.
  void hide_verdict_columns(const Columns& named) {
    static constexpr std::string_view kNames[] = {"label", "correct"};
    static constexpr std::string_view kValues[] = {"", "true", "false", "yes", "no", "0", "1"};
    if (!settings_.gold_column.empty()) return;
    const Columns columns = columns_among(kNames);
    const bool has_other =
        columns_among(kAnswerNames).size() > columns.size() + columns_like("output").size();
    for (const size_t column : columns) {
      const auto is_verdict = [&](const Row& row) {
        return is_among(kValues, column_key(cell_text(row.at(column)).value_or("other")));
      };
      const bool is_suspect = keys_[column] == "correct" || std::ranges::count(named, column) > 0;
      if (has_other || (is_suspect && std::ranges::all_of(table_.rows(), is_verdict)))
        keys_[column].clear();
    }
  }

  Result<size_t> response_column() const {
    if (!settings_.response_column.empty())
      return named_column(settings_.response_column, "--response_column");
    if (const auto column = table_.find_column("response"); column && !keys_[*column].empty())
      return *column;
    Columns columns = columns_among(kResponseNames);
    const size_t answers =
        columns_among(kAnswerNames).size() + columns_among(kLastAnswerNames).size();
    if (columns.empty() && (answers > 1 || !settings_.gold_column.empty()))
      columns = columns_among(kOutputNames);
    std::erase(columns, table_.find_column(settings_.gold_column));
    if (!columns.empty())
      return only_one(columns, "the response", "choose one with --response_column");
    return bad_file(
        "no column is called 'response'; " + found_columns() +
        ". Rename a column or pass --response_column, or give a samples file of muster or lm-eval");
  }

  [[nodiscard]] std::optional<size_t> hidden_answer_column() const {
    const Columns answers = columns_among(kAnswerNames);
    const std::optional<size_t> column = !settings_.gold_column.empty()
                                             ? table_.find_column(settings_.gold_column)
                                         : answers.size() == 1 ? std::optional(answers.front())
                                                               : std::nullopt;
    const auto is_hidden = [&](const Row& row) {
      return row.at(*column).is_null() || is_hidden_target(row.at(*column));
    };
    return column && std::ranges::all_of(table_.rows(), is_hidden) && hides_targets(table_, *column)
               ? column
               : std::nullopt;
  }

  [[nodiscard]] bool has_calls(const Layout& layout) const {
    const Columns tools = columns_among(kToolsNames);
    return layout.type == Output::kGenerate &&
           std::ranges::any_of(table_.rows(), [&](const Row& row) {
             const auto chat = layout.messages ? read_conversation(row.at(*layout.messages))
                                               : Result<Conversation>(Conversation());
             if (chat && chat->has_calls) return true;
             const Json& cell = row.at(layout.answer);
             const bool has_cell = layout.has_answer && layout.answer != layout.messages;
             if (!tools.empty() && chat &&
                 has_calls_in_text(*chat, has_cell ? cell : Json(), row.at(tools.front())))
               return true;
             if (!has_cell) return false;
             if (!holds_messages(cell))
               return cell.is_structured() &&
                      !values::calls_of_target(values::written_value(cell)).empty();
             const Json messages = values::structure_in(cell);
             return messages.is_array() && !get_or_null(messages.back(), "tool_calls").empty();
           });
  }

  [[nodiscard]] bool lacks_targets(const Layout& layout) const {
    if (!settings_.gold_column.empty()) return false;
    Columns answers = columns_among(kAnswerNames);
    for (const size_t column : columns_among(kLastAnswerNames)) answers.push_back(column);
    const bool expects_targets = !answers.empty() || settings_.task_type ||
                                 settings_.target_format || !settings_.pattern.empty() ||
                                 !settings_.scorer.empty();
    if (expects_targets && !settings_.use.needs_no_targets) return false;
    const Columns prompts = prompt_columns(layout);
    size_t questions = 0, unanswered = 0;
    for (const Row& row : table_.rows()) {
      const auto is_empty = [&](size_t column) { return row.at(column).is_null(); };
      const bool has_answer = !std::ranges::all_of(answers, is_empty);
      if (!has_answer && !prompts.empty() && std::ranges::all_of(prompts, is_empty)) continue;
      ++questions;
      if (has_answer) continue;
      const auto chat = layout.messages ? read_conversation(row.at(*layout.messages))
                                        : Result<Conversation>(Conversation());
      if (!chat || chat->reply.is_null()) ++unanswered;
    }
    return unanswered == questions ||
           (unanswered > 0 && settings_.use.needs_no_targets && layout.type == Output::kGenerate);
  }

  // Otherwise a misspelled header would silently turn a benchmark into a run without a score.
  Status check_no_targets_is_meant(const Layout& layout) const {
    Columns spare = unexplained_columns(layout, table_);
    std::erase(spare, layout.replaced_prompt);
    std::erase_if(spare, [&](size_t column) { return table_.parent(column).has_value(); });
    if (spare.empty() || layout.hidden_answer || settings_.use.needs_no_targets) return {};
    return bad_file("no column is called 'target'; " + found_columns() +
                    ". Rename a column or pass --gold_column, and for multiple choice "
                    "--choice_columns. If the questions have no targets, pass --predict_only");
  }

  [[nodiscard]] Columns columns_among(Names names) const {
    Columns columns;
    for (size_t i = 0; i < keys_.size(); ++i) {
      if (is_among(names, keys_[i])) columns.push_back(i);
    }
    return columns;
  }

  [[nodiscard]] Columns columns_like(std::string_view key) const {
    return columns_among(Names(&key, 1));
  }

  [[nodiscard]] bool has_messages(size_t column) const {
    return std::ranges::any_of(table_.rows(),
                               [&](const Row& row) { return holds_messages(row.at(column)); });
  }

  [[nodiscard]] bool has_answer_column() const {
    return !settings_.gold_column.empty() || !columns_among(kAnswerNames).empty();
  }

  // A column of any name may hold either text or conversations.
  [[nodiscard]] std::optional<size_t> messages_column(const Layout& layout) const {
    const Columns columns = prompt_columns(layout);
    const auto is_bare = [](const Layout::Part& part) { return part.text.empty(); };
    if (columns.size() != 1 || table_.rows().empty() ||
        !std::ranges::all_of(layout.prompt, is_bare))
      return std::nullopt;
    const Json& cell = table_.rows().front().at(columns.front());
    const bool has_objects = cell.is_array() && !cell.empty() && cell.front().is_object();
    const bool is_named = is_among(kMessagesNames, keys_[columns.front()]) &&
                          (!settings_.prompt || read_conversation(cell));
    if (has_objects || is_named || has_messages(columns.front())) return columns.front();
    return std::nullopt;
  }

  // Conversations beside the prompt replace it if they add to it, or if only they have an answer.
  [[nodiscard]] std::optional<size_t> fuller_prompt(const Layout& layout) const {
    const Columns columns = columns_among(kMessagesNames);
    if (settings_.prompt || columns.size() != 1 || layout.messages == columns.front() ||
        !has_messages(columns.front())) {
      return std::nullopt;
    }
    const size_t prompt = layout.prompt.front().column.value_or(0);
    const bool has_answer =
        has_answer_column() || !columns_among(kLastAnswerNames).empty() || has_reply(layout);
    if (!has_answer || (settings_.has_chat_template &&
                        overlap_of(table_, prompt, columns.front()) == Overlap::kInLastTurn)) {
      return columns.front();
    }
    return std::nullopt;
  }

  // Whether the first conversation ends with the assistant's message.
  [[nodiscard]] bool has_reply(const Layout& layout) const {
    if (!layout.messages) return false;
    const auto first = read_conversation(table_.rows().front().at(*layout.messages));
    return first && !first->reply.is_null();
  }

  Result<std::optional<size_t>> system_column(const Layout& layout) const {
    std::optional<size_t> column;
    if (!settings_.system_column) {
      column = find_system_column(table_, unused_columns(layout, table_));
    } else if (!settings_.system_column->empty()) {
      MUSTER_TRY(column, named_column(*settings_.system_column, "system_column"));
    }
    if (!settings_.has_chat_template) column.reset();
    return column;
  }

  // As the system message, the tools reach a model whose template has no place for them.
  Result<std::optional<size_t>> tools_column(const Layout& layout) const {
    std::optional<size_t> column;
    if (const Columns tools = columns_among(kToolsNames); !settings_.tools_column) {
      if (layout.has_calls && !tools.empty()) column = tools.front();
    } else if (!settings_.tools_column->empty()) {
      MUSTER_TRY(column, named_column(*settings_.tools_column, "tools_column"));
    }
    if (!(settings_.has_chat_template || layout.response) || column == layout.system)
      column.reset();
    return column;
  }

  // A corpus may have such a column as well as a file of examples, so only the user can tell.
  Status check_perplexity_is_meant(const Layout& layout) const {
    for (const size_t column :
         settings_.task_type ? Columns() : unexplained_columns(layout, table_)) {
      if (keys_[column].starts_with("meta")) continue;
      const answers::LabelHint hint = label_hint(keys_[column], /*is_possible=*/true);
      const auto kind = kind_of_column(table_, column, layout.prompt.front().column, hint);
      if (hint != answers::LabelHint::kColumnName && kind != answers::TargetKind::kLabels &&
          kind != answers::TargetKind::kJson && kind != answers::TargetKind::kTags)
        continue;
      const std::string name = quote(table_.columns()[column]);
      return bad_file("the column " + name + " may hold each text's " +
                      (kind == answers::TargetKind::kJson   ? "JSON target"
                       : kind == answers::TargetKind::kTags ? "tags"
                                                            : "label") +
                      "; to ask the model for it, pass --gold_column " + name +
                      ", or pass --task_type perplexity to measure the texts alone");
    }
    return {};
  }

  [[nodiscard]] Output inferred_type(bool has_choices) const {
    if (has_choices) return Output::kMultipleChoice;
    const bool has_question = !columns_among(kContextNames).empty();
    const bool has_text = !columns_among(kTextNames).empty();
    return has_text && !has_answer_column() && !has_question ? Output::kRolling : Output::kGenerate;
  }

  [[nodiscard]] std::string found_columns() const {
    return "the file has " + quote_all(table_.columns());
  }

  [[nodiscard]] tl::unexpected<Error> missing(const std::string& name,
                                              const std::string& option) const {
    return bad_file("no column is called " + quote(name) + "; " + found_columns() +
                    ". Rename a column or pass " + option +
                    ". The header needs question and answer, with choices for multiple choice, or "
                    "text for perplexity. If the file has no header, "
                    "name its columns with --columns");
  }

  Result<size_t> only_one(const Columns& columns, const std::string& what,
                          const std::string& advice) const {
    if (columns.size() == 1) return columns.front();
    return bad_file("each of the columns " + quote_all(names_of(table_, columns)) + " could be " +
                    what + "; " + advice);
  }

  // The column that an option names. Its exact spelling wins over similar ones.
  Result<size_t> named_column(const std::string& name, const std::string& option) const {
    Columns columns;
    for (size_t i = 0; i < keys_.size(); ++i) {
      if (table_.columns()[i] == name) columns.push_back(i);
    }
    if (const std::string key = column_key(name); columns.empty() && !key.empty()) {
      for (size_t i = 0; i < keys_.size(); ++i) {
        if (column_key(table_.columns()[i]) == key) columns.push_back(i);
      }
    }
    if (!columns.empty()) return only_one(columns, quote(name), "rename one");
    const std::string nearest = suggest(name, table_.columns());
    return bad_file(option + " names the column " + quote(name) + ", but " + found_columns() +
                    (nearest.empty() ? "" : "; did you mean " + quote(nearest) + "?"));
  }

  // Columns such as A, B, C or option1, option2. A series has its first two members at least.
  Result<std::vector<Columns>> choice_series() const {
    std::map<std::string, std::multimap<int, size_t>> by_series;
    for (size_t i = 0; i < keys_.size(); ++i) {
      if (const auto name = as_choice_name(keys_[i])) {
        by_series[name->series].emplace(name->position, i);
      }
    }
    std::vector<Columns> found;
    for (const auto& [series, members] : by_series) {
      if (members.size() < 2 || members.begin()->first > 1) continue;
      Columns& columns = found.emplace_back();
      bool is_consecutive = true;
      for (int expected = members.begin()->first; const auto& [position, column] : members) {
        is_consecutive &= position == expected++;
        columns.push_back(column);
      }
      if (is_consecutive) continue;
      return bad_file("the choice columns " + quote_all(names_of(table_, columns)) +
                      " are not consecutive; list the choices with --choice_columns");
    }
    return found;
  }

  Result<Columns> choice_columns() const {
    Columns columns;
    if (!settings_.choices.empty()) return columns;
    for (const std::string& name : settings_.choice_columns) {
      MUSTER_TRY(const size_t column, named_column(name, "choice_columns"));
      columns.push_back(column);
    }
    if (!columns.empty()) return columns;
    MUSTER_TRY(std::vector<Columns> candidates, choice_series());
    for (const size_t list : columns_among(kListNames)) candidates.push_back({list});
    if (candidates.empty()) return columns;
    for (const Columns& candidate : candidates) columns.push_back(candidate.front());
    MUSTER_TRY_STATUS(only_one(columns, "or begin the choices", "name them with --choice_columns"));
    return candidates.front();
  }

  Result<std::vector<Layout::Part>> template_prompt(const std::string& text) const {
    MUSTER_TRY(const std::vector<PromptPart> parts, parse_prompt(text));
    if (parts.size() == 1 && !text.empty() && !table_.has_images) {
      return bad_file(
          "the prompt has no placeholder, so every item would be the same; write a column's name "
          "in single braces, such as {question}");
    }
    std::vector<Layout::Part> prompt;
    for (const PromptPart& part : parts) {
      prompt.push_back({part.text, std::nullopt});
      if (part.column.empty()) continue;
      MUSTER_TRY(prompt.back().column, named_column(part.column, "the prompt"));
    }
    return prompt;
  }

  Result<std::vector<Layout::Part>> prompt(Output type) const {
    if (settings_.prompt) return template_prompt(*settings_.prompt);
    const bool is_text = type == Output::kRolling;
    Columns columns = columns_among(kTextNames);
    if (table_.has_images) std::erase(columns, table_.find_column(settings_.gold_column));
    const Columns contexts = columns_among(kContextNames);
    if (!is_text || columns.empty())
      columns.insert(columns.end(), contexts.begin(), contexts.end());
    if (columns.empty() && !is_text) columns = columns_among(kMessagesNames);
    if (columns.empty() && table_.has_images) {
      return bad_file("it has images but no column 'question'; " + found_columns() +
                      ". Ask every image the same, as in --prompt 'What does the image show?'");
    }
    if (columns.empty()) return missing(is_text ? "text" : "question", "--prompt '{COLUMN}'");
    // Alpaca's layout. Many of its rows have no input.
    const Columns instruction = columns_like("instruction"), input = columns_like("input");
    if (!is_text && columns.size() == 2 && instruction.size() == 1 && input.size() == 1)
      return std::vector<Layout::Part>{{"", instruction.front()}, {"\n\n", input.front(), true}};
    std::ranges::sort(columns);
    const std::vector<std::string> names = names_of(table_, columns);
    const std::string example = quote("{" + names.front() + "} {" + names.back() + "}");
    MUSTER_TRY(const size_t column, only_one(columns, "the prompt",
                                             "choose or combine them, as in --prompt " + example));
    return std::vector<Layout::Part>{{"", column}};
  }

  Status find_answer(Layout& layout) const {
    const std::string& name = settings_.gold_column;
    MUSTER_TRY(layout.answer,
               name.empty() ? answer_column(layout) : named_column(name, "gold_column"));
    layout.has_answer = true;
    return {};
  }

  Result<size_t> answer_column(const Layout& layout) const {
    const std::string usual = layout.type == Output::kMultipleChoice ? "gold" : "target";
    Columns columns = columns_like(usual);
    if (columns.empty()) columns = columns_among(kAnswerNames);
    if (columns.empty() && !has_reply(layout)) columns = columns_among(kLastAnswerNames);
    if (columns.empty() && layout.messages && layout.type == Output::kGenerate)
      return *layout.messages;
    if (columns.empty()) return missing("answer", "--gold_column");
    return only_one(columns, "the answer", "choose one with --gold_column");
  }

  Status check_no_distractors(const Layout& layout) const {
    Columns wrong = unused_columns(layout, table_);
    std::erase_if(wrong, [&](size_t column) {
      return std::ranges::none_of(kDistractorPrefixes, [&](std::string_view prefix) {
        return keys_[column].starts_with(prefix);
      });
    });
    if (wrong.empty()) return {};
    std::string names;
    for (const size_t column : wrong) names.append(table_.columns()[column]).append(",");
    names += table_.columns()[layout.answer];  // Last, because a tie goes to the first choice.
    return bad_file("the file has wrong answers in " + quote_all(names_of(table_, wrong)) +
                    ". For multiple choice with one choice per column, pass --choice_columns '" +
                    printable(names, 400) +
                    "' --gold_format text; otherwise pass --task_type exact_match");
  }

  Status check_no_passage(const Layout& layout) const {
    for (const size_t column : unused_columns(layout, table_)) {
      // A number, an id or a link only refers to a passage.
      if (!is_among(kPassageNames, keys_[column]) || !has_prose(table_, column)) continue;
      const std::string& name = table_.columns()[column];
      const std::string question = prompt_flag_value(layout, table_);
      return bad_file("the column " + quote(name) +
                      " seems to belong to the prompt; include it with --prompt " +
                      quote("{" + name + "}\\n" + question) + ", or omit it with --prompt " +
                      quote(question));
    }
    return {};
  }

  // Choices are a list or several columns, and differ between the rows as a label's name does not.
  [[nodiscard]] bool may_be_choices(const Columns& columns) const {
    size_t count = 0;
    for (const size_t column : columns) {
      if (kind_of_column(table_, column, std::nullopt, answers::LabelHint::kPossible) ==
          answers::TargetKind::kLabels)
        continue;
      const auto has_list = [&](const Row& row) {
        return values::structure_in(row.at(column)).is_structured() ||
               cell_text(row.at(column)).value_or("").find_first_of("|;") != std::string::npos;
      };
      const auto is_constant = [&](const Row& row) {
        return row.at(column) == table_.rows().front().at(column);
      };
      count += std::ranges::all_of(table_.rows(), has_list)      ? 2
               : std::ranges::all_of(table_.rows(), is_constant) ? 0
                                                                 : 1;
    }
    return count > 1;
  }

  // Exact match is inferred only if nothing suggests another type. Otherwise choices under an
  // unknown name would silently turn multiple choice into exact match.
  Status check_exact_match_is_meant(Layout& layout) const {
    const std::string& key = keys_[layout.answer];
    Columns unused = unexplained_columns(layout, table_);
    std::erase(unused, layout.replaced_prompt);
    const auto names_a_choice = [&](const Row& row) {
      const Json& answer = row.at(layout.answer);
      const auto repeats_answer = [&](const auto& cell) {
        return cell.second == answer && std::ranges::binary_search(unused, cell.first);
      };
      return cell_text(answer).value_or("").size() == 1 ||
             std::ranges::any_of(row.cells, repeats_answer);
    };
    const bool has_similar_name = std::ranges::any_of(unused, [&](size_t column) {
      return keys_[column].size() > 3 &&
             !suggest(keys_[column], {"choices", "options", "candidates"}).empty();
    });
    const bool may_be_perplexity = !settings_.prompt && !columns_among(kTextNames).empty();
    const bool may_name_choices = !unused.empty() && !table_.parent(layout.answer) &&
                                  !table_.rows().empty() &&
                                  std::ranges::all_of(table_.rows(), names_a_choice);
    // A file with images is no perplexity, and its labels are rarely those of unseen choices.
    const bool has_suspect_name =
        key == "gold" || key == "label" || (key != "target" && may_be_perplexity);
    const bool is_suspect = (has_suspect_name && !table_.has_images) || has_similar_name ||
                            (key != "target" && may_name_choices);
    if (!is_suspect) return {};
    // The targets or the user can show that it is meant after all.
    const bool is_named = !settings_.gold_column.empty();
    // Rows with one question and different images ask different things.
    const std::optional<size_t> question =
        table_.image_columns.empty() ? layout.prompt.front().column : table_.image_columns.front();
    const answers::TargetKind kind =
        kind_of_column(table_, layout.answer, question, label_hint(key, is_named));
    const bool has_labels =
        kind == answers::TargetKind::kLabels || kind == answers::TargetKind::kTags;
    if (!has_similar_name && (may_name_choices ? has_labels && !may_be_choices(unused)
                                               : is_named || kind != answers::TargetKind::kOther)) {
      layout.needs_label_prompt =
          has_labels && !settings_.prompt && !layout.messages && !table_.has_images;
      return {};
    }
    const bool has_rare_labels =
        kind == answers::TargetKind::kOther && !has_similar_name && !may_name_choices &&
        kind_of_column(table_, layout.answer, question, answers::LabelHint::kAssumed) ==
            answers::TargetKind::kLabels;
    return bad_file("no column is called 'choices'; " + found_columns() +
                    ". For multiple choice, rename the column or pass --choice_columns; otherwise "
                    "pass --task_type exact_match or --task_type perplexity" +
                    (has_rare_labels
                         ? ". If the targets are labels, add rows, because too many occur only once"
                         : ""));
  }

  const Table& table_;
  const Settings& settings_;
  std::vector<std::string> keys_;
};

}  // namespace

Result<Layout> find_layout(const Table& table, const Settings& settings) {
  if (table.columns().empty()) return bad_file("the file is empty");
  return LayoutFinder(table, settings).find();
}

Result<Layout> find_response_layout(const Table& table, const Settings& settings) {
  if (table.columns().empty()) return bad_file("the file is empty");
  return LayoutFinder(table, settings).find_for_responses();
}

std::vector<const Row*> item_rows(const Layout& layout, const Table& table, RowCount& skipped) {
  const Columns indexes = spare_columns(layout, table, /*wants_index=*/true);
  const auto is_index = [&](const auto& cell) {
    return std::ranges::binary_search(indexes, cell.first);
  };
  const Columns texts = layout.type == Output::kRolling ? prompt_columns(layout) : Columns();
  std::vector<const Row*> rows;
  for (const Row& row : table.rows()) {
    const bool lacks_text = !texts.empty() && std::ranges::all_of(texts, [&](size_t column) {
      return cell_text(row.at(column)).map(is_blank).value_or(false);
    });
    if (lacks_text || std::ranges::all_of(row.cells, is_index)) {
      skipped.add(row.number);
    } else {
      rows.push_back(&row);
    }
  }
  return rows;
}

std::vector<size_t> used_columns(const Layout& layout) {
  Columns used = prompt_columns(layout);
  used.insert(used.end(), layout.choices.begin(), layout.choices.end());
  used.insert(used.end(), layout.images.begin(), layout.images.end());
  if (layout.has_answer) used.push_back(layout.answer);
  if (layout.system) used.push_back(*layout.system);
  if (layout.tools) used.push_back(*layout.tools);
  if (layout.response) used.push_back(*layout.response);
  return used;
}

std::vector<size_t> unused_columns(const Layout& layout, const Table& table) {
  return spare_columns(layout, table, /*wants_index=*/false);
}

bool is_or_has_part_among(const Table& table, size_t column, const std::vector<size_t>& columns) {
  return std::ranges::any_of(
      columns, [&](size_t one) { return one == column || table.parent(one) == column; });
}

std::string prompt_flag_value(const Layout& layout, const Table& table) {
  std::string text;
  for (const Layout::Part& part : layout.prompt) {
    text += replace_all(part.text, "\n", "\\n");
    if (part.column) text += "{" + table.columns()[*part.column] + "}";
  }
  return text;
}

std::string describe(const Layout& layout, const Table& table) {
  std::string text;
  const auto add = [&](const char* role, const Columns& columns) {
    if (columns.empty()) return;
    text.append(text.empty() ? "" : "; ").append(role).append(quote_all(names_of(table, columns)));
  };
  add(layout.type == Output::kRolling ? "text from " : "prompt from ", prompt_columns(layout));
  if (layout.system) add("system message from ", {*layout.system});
  if (layout.tools) add("tools from ", {*layout.tools});
  add("images from ", table.image_columns);
  add("choices from ", layout.choices);
  if (layout.has_answer) add("answer from ", {layout.answer});
  if (layout.response) add("response from ", {*layout.response});
  add("not used: ", unexplained_columns(layout, table));
  return text;
}

HeaderScore header_score(const Settings& settings) {
  if (settings.has_responses) return response_header_score(settings);
  std::vector<std::string> placeholders;
  if (const auto parts = parse_prompt(settings.prompt.value_or(""))) {
    for (const PromptPart& part : *parts) placeholders.push_back(part.column);
  }
  const bool is_perplexity = settings.task_type == Output::kRolling;
  return [prompts = header_keys_of(placeholders), choices = header_keys_of(settings.choice_columns),
          answers = header_keys_of({settings.gold_column}), is_perplexity](const auto& cells) {
    bool has_prompt = false, has_choices = false, has_answer = false, has_text = is_perplexity;
    for (const std::string& cell : cells) {
      const std::string key = column_key(cell);
      if (key.empty()) continue;
      has_prompt |=
          prompts.contains(key) || is_among(kContextNames, key) || is_among(kTextNames, key);
      has_prompt |= is_among(kMessagesNames, key);
      // A lone word such as "Body" may be the first line of a text.
      has_prompt |= is_among(kPromptSourceNames, key) && (cells.size() > 1 || key == "userinput");
      has_prompt |= is_further_prompt_name(key) && cells.size() > 1;
      has_text |= is_among(kTextNames, key) || is_among(kMessagesNames, key);
      has_choices |= choices.contains(key) || is_among(kListNames, key);
      has_answer |= answers.contains(key) || may_name_answer(key);
    }
    return HeaderFit{int{has_prompt} + int{has_choices} + int{has_answer},
                     has_prompt && (has_answer || has_text)};
  };
}

}  // namespace muster::eval::files
