#include "eval/files/documents.h"

#include <algorithm>
#include <map>
#include <set>

#include "eval/answers/list.h"
#include "eval/answers/target_kind.h"
#include "eval/files/choices.h"
#include "eval/files/column_names.h"
#include "eval/files/conversation.h"
#include "eval/files/layout.h"
#include "eval/files/limits.h"
#include "eval/files/messages.h"
#include "eval/files/own_columns.h"
#include "eval/files/responses.h"
#include "eval/files/side_columns.h"
#include "eval/files/targets.h"
#include "eval/images/markers.h"
#include "eval/text.h"
#include "eval/values/lists.h"
#include "eval/values/python_calls.h"
#include "eval/values/tool_calls.h"

namespace muster::eval::files {
namespace {

tl::unexpected<Error> oversized_item(const std::string& place, size_t bytes) {
  return bad_file(place + ": the item has " + std::to_string(bytes) + " bytes, but at most " +
                  std::to_string(kMaxItemBytes) + " are allowed; shorten or split it");
}

tl::unexpected<Error> oversized_file(const std::string& place) {
  return bad_file(place +
                  ": the items up to here exceed 256 MiB or 4,000,000 choices; split the file");
}

Result<std::string> text_at(const Table& table, const Row& row, size_t column) {
  auto text = cell_text(row.at(column));
  if (!text) return fail(text.error().in(table.place(row, column)));
  return text;
}

// A list of texts, such as retrieved passages, becomes paragraphs.
Result<std::string> placeholder_text(const Table& table, const Row& row, size_t column) {
  const Json& cell = row.at(column);
  if (const auto texts = cell.is_array() ? texts_of(cell) : bad_file("")) {
    std::string joined;
    for (const std::string& text : *texts) joined.append(joined.empty() ? "" : "\n\n").append(text);
    return joined;
  }
  auto text = text_at(table, row, column);
  if (text || !cell.is_structured() || cell.empty() || cell.contains("unsupported_type"))
    return text;
  const std::string part = cell.is_array() ? "0" : cell.begin().key();
  return bad_file(text.error().message + "; name a part of it, as in --prompt " +
                  quote("{" + table.columns()[column] + "." + part + "}"));
}

Result<std::string> render_prompt(const Table& table, const Layout& layout, const Row& row) {
  std::string prompt;
  bool has_value = false;
  for (const Layout::Part& part : layout.prompt) {
    prompt += part.text_in(row);
    if (!part.column) continue;
    MUSTER_TRY(const std::string value, placeholder_text(table, row, *part.column));
    has_value |= !is_blank(value);
    prompt += value;
    if (prompt.size() > kMaxItemBytes) {
      return oversized_item(table.place(row, *part.column), prompt.size());
    }
  }
  const std::optional<size_t> first = layout.prompt.front().column;
  if (first && !has_value) return bad_file(table.place(row, *first) + ": the cell is empty");
  return prompt;
}

// Text with no trace of a list of messages.
bool is_plain_prompt(const Json& cell) {
  const std::string text = cell.is_string() ? strip(cell.get_ref<const std::string&>()) : "";
  constexpr std::string_view kKeys[] = {"'role':", "\"role\":", "'from':", "\"from\":"};
  return !text.empty() && !text.starts_with('[') &&
         std::ranges::none_of(kKeys,
                              [&](std::string_view key) { return text.find(key) != text.npos; });
}

// Empty if the file has no conversations. Among them, a prompt may also be plain text.
Result<Conversation> conversation_at(const Table& table, const Layout& layout,
                                     const Settings& settings, const Row& row) {
  if (!layout.messages) return Conversation();
  const std::string place = table.place(row, *layout.messages);
  const Json& cell = row.at(*layout.messages);
  const bool is_plain =
      is_plain_prompt(cell) && !is_among(kMessagesNames, table.meaning(*layout.messages));
  auto conversation = is_plain
                          ? Result<Conversation>(Conversation::of_prompt(cell.get<std::string>()))
                          : read_conversation(row, *layout.messages);
  if (!conversation) return fail(conversation.error().in(place));
  const bool needs_reply = layout.has_answer && layout.answer == layout.messages;
  const bool is_column_chosen = !settings.gold_column.empty() || layout.replaced_prompt;
  if (!needs_reply && is_column_chosen) conversation->reply = nullptr;
  if (conversation->reply.is_null() != needs_reply) return conversation;
  if (needs_reply) {
    return bad_file(
        place + ": there is no answer; end with the assistant's message, or add a column 'target'");
  }
  return bad_file(place + ": both the assistant's last message and the column " +
                  quote(table.columns()[layout.answer]) +
                  " could be the answer; name the answer's column with --gold_column");
}

// Replaces MMMU's <image 2> in each text of the cell. `used` receives the numbers.
Status place_numbered_images(const std::map<size_t, std::string>& markers, std::set<size_t>& used,
                             Json& cell) {
  if (cell.is_structured()) {
    for (Json& part : cell) MUSTER_TRY_STATUS(place_numbered_images(markers, used, part));
  }
  auto* text = cell.get_ptr<std::string*>();
  for (size_t at = 0; text != nullptr && (at = text->find("<image ", at)) != text->npos; ++at) {
    const std::string tag = text->substr(at, text->find('>', at) - at);
    const std::optional<size_t> number = number_in_name(tag);
    if (!number || tag != "<image " + std::to_string(*number)) continue;
    if (!markers.contains(*number))
      return bad_file("it has " + tag + ">, but the row has no such image" + kWithoutImages);
    text->replace(at, tag.size() + 1, markers.at(*number));
    used.insert(*number);
  }
  return {};
}

// An image has the number of its column, or else its position from 1, where an empty column counts
// too. Those that the prompt or the choices name in this way leave their cells.
Result<Row> with_numbered_images(const Table& table, const Layout& layout, Row row) {
  std::map<size_t, std::string> markers;
  std::vector<std::pair<size_t, size_t>> columns_by_number;
  size_t position = 0;
  for (const size_t column : layout.images) {
    const std::optional<size_t> own = number_in_name(table.meaning(column));
    const auto in_cell = find_image_markers(cell_text(row.at(column)).value_or(""));
    if (in_cell.empty()) ++position;
    for (const ImageMarker& marker : in_cell) {
      ++position;
      const size_t number = own.value_or(position);
      markers[number] += image_marker(marker.digest);
      columns_by_number.emplace_back(number, column);
    }
  }
  std::set<size_t> used;
  for (auto& [column, cell] : row.cells) {
    if (std::ranges::count(layout.prompt, column, &Layout::Part::column) == 0 &&
        std::ranges::count(layout.choices, column) == 0)
      continue;
    Status placed = place_numbered_images(markers, used, cell);
    if (placed && row.typed.contains(column))
      placed = place_numbered_images(markers, used, row.typed[column]);
    if (!placed) return fail(placed.error().in(table.place(row, column)));
  }
  for (auto& [column, cell] : row.cells) {
    for (const size_t number : used) {
      if (std::ranges::count(columns_by_number, std::pair(number, column)) > 0)
        cell = replace_all(cell.get<std::string>(), markers.at(number), "");
    }
  }
  return row;
}

// Without a place of their own, the row's images begin the user's first message.
Status add_row_images(const Table& table, const Layout& layout, const Row& row, Json& messages,
                      std::string& context) {
  std::string markers;
  for (const size_t column : layout.images) markers += cell_text(row.at(column)).value_or("");
  std::vector<std::string*> texts;
  std::optional<size_t> first;
  for (Json& message : messages) {
    if (!first && message["role"] == "user") first = texts.size();
    texts.push_back(message["content"].get_ptr<std::string*>());
  }
  if (texts.empty()) texts.push_back(&context);
  const Status placed = place_images(markers, texts, first.value_or(texts.size() - 1));
  if (placed) return {};
  return bad_file(table.place(row.number) + ": " + placed.error().message +
                  "; correct the row, name the images' column with --image_column" +
                  kWithoutImages);
}

// A key of a document whose tools are in its system message, if its score depends on them.
constexpr char kToolDefaultsKey[] = "tool_defaults";

Result<std::string> system_message_at(const Table& table, const Row& row, size_t column) {
  if (!is_among(kToolsNames, table.meaning(column))) return text_at(table, row, column);
  auto tools = read_tools(row.value_at(column));
  if (!tools) return fail(tools.error().in(table.place(row, column)));
  return tools->empty() ? "" : tools_as_text(*tools);
}

// Sets the document's context and messages. Returns the assistant's last message, or null.
Result<Json> read_prompt(const Table& table, const Layout& layout, const Settings& settings,
                         const Row& row, Document& document) {
  MUSTER_TRY(Conversation chat, conversation_at(table, layout, settings, row));
  if (!layout.messages) {
    MUSTER_TRY(document.context, render_prompt(table, layout, row));
  }
  if (table.has_images)
    MUSTER_TRY_STATUS(add_row_images(table, layout, row, chat.messages, document.context));
  if (layout.system) {
    MUSTER_TRY(const std::string system, system_message_at(table, row, *layout.system));
    if (!layout.messages) chat = Conversation::of_prompt(document.context);
    chat.add_system(system);
  }
  if (layout.messages) document.context = chat.transcript();
  document.messages = std::move(chat.messages);
  return std::move(chat.reply);
}

// What the rows leave for the checks and notes on the whole file.
struct RowFindings {
  std::vector<Question> questions;
  RowCount with_thinking, with_empty_turn;
  std::vector<bool> are_arrays;  // One for each target of a generated text.
  bool has_arrays = false;       // Some array has several elements.
};

// For multiple choice, the answer goes to `findings`, because its format depends on all rows.
Result<Document> read_row(const Table& table, const Layout& layout, const Settings& settings,
                          const Row& row, RowFindings& findings) {
  Document document;
  if (layout.type == Output::kRolling) {
    MUSTER_TRY(document.target, render_prompt(table, layout, row));
    document.words = count_words(document.target);
    document.bytes = std::ssize(document.target);
    document.doc["text"] = document.target;
    return document;
  }
  MUSTER_TRY(const Json reply, read_prompt(table, layout, settings, row, document));
  if (layout.messages && is_blank(get_string(document.messages.back(), "content").value_or(""))) {
    findings.with_empty_turn.add(row.number);
  }
  if (layout.tools) {
    auto tools = read_tools(row.value_at(*layout.tools));
    if (!tools) return fail(tools.error().in(table.place(row, *layout.tools)));
    if (!tools->empty()) document.doc[kToolsKey] = *std::move(tools);
  }
  std::string defaults;
  if (layout.has_calls && layout.system && is_among(kToolsNames, table.meaning(*layout.system))) {
    defaults = values::defaults_of_tools(read_tools(row.value_at(*layout.system)).value_or(Json()));
    const Json by_tool = values::read_in_order(defaults);
    if (!std::ranges::all_of(by_tool, &Json::empty)) document.doc[kToolDefaultsKey] = defaults;
  }
  if (!layout.has_answer) {
    document.doc["context"] = document.context;
    if (layout.type == Output::kGenerate) return document;
    MUSTER_TRY(Question question, read_choices(table, row, layout.choices, settings));
    document.doc["choices"] = document.choices = std::move(question.choices);
    return document;
  }
  const auto in_answer = [&](const Error& error) {
    return fail(error.in(table.place(row, layout.answer)));
  };
  const Result<Json> cell =
      reply.is_null() ? answer_in(layout, settings, row) : Result<Json>(reply);
  if (!cell) return in_answer(cell.error());
  if (layout.type == Output::kGenerate) {
    if (cell->is_null() && settings.gold_column.empty()) {
      return in_answer({Code::kDataLoss,
                        "the answer is empty; fill it in, or pass --predict_only to generate "
                        "answers without a score"});
    }
    auto target = read_target(*cell, settings);
    if (!target) return in_answer(target.error());
    if (target->had_thinking) findings.with_thinking.add(row.number);
    findings.are_arrays.push_back(target->is_array);
    findings.has_arrays |= target->is_array && target->accepted.size() > 1;
    document.target = std::move(target->example);
    if (values::is_python_call_target(document.target, defaults))
      document.doc[kToolDefaultsKey] = defaults;
    const std::vector<std::string>& accepted = target->accepted;
    document.doc["context"] = document.context;
    document.doc["target"] = accepted.size() == 1 ? Json(accepted.front()) : Json(accepted);
    return document;
  }
  MUSTER_TRY(Question question, read_choices(table, row, layout.choices, settings));
  const auto answer = cell_text(*cell);
  if (!answer) return in_answer(answer.error());
  question.answer = strip(*answer);
  if (question.answer.empty()) return in_answer({Code::kDataLoss, "the answer is empty"});
  document.choices = question.choices;
  findings.questions.push_back(std::move(question));
  return document;
}

// Refuses oversized prompts before any is built.
Status check_prompt_bytes(const Table& table, const std::vector<const Row*>& rows,
                          const Layout& layout) {
  size_t bytes = 0;
  for (const Row* row : rows) {
    for (const Layout::Part& part : layout.prompt) {
      const auto* cell =
          part.column ? row->at(*part.column).get_ptr<const std::string*>() : nullptr;
      bytes += part.text.size() + (cell != nullptr ? cell->size() : 0);
    }
    if (bytes > kMaxTextBytes) return oversized_file(table.place(row->number));
  }
  return {};
}

Status read_rows(const Table& table, const std::vector<const Row*>& rows, const Layout& layout,
                 const Settings& settings, std::vector<Document>& documents,
                 RowFindings& findings) {
  MUSTER_TRY_STATUS(check_prompt_bytes(table, rows, layout));
  documents.reserve(rows.size());
  size_t total_bytes = 0, total_choices = 0;
  for (const Row* row : rows) {
    MUSTER_TRY(const Row placed,
               layout.images.empty() ? Row() : with_numbered_images(table, layout, *row));
    MUSTER_TRY(Document document,
               read_row(table, layout, settings, layout.images.empty() ? *row : placed, findings));
    const size_t bytes = document_bytes(document);
    if (bytes > kMaxItemBytes) return oversized_item(table.place(row->number), bytes);
    total_bytes += bytes;
    total_choices += document.choices.size() + get_or_null(document.doc, "target").size();
    if (total_bytes > kMaxTextBytes || total_choices > kMaxValues) {
      return oversized_file(table.place(row->number));
    }
    documents.push_back(std::move(document));
  }
  return {};
}

// Whether a LaTeX command was read as an escape, such as "\times" as a tab and "imes".
bool has_lost_backslash(std::string_view text) {
  constexpr std::string_view kCommands[] = {
      "\times", "\theta", "\text",     "\textbf",     "\tan",    "\tau", "\to",
      "\tfrac", "\tilde", "\triangle", "\neq",        "\neg",    "\nu",  "\nabla",
      "\notin", "\rho",   "\right",    "\rightarrow", "\rangle", "\rm"};
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] < '\b' || text[at] > '\r') continue;
    const std::string_view word =
        text.substr(at, text.find_first_not_of("abcdefghijklmnopqrstuvwxyz", at + 1) - at);
    if (word.size() > 1 && (word.front() == '\b' || word.front() == '\f')) return true;
    if (std::ranges::count(kCommands, word) > 0) return true;
  }
  return false;
}

void report_lost_backslashes(const Table& table, const std::vector<const Row*>& rows,
                             FileDocuments& file) {
  RowCount found;
  for (size_t i = 0; i < rows.size(); ++i) {
    const Document& document = file.documents[i];
    if (has_lost_backslash(document.context) || has_lost_backslash(document.target) ||
        std::ranges::any_of(document.choices, has_lost_backslash)) {
      found.add(rows[i]->number);
    }
  }
  table.report(
      found,
      R"(warning: a backslash and a letter became a control character; write LaTeX's \times as \\times)",
      file.notes);
}

// SQuAD has an object with an empty list under `text`.
bool is_empty_answer(const Json& cell) {
  if (cell.is_array()) return std::ranges::all_of(cell, is_empty_answer);
  if (cell.is_object())
    return get_or_null(cell, "text").is_array() && is_empty_answer(cell["text"]);
  return cell.is_null() || (cell.is_string() && is_blank(cell.get_ref<const std::string&>()));
}

// A few-shot example shows the whole list: as the default prompt asks for it, or else as JSON.
void show_whole_lists(const std::vector<answers::Problem>& problems, bool has_tag_prompt,
                      std::vector<Document>& documents) {
  for (size_t i = 0; i < problems.size(); ++i) {
    if (!has_tag_prompt && problems[i].targets.size() == 1 && !problems[i].is_array) continue;
    const std::vector<std::string> elements = answers::elements_of_target(problems[i]);
    documents[i].target = has_tag_prompt && !elements.empty() ? answers::with_commas(elements)
                                                              : answers::as_array(elements);
  }
}

// Sets the file's kind and form. Returns the words that describe its targets, or nothing.
std::string find_kind(const Table& table, const Layout& layout, const Settings& settings,
                      const std::vector<bool>& are_arrays, FileDocuments& file) {
  using answers::TargetKind;
  std::vector<answers::Problem> problems;
  for (size_t i = 0; layout.has_answer && i < file.documents.size(); ++i) {
    const Document& document = file.documents[i];
    answers::Problem& problem =
        problems.emplace_back(answers::Problem{document.context, document.choices, {}});
    const Json& target = get_or_null(document.doc, "target");
    if (target.is_array()) problem.targets = target.get<std::vector<std::string>>();
    if (target.is_string()) problem.targets = {target.get<std::string>()};
    problem.tools = tool_defaults_of_row(document.doc);
    problem.is_array = i < are_arrays.size() && are_arrays[i];
    if (target.is_null()) problem.targets = {document.choices[static_cast<size_t>(document.gold)]};
  }
  if (layout.has_answer) {
    // A document keeps only the element of an array that has one, which may then be a label.
    const bool has_several = std::ranges::any_of(problems, [](const answers::Problem& one) {
      return one.is_array && (one.targets.size() > 1 || one.targets[0] == "[]");
    });
    for (answers::Problem& problem : problems) problem.is_array &= has_several;
    file.kind = answers::target_kind_of(
        problems, label_hint(table.meaning(layout.answer), layout.needs_label_prompt),
        settings.target_format.has_value());
  }
  if (table.has_assertions) file.kind = TargetKind::kAssertions;
  if (layout.type != Output::kGenerate && file.kind != TargetKind::kLabels)
    file.kind = TargetKind::kOther;
  answers::Conventions all;
  answers::apply_target_kind(layout.has_calls ? TargetKind::kCalls : file.kind, problems, {}, all);
  if (!all.tools.empty()) file.kind = TargetKind::kCalls;
  std::vector<std::string> labels;
  for (const auto& label : all.classes.labels()) labels.push_back(label.name);
  const auto counted = [](size_t count, const std::string& noun) {
    return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
  };
  std::string words =
      file.kind == TargetKind::kLabels       ? " with " + counted(labels.size(), "label")
      : file.kind == TargetKind::kCalls      ? " with calls of " + counted(all.tools.size(), "tool")
      : file.kind == TargetKind::kJson       ? " with JSON targets"
      : file.kind == TargetKind::kAssertions ? " with assertions as targets"
      : file.kind == TargetKind::kSentences  ? " with sentences as targets"
      : file.kind == TargetKind::kLists      ? " with lists as targets"
      : file.kind == TargetKind::kTags       ? " with " + counted(all.elements.size(), "tag")
                                             : "";
  if (!all.classes.merged().empty())
    file.notes.push_back(quote_all(all.classes.merged()) +
                         " differ only in letter case, spaces or a last period, and are one label");
  const bool has_tag_prompt = layout.needs_label_prompt && file.kind == TargetKind::kTags;
  if (answers::is_list_kind(file.kind)) show_whole_lists(problems, has_tag_prompt, file.documents);
  if (has_tag_prompt || (layout.needs_label_prompt && file.kind == TargetKind::kLabels)) {
    for (const auto& [key, tag] : all.elements) labels.push_back(tag);
    const auto is_empty = [](const Document& one) { return one.target == "[]"; };
    file.form = has_tag_prompt
                    ? tag_form(std::move(labels), std::ranges::any_of(file.documents, is_empty))
                    : label_form(std::move(labels));
    words += file.form.labels.empty() ? ", which are too many for the prompt to list"
                                      : ", which the prompt lists";
  }
  return words;
}

bool has_completions(const Table& table, const Layout& layout) {
  const auto is_prompt = [&](const Layout::Part& part) {
    return part.column && table.meaning(*part.column) == "prompt";
  };
  const auto has_message = [&](const Row& row) { return holds_messages(row.at(layout.answer)); };
  return layout.has_answer && table.meaning(layout.answer) == "completion" &&
         std::ranges::any_of(layout.prompt, is_prompt) &&
         std::ranges::none_of(table.rows(), has_message);
}

bool prompt_shows_choices(const Layout& layout, const Settings& settings) {
  const auto is_placeholder = [&](size_t column) {
    return std::ranges::count(layout.prompt, column, &Layout::Part::column) > 0;
  };
  const auto is_written = [&](const std::string& choice) {
    return settings.prompt && settings.prompt->find(strip(choice)) != std::string::npos;
  };
  return layout.choices.empty() ? std::ranges::all_of(settings.choices, is_written)
                                : std::ranges::all_of(layout.choices, is_placeholder);
}

}  // namespace

Result<std::string> drop_rows_without_target(const Table& table, const Layout& layout,
                                             const Settings& settings,
                                             std::vector<const Row*>& rows) {
  if (!layout.has_answer || layout.type == Output::kRolling) return "";
  const bool keeps_empty_lists = layout.type == Output::kGenerate &&
                                 layout.answer != layout.messages &&
                                 settings.target_format != TargetFormat::kList &&
                                 has_empty_lists_as_answers(rows, layout.answer);
  const bool has_hidden = hides_targets(table, layout.answer);
  const auto lacks_target = [&](const Row* row) {
    if (has_hidden && is_hidden_target(row->at(layout.answer))) return true;
    if (keeps_empty_lists && row->at(layout.answer) == Json::array()) return false;
    if (layout.answer != layout.messages) return is_empty_answer(row->at(layout.answer));
    const auto chat = read_conversation(row->at(layout.answer));
    return chat && is_empty_answer(chat->reply);
  };
  const auto first = std::ranges::find_if(rows, lacks_target);
  if (first == rows.end()) return "";
  if (std::ranges::all_of(rows, lacks_target)) {
    if ((*first)->at(layout.answer) != Json::array()) return "";
    return bad_file(table.place(**first, layout.answer) + ": the answer is empty");
  }
  const std::string place = table.place((*first)->number), all = std::to_string(rows.size());
  return "the score leaves out " + std::to_string(std::erase_if(rows, lacks_target)) + " of " +
         all + " rows without a target" + (has_hidden ? " (the label -1)" : "") + ", first " +
         place;
}

Result<FileDocuments> read_documents(const Table& table, const Settings& settings,
                                     std::optional<GoldFormat> preferred) {
  MUSTER_TRY(const Layout layout, find_layout(table, settings));
  MUSTER_TRY_STATUS(check_keys_apply(settings, layout.type));
  RowCount skipped;
  std::vector<const Row*> rows = item_rows(layout, table, skipped);
  if (rows.empty()) return bad_file("the file has a header but no rows with text");
  // On a pool, a result's note has more readers than the file's texts.
  const bool is_local = settings.use.keeps_all;
  FileDocuments file{
      .type = layout.type,
      .notes = table.notes,
      .has_conversations = layout.messages.has_value(),
      .dropped = note_on_dropped_columns(table, layout, settings, is_local),
      .warning = note_on_dropped_columns(table, layout, settings, /*shows_names=*/true),
      .lacks_targets = layout.type != Output::kRolling && !layout.has_answer,
      .has_calls = layout.has_calls,
      .shows_choices = prompt_shows_choices(layout, settings),
      .has_images = table.has_images,
      .has_roles = layout.messages || layout.system || layout.tools,
      .has_completions = has_completions(table, layout),
      .has_lost_nulls = table.has_lost_nulls};
  if (layout.has_answer && table.class_names.contains(layout.answer))
    file.class_names = table.class_names.at(layout.answer);
  table.report(skipped,
               layout.type == Output::kRolling ? "skipped a row without text"
                                               : "skipped a row that has only an index",
               file.notes);
  MUSTER_TRY(std::string note, drop_rows_without_target(table, layout, settings, rows));
  if (layout.hidden_answer)
    note = "all " + std::to_string(rows.size()) + " rows have the label -1, so they have no target";
  if (!note.empty()) {
    for (std::string* text : {&file.dropped, &file.warning})
      text->insert(0, text->empty() ? note : note + "; ");
  }
  Settings of_rows = settings;
  const auto answer = [&](const Row& row) {
    return answer_in(layout, settings, row).value_or(Json());
  };
  std::vector<std::string> notes_on_alternatives;
  if (layout.type == Output::kGenerate && layout.has_answer && !settings.target_format &&
      layout.answer != layout.messages &&
      has_lists_in_text(table, rows, answer, notes_on_alternatives))
    of_rows.target_format = TargetFormat::kList;
  RowFindings findings;
  MUSTER_TRY_STATUS(read_rows(table, rows, layout, of_rows, file.documents, findings));
  if (findings.has_arrays && of_rows.target_format != settings.target_format) {
    notes_on_alternatives.emplace_back(
        "the answers are lists, of which any element is right unless the response is a list too; "
        "--scorer set requires all elements");
  }
  const std::vector<Question>& questions = findings.questions;
  table.report(findings.with_empty_turn, "warning: the user's last message is empty", file.notes);
  table.report(findings.with_thinking,
               "removed the thinking from the answer; --target_format text keeps it", file.notes);
  report_lost_backslashes(table, rows, file);
  MUSTER_TRY(file.columns,
             read_own_columns(table, rows, layout, settings.use.keeps_all, file.notes));
  std::string summary = std::to_string(file.documents.size()) +
                        (file.documents.size() == 1 ? " item, " : " items, ") +
                        (file.lacks_targets ? "no targets" : task_type_name(layout.type));
  std::string gold_words;
  if (layout.type == Output::kMultipleChoice && layout.has_answer) {
    const auto place = [&](size_t row) { return table.place(*rows[row], layout.answer); };
    MUSTER_TRY(const Golds golds,
               resolve_golds(questions, {settings.gold_format, preferred, place}));
    for (size_t i = 0; i < questions.size(); ++i) {
      Document& document = file.documents[i];
      document.gold = golds.indexes[i];
      document.doc = {
          {"context", document.context}, {"choices", document.choices}, {"gold", document.gold}};
    }
    file.gold_format = golds.format;
    gold_words = "; the answers are " + describe(golds.format);
  }
  summary += find_kind(table, layout, settings, findings.are_arrays, file) + gold_words;
  if (!answers::is_list_kind(file.kind))
    file.notes.insert(file.notes.end(), notes_on_alternatives.begin(), notes_on_alternatives.end());
  file.summary = file.notes.emplace_back(summary + "; " + describe(layout, table));
  for (const Row* row : rows) file.places.push_back(table.place(row->number));
  return file;
}

Result<Json> answer_in(const Layout& layout, const Settings& settings, const Row& row) {
  const Json& cell = row.at(layout.answer);
  const bool is_literal = cell.is_string() && settings.target_format == TargetFormat::kText;
  if (is_literal || !holds_messages(cell)) {
    // The elements of a list of answers keep their spelling.
    const Json list = values::flat_list_of(cell);
    const bool has_answers =
        list.is_array() && texts_of(list) && settings.target_format != TargetFormat::kText;
    return has_answers ? cell : row.value_at(layout.answer);
  }
  const Json typed = typed_structure_in(row.value_at(layout.answer));
  const bool has_calls = typed.is_array() && !get_or_null(typed.back(), "tool_calls").empty();
  MUSTER_TRY(std::string reply, read_reply(has_calls ? typed : cell));
  return Json(std::move(reply));
}

std::string tool_defaults_of_row(const Json& doc) {
  if (const auto* own = get_or_null(doc, kToolDefaultsKey).get_ptr<const std::string*>())
    return *own;
  return values::defaults_of_tools(get_or_null(doc, kToolsKey));
}

bool is_file_row(const Json& doc) {
  size_t known = 0;
  for (const char* key :
       {"context", "choices", "gold", "target", kToolsKey, kToolDefaultsKey, kInputKey, kSystemKey})
    known += doc.count(key);
  return known == doc.size() && get_or_null(doc, "context").is_string();
}

size_t document_bytes(const Document& document) {
  size_t bytes = document.context.size() + document.target.size();
  for (const std::string& choice : document.choices) bytes += choice.size() + 1;
  // The context has the messages only if it is their transcript.
  const Json& first = document.messages.is_null() ? document.messages : document.messages.front();
  if (get_or_null(first, "role") == "system" && !document.context.starts_with("system: ")) {
    bytes += first["content"].get_ref<const std::string&>().size();
  }
  return bytes;
}

}  // namespace muster::eval::files
